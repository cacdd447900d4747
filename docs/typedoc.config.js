import { existsSync, readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const path = (relative) => fileURLToPath(new URL(relative, import.meta.url))

/** The directories of all packages that have a package.json. Planned packages have only a README. */
const packages = [...readdirSync(path('../packages')).map((name) => `../packages/${name}`), '../wasm'].filter(
  (directory) => existsSync(path(`${directory}/package.json`)),
)

/** Order of the guides. A guide that is not named here comes last. */
const guideOrder = [
  'getting-started',
  'embed',
  'client',
  'changes',
  'testing',
  'compose',
  'tls',
  'access',
  'profiling',
  'pd',
  'three-machines',
  'operations',
  'backup',
  'cores',
  'scale',
  'api-v2-migration',
]

const rankOf = (name) => guideOrder.indexOf(name.replace('.md', '')) >>> 0
const guides = readdirSync(path('guides')).sort((left, right) => rankOf(left) - rankOf(right))
const own = readdirSync(path('implement')).sort(
  (left, right) => Number(right === 'README.md') - Number(left === 'README.md'),
)
const examples = readdirSync(path('../examples'), { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => `../examples/${name}/README.md`)

/** @type {Partial<import('typedoc').TypeDocOptions>} */
export default {
  name: 'StrataKV',
  plugin: [path('pages-plugin.js'), path('program-plugin.js')],
  entryPointStrategy: 'packages',
  entryPoints: packages,
  packageOptions: {
    // TypeDoc reads the sources, as the tests do. `npm run types` checks their types, so TypeDoc need not.
    tsconfig: path('../tsconfig.json'),
    skipErrorChecking: true,
    disableSources: true,
    excludeInternal: true,
    excludePrivate: true,
    excludeProtected: true,
  },
  projectDocuments: [
    ...guides.map((name) => `guides/${name}`),
    ...own.map((name) => `implement/${name}`),
    '../examples/README.md',
    ...examples,
    'configuration.md',
    'compat.md',
    'architecture.md',
    'glossary.md',
  ],
  readme: '../README.md',
  out: 'site',
  customCss: 'site.css',
  customJs: 'site.js',
  favicon: 'favicon.svg',
  highlightLanguages: ['ts', 'js', 'json', 'sh', 'toml', 'yaml', 'go'],
  disableSources: true,
  includeVersion: true,
  categorizeByGroup: false,
  defaultCategory: 'Packages',
  categoryOrder: ['Guides', 'Implement your own', 'Reference', 'Packages', '*'],
  navigation: { includeGroups: false, includeCategories: true },
  searchInDocuments: true,
  searchInComments: true,
  // In search results pages come before names of the code.
  searchGroupBoosts: { Documents: 2 },
  validation: { notExported: true, invalidLink: true, invalidPath: true, rewrittenLink: true, notDocumented: false },
  treatWarningsAsErrors: true,
  treatValidationWarningsAsErrors: true,
}
