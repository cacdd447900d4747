// One search index over the pages and the exported names. VitePress copies the source of these functions into the
// browser, except those that start with `_`, so they cannot refer to anything outside themselves.
import { join } from 'node:path'
import { base, generatedDirectory, readReference, root } from './pages.mjs'

const miniSearch = {
  /** The exported names are indexed as the sections of the package overview. Other pages are split by heading. */
  _splitIntoSections(file) {
    if (join(file) !== join(root, 'docs', 'packages', 'README.md')) return undefined
    return readReference().symbols.map((symbol) => ({
      anchor: `symbol:${base}${symbol.link.slice(1)}`,
      titles: ['API', symbol.module, symbol.name],
      text: [symbol.summary, ...symbol.members].join(' '),
    }))
  },
  options: {
    /** The id of a result is its link. */
    extractField: (section, field) => (field === 'id' ? section.id.replace(/^.*#symbol:/, '') : section[field]),
    tokenize: (text) => text.split(/[^\p{L}\p{N}]+/u),
    /** Singular and plural are the same term. */
    processTerm: (term) => term.toLowerCase().replace(/(?<=\w{2}[^su])s$/, ''),
  },
  searchOptions: {
    combineWith: 'AND',
    // With short words, one edit is another word: watch, batch, match.
    fuzzy: (term) => (term.length > 6 ? 1 : false),
    /** Guides rank first, then concepts, other pages and exported names. A page ranks above its sections. */
    boostDocument(id, _term, section) {
      const [, kind] = /\/(guides|concepts)\/[^/]+$/.exec(id) ?? []
      const weight = section.titles[0] === 'API' ? 0.5 : ({ guides: 4, concepts: 3 }[kind] ?? 1)
      return section.titles.length === 0 ? 2 * weight : weight
    },
  },
}

export const searchOptions = {
  detailedView: false,
  disableQueryPersistence: true,
  miniSearch,
  /** The pages of the reference are found by their exported names, not by headings such as "Methods". */
  _render(source, env, md) {
    const html = join(env.path).startsWith(generatedDirectory) ? '' : md.render(source, env)
    return env.frontmatter?.search === false ? '' : html
  },
}
