// The layout of the reference's Markdown pages, where it differs from that of typedoc-plugin-markdown.
import { CommentTag, ReflectionKind } from 'typedoc'
import { MarkdownTheme, MemberRouter } from 'typedoc-plugin-markdown'
import { slugify } from './markdown.mjs'
import { packages } from './pages.mjs'
import { isGenerated, summaryOf, targetOf } from './reference-index.mjs'

const manifestOf = (module) => packages.find(({ name }) => `${module.name}/`.startsWith(`${name}/`))
const moduleOf = (symbol) => (symbol.kindOf(ReflectionKind.Module) ? symbol : moduleOf(symbol.parent))
/** An indented line of a declaration. */
const line = (text) => `<span class="indented">${text}</span>`
const blocks = (...texts) => texts.flat().filter(Boolean).join('\n\n')

/** The messages of a protobuf package share one page. There are more of them than of all other exports. */
export const isMessagePage = (symbol) => symbol.kindOf(ReflectionKind.SomeModule) && isGenerated(symbol)

export class ReferenceRouter extends MemberRouter {
  buildChildPages(symbol, pages) {
    if (!isMessagePage(symbol.parent)) super.buildChildPages(symbol, pages)
    else this.fullUrls.set(symbol, `${this.getFullUrl(symbol.parent)}#${slugify(symbol.name)}`)
  }

  /** A re-export leads to the page of the original. */
  getFullUrl(symbol) {
    return super.getFullUrl(targetOf(symbol))
  }
}

export class ReferenceTheme extends MarkdownTheme {
  getRenderContext(page) {
    const context = super.getRenderContext(page)
    const base = { ...context.partials }
    Object.assign(context.partials, {
      breadcrumbs: () => breadcrumbs(context, page.model),
      pageTitle: () => page.model.name,
      body(model, options) {
        if (isMessagePage(model)) return messages(context, model)
        return model.categories ? index(context, model) : base.body(model, options)
      },
      signature: (model, options) => signature(context, model, options),
      // One parameter per line, if they do not fit on one.
      signatureParameters(parameters) {
        const length = parameters.map(({ name, type }) => `${name}: ${type}, `).join('').length
        if (length < 60) return base.signatureParameters(parameters)
        return `(${parameters.map((each) => line(`${base.signatureParameters([each]).slice(1, -1)},`)).join('')})`
      },
      comment: (model, options) => base.comment(withOneThrowsTag(model), options),
      // The table of all config keys, for example, would fill several screens in each type that is derived from it.
      declarationType: (model, options) =>
        model.children?.length > 16 ? '\\{ … \\}' : base.declarationType(model, options),
      declarationTitle: (model) => base.declarationTitle(model).replace('`optional` ', ''),
      unionType(type) {
        if (type.types.filter((each) => each.declaration?.children).length < 2) return base.unionType(type)
        return type.types.map((each) => line(`\\| ${context.partials.someType(each)}`)).join('')
      },
      typeDeclarationUnionContainer: ({ type }) => unionMembers(context, type),
      inheritance: () => '',
    })
    return context
  }
}

function breadcrumbs(context, symbol) {
  if (symbol.isProject()) return ''
  const module = moduleOf(symbol)
  const steps = [
    `[API](${context.urlTo(symbol.project)})`,
    `${symbol === module ? module.name : `[${module.name}](${context.urlTo(module)})`} ${manifestOf(module).version}`,
    ...(symbol === module ? [] : [ReflectionKind.singularString(symbol.kind)]),
  ]
  return `<span class="api-links">${steps.join(' › ')}</span>`
}

/** The entry points of the project, or the exports of an entry point. */
function index(context, model) {
  const item = (symbol) => {
    const note = model.isProject() ? manifestOf(symbol).version : ReflectionKind.singularString(targetOf(symbol).kind)
    const summary = context.helpers.getCommentParts(summaryOf(symbol)).replaceAll('\n', ' ')
    return `- [${symbol.name}](${context.urlTo(targetOf(symbol))}) <small>${note.toLowerCase()}</small><br>${summary}`
  }
  return blocks(model.categories.flatMap(({ title, children }) => [`## ${title}`, children.map(item).join('\n')]))
}

/** A type and its codec have the same name, and share a section. */
function messages({ partials, helpers }, { children = [] }) {
  const field = ({ name, flags, type }) =>
    line(`${name}${flags.isOptional ? '?' : ''}: ${partials.someType(type).replaceAll('`', '')}`)
  const declaration = (symbol) => {
    const fields = symbol.children ?? symbol.type?.declaration?.children
    const keyword = symbol.kindOf(ReflectionKind.Variable) ? `const ${symbol.name}:` : `type ${symbol.name} =`
    const isObject = fields !== undefined || symbol.type === undefined
    return `${keyword} ${isObject ? `{${fields?.map(field).join('') ?? ''}}` : partials.someType(symbol.type)}`
  }
  const section = (name) => {
    const symbols = children.filter((each) => each.name === name).map(targetOf)
    const comments = symbols.map(({ comment }) => helpers.getCommentParts(comment?.summary ?? []))
    return [`## ${name}`, `> ${symbols.map(declaration).join('<br>')}`, ...comments]
  }
  return blocks([...new Set(children.map(({ name }) => name))].sort().flatMap(section))
}

/** A list item for each symbol that has a comment. */
function describe(helpers, symbols) {
  return symbols
    .filter((each) => each.comment?.summary.length > 0)
    .map((each) => `- \`${each.name}\`: ${helpers.getCommentParts(each.comment.summary).replaceAll('\n', '\n  ')}`)
}

function unionMembers({ partials, helpers }, { types, elementSummaries }) {
  return blocks(
    types.flatMap((type, index) => [
      `> ${partials.someType(type)}`,
      helpers.getCommentParts(elementSummaries?.[index] ?? []),
      describe(helpers, type.declaration?.children ?? []).join('\n'),
    ]),
  )
}

/** The title has all the types, so parameters and the result get a section only if a comment describes them. */
function signature({ partials, helpers }, model, { headingLevel, accessor, hideTitle, multipleSignatures }) {
  const comment = model.comment ?? (multipleSignatures || hideTitle ? undefined : model.parent.comment)
  const section = (title, symbols) => {
    const items = describe(helpers, symbols)
    return items.length > 0 && [`${'#'.repeat(Math.min(headingLevel, 6))} ${title}`, items.join('\n')]
  }
  const fieldsOf = (type) => (type?.name === 'Promise' ? type.typeArguments[0] : type)?.declaration?.children ?? []
  const parameters = (model.parameters ?? []).flatMap((each) => [
    each,
    ...fieldsOf(each.type).map((field) => ({ name: `${each.name}.${field.name}`, comment: field.comment })),
  ])
  return blocks(
    !hideTitle && partials.signatureTitle(model, { accessor }),
    comment && partials.comment(comment, { headingLevel, showTags: false }),
    section('Parameters', [...(model.typeParameters ?? []), ...parameters]),
    section('Result', fieldsOf(model.type)),
    comment && partials.comment(comment, { headingLevel, showSummary: false, showReturns: true }),
  )
}

/** Several `@throws` become one list. */
function withOneThrowsTag(comment) {
  const tags = comment.getTags('@throws')
  if (tags.length < 2) return comment
  const items = tags.flatMap(({ content }) => [{ kind: 'text', text: '\n- ' }, ...content])
  const merged = comment.clone()
  merged.removeTags('@throws')
  merged.blockTags.splice(comment.blockTags.indexOf(tags[0]), 0, new CommentTag('@throws', items))
  return merged
}
