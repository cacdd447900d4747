// The Overview and Stores pages of a healthy cluster, and after a store is killed.
import { startProgram } from '../client-program.mjs'

export default async function visitOverview({ page: first, cluster, fail, screenshot, checkAccessibility }) {
  // Console errors about an unreachable store are expected here.
  const context = await first
    .context()
    .browser()
    .newContext({ viewport: { width: 1280, height: 900 } })
  const page = await context.newPage()
  page.setDefaultTimeout(60_000)
  page.on('pageerror', (error) => fail(error.message))
  const open = (query) => page.goto(`http://${cluster.stores[0].status}/dashboard/${query}`)
  try {
    // The charts need some requests.
    await (await startProgram('odd-keys.mjs', cluster.pd)).end()
    await checkCharts()
    await screenshot('desktop', page)
    await checkAccessibility(page)
    await checkStorePage()
    await killStore()
    await page.setViewportSize({ width: 390, height: 844 })
    await page.emulateMedia({ colorScheme: 'dark' })
    await open('?page=overview&span=15m')
    await page.getByText(/which is down/).waitFor()
    await page.getByRole('img', { name: /^Requests per second: peak/ }).waitFor()
    const width = await page.evaluate(() => document.documentElement.scrollWidth)
    if (width > 390) fail(`the page is ${width} px wide on a phone`)
    await screenshot('phone', page)
    await checkAccessibility(page)
  } finally {
    await context.close()
  }

  /** The first page: charts with their tables, and the link from a peak to its profile. */
  async function checkCharts() {
    await open('')
    await page.getByRole('heading', { level: 1, name: 'Overview' }).waitFor()
    const calls = page.getByRole('img', { name: /^Requests per second: peak .*(raw|kv)_/ })
    await calls.waitFor()
    // By keyboard: select another time range, which appears in the URL, and open a table.
    await page.getByRole('combobox', { name: 'Time' }).selectOption('15m')
    if (!page.url().includes('span=15m')) fail('the chosen time is not in the address')
    await calls.waitFor()
    const chart = page.getByRole('figure').filter({ has: calls })
    await chart.getByText('Table', { exact: true }).press('Enter')
    await chart.getByRole('table').getByRole('rowheader').first().waitFor()
    // By keyboard too: from the highest point to the profile of that time.
    await chart.getByRole('link', { name: 'View profile' }).press('Enter')
    const isProfile = () => /page=profiles&node=\d+&from=\d+&to=\d+/.test(page.url())
    if (!isProfile()) fail(`the link to a profile leads to ${page.url()}`)
    await page.goBack()
    await calls.waitFor()
    // By mouse: a drag chooses a time range for all charts, and a click leads to a profile.
    const { x, y, width, height } = await calls.boundingBox()
    await page.mouse.move(x + width * 0.5, y + height * 0.4)
    await page.mouse.down()
    await page.mouse.move(x + width * 0.97, y + height * 0.4, { steps: 5 })
    await page.mouse.up()
    await page.getByRole('button', { name: 'Show latest' }).waitFor()
    if (!/from=\d+&to=\d+/.test(page.url())) fail('a drag does not choose a time')
    await page.getByRole('button', { name: 'Show latest' }).press('Enter')
    await calls.waitFor()
    const plotArea = calls.locator('.u-over')
    await plotArea.click({ position: { x: (await plotArea.boundingBox()).width - 4, y: 10 } })
    if (!isProfile()) fail(`a click on a chart leads to ${page.url()}`)
    await page.goBack()
    await calls.waitFor()
  }

  /** The page of a store: its stats, regions and configuration. */
  async function checkStorePage() {
    await open('?page=stores')
    await page.getByRole('table', { name: 'PD schedulers' }).waitFor()
    await screenshot('stores', page)
    await checkAccessibility(page)
    await page.getByRole('table', { name: 'Stores of the cluster' }).getByRole('link').first().press('Enter')
    await page.getByRole('img', { name: /^CPU usage \(cores\): peak/ }).waitFor()
    await page.getByRole('searchbox', { name: 'Search' }).fill('reserve-space')
    const keys = page.getByRole('table', { name: /^Configuration of store/ }).getByRole('rowheader')
    await keys.getByText('storage.reserve-space').waitFor()
    if ((await keys.count()) !== 1) fail('the search does not choose keys')
    await screenshot('store', page)
    await checkAccessibility(page)
  }

  /** The pages report the killed store and still show the others. */
  async function killStore() {
    process.kill(cluster.stores.at(-1).processId, 'SIGKILL')
    await open('?span=15m')
    await page
      .getByText(/^Critical|^Warning/)
      .first()
      .waitFor()
    await page.getByText(/store \d+ \(.*\), which is down/).waitFor()
    await page.getByRole('img', { name: /^Requests per second: peak/ }).waitFor()
    await page.getByText(/^Store \d+ did not respond/).waitFor()
    await screenshot('killed', page)
    await open('?page=stores')
    const away = page.getByRole('row').filter({ hasText: 'Disconnected' })
    await away.getByRole('link').click()
    await page.getByText(/^The store is unreachable/).waitFor()
    await page.getByRole('table', { name: /^Regions with a replica on store/ }).waitFor()
    await screenshot('killed-store', page)
  }
}
