// Writes the API reference as Markdown for VitePress, from one TypeScript program for all packages. Any warning fails.
// With --check, it only checks the categories, summaries, types and links, and writes nothing.
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Application, Comment, RendererEvent } from 'typedoc'
import { load as markdownPlugin } from 'typedoc-plugin-markdown'
import { entryPointsOf, generatedDirectory, linkTo, packages } from './pages.mjs'
import { linkThrownErrors } from './reference-errors.mjs'
import { generatedComment, indexModule, indexProject, isGenerated, summaryTextOf } from './reference-index.mjs'
import { isMessagePage, ReferenceRouter, ReferenceTheme } from './reference-markdown.mjs'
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

const app = await Application.bootstrapWithPlugins({
  name: 'API reference',
  plugin: [markdownPlugin],
  entryPoints: entries.map(({ path }) => path),
  // TypeDoc reads the sources, as the tests do. `npm run types` checks their types.
  tsconfig: join(import.meta.dirname, 'tsconfig.json'),
  excludeExternals: true,
  excludeInternal: true,
  excludePrivate: true,
  excludeProtected: true,
  disableSources: true,
  readme: 'none',
  out: join(generatedDirectory, 'api'),
  theme: 'reference',
  router: 'reference',
  entryFileName: 'index',
  excludeScopesInPaths: true,
  hidePageHeader: true,
  expandObjects: true,
  expandParameters: true,
  parametersFormat: 'table',
  typeDeclarationFormat: 'table',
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
  const readme = linkTo(`${manifest.directory}/README.md`)
  module.comment.summary.push({
    kind: 'text',
    text: `\n\nSee [the package's page](${readme}) for examples and limits.`,
  })
}
project.comment = new Comment([{ kind: 'text', text: 'Every public entry point, with the version of its package.' }])
const problems = [
  ...indexProject(project),
  ...project.children.flatMap(indexModule),
  ...typesWithoutPages(project),
  ...linkThrownErrors(project),
]
for (const problem of problems) app.logger.error(problem)
app.validate(project)
const exitCode = () => (app.logger.hasErrors() || app.logger.hasWarnings() ? 1 : 0)
if (check) process.exit(exitCode())

rmSync(generatedDirectory, { recursive: true, force: true })
app.renderer.defineTheme('reference', ReferenceTheme)
app.renderer.defineRouter('reference', ReferenceRouter)
let router
app.renderer.on(RendererEvent.END, () => {
  router = app.renderer.router
})
await app.generateOutputs(project)
process.exitCode = exitCode()

const linkOf = (symbol) => `/api/${router.getFullUrl(symbol)}`.replace(/(?<=\/)index\.md/, '').replace('.md', '.html')
const itemOf = (symbol) => ({ text: symbol.name, link: linkOf(symbol) })
const groupsOf = ({ categories }) =>
  categories.map(({ title, children }, index) => ({ text: title, items: children.map(itemOf), collapsed: index > 0 }))
const sidebars = { '/api/': groupsOf(project).map((group) => ({ ...group, collapsed: false })) }
for (const module of project.children.filter(({ categories }) => categories !== undefined)) {
  const overview = [
    { text: 'Overview', link: linkOf(module) },
    { text: 'All packages', link: '/api/' },
  ]
  sidebars[linkOf(module)] = [{ text: module.name, items: overview }, ...groupsOf(module)]
}

// Single wire messages would crowd out other search results, so they count as members of their page.
const symbols = project.children.flatMap((module) =>
  (isMessagePage(module) ? [module] : module.children)
    .filter((symbol) => !symbol.isReference())
    .map((symbol) => ({
      module: module.name,
      name: symbol.name,
      link: linkOf(symbol),
      summary: summaryTextOf(symbol),
      members: (symbol.children ?? []).filter((member) => !member.flags.isInherited).map(({ name }) => name),
    })),
)
writeFileSync(join(generatedDirectory, 'reference.json'), JSON.stringify({ sidebars, symbols }))
