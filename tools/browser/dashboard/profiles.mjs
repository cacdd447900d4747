// A user knows only that the cluster was slow at some time. One command on one store was made to burn CPU then, and
// the Profiles page leads to it in three clicks, or by keyboard alone. Then two time ranges are compared, and the
// profile is saved.
//
// The guide docs/guides/profiling.md uses screenshots 1 to 4. When the page looks different, copy them from
// packages/dashboard/screenshots.
import { spawn } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'

const reads = fileURLToPath(new URL('../slow-reads.mjs', import.meta.url))
const loader = fileURLToPath(new URL('../../../test/run-typescript.mjs', import.meta.url))
/** Two intervals of 10 s, so that one of them is slow from its beginning to its end. */
const slowSeconds = 20
const planted = 'burnCpu'

export default async function visitProfiles({ open, page, cluster, fail, screenshot, checkAccessibility }) {
  const slow = await plantSlowdown(cluster)

  // Three clicks: the page, the time at which it was slow, and the function that took the most.
  await open('')
  await page.getByRole('navigation').getByRole('link', { name: 'Profiles' }).click()
  const chart = page.getByRole('img', { name: `Utilization of store ${slow.storeId}.` })
  await chart.waitFor()
  const worst = await waitForBar(page, chart, slow)
  await page.getByRole('tree').waitFor()
  await screenshot('1-busy')
  await page.mouse.click(worst.x, worst.y)
  const functions = page.getByRole('region', { name: 'Functions' })
  const first = functions.locator('tbody tr').first()
  await first.filter({ hasText: planted }).waitFor({ timeout: 20_000 })
  await screenshot('2-functions')
  await first.getByRole('button').click()
  await page.getByText(`“${planted}” matches`).waitFor()
  // High enough for the whole flame graph.
  await page.setViewportSize({ width: 1280, height: 1500 })
  await screenshot('3-callers')
  await page.setViewportSize({ width: 1280, height: 900 })
  await checkAccessibility()

  // The other stores did not have it.
  await page.getByLabel('Compare with').selectOption('others')
  await first.filter({ hasText: /\+\d/ }).waitFor()
  await page.getByRole('searchbox').fill('')
  await first.filter({ hasText: planted }).waitFor()
  await screenshot('4-compared')
  await checkAccessibility()
  const address = page.url()
  await page.reload()
  await first.filter({ hasText: planted }).waitFor()
  if (page.url() !== address) fail('a reload changes the address')

  await useKeyboard(page, open, fail)

  await page.setViewportSize({ width: 390, height: 844 })
  await page.emulateMedia({ colorScheme: 'dark' })
  await page.goto(address)
  await first.waitFor()
  await screenshot('phone')
}

/** Makes one store's reads burn CPU while a client reads. Resolves afterwards with the store and the time range. */
async function plantSlowdown({ pd, stores }) {
  const { regions } = await (await fetch(`http://${pd}/pd/api/v1/regions`)).json()
  const key = Buffer.from('orders/').toString('hex').toUpperCase()
  const region = regions.find(({ start_key: start, end_key: end }) => start <= key && (end === '' || key < end))
  const storeId = region.leader.store_id
  const { store } = await (await fetch(`http://${pd}/pd/api/v1/store/${storeId}`)).json()
  const { status } = stores.find(({ address }) => address === store.address)
  const fromMs = Date.now()
  const request = (method, body) => fetch(`http://${status}/faults`, { method, body })
  const { ok } = await request('POST', '"RawGet: burn 60ms"')
  if (!ok) throw new Error('the store rejected the fault rule')
  const load = spawn(
    process.execPath,
    ['--conditions=stratakv-source', '--import', loader, reads, pd, `${slowSeconds}`],
    { stdio: ['ignore', 'inherit', 'inherit'] },
  )
  const code = await new Promise((resolve) => load.once('exit', resolve))
  await request('DELETE')
  if (code !== 0) throw new Error(`the load exited with ${code}`)
  return { storeId, fromMs, toMs: Date.now() }
}

/** The middle of the highest bar of the slow time, once it is there: a profile is stored when its interval is over. */
async function waitForBar(page, chart, { fromMs, toMs }) {
  for (;;) {
    await page.reload()
    await chart.waitFor()
    const worst = await findBusiestBar(page, chart)
    if (worst.busy > 60) return worst
    if (Date.now() > toMs + 30_000) throw new Error(`the slow time since ${new Date(fromMs)} cannot be seen`)
    // The next profile comes at the next full ten seconds.
    await page.waitForTimeout(2000)
  }
}

/** The bars are on a canvas, so this moves the mouse along the chart and reads the tooltips. */
async function findBusiestBar(page, chart) {
  const { x: left, y: top, width, height } = await chart.boundingBox()
  const y = top + height / 2
  const samples = []
  for (let x = left + 2; x < left + width; x += 6) {
    await page.mouse.move(x, y)
    samples.push({ x, y, busy: Number(/utilization ([\d.]+)%/.exec(await chart.getAttribute('title'))?.[1] ?? 0) })
  }
  const highest = Math.max(...samples.map(({ busy }) => busy))
  const worst = samples.filter(({ busy }) => busy === highest)
  return worst[Math.floor(worst.length / 2)]
}

/** From the list to the flame graph, to a comparison, to a saved file. */
async function useKeyboard(page, open, fail) {
  await open('?page=profiles')
  const list = page.getByText('Table (worst first)')
  await list.waitFor()
  await tabTo(page, list)
  await page.keyboard.press('Enter')
  await tabTo(page, page.getByRole('region', { name: 'Store utilization' }).getByRole('row').nth(1).getByRole('link'))
  await page.keyboard.press('Enter')
  await page.waitForURL(/node=\d+&from=\d+/)
  const tree = page.getByRole('tree', { name: 'Flame graph' })
  await tree.waitFor()
  await tabTo(page, tree)
  await page.keyboard.press('ArrowDown')
  await page.keyboard.press('ArrowDown')
  await page.keyboard.press('Enter')
  await page.waitForURL(/zoom=/)
  await page.keyboard.press('Escape')
  if (page.url().includes('zoom=')) fail('Esc does not show everything')

  const comparison = page.getByLabel('Compare with')
  await comparison.focus()
  await page.keyboard.press('ArrowDown')
  await page.waitForURL(/compareWith=others/)
  await page.getByText('+ increased').waitFor()

  const save = page.getByRole('button', { name: 'Save as pprof' })
  await tabTo(page, save)
  const saved = page.waitForEvent('download')
  await page.keyboard.press('Enter')
  const bytes = await readFile(await (await saved).path())
  if (bytes[0] !== 0x1f || bytes[1] !== 0x8b) fail('the saved profile is not a gzip file')
  console.log(`      a profile of ${bytes.length} bytes was saved by keyboard`)
}

/** Presses Tab until an element has the focus. */
async function tabTo(page, element) {
  for (let presses = 0; presses < 100; presses++) {
    if (
      await element.evaluate((each) => each === document.activeElement || each.parentElement === document.activeElement)
    )
      return
    await page.keyboard.press('Tab')
  }
  throw new Error(`the keyboard does not reach ${element}`)
}
