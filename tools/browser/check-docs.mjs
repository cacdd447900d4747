// node tools/run.mjs browser/check-docs.mjs: checks the site that `npm run docs` has built, in headless Chromium at the widths of a desktop and
// of a phone. Every link and anchor must exist, searches must rank the right page in the top three without an error in
// the console, and no page may be wider than the window. On the desktop, examples must fit their boxes.
// Screenshots go to docs/screenshots.
import { readFile, rm } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { checkLinks } from '../site/links.mjs'
import { exampleColumns, files, isPage, linkTo, packages, root, siteDirectory } from '../site/pages.mjs'
import { launchChromium } from './chromium.mjs'
import { serveDirectory } from './static-server.mjs'

const screens = [
  { name: 'desktop', viewport: { width: 1280, height: 900 }, colorScheme: 'light' },
  { name: 'phone', viewport: { width: 390, height: 844 }, colorScheme: 'dark' },
]
/** The page that each search must show among its first three results. */
const searches = {
  ttl: 'guides/ttl.html',
  watch: 'guides/changes.html',
  backup: 'guides/backup.html',
  plugin: 'guides/plugins.html',
  transaction: 'guides/transactions.html',
  'flow control': 'concepts/flow-control.html',
  createMemoryRaftLog: 'api/memory/functions/createMemoryRaftLog.html',
}
/** One page of each kind. These are also checked with axe, and get a screenshot. */
const samplePages = [
  'index.html',
  'overview.html',
  'guides/getting-started.html',
  'concepts/raft-engine.html',
  'benchmarks/index.html',
]
const referencePages = [
  'api/server/classes/StorageNode.html',
  'api/index.html',
  'api/core/index.html',
  'api/kv/index.html',
  'api/core/interfaces/KvEngine.html',
  'api/profiler/functions/startProfiler.html',
  'api/proto/kvrpcpb/index.html',
]

const screenshotDirectory = join(root, 'docs', 'screenshots')
const axe = await readFile(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
/** The site is served below the path that it was built for. */
const [, base] = /href="([^"]*)favicon\.svg"/.exec(await readFile(join(siteDirectory, 'index.html'), 'utf8'))
const { pages, linkCount, failures } = checkLinks(siteDirectory, base)
const writtenPages = pages.filter((page) => !/^(api\/|source\/|404)/.test(page))
for (const failure of failures) console.log(`FAIL  ${failure}`)
if (failures.length > 0) process.exit(1)

const browser = await launchChromium('site checks')
const server = await serveDirectory(siteDirectory, base)
const site = server.origin + base
try {
  await rm(screenshotDirectory, { recursive: true, force: true })
  for (const screen of screens) await checkScreen(screen)
  await checkLayouts()
} finally {
  await browser.close()
  await server.close()
}
for (const failure of failures) console.log(`FAIL  ${failure}`)
if (failures.length > 0) process.exitCode = 1
else {
  const opened = writtenPages.length + referencePages.length
  console.log(`ok    ${opened} pages at both widths; ${linkCount} links on ${pages.length} pages, below ${base}`)
}

async function checkScreen({ name, ...options }) {
  const page = await browser.newPage({ ...options, reducedMotion: 'reduce' })
  const fail = (what) => failures.push(`${name}, ${page.url().replace(site, '/')}: ${what}`)
  const screenshot = (what) =>
    page.screenshot({ path: join(screenshotDirectory, name, `${what.replace(/\W+/g, '-')}.png`) })
  page.on('pageerror', (error) => fail(error.message))
  page.on('console', (message) => message.type() === 'error' && fail(message.text()))
  page.on('request', (request) => {
    if (!request.url().startsWith(site) && !request.url().startsWith('data:')) fail(`it requests ${request.url()}`)
  })

  await open(page, 'index.html')
  for (const [words, expected] of Object.entries(searches)) {
    const links = await search(page, words)
    const rank = links.slice(0, 3).findIndex((link) => link.split('#')[0] === site + expected)
    if (rank < 0) {
      fail(`"${words}" does not find ${expected} in the top three: ${links.slice(0, 3).join(' ').replaceAll(site, '')}`)
      await open(page, 'index.html')
      continue
    }
    console.log(`done  ${name}: "${words}" ranks ${expected} at ${rank + 1}`)
    if (words === 'watch') await screenshot('search')
    await page.locator('.VPLocalSearchBox a.result').nth(rank).click()
    await page.waitForURL(links[rank])
    // VitePress names the content after its path.
    await page.locator(`.vp-doc[class*="${expected.replace('.html', '').replaceAll('/', '_')}"]`).waitFor()
  }
  await checkReference(page)
  await checkNavigation(page, fail)
  await screenshot('navigation')

  for (const file of [...samplePages, referencePages[0]]) {
    await open(page, file)
    await checkAccessibility(page, fail)
    await screenshot(file)
  }
  await page.close()
}

/** The pages are prerendered, so their layout needs no scripts. Without them, this is several times faster. */
async function checkLayouts() {
  const page = await browser.newPage({ javaScriptEnabled: false })
  for (const file of [...writtenPages, ...referencePages]) {
    await page.goto(site + file)
    const images = await page.evaluate(() =>
      [...document.images].filter((image) => image.naturalWidth === 0).map(({ src }) => src),
    )
    for (const image of images) failures.push(`${file}: ${image} is not a valid image`)
    for (const { name, viewport } of screens) {
      await page.setViewportSize(viewport)
      const width = await page.evaluate(() => document.documentElement.scrollWidth)
      if (width > viewport.width) failures.push(`${name}, ${file}: it is ${width} px wide`)
      if (name !== 'desktop') continue
      for (const line of await page.evaluate(scrollingExamples, exampleColumns))
        failures.push(`${name}, ${file}: an example does not fit its box: ${line}`)
    }
  }
}

/** Runs in the page. Returns the first line of each code box that scrolls although its lines are short enough. */
function scrollingExamples(columns) {
  const linesOf = (box) => box.querySelector('code').textContent.split('\n')
  return [...document.querySelectorAll('pre:has(code)')]
    .filter((box) => box.scrollWidth > box.clientWidth)
    .map(linesOf)
    .filter((lines) => lines.every((line) => line.length <= columns))
    .map(([first]) => first)
}

/** Opens a page, and waits until Vue has taken it over. */
async function open(page, file) {
  await page.goto(site + file)
  await page.waitForFunction(() => document.querySelector('#app').__vue_app__)
}

/** Searches as a reader does. Resolves to the URLs of the results. */
async function search(page, words) {
  await page.getByRole('button', { name: 'Search' }).click()
  await page.locator('#localsearch-input').fill(words)
  await page.locator('.VPLocalSearchBox').locator('a.result').first().waitFor()
  return page.locator('.VPLocalSearchBox a.result').evaluateAll((links) => links.map((link) => link.href))
}

/** The sidebar must list every guide, concept and page of docs/reference, and lead to one. */
async function checkNavigation(page, fail) {
  await open(page, 'guides/getting-started.html')
  const sidebar = page.locator('.VPSidebar')
  const listed = await sidebar.locator('a').evaluateAll((links) => links.map((link) => link.href))
  const sections = /^docs\/(guides|concepts|implement|reference)\//
  for (const file of files.filter((each) => isPage(each) && sections.test(each))) {
    if (!listed.includes(site + linkTo(file).slice(1))) fail(`the sidebar lacks ${file}`)
  }
  const menu = page.getByRole('button', { name: 'Menu' })
  if (await menu.isVisible()) await menu.click()
  await sidebar.getByRole('link', { name: 'Backup and restore' }).click()
  await page.getByRole('heading', { level: 1, name: 'Backup and restore' }).waitFor()
  if (await menu.isVisible()) await menu.click()
}

/** A reference page shows the version of its package, and a thrown error leads to its page in another package. */
async function checkReference(page) {
  const { name, version } = packages.find((each) => each.name === '@stratakv/profiler')
  await open(page, 'api/profiler/functions/startProfiler.html')
  await page.getByText(`${name} ${version}`).waitFor()
  await page.locator('#throws + *').getByRole('link', { name: 'FileIoError' }).click()
  await page.getByRole('heading', { level: 1, name: 'FileIoError' }).waitFor()
}

async function checkAccessibility(page, fail) {
  await page.evaluate(axe)
  const { violations } = await page.evaluate(() => globalThis.axe.run('#VPContent'))
  for (const { id, impact, help, nodes } of violations) {
    if (impact === 'serious' || impact === 'critical') fail(`axe: ${id}: ${help}: ${nodes[0].html.slice(0, 120)}`)
  }
}
