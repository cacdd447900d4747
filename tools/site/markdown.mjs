// Lets VitePress render Markdown that is written to be read in the repository.
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { parse } from 'yaml'
import { drawChart } from './charts.mjs'
import {
  base,
  entryPointsOf,
  files,
  isPage,
  isReferencePage,
  linkTo,
  packages,
  root,
  siteDirectory,
  sitePath,
} from './pages.mjs'

/** The files and directories that pages link to, other than pages. */
const linked = new Set()

/** A link to something that does not exist is left for `checkLinks`, which reports all of them. */
function linkToFile(file) {
  const page = [file, `${file}/README.md`].find((each) => files.includes(each) && isPage(each))
  if (page !== undefined) return linkTo(page)
  linked.add(file)
  // Hosts refuse to serve hidden directories, and have no text type for `.ts`.
  const suffix = !files.includes(file) ? '/' : /\.(svg|png)$/.test(file) ? '' : '.txt'
  return `/source/${file.replace(/(^|\/)\./g, '$1')}${suffix}`
}

/** Copies the linked files into the site. A directory becomes a list of its files. */
export function publishLinkedFiles() {
  // This also visits the files that the lists add.
  for (const file of linked) {
    const target = join(siteDirectory, linkToFile(file))
    if (files.includes(file)) cpSync(join(root, file), target)
    const items = files.filter((each) => each.startsWith(`${file}/`)).map((each) => anchor(linkToFile(each), each))
    if (items.length === 0) continue
    mkdirSync(target, { recursive: true })
    writeFileSync(join(target, 'index.html'), `<!doctype html><title>${file}</title>${items.join('<br>')}`)
  }
}

/** GitHub's anchors, so that a link to a heading works in both places. */
export const slugify = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-')

const anchor = (link, text) => `<a href="${base}${link.slice(1)}">${text}</a>`
const fileOf = (env) => relative(root, env.realPath ?? env.path).replaceAll(sep, '/')

function referenceLinks(manifest) {
  return entryPointsOf(manifest).map(({ name, link }) => anchor(link, `<code>${name}</code>`))
}

function packageTable(md) {
  const rows = packages.map((manifest) => {
    const [main] = entryPointsOf(manifest)
    const name = anchor(linkToFile(manifest.directory), `<code>${manifest.name}</code>`)
    return `<tr><td>${name}</td><td>${manifest.version}</td><td>${main ? anchor(main.link, 'API') : ''}</td><td>${md.renderInline(manifest.description)}</td></tr>`
  })
  return `<table><thead><tr><th>Package</th><th>Version</th><th>Reference</th><th>Description</th></tr></thead><tbody>${rows.join('')}</tbody></table>\n`
}

/** A markdown-it plugin. */
export function repositoryMarkdown(md) {
  md.core.ruler.push('repository', ({ tokens, env, inlineMode, Token }) => {
    if (inlineMode) return
    const file = fileOf(env)
    const html = (content) => Object.assign(new Token('html_block', '', 0), { content })
    if (isReferencePage(sitePath(file))) {
      // Its links are already those of the site. Vue must not evaluate anything in a comment.
      tokens.unshift(html('<div v-pre class="reference">\n'))
      tokens.push(html('</div>\n'))
      return
    }

    for (const [index, token] of tokens.entries()) {
      if (token.type === 'fence' && token.info === 'chart') {
        tokens[index] = html(drawChart(Object.fromEntries(parse(token.content, { mapAsMap: true })), linkToFile))
      }
      if (token.content.trim() === '<!-- package table -->') tokens[index] = html(packageTable(md))
      for (const child of token.children ?? []) {
        // Vue would evaluate `{{ }}`.
        if (child.type === 'code_inline' && child.content.includes('{{')) child.attrSet('v-pre', '')
        const href = child.type === 'link_open' ? child.attrGet('href') : '#'
        if (/^(#|[a-z]+:)/.test(href)) continue
        const [, path, hash] = /^([^#]*?)\/?(#.*)?$/.exec(decodeURI(href))
        const target = join(dirname(file), path).replaceAll(sep, '/')
        const link = linkToFile(target)
        // With a target, neither VitePress nor its router treats the link as one to a page.
        if (link.startsWith('/source/')) child.attrSet('target', '_self')
        child.attrSet('href', link.startsWith('/source/') ? base + link.slice(1) : link + (hash ?? ''))
      }
    }
    const manifest = packages.find(({ directory }) => file === `${directory}/README.md`)
    if (manifest !== undefined) {
      const links = referenceLinks(manifest).join(' ')
      const afterTitle = tokens.findIndex(({ type }) => type === 'heading_close') + 1
      tokens.splice(
        afterTitle,
        0,
        html(`<p class="api-links">Version ${manifest.version}${links && ` · API reference: ${links}`}</p>\n`),
      )
    }
  })
}
