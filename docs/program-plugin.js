// A plugin for TypeDoc: all packages are read with one TypeScript program, which contains what they export and what that needs. TypeDoc itself
// would make a program of the whole repository, tests included, for each package.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The compiler that TypeDoc itself has loaded. */
const ts = createRequire(new URL('../tools/package.json', import.meta.url))('typescript')

/** The modules of a package that others import, by the name after the package's: none for a command. `./internal` is not a public API. */
function exportsOf(directory) {
  const { exports = {} } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
  return Object.entries(exports)
    .filter(([name, target]) => name !== './internal' && target['stratakv-source'] !== undefined)
    .map(([name, target]) => ({
      displayName: name.replace(/^\.\/?/, ''),
      path: join(directory, target['stratakv-source']),
    }))
}

/** TypeDoc calls this. */
export function load(app) {
  /** By directory. */
  let entries
  let program
  app.on(app.constructor.EVENT_BOOTSTRAP_END, () => {
    const directories = app.options
      .getValue('entryPoints')
      .map((directory) => fileURLToPath(new URL(directory, import.meta.url)))
    entries = new Map(directories.map((directory) => [directory, exportsOf(directory)]))
  })

  // TypeDoc requests the entry points of one package after another, with the options of that package.
  app.getEntryPoints = () => {
    program ??= ts.createProgram({
      rootNames: [...entries.values()].flat().map(({ path }) => path),
      options: app.options.getCompilerOptions(app.logger),
    })
    return entries.get(app.options.packageDir).map(({ displayName, path }) => {
      return { displayName, program, sourceFile: program.getSourceFile(path) }
    })
  }
}
