// A project that uses the packages as a user does: it is outside the repository, installs the archives with npm, and cannot see the
// sources.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { root, run } from './archives.mjs'
import { installedClosure } from './installed-closure.mjs'
import { withExamplePackages } from './readme-example.mjs'

/** Only catches hangs. A dozen processes share the machine, which may be slow. */
const hangTimeoutMs = 1_200_000

const compilers = {
  /** The version that compiles the repository. */
  7: join(root, 'node_modules', '.bin', 'tsc'),
  /** The version that many users have. It is ten times slower. */
  6: join(root, 'tools', 'node_modules', '.bin', 'tsc'),
}

/** Strict options. `skipLibCheck` is off, so that errors in the declarations of our packages are found too. */
const strict = {
  target: 'ES2025',
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
  skipLibCheck: false,
  // Checking the compiler's own declarations would take most of the time for a small package.
  skipDefaultLibCheck: true,
  types: ['node'],
}
const resolutions = {
  NodeNext: { module: 'NodeNext', moduleResolution: 'NodeNext' },
  bundler: { module: 'ESNext', moduleResolution: 'bundler' },
}

export class Consumer {
  #directory
  #tsc

  /** @param {6 | 7} typescript version to compile programs with. Entry points alone are always checked with 7. */
  constructor(directory, typescript = 7) {
    this.#directory = directory
    this.#tsc = compilers[typescript]
  }

  /** Installs the archives, the packages `others` from the registry, and the types of Node at the version that the repository has. */
  async install(archives, others) {
    await mkdir(this.#directory)
    await this.#write('package.json', JSON.stringify({ private: true, type: 'module' }))
    const { devDependencies } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'))
    const types = `@types/node@${devDependencies['@types/node']}`
    const paths = archives.map(({ path }) => path)
    const flags = ['--prefer-offline', '--no-audit', '--no-fund']
    await this.#run('npm', ['install', ...flags, ...paths, ...others, types])
  }

  /**
   * Adds packages and their dependencies as npm would, but with links to what `other` has already installed. That takes a tenth of the time.
   */
  async installFrom(other, names) {
    await mkdir(join(this.#directory, 'node_modules', '.bin'), { recursive: true })
    await this.#write('package.json', JSON.stringify({ private: true, type: 'module' }))
    const lock = await readFile(join(other.#directory, 'node_modules', '.package-lock.json'), 'utf8')
    const { packages } = JSON.parse(lock)
    const commands = names.flatMap((name) => Object.keys(packages[`node_modules/${name}`].bin ?? {}))
    const paths = [...installedClosure(packages, names), ...commands.map((name) => `node_modules/.bin/${name}`)]
    const missing = paths.filter((path) => !existsSync(join(this.#directory, path)))
    // One process for each scope: starting it costs more than linking a package.
    for (const parent of new Set(missing.map(dirname))) {
      const sources = missing.filter((path) => dirname(path) === parent).map((path) => join(other.#directory, path))
      await mkdir(join(this.#directory, parent), { recursive: true })
      await this.#run('cp', ['-al', ...sources, join(this.#directory, parent)])
    }
  }

  /** Runs the first example of a README as a user would: unchanged, in a process of its own, which must end by itself. */
  async runExample({ code, language }) {
    if (language === 'js') {
      await this.#write('example.mjs', code)
      await this.#run(process.execPath, ['example.mjs'])
      return
    }
    // A script that fails may leave a server behind, so it gets its own process group.
    const script = spawn('sh', ['-e', '-c', code], { cwd: this.#directory, detached: true, timeout: hangTimeoutMs })
    let output = ''
    for (const stream of [script.stdout, script.stderr]) {
      stream.on('data', (chunk) => {
        output += chunk
      })
    }
    const [exitCode] = await once(script, 'exit')
    try {
      process.kill(-script.pid, 'SIGKILL')
    } catch (error) {
      if (error.code !== 'ESRCH') throw error
    }
    if (exitCode !== 0) throw new Error(`the first example failed:\n${output}`)
  }

  async importEntries(entries) {
    await this.#run(process.execPath, [
      '--input-type=module',
      '--eval',
      `for (const entry of ${JSON.stringify(entries)}) await import(entry)`,
    ])
  }

  /** Type-checks a module that imports every entry. `resolution` is `NodeNext` to find modules as Node does, or `bundler`. */
  async checkTypes(entries, resolution) {
    const imports = entries.map((entry, index) => `import * as entry${index} from '${entry}'\n`).join('')
    await this.#write('entries.ts', `${imports}export { ${entries.map((_, index) => `entry${index}`).join(', ')} }\n`)
    const compilerOptions = { ...strict, ...resolutions[resolution], noEmit: true }
    await this.#write(`${resolution}.json`, JSON.stringify({ compilerOptions, files: ['entries.ts'] }))
    await this.#compile(compilers[7], `${resolution}.json`)
  }

  /** Type-checks and compiles all programs, then runs them one after the other. @returns a message for each that failed */
  async runPrograms(programs) {
    await mkdir(join(this.#directory, 'programs'))
    for (const { file, source } of programs) await this.#write(join('programs', `${file}.ts`), source)
    const compilerOptions = { ...strict, ...resolutions.NodeNext, rootDir: 'programs', outDir: 'compiled' }
    await this.#write('programs.json', JSON.stringify({ compilerOptions, include: ['programs'] }))
    await this.#compile(this.#tsc, 'programs.json')
    await this.#write('run-programs.js', runnerOf(programs))
    await this.#run(process.execPath, ['run-programs.js'])
    return JSON.parse(await readFile(join(this.#directory, 'failures.json'), 'utf8'))
  }

  /** Adds `main` to the TypeScript sources in a subdirectory, compiles them all, and runs it. */
  async runProject(name, main) {
    await this.#write(join(name, 'main.ts'), main)
    const output = { rootDir: name, outDir: `${name}-compiled`, rewriteRelativeImportExtensions: true }
    const compilerOptions = { ...strict, ...resolutions.NodeNext, ...output }
    await this.#write(`${name}.json`, JSON.stringify({ compilerOptions, include: [name] }))
    await this.#compile(this.#tsc, `${name}.json`)
    await this.#run(process.execPath, [join(output.outDir, 'main.js')])
  }

  /**
   * Runs the test of each example, `test/NAME.test.ts`, against the installed packages. Only the test runner comes from the repository:
   * installing it would take longer than the tests.
   */
  async runExampleTests(examples) {
    const files = examples.map(({ directory }) => join('tests', basename(directory), `${basename(directory)}.test.ts`))
    for (const [index, { directory }] of examples.entries())
      await cp(join(directory, 'test'), join(this.#directory, dirname(files[index])), { recursive: true })
    const timeout = hangTimeoutMs / 2
    const test = {
      include: files,
      strictTags: false,
      // The tests mostly wait for elections and heartbeats.
      maxWorkers: files.length,
      testTimeout: timeout,
      expect: { poll: { timeout } },
    }
    await this.#write('vitest.config.mjs', `export default ${JSON.stringify({ test, oxc: { target: 'node26' } })}`)
    await this.#run(join(root, 'node_modules', '.bin', 'vitest'), ['run'])
  }

  /** Bundles a program of the repository with the installed packages, as CommonJS and as an ES module, and runs both bundles. */
  async runBundled(program, external) {
    await cp(program, join(this.#directory, 'app.js'))
    const flags = ['--bundle', '--platform=node', ...external.map((name) => `--external:${name}`)]
    for (const [format, file] of Object.entries({ cjs: 'app.cjs', esm: 'app.mjs' })) {
      const esbuild = join(root, 'node_modules', '.bin', 'esbuild')
      const { stderr } = await this.#run(esbuild, [
        'app.js',
        ...flags,
        `--format=${format}`,
        `--outfile=${file}`,
        '--log-level=warning',
      ])
      if (stderr !== '') throw new Error(stderr)
      await this.#run(process.execPath, [file])
    }
  }

  /** Returns those of the packages that are installed. */
  installedOf(names) {
    return names.filter((name) => existsSync(join(this.#directory, 'node_modules', name)))
  }

  /** Starts a command, passes its output to `use` as soon as that includes `readyText`, and then kills it. */
  async whileRunning(name, args, readyText, use) {
    const command = join(this.#directory, 'node_modules', '.bin', name)
    const child = spawn(command, args, { cwd: this.#directory, timeout: hangTimeoutMs })
    const closed = once(child, 'close')
    let output = ''
    try {
      await new Promise((resolve, reject) => {
        for (const stream of [child.stdout, child.stderr]) {
          stream.on('data', (chunk) => {
            output += chunk
            if (output.includes(readyText)) resolve()
          })
        }
        closed.then(() => reject(new Error(output)), reject)
      })
      return await use(output)
    } finally {
      child.kill('SIGKILL')
      await closed
    }
  }

  async runCommand(name, args) {
    await this.#run(join(this.#directory, 'node_modules', '.bin', name), args)
  }

  /** Runs tsc. The declarations of unstorage import the SDKs of all its drivers, so errors inside that package do not count. */
  async #compile(tsc, project) {
    await this.#run(tsc, ['-p', project]).catch((error) => {
      const ours = error.message.split(/\n(?=\S)/).filter((each) => !each.startsWith('node_modules/unstorage/'))
      if (ours.length > 0) throw new Error(ours.join('\n'), { cause: error })
    })
  }

  #write(name, content) {
    return writeFile(join(this.#directory, name), content)
  }

  /** Runs a command. @throws an error with all output of a command that failed */
  async #run(command, args) {
    try {
      return await run(command, args, { cwd: this.#directory, maxBuffer: 16 * 1024 * 1024, timeout: hangTimeoutMs })
    } catch (error) {
      const output = [error.stdout, error.stderr].join('').trim() || error.message
      const ending = error.signal ? `\n${error.killed ? 'timed out' : `killed by ${error.signal}`}` : ''
      throw new Error(output + ending, { cause: error })
    }
  }
}

/**
 * A program that runs the compiled programs and writes a message for each that failed to failures.json. It is one process, because a short
 * program spends most of its time on loading our packages. If a program ends the process, its name is the last that was printed. If one
 * leaves something open, the process does not end, and the check fails without a name.
 */
function runnerOf(programs) {
  const files = programs.map(({ name, file }) => [name, `./compiled/${file}.js`])
  return `
    import { writeFile } from 'node:fs/promises'
    const failures = []
    for (const [name, file] of ${JSON.stringify(files)}) {
      console.log('running ' + name)
      await import(file).catch((error) => failures.push(name + ': ' + (error?.stack ?? error)))
    }
    await writeFile('failures.json', JSON.stringify(failures))
  `
}

/** The examples of a README or guide that are complete TypeScript programs: code blocks marked ```ts, but not those marked ```ts no-run. */
export function programsOf({ name, readme }) {
  return [...readme.matchAll(/^```ts\n([\s\S]*?)^```$/gm)].map(([, source], index) => ({
    name: `${name}, example ${index + 1}`,
    file: `${name.replaceAll(/\W/g, '-')}-${index + 1}`,
    source: withExamplePackages(source),
  }))
}
