// npm run test:browser: runs the compliance suites of `wasm` and `memory` in headless Chromium. The browser loads the packed archives
// through an import map, without a bundler. The packages must be built before.
import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { packPublished, run } from '../packages/archives.mjs'
import { launchChromium } from './chromium.mjs'
import { serveDirectory } from './static-server.mjs'

const wanted = ['@stratakv/core', '@stratakv/memory', '@stratakv/wasm']

const browser = await launchChromium('browser suites')
const directory = await mkdtemp(join(tmpdir(), 'stratakv-browser-'))
const server = await serveDirectory(directory)
try {
  await prepareSite()
  const page = await browser.newPage()
  const errors = []
  page.on('pageerror', (error) => errors.push(error.stack))
  page.on('console', (message) => message.type() === 'error' && errors.push(message.text()))
  await page.goto(`${server.origin}/index.html`)
  const isLoaded = await page
    .waitForFunction(() => globalThis.runTests !== undefined, null, { timeout: 30_000 })
    .then(
      () => true,
      () => false,
    )
  const outcomes = isLoaded ? await page.evaluate(() => globalThis.runTests()) : []
  report(outcomes, errors)
} finally {
  await browser.close()
  await server.close()
  await rm(directory, { recursive: true })
}

/** Unpacks the archives into the served directory and writes the page that loads them. */
async function prepareSite() {
  const archives = await packPublished(directory, wanted)
  const imports = {}
  for (const { name, manifest, path } of archives) {
    const unpacked = join(directory, 'packages', name)
    await mkdir(unpacked, { recursive: true })
    await run('tar', ['-xzf', path, '-C', unpacked, '--strip-components', '1'])
    for (const [entry, target] of Object.entries(manifest.exports)) {
      if (typeof target === 'string') continue
      imports[name + entry.slice(1)] = `/packages/${name}${target.default.slice(1)}`
    }
  }
  await copyFile(fileURLToPath(new URL('test-page.js', import.meta.url)), join(directory, 'test-page.js'))
  const html = `<!doctype html><link rel="icon" href="data:,">
<script type="importmap">${JSON.stringify({ imports })}</script>
<script type="module" src="/test-page.js"></script>\n`
  await writeFile(join(directory, 'index.html'), html)
}

function report(outcomes, errors) {
  const suites = suitesOf(outcomes)
  for (const [suite, all] of suites) {
    const failed = all.filter(({ error }) => error !== undefined)
    console.log(
      `${failed.length === 0 ? 'ok   ' : 'FAIL '} ${suite}: ${all.length - failed.length} of ${all.length} tests`,
    )
    for (const { name, error } of failed) console.log(`      ${name}\n      ${error.replaceAll('\n', '\n      ')}`)
  }
  for (const error of errors) console.log(`FAIL  ${error}`)
  if (outcomes.length === 0) console.log('FAIL  no test ran')
  if (outcomes.length === 0 || errors.length > 0 || outcomes.some(({ error }) => error)) process.exitCode = 1
}

/** Groups the outcomes by suite, which is the first part of a test's name. */
function suitesOf(outcomes) {
  const suites = new Map()
  for (const outcome of outcomes) {
    const [suite] = outcome.name.split(' > ')
    suites.set(suite, [...(suites.get(suite) ?? []), outcome])
  }
  return suites
}
