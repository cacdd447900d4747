import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { commitCommand } from '../../src/commands/commit.ts'
import { prewriteCommand } from '../../src/commands/prewrite.ts'
import { resolveLockLiteCommand } from '../../src/commands/resolve-lock.ts'
import { batchRollbackCommand, pessimisticRollbackCommand } from '../../src/commands/rollback.ts'
import { checkSecondaryLocksCommand } from '../../src/commands/txn-status.ts'
import type { Storage } from '../../src/storage.ts'
import { bytes } from '../memory-kv.ts'
import { storageOn } from '../storage-fixture.ts'

const context = { kv: { regionId: 1 } }
const keys = Array.from({ length: 400 }, (_, at) => bytes(`k${at}`))
const startTs = 5n
const primary = keys[0]!

const prewritten = (storage: Storage) => {
  const mutations = keys.map((key) => ({ kind: 'put', key, value: key }) as const)
  return storage.execute(prewriteCommand({ context, mutations, primary, startTs, lockTtlMs: 3000 }))
}

const commands: Record<string, (storage: Storage) => Promise<unknown>> = {
  prewrite: prewritten,
  'pessimistic lock': (storage) =>
    storage.lockKeys({
      context,
      keys: keys.map((key) => ({ key })),
      primary,
      startTs,
      lockTtlMs: 3000,
      forUpdateTs: startTs,
    }),
  commit: (storage) => storage.execute(commitCommand({ context, keys, startTs, commitTs: 6n })),
  rollback: (storage) => storage.execute(batchRollbackCommand({ context, keys, startTs })),
  'pessimistic rollback': (storage) =>
    storage.execute(pessimisticRollbackCommand({ context, keys, startTs, forUpdateTs: startTs })),
  'resolve lock': (storage) => storage.execute(resolveLockLiteCommand({ context, keys, startTs, commitTs: 6n })),
  'check secondary locks': (storage) => storage.execute(checkSecondaryLocksCommand({ context, keys, startTs })),
}

const needLocks = new Set(['commit', 'resolve lock', 'check secondary locks'])

it.each(Object.keys(commands))('a %s of many keys lets shorter commands run', async (name) => {
  const clock = simulatedClock()
  // Each clock read advances time by a millisecond, so that time passes within a command.
  let lookCount = 0
  const slowClock = { ...clock, now: () => clock.now() + lookCount++, after: clock.after.bind(clock) }
  const { storage } = storageOn(undefined, {}, { clock: slowClock })
  if (needLocks.has(name)) await clock.settle(prewritten(storage), 1000)
  const ended: string[] = []
  const long = commands[name]!(storage).then(() => ended.push(name))
  const short = storage
    .execute(batchRollbackCommand({ context, keys: [bytes('other')], startTs: 9n }))
    .then(() => ended.push('short'))
  await clock.settle(Promise.all([long, short]), 1000)
  expect(ended).toEqual(['short', name])
})
