// The page shows each store's flow control state. A test cluster is never throttled, so one store's steps are mocked.
export default async function visitFlowControl({ open, page, fail, screenshot, checkAccessibility }) {
  await open('?page=flow-control')
  await page
    .getByRole('link', { name: /^Store \d+$/ })
    .nth(2)
    .waitFor()
  await page.getByText('writes are not throttled').waitFor()

  const begun = Date.now() - 600_000
  const backlogs = (at) => [
    {
      column_families: ['default'],
      waiting_memtables: 1,
      level0_files: 4 + (at % 17),
      pending_compaction_bytes: 2 ** 30 * (1 + Math.sin(at / 8)),
    },
  ]
  const steps = Array.from({ length: 60 }, (_, at) => ({
    time: new Date(begun + at * 9000).toISOString(),
    action: at % 2 ? 'up' : 'down',
    cause: 'l0_files',
    column_family: 'default',
    bytes_per_second: at % 20 === 19 ? null : 2 ** 20 * (20 + 15 * Math.cos(at / 6)),
    rejected_ratio: 0,
    backlogs: backlogs(at),
  }))
  const body = JSON.stringify({
    policy: 'adaptive',
    bytes_per_second: null,
    rejected_ratio: 0,
    backlogs: backlogs(1),
    steps,
  })
  await page.route('**/stores/*/flow-control', (route) => route.fulfill({ contentType: 'application/json', body }))
  await open('?page=flow-control')
  await page.getByRole('img', { name: /^Write limit/ }).waitFor()
  await page.getByRole('img', { name: /^Pending compaction bytes/ }).waitFor()
  await screenshot('charts')
  await checkAccessibility()

  // Another store by keyboard, and one click to the profile of a step.
  await page
    .getByRole('link', { name: /^Store \d+$/ })
    .nth(1)
    .focus()
  await page.keyboard.press('Enter')
  const id = new URL(page.url()).searchParams.get('store')
  const link = page
    .getByRole('region', { name: `Flow control events of store ${id}` })
    .getByRole('link', { name: 'Profile' })
    .first()
  const target = new URL(await link.getAttribute('href'), page.url()).searchParams
  const last = Date.parse(steps.at(-1).time)
  if (target.get('node') !== id || Number(target.get('from')) !== last) fail(`the profile is of ${target}`)

  await page.setViewportSize({ width: 390, height: 844 })
  await page.emulateMedia({ colorScheme: 'dark' })
  await screenshot('phone')
  await page.unroute('**/stores/*/flow-control')
}
