// A key range that a real client writes to lights up in Key Visualizer: in the table, and at the right pixels of the
// heatmap. Then the heatmap is used with keyboard and mouse, and one of maximum size is rendered.
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'

const load = fileURLToPath(new URL('../hot-range.mjs', import.meta.url))
const loader = fileURLToPath(new URL('../../../test/run-typescript.mjs', import.meta.url))
/** Target for the slowest render. It is printed but not asserted, because the machine may be busy. */
const drawMsGoal = 200

export default async function visitHeat({ open, page, cluster, fail, screenshot, checkAccessibility }) {
  await run(['--conditions=stratakv-source', '--import', loader, load, cluster.pd])
  await open('?page=keyviz&span=1h')
  const first = page.getByRole('table').locator('tbody tr').first()
  await first.filter({ hasText: 'heat/k … heat/l' }).waitFor({ timeout: 20_000 })
  await screenshot('map')

  // The hot row is lighter than its neighbours somewhere, and they are dark there.
  const map = page.getByRole('img', { name: /^Bytes read and written by key and time/ })
  const light = await map.evaluate((canvas) => {
    const { width, height } = canvas
    const { data } = canvas.getContext('2d').getImageData(0, 0, width, height)
    const line = new Array(height).fill(0)
    for (let at = 0; at < data.length; at += 4) {
      const y = Math.floor(at / 4 / width)
      line[y] = Math.max(line[y], data[at] + data[at + 1] + data[at + 2])
    }
    return line
  })
  const keys = await heatKeys(page)
  const lightness = (key) => {
    const row = keys.indexOf(key)
    return light[Math.floor(((row + 0.5) / (keys.length - 1)) * light.length)]
  }
  const [before, hot, after] = ['heat/j', 'heat/k', 'heat/l'].map(lightness)
  console.log(`      lightness of rows: heat/j ${before}, heat/k ${hot}, heat/l ${after}`)
  if (!(hot > 600 && hot > before * 1.5 && hot > after * 1.5)) fail('the hot range is not lighter than its neighbours')

  // One click on the hottest range, and one more on its store.
  await first.getByRole('link').first().click()
  const cell = page.getByRole('region', { name: 'Selected cell' })
  await cell.getByText('heat/k … heat/l').waitFor()
  await cell.getByRole('link', { name: /^Store \d/ }).waitFor()
  await cell
    .getByText(/MiB\/min|KiB\/min/)
    .first()
    .waitFor()
  await screenshot('cell')
  await checkAccessibility()

  // By keyboard: select, zoom, go back.
  await map.focus()
  await page.keyboard.press('ArrowUp')
  await page.keyboard.press('Shift+ArrowDown')
  await page.keyboard.press('Enter')
  // The URL changes shortly after the key press or mouse action.
  const becomes = (isZoomed) =>
    page
      .waitForURL((url) => url.searchParams.has('from') === isZoomed, { timeout: 10_000 })
      .then(() => true)
      .catch(() => false)
  if (!(await becomes(true))) fail('Enter does not zoom')
  await page.getByRole('button', { name: 'Reset zoom' }).waitFor()
  await map.focus()
  await page.keyboard.press('Escape')
  await page.keyboard.press('Escape')
  if (!(await becomes(false))) fail('Esc does not go back')

  // By mouse: a drag zooms, and the back button shows everything again.
  const { x, y, width, height } = await map.boundingBox()
  await page.mouse.move(x + width * 0.6, y + height * 0.2)
  await page.mouse.down()
  await page.mouse.move(x + width * 0.9, y + height * 0.8, { steps: 4 })
  await screenshot('selection')
  await page.mouse.up()
  if (!(await becomes(true))) fail('a drag does not zoom')
  await page.goBack()
  if (!(await becomes(false))) fail('the back button does not go back')

  await drawLargest(page, open)

  // On a phone, and dark.
  await page.setViewportSize({ width: 390, height: 844 })
  await page.emulateMedia({ colorScheme: 'dark' })
  await open('?page=keyviz&span=1h&sep=/')
  await map.waitFor()
  await screenshot('phone')
}

/** Runs a Node program to completion. */
async function run(args) {
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'inherit', 'inherit'] })
  const code = await new Promise((resolve) => child.once('exit', resolve))
  if (code !== 0) throw new Error(`the load exited with ${code}`)
}

/** The boundaries of all rows, as strings. */
function heatKeys(page) {
  return page.evaluate(async () => {
    const response = await fetch('api/keyvisual/heatmaps')
    const { keyAxis } = await response.json()
    return keyAxis.map(({ key }) =>
      (key.match(/../g) ?? []).map((digits) => String.fromCharCode(`0x${digits}`)).join(''),
    )
  })
}

/** PD returns at most 1536 rows and 886 columns. No test cluster has that many, so the response is mocked. */
async function drawLargest(page, open) {
  const [rowCount, columnCount] = [1536, 886]
  const column = (at) =>
    Array.from({ length: rowCount }, (_, row) => (row * 7919 + at * 104_729) % (row === at ? 1e9 : 1e6))
  const now = Math.floor(Date.now() / 1000)
  const body = JSON.stringify({
    timeAxis: Array.from({ length: columnCount + 1 }, (_, at) => now + (at - columnCount) * 60),
    keyAxis: Array.from({ length: rowCount + 1 }, (_, at) => ({ key: at.toString(16).padStart(4, '0') })),
    data: { integration: Array.from({ length: columnCount }, (_, at) => column(at)) },
  })
  await page.route('**/keyvisual/heatmaps*', (route) => route.fulfill({ contentType: 'application/json', body }))
  await open('?page=keyviz&span=1d')
  await page.getByRole('img', { name: /1536 key ranges/ }).waitFor()
  // Measures CPU time, because other processes may be running. It covers everything the page does after a key press.
  const browser = await page.context().newCDPSession(page)
  await browser.send('Performance.enable')
  const busyMs = async () => {
    const { metrics } = await browser.send('Performance.getMetrics')
    return 1000 * metrics.find(({ name }) => name === 'ThreadTime').value
  }
  const pictureCount = () => page.evaluate(() => performance.getEntriesByName('heatmap-image').length)
  const brightness = page.getByRole('slider', { name: 'Brightness' })
  const times = []
  for (let time = 0; time < 5; time++) {
    const [start, count] = [await busyMs(), await pictureCount()]
    await brightness.press('ArrowRight')
    await page.waitForFunction((before) => performance.getEntriesByName('heatmap-image').length > before, count)
    times.push((await busyMs()) - start)
  }
  const drawMs = Math.round(Math.max(...times))
  console.log(`      1536 x 886 cells are drawn in ${drawMs} ms at most (goal: ${drawMsGoal})`)
  await page.unroute('**/keyvisual/heatmaps*')
}
