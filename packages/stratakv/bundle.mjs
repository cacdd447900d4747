// Bundles the CLI into a single file, dist/cli.js, from the sources of all packages. No package needs to be built
// first, and Node loads one file instead of hundreds. `node bundle.mjs` does nothing if no source has changed.
import { mkdir, readdir, readFile, rename, stat, utimes, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { checkGenerated, generatedPackages } from '../../scripts/generated-sources.mjs'
import { bundleWorker } from '../coprocessor/bundle.mjs'
import { bundlePages } from '../dashboard/bundle.mjs'
import { buildLineTable } from './line-table.mjs'

const packageDirectory = import.meta.dirname
const root = join(packageDirectory, '..', '..')
const output = join(packageDirectory, 'dist', 'cli.js')
/** The executable. It is a separate file, because Node's compile cache applies only to the modules that load later. */
const launcher = join(packageDirectory, 'dist', 'main.js')
const launcherSource = `#!/usr/bin/env node
import { enableCompileCache } from '../kv/src/compile-cache.ts'
enableCompileCache()
await import('./cli.js')`
/** A cache file that lists the input files of the bundle. */
const inputsFile = join(root, 'node_modules', '.cache', 'stratakv-bundle.json')

/** Packages that stay outside the bundle, because they have native code or would slow down every start. */
const external = ['@aws-sdk/client-s3', '@datadog/pprof']

/** Defines `require`, which ES modules lack. CommonJS dependencies use it to load Node's built-in modules. */
const banner = `import { createRequire as bundleCreateRequire } from 'node:module'
const require = bundleCreateRequire(import.meta.url)`

/** Builds the bundle if a source has changed. @returns {Promise<string>} the path of the executable */
export async function bundleCli() {
  for (const name of Object.keys(generatedPackages)) checkGenerated(name)
  if (await isUpToDate()) return launcher
  const startedAt = new Date()
  const { build } = await import('esbuild')
  const pages = await bundlePages()
  const builtPages = {
    name: 'built-pages',
    setup: ({ onLoad }) => onLoad({ filter: /[\\/]built-pages\.ts$/ }, () => ({ contents: pages.code })),
  }
  // It is a file of its own, so that a start does not have to parse it.
  const worker = await bundleWorker()
  const workerFile = './coprocessor-worker.js'
  const workerProgram = {
    name: 'worker-program',
    setup: ({ onResolve }) =>
      onResolve({ filter: /\/worker-program\.ts$/ }, () => ({ path: workerFile, external: true })),
  }
  await replaceFile(join(dirname(output), workerFile), worker.code)
  const { metafile, outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: [join(packageDirectory, 'src', 'main.ts')],
    outfile: output,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    conditions: ['stratakv-source'],
    external,
    plugins: [builtPages, workerProgram],
    banner: { js: banner },
    sourcemap: 'linked',
    metafile: true,
    write: false,
    logLevel: 'warning',
    // The files that name binaries for the file tracers of other bundlers have no use here.
    logOverride: { 'ignored-bare-import': 'silent' },
  })
  const inputs = [
    ...Object.keys(metafile.inputs),
    ...pages.inputs,
    ...worker.inputs,
    relative(root, join(packageDirectory, 'line-table.mjs')),
  ]
  for (const { path, contents, text } of outputFiles) {
    await replaceFile(path, contents)
    if (path === `${output}.map`)
      await replaceFile(`${output}.lines`, buildLineTable(text, relative(root, dirname(path))))
  }
  const stdin = { contents: launcherSource, resolveDir: packageDirectory }
  const launched = await build({
    stdin,
    bundle: true,
    platform: 'node',
    format: 'esm',
    external: ['./cli.js'],
    write: false,
  })
  await replaceFile(launcher, launched.outputFiles[0].contents, 0o755)
  // Backdate the bundle to the start of the build, so that a source edited during the build triggers a rebuild.
  await utimes(output, startedAt, startedAt)
  await replaceFile(join(packageDirectory, 'dist', 'THIRD-PARTY-LICENSES.txt'), await collectLicenses(inputs))
  await replaceFile(inputsFile, JSON.stringify(inputs))
  return launcher
}

/** Replaces a file atomically, because another process may be running or building the bundle concurrently. */
async function replaceFile(path, contents, mode = 0o644) {
  const temporaryPath = `${path}.${process.pid}`
  await mkdir(dirname(path), { recursive: true })
  await writeFile(temporaryPath, contents, { mode })
  await rename(temporaryPath, path)
}

/** True when the bundle exists and is newer than this file and all its sources. */
async function isUpToDate() {
  try {
    const inputs = JSON.parse(await readFile(inputsFile, 'utf8')).map((path) => join(root, path))
    const [{ mtimeMs }] = await Promise.all([stat(output), stat(launcher)])
    const mtimes = await Promise.all([...inputs, import.meta.filename].map(async (path) => (await stat(path)).mtimeMs))
    return mtimes.every((time) => time <= mtimeMs)
  } catch (error) {
    if (error.code === 'ENOENT') return false
    throw error
  }
}

/** Collects the license texts of the bundled packages, which must be distributed with the code. */
async function collectLicenses(inputs) {
  const directories = new Set(
    inputs.map((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0]).filter(Boolean),
  )
  const texts = [...directories].sort().map(async (directory) => {
    const { name, version, license } = JSON.parse(await readFile(join(root, directory, 'package.json'), 'utf8'))
    const file = (await readdir(join(root, directory))).find((entry) => /^(licen[cs]e|copying)/i.test(entry))
    const text = file === undefined ? '' : await readFile(join(root, directory, file), 'utf8')
    return `${name} ${version} (${license})\n\n${text.trim()}\n`
  })
  return (await Promise.all(texts)).join(`\n${'-'.repeat(80)}\n\n`)
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  console.log(relative(process.cwd(), await bundleCli()))
}
