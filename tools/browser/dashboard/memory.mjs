// One of two CDC subscribers hangs while its keys are written, and then exits. Afterwards, the dashboard's history
// shows which one it was, what it had subscribed to, and how much memory it held.
import { setTimeout as sleep } from 'node:timers/promises'
import { startProgram } from '../client-program.mjs'

const mebibyte = 2 ** 20

export default async function visitMemory({ open, page, cluster, fail, screenshot, checkAccessibility }) {
  const { stalled, healthy, status } = await stallSubscriber(cluster)
  const { addresses } = stalled.output

  await open('?page=overview&span=15m')
  const chart = page.getByRole('img', { name: /^Memory: peak/ })
  await chart.scrollIntoViewIfNeeded()
  const { width, height } = await chart.locator('.u-over').boundingBox()
  await chart.locator('.u-over').click({ position: { x: width - 2, y: height / 2 } })
  await page.getByRole('heading', { level: 1, name: 'Memory' }).waitFor()
  if (!/node=\d+&at=\d+/.test(page.url())) fail('the click names no store and time')

  const holders = page.getByRole('region', { name: 'Clients that held memory' }).getByRole('listitem')
  await holders.first().waitFor()
  const [culprit, ...others] = await holders.filter({ hasText: 'stalled' }).allInnerTexts()
  const address = addresses.find((each) => culprit?.startsWith(`${each} `))
  if (address === undefined) fail(`expected one of ${addresses}, but the page blames: ${culprit}`)
  if (!culprit?.includes('keys from "invoices/" to "invoices0"')) fail(`the subscription is not named: ${culprit}`)
  if (others.length > 0) fail(`${healthy.output.addresses} kept up, but the page also blames: ${others}`)

  await holders.first().getByRole('link', { name: 'CDC queues' }).press('Enter')
  const queues = page.getByRole('row', { name: /^CDC queues/ })
  await queues.filter({ hasText: address }).waitFor()
  const size = await queues.getByRole('cell').first().textContent()
  if (!(size.endsWith('MiB') && Number.parseFloat(size) >= 8)) fail(`the CDC queues hold only ${size}`)
  await page.getByRole('row', { name: /^Unexplained/ }).waitFor()
  await checkAccessibility()

  await screenshot('stalled')
  await page.setViewportSize({ width: 390, height: 1800 })
  await page.emulateMedia({ colorScheme: 'dark' })
  await page.waitForFunction(() => document.documentElement.scrollWidth <= 390)
  await screenshot('phone')

  // By keyboard: in the latest sample, the memory is free again.
  await page.getByRole('slider', { name: 'Selected time' }).press('End')
  await queues.filter({ hasText: address }).waitFor({ state: 'detached' })
  const now = await (await fetch(`http://${status}/memory`)).json()
  if (now.owners['cdc-queues'] >= mebibyte) fail('the queue outlives its subscriber')
}

/** Resolves when both subscribers are gone, and a store has recorded both the stall and its end. */
async function stallSubscriber({ pd, stores }) {
  const stalled = await startProgram('subscriber.mjs', pd, 'invoices/', 'hang')
  const healthy = await startProgram('subscriber.mjs', pd, 'invitations/')
  let status
  try {
    await (await startProgram('bulk-writes.mjs', pd, 'invoices/', 'invitations/')).end()
    status = await waitForHistory(stores, ({ holders }) => holders.some((holder) => holder.stalled))
  } finally {
    await Promise.all([stalled.end(), healthy.end()])
  }
  await waitForHistory([{ status }], ({ metrics }) => metrics['cdc-queues'].findLast((bytes) => bytes !== null) === 0)
  return { stalled, healthy, status }
}

/** Resolves to the status address of the first store whose memory history passes `test`. */
async function waitForHistory(stores, test) {
  for (let attempt = 0; attempt < 90; attempt++) {
    for (const { status } of stores)
      if (test(await (await fetch(`http://${status}/memory/history`)).json())) return status
    await sleep(1000)
  }
  throw new Error(`no store's memory history passes ${test}`)
}
