// Turns the errors that comments name into links. A comment may name a class without importing it, or an error code.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ReflectionKind } from 'typedoc'
import { packages, root } from './pages.mjs'

const errorOrCode = /\b([A-Z]\w+Error|[A-Z][A-Z\d]+(?:_[A-Z\d]+)+)\b/
const builtIns = 'https://developer.mozilla.org/docs/Web/JavaScript/Reference/Global_Objects/'

/** The codes that an error class declares, as `CodedError<'A' | 'B'>` or as the type of its `code`. */
function codesOf(error) {
  const type = error.extendedTypes?.[0].typeArguments?.[0] ?? error.getChildByName('code')?.type
  const union = type?.reflection?.type ?? type
  return (union?.types ?? [union]).flatMap((each) => (each?.type === 'literal' ? each.value : []))
}

/** Lists the codes on the page of their class. TypeDoc drops the comments inside a type argument. */
function describeCodes(error) {
  const { packageName, packagePath } = error.project.getSymbolIdFromReflection(error)
  const { directory } = packages.find(({ name }) => name === packageName)
  const source = readFileSync(join(root, directory, packagePath), 'utf8')
  const items = [...source.matchAll(/\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\s*\|? *'(\w+)'/g)]
    .filter(([, , code]) => codesOf(error).includes(code))
    .map(([, comment, code]) => `- \`${code}\`: ${comment.replaceAll(/\n *\*?/g, '').trim()}`)
  if (items.length > 0) error.comment?.summary.push({ kind: 'text', text: `\n\n## Codes\n\n${items.join('\n')}` })
}

/** @returns {string[]} a problem for each thrown error class that has no page */
export function linkThrownErrors(project) {
  const errors = project.getReflectionsByKind(ReflectionKind.Class).filter(({ name }) => name.endsWith('Error'))

  const packageOf = (symbol) => symbol.getFullName().split(/[/.]/)[1]
  function find(name, owner) {
    const found = errors.filter((error) => error.name === name || codesOf(error).includes(name))
    const nearest = found.find((error) => packageOf(error) === packageOf(owner)) ?? found[0]
    return nearest ?? (name in globalThis ? builtIns + name : undefined)
  }

  const problems = new Set()
  function link(part, owner, { isThrown }) {
    const name = part.text.replaceAll('`', '')
    if (errorOrCode.exec(name)?.[0] !== name) return part
    const target = find(name, owner)
    if (target === undefined && isThrown && name.endsWith('Error'))
      problems.add(`${owner.getFriendlyFullName()} throws ${name}, which no public entry point exports`)
    return target === undefined || target === owner
      ? part
      : { kind: 'inline-tag', tag: '@linkcode', text: name, target }
  }

  const split = (part) =>
    part.kind === 'text' ? part.text.split(errorOrCode).map((text) => ({ ...part, text })) : part
  for (const owner of Object.values(project.reflections)) {
    const { comment } = owner
    if (comment === undefined) continue
    const linked = (parts, options) => parts.flatMap(split).map((part) => link(part, owner, options))
    comment.summary = linked(comment.summary, { isThrown: false })
    for (const tag of comment.getTags('@throws')) tag.content = linked(tag.content, { isThrown: true })
  }
  errors.forEach(describeCodes)
  return [...problems]
}
