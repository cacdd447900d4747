import { CallRejectedError, ChangesUnavailableError } from '@stratakv/client'
import { expect, it, onTestFinished } from 'vitest'
import { startMigratingNode } from './migrating-node.ts'

it('an API V1 feed fails at the migration, and a new feed continues from its checkpoint', async () => {
  const { clock, node, migration, settle, close } = await startMigratingNode(1)
  onTestFinished(close)
  const changes = node.changes({ prefix: 'city/' })
  let from = 0n
  async function consume() {
    for await (const { checkpoint } of changes.batches()) from = checkpoint
  }
  const failure = consume().catch((error: unknown) => error)
  await settle(migration.begin())
  await settle(migration.awaitCopied())
  // A keyspace transaction that committed now would be below the feed's last checkpoint.
  await expect(settle(node.txn((txn) => txn.put('city/bonn', '1')))).rejects.toThrow()
  await clock.advance(60_000)
  await settle(migration.commit())
  await settle(migration.awaitFinished())
  await settle(node.txn((txn) => txn.put('city/ulm', '1')))
  expect(await settle(failure)).toBeInstanceOf(CallRejectedError)
  await expect(settle(consume())).rejects.toThrow(ChangesUnavailableError)
  const { value } = await settle(node.changes({ from, prefix: 'city/' })[Symbol.asyncIterator]().next())
  expect(new TextDecoder().decode(value.key)).toBe('city/ulm')
})
