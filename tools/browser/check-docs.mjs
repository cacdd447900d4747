// npm run docs:check: checks the documentation site in headless Chromium, at the widths of a desktop and of a phone.
// Build the site before with `npm run docs`. No page may be wider than the window or log an error, the search must
// find guides and names, and every internal link must lead somewhere. Screenshots go to docs/screenshots.
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { dirname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { launchChromium } from './chromium.mjs'
import { serveDirectory } from './static-server.mjs'

const site = fileURLToPath(new URL('../../docs/site', import.meta.url))
const screenshotDir = fileURLToPath(new URL('../../docs/screenshots', import.meta.url))

const widths = [
  { name: 'desktop', width: 1280, height: 900 },
  { name: 'phone', width: 390, height: 844 },
]
/** One page of each kind in the reference: a package's index, a class, an interface and a function. */
const referencePages = [
  'modules/_stratakv_core.index.html',
  'classes/_stratakv_server.StorageNode.html',
  'interfaces/_stratakv_core.index.KvEngine.html',
  'functions/_stratakv_server.defineModule.html',
]
/** Words to search for, and the result that each search must show. */
const searches = [
  { words: 'embed', finds: 'Embed a node' },
  { words: 'getting started', finds: 'Getting started' },
  { words: 'defineModule', finds: 'defineModule' },
  { words: 'KvEngine', finds: 'KvEngine' },
]

/** Screenshots are only for manual review. Each takes Chromium 2 to 3 seconds without a GPU. */
const takesScreenshots = process.env.CI === undefined

const failures = []
const browser = await launchChromium('site checks')
const pages = await readdir(site, { recursive: true }).then((files) => files.filter((file) => file.endsWith('.html')))
const guides = pages.filter((page) => page.startsWith('documents/')).sort()
if (guides.length === 0) failures.push('the site has no guides')
const server = await serveDirectory(site)
try {
  await rm(screenshotDir, { recursive: true, force: true })
  for (const { name } of widths) await mkdir(join(screenshotDir, name), { recursive: true })
  const page = await browser.newPage()
  const fail = (what) => {
    const { width } = page.viewportSize()
    failures.push(`${relative(server.origin, page.url())}, in a window of ${width} px: ${what}`)
  }
  page.on('pageerror', (error) => fail(error.message))
  page.on('console', (message) => message.type() === 'error' && fail(message.text()))
  // Leaving a page while it loads aborts its requests. That is not an error.
  const isLeft = (request) => request.failure()?.errorText === 'net::ERR_ABORTED'
  page.on('requestfailed', (request) => isLeft(request) || fail(`${request.url()} failed`))
  for (const file of ['index.html', ...guides, ...referencePages]) await checkPage(page, file, fail)
  for (const { name, ...size } of widths) {
    await page.setViewportSize(size)
    for (const search of searches) await checkSearch(page, search, fail)
    await navigate(page, fail)
    await screenshot(page, name, 'navigation')
  }
  failures.push(...(await deadLinks()))
} finally {
  await browser.close()
  await server.close()
}

for (const failure of failures) console.log(`FAIL  ${failure}`)
const seenCount = 1 + guides.length + referencePages.length
if (failures.length === 0) {
  console.log(
    `ok    ${seenCount} pages at ${widths.length} widths, ${pages.length} pages' links${takesScreenshots ? '; screenshots in docs/screenshots' : ''}`,
  )
} else process.exitCode = 1

/**
 * Opens a page once and checks it at all widths, because building its navigation takes Chromium much longer than a
 * reflow.
 */
async function checkPage(page, file, fail) {
  try {
    await page.goto(`${server.origin}/${file}`, { waitUntil: 'networkidle' })
  } catch (error) {
    return fail(`${file} does not open: ${error.message}`)
  }
  for (const { name, ...size } of widths) {
    await page.setViewportSize(size)
    const pageWidth = await page.evaluate(() => document.documentElement.scrollWidth)
    if (pageWidth > size.width) fail(`it is ${pageWidth} px wide: ${await widest(page)}`)
    await screenshot(page, name, file.replaceAll(/[/\\]/g, '-').replace('.html', ''))
  }
}

async function screenshot(page, width, name) {
  if (takesScreenshots) await page.screenshot({ path: join(screenshotDir, width, `${name}.png`) })
}

/**
 * The first elements that do not fit into the window. Only for pages that are too wide: to measure 20,000 elements, most of them in closed
 * parts of the navigation, takes seconds.
 */
function widest(page) {
  return page.evaluate(() =>
    [...document.querySelectorAll('body *')]
      .filter((element) => element.getBoundingClientRect().right > globalThis.innerWidth + 1)
      .slice(0, 3)
      .map((element) => `${element.tagName} ${element.className} ${element.textContent.trim().slice(0, 40)}`)
      .join(' | '),
  )
}

/** Searches as a reader does: opens the search, types the words, and checks the results. */
async function checkSearch(page, { words, finds }, fail) {
  await page.goto(`${server.origin}/index.html`)
  await page.click('#tsd-search-trigger')
  await page.fill('#tsd-search-input', words)
  const results = page.locator('#tsd-search-results li')
  const found = results.filter({ hasText: finds })
  await found
    .first()
    .waitFor({ timeout: 20_000 })
    .catch(async () => fail(`a search for "${words}" finds ${JSON.stringify(await results.allInnerTexts())}`))
}

/** Checks that the navigation has every section and leads to a guide. */
async function navigate(page, fail) {
  await page.goto(`${server.origin}/index.html`)
  const menu = page.locator('#tsd-toolbar-menu-trigger')
  if (await menu.isVisible()) await menu.click()
  for (const section of ['Guides', 'Implement your own', 'Reference', 'Packages']) {
    const heading = page.locator('#tsd-nav-container').getByText(section, { exact: true }).first()
    await heading.waitFor({ timeout: 20_000 }).catch(() => fail(`the navigation has no section ${section}`))
  }
  const guide = page.locator('#tsd-nav-container').getByText('Getting started', { exact: true }).first()
  await guide.click({ timeout: 20_000 }).catch(() => fail('the navigation does not lead to a guide'))
  await page.waitForURL(/Getting_started/, { timeout: 20_000 }).catch(() => fail('a guide does not open'))
  // Opens the menu for the screenshot and waits until it has moved into place.
  await page.goto(`${server.origin}/index.html`, { waitUntil: 'networkidle' })
  if (await menu.isVisible()) await menu.click()
  await page.evaluate(() => Promise.allSettled(document.getAnimations().map((animation) => animation.finished)))
}

/** Finds internal links to files or headings that do not exist. Resolves to a message for each. */
async function deadLinks() {
  const texts = new Map()
  for (const page of pages) texts.set(join(site, page), await readFile(join(site, page), 'utf8'))
  /** The ids of a page, found when a link first names a heading of it. */
  const idsOf = memoized((file) => {
    return new Set(Array.from((texts.get(file) ?? '').matchAll(/\sid="([^"]*)"/g), ([, id]) => id))
  })
  const isFile = memoized(existsSync)
  const dead = new Set()
  for (const [path, text] of texts) {
    const hrefs = new Set(Array.from(text.matchAll(/<a\b[^>]*?\shref="([^"]*)"/g), ([, href]) => href))
    for (const href of hrefs) {
      if (/^[a-z]+:/.test(href)) continue
      const [target, anchor] = decodeURI(href.replaceAll('&amp;', '&')).split('#')
      const file = target === '' ? path : resolve(dirname(path), target)
      const isThere = isFile(file) && (!anchor || idsOf(file).has(decodeURIComponent(anchor)))
      if (!isThere) dead.add(`${relative(site, path)}: a link to ${href} leads nowhere`)
    }
  }
  return [...dead]
}

/** Remembers what `find` returned for each argument: thousands of pages link to the same targets. */
function memoized(find) {
  const found = new Map()
  return (argument) => {
    if (!found.has(argument)) found.set(argument, find(argument))
    return found.get(argument)
  }
}
