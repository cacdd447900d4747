// @module-tag slow
import { type MemoryLocks, maxTimestamp, noMemoryLocks, randomBelow, type Timestamp } from '@stratakv/core'
import type { MutationAssertion } from '@stratakv/mvcc'
import { type SeededRandom, seededRandom } from '@stratakv/testkit'
import { plainMemoryLocks } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import type { WriteCommand } from '../src/command.ts'
import { commitCommand } from '../src/commands/commit.ts'
import { prewriteCommand } from '../src/commands/prewrite.ts'
import { resolveLockCommand, resolveLockLiteCommand } from '../src/commands/resolve-lock.ts'
import { batchRollbackCommand, cleanupCommand, pessimisticRollbackCommand } from '../src/commands/rollback.ts'
import { checkSecondaryLocksCommand, checkTxnStatusCommand, txnHeartbeatCommand } from '../src/commands/txn-status.ts'
import type { PessimisticLockOptions } from '../src/index.ts'
import type { Storage } from '../src/storage.ts'
import { bytes, memoryKv, wholeRegion } from './memory-kv.ts'
import { storageOn } from './storage-fixture.ts'

/** One request, with all random choices already made. */
interface Call {
  readonly name: string
  run(storage: Storage): unknown
}

const names = ['a', 'b', 'c', 'd', 'e', 'f']
const context = { kv: { regionId: 1 } }
const maxWaitMs = 1000

/** The same storage three times: clients must not notice where their locks are. */
const kinds = {
  'in memory': { locks: plainMemoryLocks, pipelined: true, inMemory: true },
  'in memory, with little capacity': {
    locks: () => plainMemoryLocks({ maxLockCount: 2 }),
    pipelined: true,
    inMemory: true,
  },
  'on disk': { locks: noMemoryLocks, pipelined: false, inMemory: false },
}

type Kind = Omit<PessimisticLockOptions, 'maxWaitMs'> & { locks: () => MemoryLocks }

function opened({ locks, ...options }: Kind, now: () => Timestamp) {
  const kv = memoryKv([wholeRegion], locks())
  const placementDriver = { timestamps: async () => now() }
  return storageOn([wholeRegion], { pessimisticLocks: { ...options, maxWaitMs } }, { kv, placementDriver }).storage
}

describe('storage responses', () => {
  const seeds = Array.from({ length: 10 }, (_, index) => 900 + index)

  it.each(seeds)('do not depend on where pessimistic locks are, seed %i', async (seed) => {
    const calls = callsOf(seededRandom(seed), 300)
    const [first, ...others] = await Promise.all(Object.values(kinds).map((kind) => historyOf(kind, calls)))
    for (const other of others) expect(other).toEqual(first)
    expect(first!.filter(([, response]) => !(response instanceof Error)).length).toBeGreaterThan(100)
  })
})

async function historyOf(kind: Kind, calls: readonly Call[]): Promise<(readonly [string, unknown])[]> {
  const history: (readonly [string, unknown])[] = []
  const storage = opened(kind, () => timeOfCall(history.length + 1))
  for (const { name, run } of calls) {
    try {
      history.push([name, await run(storage)])
    } catch (error) {
      history.push([name, error])
    }
  }
  return history
}

const timeOfCall = (index: number): Timestamp => BigInt(index + 20) << 18n

function callsOf(random: SeededRandom, count: number): Call[] {
  return Array.from({ length: count }, (_, index) => callOf(random, timeOfCall(index)))
}

/** A request of one of the last transactions. `now` is higher in each call. */
function callOf(random: SeededRandom, now: Timestamp): Call {
  const pick = <T>(values: readonly T[]): T => values[randomBelow(random, values.length)]!
  const earlier = (): Timestamp => now - (BigInt(randomBelow(random, 12)) << 18n)
  // Few transactions with many requests each, so that they encounter their own locks.
  const startTs = ((now >> 18n) / 8n - BigInt(randomBelow(random, 2))) << 21n
  const chosen = names.filter(() => randomBelow(random, 3) === 0)
  const keys = (chosen.length > 0 ? chosen : ['a']).map(bytes)
  const primary = bytes(pick(['a', 'b']))
  const key = pick(keys)
  const forUpdateTs = pick([startTs, earlier(), now])
  const execute = (name: string, command: () => WriteCommand<unknown>): Call => ({
    name,
    run: (storage) => storage.execute(command()),
  })
  switch (randomBelow(random, 16)) {
    case 0:
    case 1: {
      const flags = keys.map(() => randomBelow(random, 4) > 0)
      const assertion = pick<MutationAssertion>(['none', 'none', 'exist', 'not-exist'])
      const mutations = keys.map((each, at) => {
        return { kind: 'put', key: each, value: bytes('v'), assertion, isPessimisticLock: flags[at]! } as const
      })
      const options = {
        minCommitTs: pick([0n, startTs + 1n]),
        isRetryRequest: randomBelow(random, 4) === 0,
        assertionLevel: pick(['off', 'fast', 'strict'] as const),
        tryOnePhase: randomBelow(random, 3) === 0,
        ...(randomBelow(random, 3) === 0 ? { asyncCommitSecondaries: keys.slice(1) } : {}),
      }
      const request = { context, mutations, primary, startTs, lockTtlMs: 20, forUpdateTs, ...options }
      return execute('prewrite', () => prewriteCommand(request))
    }
    case 2:
    case 3:
      return execute('commit', () => commitCommand({ context, keys, startTs, commitTs: now }))
    case 4:
      return execute('rollback', () => batchRollbackCommand({ context, keys, startTs }))
    case 5:
      return execute('pessimistic rollback', () => pessimisticRollbackCommand({ context, keys, startTs, forUpdateTs }))
    case 6: {
      const request = { context, primary, startTs, adviseLockTtlMs: randomBelow(random, 60) }
      return execute('heartbeat', () => txnHeartbeatCommand(request))
    }
    case 7: {
      const request = {
        context,
        primary,
        lockTs: startTs,
        callerStartTs: pick([0n, now, maxTimestamp]),
        currentTs: now,
        rollbackIfNotExist: randomBelow(random, 2) === 0,
        forceSyncCommit: randomBelow(random, 2) === 0,
        resolvingPessimisticLock: randomBelow(random, 2) === 0,
      }
      return execute('check status', () => checkTxnStatusCommand(request))
    }
    case 8: {
      const commitTs = pick([0n, now])
      if (randomBelow(random, 2) === 0) {
        return execute('resolve keys', () => resolveLockLiteCommand({ context, keys, startTs, commitTs }))
      }
      return execute('resolve', () => resolveLockCommand({ context, txns: new Map([[startTs, commitTs]]) }))
    }
    case 9: {
      const currentTs = pick([0n, now])
      if (randomBelow(random, 2) === 0) {
        return execute('check secondaries', () => checkSecondaryLocksCommand({ context, keys, startTs }))
      }
      return execute('cleanup', () => cleanupCommand({ context, key, startTs, currentTs }))
    }
    case 10: {
      const range = { startKey: pick([bytes(''), bytes('b')]), endKey: pick([bytes(''), bytes('e')]) }
      const request = { context, maxVersion: pick([now, startTs]), ...range, limit: randomBelow(random, 4) }
      return { name: 'scan locks', run: (storage) => storage.scanLock(request) }
    }
    case 11:
      return { name: 'get', run: (storage) => storage.get({ context, key, version: now }) }
    case 12:
      return { name: 'history', run: (storage) => storage.mvccGetByKey({ context, key }) }
    default: {
      const request = {
        context,
        keys: keys.map((each) => ({ key: each, mustNotExist: randomBelow(random, 5) === 0 })),
        primary,
        startTs,
        lockTtlMs: 20,
        forUpdateTs,
        minCommitTs: pick([0n, forUpdateTs + 1n]),
        returns: pick(['nothing', 'existence', 'value'] as const),
        waitTimeoutMs: -1,
      }
      return { name: 'lock', run: (storage) => storage.lockKeys(request) }
    }
  }
}
