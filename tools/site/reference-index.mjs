// Gives the indexes of the API reference their categories and summaries. Each function returns its problems.
import { basename } from 'node:path'
import { Comment, ReflectionCategory, ReflectionKind } from 'typedoc'
import { exportCategories, packageCategories } from './categories.mjs'
import { categorize, firstSentence } from './categorize.mjs'

const maxSummaryLength = 160
const editTable = 'edit tools/site/categories.mjs'
const shortName = (name) => name.replace('@stratakv/', '')
const category = (title, children) => Object.assign(new ReflectionCategory(title), { children })
export const targetOf = (symbol) => (symbol.isReference() ? symbol.getTargetReflectionDeep() : symbol)
const pathOf = (symbol) => symbol.project.getSymbolIdFromReflection(targetOf(symbol)).packagePath
const isType = (symbol) => targetOf(symbol).kindOf([ReflectionKind.Interface, ReflectionKind.TypeAlias])
const commentOf = (text) => new Comment([{ kind: 'text', text }])

/** Whether an entry point or an export is generated from a `.proto` file, and so has no comment. */
export const isGenerated = (symbol) =>
  symbol.project.getSymbolIdFromReflection(targetOf(symbol)).packageName === '@stratakv/proto' &&
  pathOf(symbol).startsWith('src/gen/')

/** The first page, which lists the entry points. */
export function indexProject(project) {
  const modulesOf = (name) =>
    project.children.filter((module) => module.name.split('/')[1] === name && !isGenerated(module))
  project.categories = [
    ...Object.entries(packageCategories).map(([title, names]) => category(title, names.split(' ').flatMap(modulesOf))),
    category('Wire messages', project.children.filter(isGenerated)),
  ]
  const listed = new Set(project.categories.flatMap(({ children }) => children))
  return project.children.flatMap((module) =>
    listed.has(module) ? checkSummary(module) : `${module.name} is not in packageCategories: ${editTable}`,
  )
}

/** The page of an entry point, which lists its exports. */
export function indexModule(module) {
  if (isGenerated(module)) return []

  // Functions, classes and constants come first, then types, and last the types of options.
  const rank = (symbol) => (/(Options|Deps|Supports)$/.test(symbol.name) ? 2 : Number(isType(symbol)))
  const symbols = (module.children ?? []).toSorted(
    (left, right) => rank(left) - rank(right) || left.name.localeCompare(right.name, 'en'),
  )
  const { categories, problems } = categorize(
    exportCategories[shortName(module.name)] ?? {},
    symbols.map((symbol) => ({
      symbol,
      name: symbol.name,
      file: pathOf(symbol).replace(/^(src|compliance)\//, ''),
      isError: targetOf(symbol).kindOf(ReflectionKind.Class) && symbol.name.endsWith('Error'),
    })),
  )
  const symbolOf = ({ symbol }) => symbol
  module.categories = categories.map(([title, members]) => category(title, members.map(symbolOf)))

  // The page opens with the example of the export that a user starts with.
  const [start] = module.categories.flatMap(({ children }) => children)
  const example = start && documentationOf(start)?.getTag('@example')
  if (example && !module.comment.getTag('@example')) module.comment.blockTags.push(example.clone())
  return [...problems.map((problem) => `${module.name}: ${problem}: ${editTable}`), ...symbols.flatMap(checkSummary)]
}

/** A comment for something that {@link isGenerated}. */
export function generatedComment(symbol) {
  const file = basename(pathOf(symbol), '.ts')
  if (symbol.kindOf([ReflectionKind.Module, ReflectionKind.Namespace]))
    return commentOf(`The messages of the protobuf package \`${file}\`.`)
  if (file === 'methods') return commentOf('The methods of a gRPC service.')
  const name = `\`${file}.${symbol.name.replaceAll('_', '.')}\``
  if (symbol.kindOf(ReflectionKind.Interface)) return commentOf(`The message ${name}.`)
  const isCodec = symbol.type?.name === 'MessageDefinition'
  return commentOf(isCodec ? `Creates, encodes and decodes ${name}.` : `The values of ${name}.`)
}

function documentationOf(symbol) {
  const target = targetOf(symbol)
  const written = [target, ...(target.signatures ?? [])].find((each) => each.comment?.summary.length > 0)?.comment
  return written ?? (isGenerated(target) ? generatedComment(target) : undefined)
}

/** The summary is the first sentence of the comment. TypeDoc's own choice, the first paragraph, is too long. */
export const summaryOf = (symbol) => firstSentence(documentationOf(symbol)?.summary ?? [])
export const summaryTextOf = (symbol) =>
  summaryOf(symbol)
    .map(({ text }) => text)
    .join('')

function checkSummary(symbol) {
  if (isGenerated(symbol)) return []
  const what = `${symbol.getFriendlyFullName()} (${pathOf(symbol)})`
  const { length } = summaryTextOf(symbol)
  if (length === 0) return [`${what} has no summary: give it a doc comment`]

  const problems = symbol.kindOf(ReflectionKind.Namespace) ? (symbol.children ?? []).flatMap(checkSummary) : []
  if (length > maxSummaryLength)
    problems.push(`${what}: shorten the first sentence of its comment to ${maxSummaryLength} characters`)
  return problems
}
