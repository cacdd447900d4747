// The pages of the site: which Markdown files of the repository they are, their paths on the site, and the navigation.
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { publicEntryPoints } from '../release/workspace.mjs'

export const root = join(import.meta.dirname, '..', '..')
export const siteDirectory = join(root, 'docs', 'site')
/** What `reference.mjs` writes for VitePress: the pages in `api`, and `reference.json`. */
export const generatedDirectory = join(import.meta.dirname, 'generated')
/** The `sidebars` of the API reference, and its `symbols` for the search index. */
export const readReference = () => JSON.parse(readFileSync(join(generatedDirectory, 'reference.json'), 'utf8'))
/** @param {string} path a path on the site */
export const isReferencePage = (path) => path.startsWith('api/')
/** The URL path of the site, with both slashes. For GitHub Pages, set `DOCS_BASE` to the repository's name. */
export const base = `/${process.env.DOCS_BASE ?? ''}/`.replace(/\/+/g, '/')
/** The longest line of an example. At the width of a desktop, a code box holds it without scrolling. */
export const exampleColumns = 88

/** The files of the repository, including new ones, relative to its root. */
export const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard'], { cwd: root, encoding: 'utf8' })
  .split('\n')
  .filter((file) => file !== '' && existsSync(join(root, file)))

export const isPage = (file) =>
  /^docs\/.*\.md$|^[A-Z]+\.md$|\/(README|FORMAT|CHANGELOG)\.md$/.test(file) && !/^\.|\/(testdata|npm)\//.test(file)

/** The path of a page on the site, with the extension `.md`. */
export function sitePath(file) {
  if (file.startsWith('tools/site/generated/')) return file.replace('tools/site/generated/', '')
  if (file === 'README.md') return 'overview.md'
  if (file === 'bench/README.md') return 'benchmarks/methods.md'
  return file
    .replace(/^docs\//, '')
    .replace(/^wasm\//, 'packages/wasm/')
    .replace(/README\.md$/, 'index.md')
    .toLowerCase()
}

export const linkTo = (file) => `/${sitePath(file)}`.replace(/index\.md$/, '').replace(/\.md$/, '.html')

/** The manifests of the published packages, each with its `directory`. */
export const packages = files
  .filter((file) => /^(packages\/[^/]+|wasm)\/package\.json$/.test(file))
  .map((file) => ({ ...JSON.parse(readFileSync(join(root, file), 'utf8')), directory: dirname(file) }))
  .sort((left, right) => left.name.localeCompare(right.name))

/** The entry points of a package that have an API reference. */
export function entryPointsOf(manifest) {
  return publicEntryPoints(manifest).map((name) => ({
    name,
    path: join(root, manifest.directory, manifest.exports[`.${name.slice(manifest.name.length)}`]['stratakv-source']),
    link: `/api/${name.replace('@stratakv/', '')}/`,
  }))
}

const tutorials = ['getting-started', 'kv', 'embed', 'client']
const composeGuides = [
  'compose',
  'parts',
  'modules',
  'commands',
  'interceptors',
  'schedulers',
  'extend-a-database',
  'plugins',
]
/** A guide that is not listed here appears under "More guides". */
const howToGuides = {
  'Build an application': [
    'transactions',
    'ttl',
    'queue',
    'changes',
    'shared-directory',
    'frameworks',
    'adapters',
    'testing',
    'tikv-for-development',
    'scaling-out',
    'tidb',
  ],
  'Deploy a cluster': ['three-machines', 'deploy', 'cores', 'pd', 'tls', 'share-a-cluster', 'access'],
  'Operate a cluster': [
    'operations',
    'engines',
    'backup',
    'health',
    'recovery',
    'upgrades',
    'profiling',
    'api-v2-migration',
    'scale',
  ],
}
const concepts = [
  'flow-control',
  'async-raft-io',
  'raft-engine',
  'continuous-profiling',
  'leader-balancing',
  'pessimistic-locks',
  'api-v2',
  'failover',
]

function item(file, text = /^# (.+)$/m.exec(readFileSync(join(root, file), 'utf8'))?.[1]) {
  if (text === undefined) throw new Error(`${file} has no title`)
  return { text: text.replaceAll('`', ''), link: linkTo(file) }
}

const pagesMatching = (pattern) => files.filter((file) => isPage(file) && pattern.test(file))
const itemsOf = (directory, names) =>
  names.flatMap((name) => (files.includes(`${directory}/${name}.md`) ? item(`${directory}/${name}.md`) : []))
const unlisted = (directory, names) =>
  pagesMatching(new RegExp(`^${directory}/[^/]+$`))
    .filter((file) => !names.some((name) => file === `${directory}/${name}.md`))
    .map((file) => item(file))
const group = (text, items, collapsed) => (items.length === 0 ? [] : [{ text, items, collapsed }])

/** The sidebars, by path prefix. @param {string[]} benchmarks the names of the benchmarks that have results */
export function sidebars(benchmarks) {
  const interfaces = pagesMatching(/^docs\/implement\/(?!README)/)
    .map((file) => item(file))
    .map(({ text, link }) => ({ text: text.replace('Implement your own ', ''), link }))
  const references = [
    'configuration',
    'platforms',
    'compat',
    'client-differences',
    'request-limits',
    'glossary',
    'upstream-fixes',
  ]
  const packageItem = ({ name, directory }) => item(`${directory}/README.md`, name)
  const results = benchmarks.map((name) => ({ text: name, link: `/benchmarks/${name}.html` }))
  const conceptGroup = group('Concepts', [
    item('docs/architecture.md'),
    item('docs/source-map.md'),
    ...itemsOf('docs/concepts', concepts),
    ...unlisted('docs/concepts', concepts),
  ])
  const referenceGroup = group('Reference', [...itemsOf('docs', references), ...unlisted('docs/reference', [])])
  const conceptSidebar = [...conceptGroup, ...referenceGroup]
  return {
    ...readReference().sidebars,
    '/architecture': conceptSidebar,
    '/source-map': conceptSidebar,
    '/concepts/': conceptSidebar,
    '/reference/': conceptSidebar,
    '/benchmarks/': [
      ...group('Benchmarks', [item('docs/benchmarks/README.md', 'Overview'), item('bench/README.md', 'Methods')]),
      ...group('All results', results),
    ],
    '/packages/': [
      ...group('Packages', [
        item('docs/packages/README.md', 'Overview'),
        ...packages.filter(({ internal }) => !internal).map(packageItem),
      ]),
      ...group('Internal packages', packages.filter(({ internal }) => internal).map(packageItem)),
      ...group(
        'Storage formats',
        pagesMatching(/\/FORMAT\.md$/).map((file) => item(file, dirname(file).replace(/^packages\/|src\//g, ''))),
        true,
      ),
    ],
    '/': [
      ...group('Tutorials', [item('README.md', 'What is StrataKV?'), ...itemsOf('docs/guides', tutorials)]),
      ...group('Compose a node', [
        ...itemsOf('docs/guides', composeGuides),
        ...group('Implement your own', [item('docs/implement/README.md', 'Overview'), ...interfaces], true),
      ]),
      ...group('Packages', [item('docs/packages/README.md', 'All packages'), { text: 'API reference', link: '/api/' }]),
      ...group('How-to guides', [
        ...Object.entries(howToGuides).flatMap(([text, names]) => group(text, itemsOf('docs/guides', names), false)),
        ...group(
          'More guides',
          unlisted('docs/guides', [tutorials, composeGuides, Object.values(howToGuides)].flat(2)),
          false,
        ),
        ...group(
          'Examples',
          [item('examples/README.md', 'Overview'), ...pagesMatching(/^examples\/.+\//).map((file) => item(file))],
          true,
        ),
      ]),
      ...conceptSidebar,
      ...group(
        'Project',
        [
          ...pagesMatching(/^(?!README)[A-Z]+\.md$/).map((file) => item(file)),
          ...unlisted('docs', [...references, 'index', 'architecture', 'source-map']),
        ],
        true,
      ),
    ],
  }
}
