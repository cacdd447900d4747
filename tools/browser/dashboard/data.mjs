// Keys that look like HTML or are binary, values of 10 MB, versions of a transaction: all of it is found, opened and
// paged by keyboard.
import { startProgram } from '../client-program.mjs'

export default async function visitData({ open, page, cluster, say, picture, checkAccess }) {
  const writer = await startProgram('odd-keys.mjs', cluster.pd)
  await writer.end()
  const { hostile, script, largeBytes } = writer.said

  // Search by keyboard, and go to the next page and back.
  await open('?page=data')
  await page.getByLabel('Keys that begin with').focus()
  await page.keyboard.type('people/')
  await page.keyboard.press('Enter')
  await page.getByRole('link', { name: 'people/1000', exact: true }).waitFor()
  await picture('list')
  await page.getByRole('link', { name: 'Next keys' }).focus()
  await page.keyboard.press('Enter')
  await page.getByRole('link', { name: 'people/1050', exact: true }).waitFor()
  await page.getByRole('link', { name: 'people/1050', exact: true }).focus()
  await page.keyboard.press('Enter')
  const value = page.getByRole('region', { name: 'Value', exact: true })
  await value.getByText('{"id":50}').waitFor()
  await page.getByLabel('Show as').selectOption('json')
  await value.getByText('"id": 50').waitFor()
  await picture('json')
  await checkAccess()
  await page.reload()
  await value.getByText('"id": 50').waitFor()

  // What looks like HTML is text.
  await open(`?${new URLSearchParams({ page: 'data', key: hostile })}`)
  await value.getByText(script).waitFor()
  if (!(await page.title()).includes('StrataKV')) say('a key or a value ran as a script')
  if ((await page.locator('main img, main script').count()) > 0) say('a key became HTML')

  // A key that is binary, found by its bytes.
  await open(`?${new URLSearchParams({ page: 'data', prefix: '\\xfe', format: 'hex' })}`)
  await page.getByRole('link', { name: '\\xfe\\x00\\\\', exact: true }).click()
  await value.getByText('00 01 02 ff').waitFor()

  // A large value: a preview inline, and the whole value as a download.
  await open('?page=data&key=large')
  await page.getByText('9.54 MiB').first().waitFor()
  const download = page.waitForEvent('download')
  await page.getByRole('link', { name: 'Download the value' }).click()
  const stream = await (await download).createReadStream()
  let length = 0
  for await (const chunk of stream) length += chunk.length
  if (length !== largeBytes) say(`${length} bytes were downloaded`)

  await open('?page=data&mode=txn&key=versions')
  const versions = page.getByRole('table', { name: /^Versions of the key/ })
  await versions.getByText('three').waitFor()
  if ((await versions.locator('tbody tr').count()) !== 3) say('there are not three versions')
  await picture('versions')
  await checkAccess()

  await page.setViewportSize({ width: 390, height: 844 })
  await page.emulateMedia({ colorScheme: 'dark' })
  await picture('phone')
}
