// The Overview and Stores pages of a healthy cluster, and after a store is killed.
import { startProgram } from '../client-program.mjs'

export default async function visitOverview({ page: first, cluster, say, picture, checkAccess }) {
  // Console errors about an unreachable store are expected here.
  const context = await first
    .context()
    .browser()
    .newContext({ viewport: { width: 1280, height: 900 } })
  const page = await context.newPage()
  page.setDefaultTimeout(60_000)
  page.on('pageerror', (error) => say(error.message))
  const open = (query) => page.goto(`http://${cluster.stores[0].status}/dashboard/${query}`)
  try {
    // The charts need some requests.
    await (await startProgram('odd-keys.mjs', cluster.pd)).end()
    await lookAtCurves()
    await picture('desktop', page)
    await checkAccess(page)
    await lookAtStore()
    await killStore()
    await page.setViewportSize({ width: 390, height: 844 })
    await page.emulateMedia({ colorScheme: 'dark' })
    await open('?page=overview&span=15m')
    await page.getByText(/is silent/).waitFor()
    await page.getByRole('img', { name: /^Calls a second: highest/ }).waitFor()
    const width = await page.evaluate(() => document.documentElement.scrollWidth)
    if (width > 390) say(`the page is ${width} px wide on a phone`)
    await picture('phone', page)
    await checkAccess(page)
  } finally {
    await context.close()
  }

  /** The first page: charts with their tables, and the link from a peak to its profile. */
  async function lookAtCurves() {
    await open('')
    await page.getByRole('heading', { level: 1, name: 'Overview' }).waitFor()
    const calls = page.getByRole('img', { name: /^Calls a second: highest .*(raw|kv)_/ })
    await calls.waitFor()
    // By keyboard: select another time range, which appears in the URL, and open a table.
    await page.getByRole('combobox', { name: 'Time' }).selectOption('15m')
    if (!page.url().includes('span=15m')) say('the chosen time is not in the address')
    await calls.waitFor()
    const chart = page.getByRole('figure').filter({ has: calls })
    await chart.getByText('Table', { exact: true }).press('Enter')
    await chart.getByRole('table').getByRole('rowheader').first().waitFor()
    // By keyboard too: from the highest point to the profile of that time.
    await chart.getByRole('link', { name: 'Profile of that moment' }).press('Enter')
    const isProfile = () => /page=profiles&node=\d+&from=\d+&to=\d+/.test(page.url())
    if (!isProfile()) say(`the link to a profile leads to ${page.url()}`)
    await page.goBack()
    await calls.waitFor()
    // By mouse: a drag chooses a time range for all charts, and a click leads to a profile.
    const { x, y, width, height } = await calls.boundingBox()
    await page.mouse.move(x + width * 0.5, y + height * 0.4)
    await page.mouse.down()
    await page.mouse.move(x + width * 0.97, y + height * 0.4, { steps: 5 })
    await page.mouse.up()
    await page.getByRole('button', { name: 'Show the newest' }).waitFor()
    if (!/from=\d+&to=\d+/.test(page.url())) say('a drag does not choose a time')
    await page.getByRole('button', { name: 'Show the newest' }).press('Enter')
    await calls.waitFor()
    await calls.click({ position: { x: width * 0.95, y: height * 0.4 } })
    if (!isProfile()) say(`a click on a chart leads to ${page.url()}`)
    await page.goBack()
    await calls.waitFor()
  }

  /** The page of a store: its stats, regions and configuration. */
  async function lookAtStore() {
    await open('?page=stores')
    await page.getByRole('table', { name: 'Schedulers of the placement driver' }).waitFor()
    await picture('stores', page)
    await checkAccess(page)
    await page.getByRole('table', { name: 'Stores of the cluster' }).getByRole('link').first().press('Enter')
    await page.getByRole('img', { name: /^Processor cores in use: highest/ }).waitFor()
    await page.getByRole('searchbox', { name: 'Search' }).fill('reserve-space')
    const keys = page.getByRole('table', { name: /^Configuration of store/ }).getByRole('rowheader')
    await keys.getByText('storage.reserve-space').waitFor()
    if ((await keys.count()) !== 1) say('the search does not choose keys')
    await picture('store', page)
    await checkAccess(page)
  }

  /** The pages report the killed store and still show the others. */
  async function killStore() {
    process.kill(cluster.stores.at(-1).processId, 'SIGKILL')
    await open('?span=15m')
    await page
      .getByText(/^Urgent|^Look at this/)
      .first()
      .waitFor()
    await page.getByText(/Store \d+ \(.*\) is silent/).waitFor()
    await page.getByRole('img', { name: /^Calls a second: highest/ }).waitFor()
    await page.getByText(/^Store \d+ cannot be asked/).waitFor()
    await picture('killed', page)
    await open('?page=stores')
    const away = page.getByRole('row').filter({ hasText: 'Disconnected' })
    await away.getByRole('link').click()
    await page.getByText(/^The store does not answer/).waitFor()
    await page.getByRole('table', { name: /^Regions with a replica on store/ }).waitFor()
    await picture('killed-store', page)
  }
}
