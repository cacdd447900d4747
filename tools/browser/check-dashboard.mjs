// npm run dashboard:check: opens every page of the dashboard in headless Chromium, served by a cluster of three stores,
// at the widths of a desktop and of a phone, light and dark. No page may be wider than the window, log an error, send
// a request to another origin, or have a serious axe violation. Then the files in `dashboard` run user scenarios.
// Screenshots go to packages/dashboard/screenshots.
import { mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { launchChromium } from './chromium.mjs'
import { startPlayground } from './playground.mjs'

const screenshotDir = fileURLToPath(new URL('../../packages/dashboard/screenshots', import.meta.url))
const visits = fileURLToPath(new URL('dashboard', import.meta.url))
const axe = await readFile(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')

const screens = [
  { name: 'desktop-light', viewport: { width: 1280, height: 900 }, colorScheme: 'light' },
  { name: 'phone-dark', viewport: { width: 390, height: 844 }, colorScheme: 'dark' },
]

/** This visit kills a store of the cluster, so it is the last one. */
const killingVisit = 'overview.mjs'

const failures = []
/** Arguments choose visits by name: `npm run dashboard:check -- key-visualizer`. */
const wanted = process.argv.slice(2)
const browser = await launchChromium('dashboard checks')
const cluster = await startPlayground([
  '--stores',
  '3',
  '--processes',
  '--memory',
  '--faults',
  '--config',
  join(visits, 'cluster.toml'),
])
const origin = `http://${cluster.stores[0].status}`
try {
  await rm(screenshotDir, { recursive: true, force: true })
  await mkdir(screenshotDir, { recursive: true })
  const names = (await readdir(visits)).filter((name) => name.endsWith('.mjs')).sort()
  // The heatmap comes first: what other visits write to the same regions would be on it.
  names.sort((left, right) => Number(right === 'key-visualizer.mjs') - Number(left === 'key-visualizer.mjs'))
  const chosen = names.filter((name) => wanted.length === 0 || wanted.includes(name.replace('.mjs', '')))
  // Visits come first: they leave data behind, with which the pages have something to show.
  for (const name of chosen) if (name !== killingVisit) await visit(name)
  if (wanted.length === 0) for (const screen of screens) await checkAllPages(screen)
  if (chosen.includes(killingVisit)) await visit(killingVisit)
} finally {
  await browser.close()
  await cluster.stop()
}
for (const failure of failures) console.log(`FAIL  ${failure}`)
if (failures.length > 0) process.exitCode = 1
else console.log('ok    all pages; screenshots in packages/dashboard/screenshots')

/** Opens a new window and records its errors as failures. */
async function openWindow(name, options) {
  const context = await browser.newContext(options)
  const page = await context.newPage()
  const fail = (what) => failures.push(`${name}, ${page.url().replace(origin, '')}: ${what}`)
  page.on('pageerror', (error) => fail(error.message))
  page.on('console', (message) => message.type() === 'error' && fail(message.text()))
  page.on('request', (request) => {
    if (!request.url().startsWith(origin) && !request.url().startsWith('data:')) fail(`it requests ${request.url()}`)
  })
  return { page, fail, close: () => context.close() }
}

async function visit(file) {
  const name = file.replace('.mjs', '')
  const { default: use } = await import(join(visits, file))
  const { page, fail, close } = await openWindow(name, screens[0])
  try {
    await use({
      page,
      cluster,
      origin,
      fail,
      open: (query) => page.goto(`${origin}/dashboard/${query}`),
      /** @param {import('playwright-core').Page} other a window that the visit has opened itself */
      screenshot: (what, other = page) => other.screenshot({ path: join(screenshotDir, `${name}-${what}.png`) }),
      checkAccessibility: (other = page) => checkAccessibility(other, fail),
    })
    console.log(`done  ${name}`)
  } catch (error) {
    fail(error.stack)
    await page.screenshot({ path: join(screenshotDir, `${name}-failed.png`) })
  }
  await close()
}

async function checkAllPages(screen) {
  const { page, fail, close } = await openWindow(screen.name, screen)
  await page.goto(`${origin}/dashboard/`)
  const links = await page.locator('header nav a').evaluateAll((all) => all.map((link) => link.href))
  if (links.length === 0) fail('the menu is empty')
  for (const link of links) {
    await page.goto(link)
    await page.locator('main').getByText('Loading…').first().waitFor({ state: 'detached', timeout: 20_000 })
    const pageWidth = await page.evaluate(() => document.documentElement.scrollWidth)
    if (pageWidth > screen.viewport.width) fail(`${pageWidth} px wide in a window of ${screen.viewport.width}`)
    await checkAccessibility(page, fail)
    const name = new URL(link).searchParams.get('page')
    await page.screenshot({ path: join(screenshotDir, `${screen.name}-${name}.png`), fullPage: true })
  }
  await close()
}

/** Checks the current page for accessibility with axe. */
async function checkAccessibility(page, fail) {
  // The content security policy forbids adding a script to the page, but not evaluating one from outside.
  await page.evaluate(axe)
  const { violations } = await page.evaluate(() => globalThis.axe.run())
  for (const { id, impact, help, nodes } of violations) {
    if (impact === 'serious' || impact === 'critical') fail(`axe: ${id}: ${help}: ${nodes[0].html.slice(0, 120)}`)
  }
}
