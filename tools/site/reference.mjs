// Builds the API reference with TypeDoc, from one TypeScript program for all packages. Any warning fails the build.
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Application, Comment, ReflectionKind, RendererEvent } from 'typedoc'
import { base, entryPointsOf, generatedDirectory, linkTo, packages, root } from './pages.mjs'

/** Dependencies come first, because TypeDoc documents a re-exported symbol in the first module that exports it. */
const ordered = new Set()
function visit(manifest) {
  if (ordered.has(manifest)) return
  const dependencies = { ...manifest.dependencies, ...manifest.peerDependencies }
  for (const other of packages) if (other.name in dependencies) visit(other)
  ordered.add(manifest)
}
packages.forEach(visit)
const entries = [...ordered].flatMap((manifest) => entryPointsOf(manifest).map((entry) => ({ ...entry, manifest })))

rmSync(generatedDirectory, { recursive: true, force: true })
const app = await Application.bootstrap({
  name: 'StrataKV API reference',
  entryPoints: entries.map(({ path }) => path),
  // TypeDoc reads the sources, as the tests do. `npm run types` checks their types.
  tsconfig: join(import.meta.dirname, 'tsconfig.json'),
  excludeExternals: true,
  excludeInternal: true,
  excludePrivate: true,
  excludeProtected: true,
  disableSources: true,
  readme: 'none',
  customCss: join(import.meta.dirname, 'reference.css'),
  favicon: join(root, 'docs', 'favicon.svg'),
  highlightLanguages: ['ts', 'js', 'json', 'sh', 'toml'],
  navigationLinks: { Home: base, Guides: `${base}guides/getting-started.html`, Packages: `${base}packages/` },
  searchInComments: true,
  validation: { notExported: true, invalidLink: true, invalidPath: true, rewrittenLink: true, notDocumented: false },
})

// Modules are named as they are imported, not after their files.
const found = app.getEntryPoints() ?? process.exit(1)
const project = app.converter.convert(
  entries.map(({ name, path }) => ({
    ...found.find(({ sourceFile }) => join(sourceFile.fileName) === path),
    displayName: name,
  })),
)
for (const { name, manifest } of entries) {
  const module = project.children.find((child) => child.name === name)
  module.comment ??= new Comment([{ kind: 'text', text: manifest.description }])
  const readme = base + linkTo(`${manifest.directory}/README.md`).slice(1)
  module.comment.summary.push({
    kind: 'text',
    text: `\n\nSee [the package's page](${readme}) for examples and limits.`,
  })
}
/** Tables from which public types are derived. */
const tables = {
  '@stratakv/pd-scheduler': ['pdOptions'],
  '@stratakv/server': ['configKeys'],
  '@stratakv/testkit': ['fileOperations'],
}
app.validate(project)
// TypeDoc reports types that a signature needs but that are not exported only for the project's own package.
app.options.setValue('validation', false)
app.options.setValue('validation', { notExported: true })
for (const { name } of packages.filter(({ internal }) => !internal)) {
  app.options.setValue('intentionallyNotExported', tables[name] ?? [])
  app.validate(Object.assign(project, { packageName: name }))
}
let router
app.renderer.on(RendererEvent.END, () => {
  router = app.renderer.router
})
await app.generateDocs(project, join(generatedDirectory, 'public', 'api'))
if (app.logger.hasErrors() || app.logger.hasWarnings()) process.exitCode = 1

const symbols = project.children.flatMap((module) =>
  (module.children ?? [])
    .filter((symbol) => !symbol.kindOf(ReflectionKind.Reference))
    .map((symbol) => ({
      module: module.name,
      name: symbol.name,
      link: `/api/${router.getFullUrl(symbol)}`,
      members: (symbol.children ?? []).filter((member) => !member.flags.isInherited).map(({ name }) => name),
    })),
)
writeFileSync(join(generatedDirectory, 'symbols.json'), JSON.stringify(symbols))
