// Detects stale generated code without running the generators, whose compilers are not installed by default.
// `npm run generate` records a hash of every source, generator and output file in the package's generated.sha256, by
// running `node generated-sources.mjs PACKAGE`. Builds and tests compare the files with that record.
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const repository = join(import.meta.dirname, '..')
const recordName = 'generated.sha256'

/** `paths` are relative to `directory`. One that is outside it must also be a build input in the package's turbo.json. */
export const generatedPackages = {
  '@stratakv/proto': { directory: 'packages/proto', paths: ['buf.yaml', 'proto', 'codegen', 'src/gen'] },
  '@stratakv/wasm': { directory: 'wasm', paths: ['assembly', '../tools/wasm-kernels.mjs', 'src/gen'] },
}

/** The source files at or below `path`. Hidden files, such as those of editors, are left out. */
function listFiles(directory, path) {
  const stats = statSync(join(directory, path), { throwIfNoEntry: false })
  if (stats === undefined) return []
  if (stats.isFile()) return [path]
  return readdirSync(join(directory, path), { recursive: true })
    .map((name) => `${path}/${name.replaceAll('\\', '/')}`)
    .filter((file) => /\.(ts|proto)$/.test(file) && !file.includes('/.'))
    .sort()
}

/** Git or an editor may have converted the line endings. */
const readText = (path) => readFileSync(path, 'utf8').replaceAll('\r\n', '\n')

/** One line for each file, in the format of `sha256sum`. */
function hashLines(directory, paths) {
  const hashOf = (text) => createHash('sha256').update(text).digest('hex')
  const files = paths.flatMap((path) => listFiles(directory, path))
  return files.map((file) => `${hashOf(readText(join(directory, file)))}  ${file}`)
}

/** Throws if a file has been changed, added or removed since the code of the package `name` was generated. */
export function checkGenerated(name, root = repository) {
  const { directory, paths } = generatedPackages[name]
  const record = join(root, directory, recordName)
  const recorded = existsSync(record) ? readText(record).trim().split('\n') : []
  const current = hashLines(join(root, directory), paths)
  const differing = [...current, ...recorded].filter((line) => current.includes(line) !== recorded.includes(line))
  if (differing.length === 0) return
  const files = [...new Set(differing.map((line) => line.replace(/^\w+ +/, '')))].join(', ')
  throw new Error(`${directory}/src/gen is out of date (changed: ${files}): run \`npm run generate\` in ${root}`)
}

if (process.argv[1] === import.meta.filename) {
  const { directory, paths } = generatedPackages[process.argv[2]]
  const lines = hashLines(join(repository, directory), paths)
  writeFileSync(join(repository, directory, recordName), `${lines.join('\n')}\n`)
}
