// @module-tag slow
import { type MemoryLocks, noMemoryLocks, randomBelow, type Timestamp } from '@stratakv/core'
import { KeyIsLockedError, MvccWriteConflictError, PessimisticLockNotFoundError } from '@stratakv/mvcc'
import { type SeededRandom, seededRandom, simulatedClock } from '@stratakv/testkit'
import { plainMemoryLocks } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { commitCommand } from '../src/commands/commit.ts'
import { prewriteCommand } from '../src/commands/prewrite.ts'
import { batchRollbackCommand } from '../src/commands/rollback.ts'
import type { Storage } from '../src/storage.ts'
import { withRandomDelays } from './delayed-kv.ts'
import { bytes, memoryKv, text, wholeRegion } from './memory-kv.ts'
import { TestOracle } from './percolator-client.ts'
import { plainWaiterManager } from './plain-waiter-manager.ts'
import { storageOn } from './storage-fixture.ts'

const context = { kv: { regionId: 1 } }
const names = ['a', 'b']
const clientCount = 8
const updateCount = 12

describe('pessimistic transactions that increment counters', () => {
  it.each([
    ['in memory', () => plainMemoryLocks()],
    ['in memory, where they can be lost', lossyLocks],
    ['on disk', () => noMemoryLocks()],
  ])('lose no update, with locks %s', async (_, create) => {
    for (let seed = 1; seed <= 4; seed++) {
      const random = seededRandom(seed)
      const clock = simulatedClock()
      const kv = withRandomDelays(memoryKv([wholeRegion], create(random.fork('locks'))), random.fork('kv'))
      const { storage } = storageOn([wholeRegion], {}, { kv, clock, waiterManager: plainWaiterManager(clock) })
      const oracle = new TestOracle()
      const clients = Array.from({ length: clientCount }, async (_, index) => {
        const rng = random.fork(`client ${index}`)
        for (let count = 0; count < updateCount; count++) {
          while (!(await increment(storage, oracle, names[randomBelow(rng, names.length)]!)));
        }
      })
      await clock.settle(Promise.all(clients), 1_000_000)
      const read = (name: string) => storage.get({ context, key: bytes(name), version: oracle.next() })
      const total = (await Promise.all(names.map(read))).reduce((sum, value) => sum + Number(text(value)), 0)
      expect(total, `seed ${seed}`).toBe(clientCount * updateCount)
    }
  })
})

/** Locks that are lost now and then, as when their store stops. */
function lossyLocks(random: SeededRandom): MemoryLocks {
  const locks = plainMemoryLocks()
  return {
    ...locks,
    get(key) {
      if (randomBelow(random, 6) === 0) locks.beginRemoval([key])?.finish()
      return locks.get(key)
    },
  }
}

/** Adds 1 to the number under `name`. False: the transaction was rolled back. */
async function increment(storage: Storage, oracle: TestOracle, name: string): Promise<boolean> {
  const startTs = oracle.next()
  const key = bytes(name)
  const { value, forUpdateTs } = await lockAndRead(storage, oracle, key, startTs)
  const next = bytes(String(Number(text(value) ?? 0) + 1))
  const mutations = [{ kind: 'put', key, value: next, isPessimisticLock: true } as const]
  try {
    const request = { context, mutations, primary: key, startTs, lockTtlMs: 1e6, forUpdateTs }
    const { locked } = await storage.execute(prewriteCommand(request))
    expect(locked).toEqual([])
  } catch (error) {
    if (!(error instanceof PessimisticLockNotFoundError)) throw error
    await storage.execute(batchRollbackCommand({ context, keys: [key], startTs }))
    return false
  }
  await storage.execute(commitCommand({ context, keys: [key], startTs, commitTs: oracle.next() }))
  return true
}

async function lockAndRead(
  storage: Storage,
  oracle: TestOracle,
  key: Uint8Array,
  startTs: Timestamp,
): Promise<{ readonly value: Uint8Array | undefined; readonly forUpdateTs: Timestamp }> {
  for (;;) {
    const forUpdateTs = oracle.next()
    const request = { context, keys: [{ key }], primary: key, startTs, lockTtlMs: 1e6, forUpdateTs }
    try {
      const [response] = await storage.lockKeys({ ...request, returns: 'value' })
      return { value: response!.value, forUpdateTs }
    } catch (error) {
      // Another transaction committed first or still holds the lock.
      if (!(error instanceof MvccWriteConflictError || error instanceof KeyIsLockedError)) throw error
    }
  }
}
