// With a low threshold, writes of 10 MB count as slow. The page says where they have waited, and one click leads to what ran then.
import { startProgram } from '../client-program.mjs'

export default async function visitSlow({ open, page, cluster, fail, screenshot, checkAccessibility }) {
  const setThreshold = (text) =>
    Promise.all(
      cluster.stores.map(async ({ status }) => {
        const body = JSON.stringify({ 'dashboard.slow-command-threshold': text })
        const response = await fetch(`http://${status}/config`, { method: 'POST', body })
        if (!response.ok) fail(`the threshold cannot be changed: ${await response.text()}`)
      }),
    )
  await setThreshold('1ms')
  const writer = await startProgram('odd-keys.mjs', cluster.pd)
  await writer.end()
  await setThreshold('200ms')

  await open('?page=slow')
  await page.getByLabel('Order').selectOption('longest')
  const row = page
    .locator('tbody tr')
    .filter({ hasText: 'raw_put' })
    .filter({ hasText: 'for Raft replication' })
    .first()
  await row.waitFor({ timeout: 20_000 })
  await screenshot('commands')
  await checkAccessibility()

  await row.getByRole('link', { name: 'Profile' }).focus()
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { level: 1, name: 'Profiles' }).waitFor()
  const { searchParams } = new URL(page.url())
  if (!(Number(searchParams.get('from')) <= Number(searchParams.get('to')))) fail('the link names no time')
  if (!searchParams.has('node')) fail('the link names no store')
  await page.goBack()

  await page.setViewportSize({ width: 390, height: 844 })
  await page.emulateMedia({ colorScheme: 'dark' })
  await row.waitFor()
  await screenshot('phone')
}
