// Tuple keys that expire, keys that look like HTML or are binary, values of 10 MB, versions of a transaction: all of it
// is found, opened and paged by keyboard.
import { startProgram } from '../client-program.mjs'

export default async function visitData({ open, page, cluster, fail, screenshot, checkAccessibility }) {
  const writer = await startProgram('odd-keys.mjs', cluster.pd)
  await writer.end()
  const { hostile, script, largeBytes } = writer.output

  // Search by keyboard, and go to the next page and back.
  await open('?page=data')
  await page.getByLabel('Prefix').focus()
  await page.keyboard.type('["people"]')
  await page.keyboard.press('Enter')
  await page.getByRole('link', { name: '["people",1000]', exact: true }).waitFor()
  if ((await page.getByRole('cell', { name: /^expires / }).count()) !== 5) fail('five keys of the page should expire')
  await screenshot('list')
  await page.getByRole('link', { name: 'Next page' }).focus()
  await page.keyboard.press('Enter')
  await page.getByRole('link', { name: '["people",1050]', exact: true }).waitFor()
  await page.getByRole('link', { name: '["people",1050]', exact: true }).focus()
  await page.keyboard.press('Enter')
  const value = page.getByRole('region', { name: 'Value', exact: true })
  await value.getByText('"id": 50').waitFor()
  await screenshot('json')
  await checkAccessibility()
  await page.getByLabel('Show as').selectOption('text')
  await page.reload()
  await value.getByText('{"id":50}').waitFor()

  // An edit keeps the expiry time.
  await page.getByLabel('New value').fill('{"id":"fifty\\n"}')
  await page.getByRole('button', { name: 'Save value' }).click()
  await page.getByText('Value saved.').waitFor()
  await page.reload()
  await value.getByText('{"id":"fifty\\n"}').waitFor()
  await page.getByLabel('Keep the expiry time').waitFor()

  // What looks like HTML is text.
  await open(`?${new URLSearchParams({ page: 'data', key: hostile })}`)
  await value.getByText(script).waitFor()
  if (!(await page.title()).includes('StrataKV')) fail('a key or a value ran as a script')
  if ((await page.locator('main img, main script').count()) > 0) fail('a key became HTML')

  // A key that is binary, found by its bytes.
  await open(`?${new URLSearchParams({ page: 'data', prefix: '\\xfe', format: 'hex' })}`)
  await page.getByRole('link', { name: '\\xfe\\x00\\\\', exact: true }).click()
  await value.getByText('00 01 02 ff').waitFor()

  // A large value: a preview inline, and the whole value as a download.
  await open('?page=data&mode=raw&key=large')
  await page.getByText('9.54 MiB').first().waitFor()
  const download = page.waitForEvent('download')
  await page.getByRole('link', { name: 'Download value' }).click()
  const stream = await (await download).createReadStream()
  let length = 0
  for await (const chunk of stream) length += chunk.length
  if (length !== largeBytes) fail(`${length} bytes were downloaded`)

  await open('?page=data&key=versions')
  const versions = page.getByRole('table', { name: /^Versions of the key/ })
  await versions.getByText('three').waitFor()
  if ((await versions.locator('tbody tr').count()) !== 3) fail('there are not three versions')
  await screenshot('versions')
  await checkAccessibility()

  await page.setViewportSize({ width: 390, height: 844 })
  await page.emulateMedia({ colorScheme: 'dark' })
  await screenshot('phone')
}
