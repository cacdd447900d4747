// One transaction holds a lock, two others are queued behind it, and two more deadlock. A client crashes and leaves
// its lock behind. The page lists all of them, and links to the locked key and to the profile of the deadlock.
import { startProgram } from '../client-program.mjs'

const changeFaults = (cluster, options) =>
  Promise.all(cluster.stores.map(({ status }) => fetch(`http://${status}/faults`, options)))

/** A client crashes while it commits. Returns the key, which stays locked until the faults are removed. */
async function abandonLock(page, cluster) {
  await changeFaults(cluster, { method: 'POST', body: '"KvCommit: ServerIsBusy"' })
  // Otherwise the store resolves the lock as soon as it expires.
  await changeFaults(cluster, { method: 'POST', body: '"KvCheckTxnStatus: ServerIsBusy"' })
  const client = await startProgram('abandoned-lock.mjs', cluster.pd)
  const { key } = client.output
  await page.getByRole('region', { name: 'Locked keys' }).getByRole('link', { name: key }).first().waitFor()
  await client.end()
  return key
}

export default async function visitTransactions({ open, page, cluster, fail, screenshot, checkAccessibility }) {
  const program = await startProgram('locked-keys.mjs', cluster.pd)
  const { key, firstTs } = program.output
  try {
    await open('?page=transactions')
    const blockers = page.getByRole('region', { name: 'Blocking transactions' })
    const blocker = blockers.locator('tbody tr').filter({ hasText: firstTs })
    await blocker.waitFor({ timeout: 20_000 })
    const cells = await blocker.locator('td').allTextContents()
    if (cells[0] !== '2') fail(`${cells[0]} transactions are behind the first one, not 2`)
    await page.getByRole('region', { name: 'Deadlocks' }).getByText('waited for').first().waitFor()
    const profile = page.getByRole('region', { name: 'Deadlocks' }).getByRole('link', { name: 'Profile' }).first()
    if (!/page=profiles&node=\d+&from=\d+&to=\d+/.test(await profile.getAttribute('href')))
      fail('no link to the profile')
    const held = page.getByRole('region', { name: 'Locked keys' }).locator('tbody tr')
    await held.filter({ hasText: firstTs }).getByText('pessimistic').first().waitFor()
    const abandoned = held.filter({ hasText: await abandonLock(page, cluster) })
    await abandoned.getByText('put', { exact: true }).waitFor()
    await abandoned.getByText('expired').waitFor({ timeout: 30_000 })
    // This transaction is alive: its client extends only the TTL of its primary lock.
    if (await held.filter({ hasText: 'right' }).getByText('expired').isVisible())
      fail('a living transaction counts as dead')
    await screenshot('waits')
    await checkAccessibility()
    await changeFaults(cluster, { method: 'DELETE' })
    await abandoned.waitFor({ state: 'detached' })

    // By keyboard to the locked key, whose name is text and not HTML.
    await blocker.getByRole('link', { name: key }).focus()
    await page.keyboard.press('Enter')
    await page.getByText(`by transaction ${firstTs}`).waitFor()
    await screenshot('locked-key')
  } finally {
    await changeFaults(cluster, { method: 'DELETE' })
    await program.end()
  }
}
