// The rules for an index of the API reference. This file needs no TypeDoc, so that the quick tests can import it.

const isPath = (selector) => /[*.]/.test(selector)
const matches = (selector, file) => new RegExp(`^${selector.replaceAll('.', '\\.').replaceAll('*', '.*')}$`).test(file)

/**
 * Sorts the exports of an entry point into the categories of `table`, which `categories.mjs` describes. Exports with
 * the same selector keep their order.
 *
 * @template {{ name: string, file: string, isError?: boolean }} Export
 * @param {Record<string, string>} table
 * @param {Export[]} exports
 * @returns {{ categories: [title: string, Export[]][], problems: string[] }}
 */
export function categorize(table, exports) {
  const rules = Object.entries(table).flatMap(([title, selectors]) =>
    selectors.split(/\s+/).map((selector) => ({ title, selector, members: [] })),
  )
  const paths = rules.filter(({ selector }) => isPath(selector))
  paths.sort((left, right) => right.selector.length - left.selector.length)
  const errors = { title: 'Errors', members: [] }
  const problems = []
  for (const each of exports) {
    const rule =
      rules.find(({ selector }) => selector === each.name) ??
      (each.isError ? errors : paths.find(({ selector }) => matches(selector, each.file)))
    if (rule === undefined) problems.push(`${each.name} (${each.file}) has no category`)
    else rule.members.push(each)
  }
  if (paths.includes(rules[0])) problems.push('the first selector must be the name that a user starts with')
  for (const { selector, members } of rules) if (members.length === 0) problems.push(`"${selector}" selects nothing`)

  const categories = new Map()
  for (const { title, members } of [...rules, errors]) {
    if (members.length > 0) categories.set(title, [...(categories.get(title) ?? []), ...members])
  }
  return { categories: [...categories], problems }
}

/**
 * The first sentence of a comment, which TypeDoc has split into text, code and links.
 *
 * @param {{ kind: string, text: string }[]} parts
 */
export function firstSentence(parts) {
  const sentence = []
  for (const part of parts) {
    const end = part.kind === 'text' ? part.text.search(/(?<!\b(?:e\.g|i\.e))\.(\s|$)|:?\n(\n|- )/) : -1
    if (end >= 0) return [...sentence, { ...part, text: `${part.text.slice(0, end)}.` }]
    sentence.push(part)
  }
  return sentence
}
