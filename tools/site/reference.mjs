// Builds the API reference with TypeDoc, from one TypeScript program for all packages. Any warning fails the build.
// With --check, it only checks the categories, summaries, types and links, and writes nothing.
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Application, Comment, ReflectionKind, RendererEvent } from 'typedoc'
import { base, entryPointsOf, generatedDirectory, linkTo, packages, root } from './pages.mjs'
import { generatedComment, indexModule, indexProject, isGenerated } from './reference-index.mjs'
import { typesWithoutPages } from './reference-types.mjs'

const { check } = parseArgs({ options: { check: { type: 'boolean' } } }).values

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

const app = await Application.bootstrap({
  name: 'StrataKV API reference',
  entryPoints: entries.map(({ path }) => path),
  // TypeDoc reads the sources, as the tests do. `npm run types` checks their types.
  tsconfig: join(import.meta.dirname, 'tsconfig.json'),
  excludeExternals: true,
  excludeInternal: true,
  // The summary lacks the interfaces that extend a type alias, but their pages would link to it.
  includeHierarchySummary: false,
  excludePrivate: true,
  excludeProtected: true,
  disableSources: true,
  readme: 'none',
  customCss: join(import.meta.dirname, 'reference.css'),
  favicon: join(root, 'docs', 'favicon.svg'),
  highlightLanguages: ['ts', 'js', 'json', 'sh', 'toml'],
  navigation: { includeCategories: true, includeFolders: false },
  navigationLinks: { Home: base, Guides: `${base}guides/getting-started.html`, Packages: `${base}packages/` },
  searchInComments: true,
  validation: { notExported: false, invalidLink: true, invalidPath: true, rewrittenLink: true, notDocumented: false },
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
  if (isGenerated(module)) module.comment = generatedComment(module)
  module.comment ??= new Comment([{ kind: 'text', text: manifest.description }])
  const readme = base + linkTo(`${manifest.directory}/README.md`).slice(1)
  module.comment.summary.push({
    kind: 'text',
    text: `\n\nSee [the package's page](${readme}) for examples and limits.`,
  })
}
const problems = [...indexProject(project), ...project.children.flatMap(indexModule), ...typesWithoutPages(project)]
for (const problem of problems) app.logger.error(problem)
app.validate(project)
const exitCode = () => (app.logger.hasErrors() || app.logger.hasWarnings() ? 1 : 0)
if (check) process.exit(exitCode())

rmSync(generatedDirectory, { recursive: true, force: true })
let router
app.renderer.on(RendererEvent.END, () => {
  router = app.renderer.router
})
await app.generateDocs(project, join(generatedDirectory, 'public', 'api'))
process.exitCode = exitCode()

// The wire messages would crowd out other results of the site's search. The reference's own search finds them.
const symbols = project.children.flatMap((module) =>
  (module.children ?? [])
    .filter((symbol) => !symbol.kindOf(ReflectionKind.Reference) && !isGenerated(symbol))
    .map((symbol) => ({
      module: module.name,
      name: symbol.name,
      link: `/api/${router.getFullUrl(symbol)}`,
      members: (symbol.children ?? []).filter((member) => !member.flags.isInherited).map(({ name }) => name),
    })),
)
writeFileSync(join(generatedDirectory, 'symbols.json'), JSON.stringify(symbols))
