import { readdirSync, readFileSync } from 'node:fs'
import { join, sep } from 'node:path'

/**
 * Checks the links, anchors, images, scripts and style sheets of all pages of a built site. Links to other hosts are
 * not followed, but a page must not load anything from them.
 *
 * @param {string} base the URL path of the site
 * @returns {{ pages: string[], linkCount: number, failures: string[] }}
 */
export function checkLinks(directory, base) {
  const origin = 'http://site.invalid'
  const files = new Set(
    readdirSync(directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) =>
        join(entry.parentPath, entry.name)
          .slice(directory.length + 1)
          .replaceAll(sep, '/'),
      ),
  )
  const pages = [...files].filter((file) => file.endsWith('.html'))
  const texts = new Map(pages.map((page) => [page, readFileSync(join(directory, page), 'utf8')]))
  const ids = new Map(
    pages.map((page) => [page, new Set(Array.from(texts.get(page).matchAll(/\sid="([^"]*)"/g), ([, id]) => id))]),
  )
  const failures = new Set()
  let linkCount = 0
  for (const [page, text] of texts) {
    for (const [, tag, link] of text.matchAll(/<(a|img|link|script)\b[^>]*?\s(?:href|src)="([^"]*)"/g)) {
      const url = new URL(link.replaceAll('&amp;', '&'), origin + base + page)
      if (url.origin !== origin) {
        if (tag !== 'a' && url.protocol !== 'data:') failures.add(`${page}: loads ${link} from another host`)
        continue
      }
      linkCount++
      const file = decodeURIComponent(url.pathname).replace(/\/$/, '/index.html').slice(base.length)
      const anchor = decodeURIComponent(url.hash.slice(1))
      if (!url.pathname.startsWith(base) || !files.has(file)) failures.add(`${page}: broken link to ${link}`)
      else if (anchor !== '' && !ids.get(file)?.has(anchor)) failures.add(`${page}: no such anchor: ${link}`)
    }
  }
  return { pages, linkCount, failures: [...failures] }
}
