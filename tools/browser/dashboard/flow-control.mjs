// The page shows each store's flow control state. A test cluster is never throttled, so one store's steps are mocked.
export default async function visitFlowControl({ open, page, say, picture, checkAccess }) {
  await open('?page=flow-control')
  await page
    .getByRole('link', { name: /^Store \d+$/ })
    .nth(2)
    .waitFor()
  await page.getByText('clients write at full speed').waitFor()

  const begun = Date.now() - 600_000
  const debts = (at) => [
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
    refused_share: 0,
    debts: debts(at),
  }))
  const body = JSON.stringify({ policy: 'adaptive', bytes_per_second: null, refused_share: 0, debts: debts(1), steps })
  await page.route('**/stores/*/flow-control', (route) => route.fulfill({ contentType: 'application/json', body }))
  await open('?page=flow-control')
  await page.getByRole('img', { name: /^What clients may write/ }).waitFor()
  await page.getByRole('img', { name: /^Left to compact/ }).waitFor()
  await picture('curves')
  await checkAccess()

  // Another store by keyboard, and one click to the profile of a step.
  await page
    .getByRole('link', { name: /^Store \d+$/ })
    .nth(1)
    .focus()
  await page.keyboard.press('Enter')
  const id = new URL(page.url()).searchParams.get('store')
  const link = page
    .getByRole('region', { name: `Steps of store ${id}` })
    .getByRole('link', { name: 'Profile' })
    .first()
  const target = new URL(await link.getAttribute('href'), page.url()).searchParams
  const last = Date.parse(steps.at(-1).time)
  if (target.get('node') !== id || Number(target.get('from')) !== last) say(`the profile is of ${target}`)

  await page.setViewportSize({ width: 390, height: 844 })
  await page.emulateMedia({ colorScheme: 'dark' })
  await picture('phone')
  await page.unroute('**/stores/*/flow-control')
}
