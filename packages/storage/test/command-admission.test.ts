import {
  type AdmissionRequest,
  type Modify,
  NotLeaderError,
  noTelemetry,
  randomBelow,
  WriteOutcomeUnknownError,
  type WritePurpose,
} from '@stratakv/core'
import { createLock } from '@stratakv/mvcc'
import { flushPromises, type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { plainMemoryLocks } from '@stratakv/testkit/internal'
import { beforeEach, describe, expect, it } from 'vitest'
import type { WriteCommand } from '../src/command.ts'
import { writeSizeBytes } from '../src/command-admission.ts'
import { CommandScheduler } from '../src/command-scheduler.ts'
import { commitCommand } from '../src/commands/commit.ts'
import { prewriteCommand } from '../src/commands/prewrite.ts'
import { resolveLockCommand, resolveLockLiteCommand } from '../src/commands/resolve-lock.ts'
import { batchRollbackCommand, cleanupCommand, pessimisticRollbackCommand } from '../src/commands/rollback.ts'
import { checkSecondaryLocksCommand, checkTxnStatusCommand, txnHeartbeatCommand } from '../src/commands/txn-status.ts'
import { createConcurrencyManager } from '../src/concurrency-manager.ts'
import type { RequestContext } from '../src/request.ts'
import type { Storage } from '../src/storage.ts'
import { bytes, memoryKv, wholeRegion } from './memory-kv.ts'
import { rawFixture, rawModes } from './raw-modes.ts'
import { context as kvContext, type ScriptedAdmission, scriptedAdmission, scriptedKv } from './scripted-kv.ts'
import { storageOn } from './storage-fixture.ts'

const busy = { code: 'REGION_SERVER_IS_BUSY', reason: 'scheduler is busy', retryAfterMs: 70 }
const [key, value] = [bytes('a'), bytes('v')]
const startTs = 10n

type Request = (storage: Storage, context: RequestContext) => Promise<unknown>

function prewrite(more: { tryOnePhase?: boolean } = {}): Request {
  return (storage, context) => {
    const mutations = [{ kind: 'put' as const, key, value }]
    const command = prewriteCommand({ context, mutations, primary: key, startTs, lockTtlMs: 1, ...more })
    return storage.execute(command, context)
  }
}

const lockPessimistically: Request = (storage, context) =>
  storage.lockKeys({ context, keys: [{ key }], primary: key, startTs, lockTtlMs: 1, forUpdateTs: startTs })

/** Requests for new writes. */
const normal: Record<string, Request> = {
  prewrite: prewrite(),
  'one-phase commit': prewrite({ tryOnePhase: true }),
  'pessimistic lock': lockPessimistically,
  'delete range': (storage, context) => storage.deleteRange({ context, startKey: key, endKey: bytes('b') }),
  'raw put': ({ raw }, context) => raw.put({ context, key, value }),
  'raw put beside compare-and-swap': ({ raw }, context) => raw.put({ context, key, value, forCas: true }),
  'raw batch put': ({ raw }, context) => raw.batchPut({ context, pairs: [{ key, value }] }),
  'raw delete': ({ raw }, context) => raw.delete({ context, key }),
  'raw batch delete': ({ raw }, context) => raw.batchDelete({ context, keys: [key] }),
  'raw delete range': ({ raw }, context) => raw.deleteRange({ context, startKey: key, endKey: bytes('b') }),
  'raw compare-and-swap': ({ raw }, context) => raw.compareAndSwap({ context, key, value, previousValue: undefined }),
}

interface Release {
  readonly lock?: Request
  readonly run: Request
}

/** Requests that act on an existing lock. Without `lock`, it is a prewrite lock. */
const releases: Record<string, Release> = {
  commit: {
    run: (storage, context) => storage.execute(commitCommand({ context, keys: [key], startTs, commitTs: 11n })),
  },
  'batch rollback': {
    run: (storage, context) => storage.execute(batchRollbackCommand({ context, keys: [key], startTs })),
  },
  cleanup: { run: (storage, context) => storage.execute(cleanupCommand({ context, key, startTs, currentTs: 0n })) },
  'pessimistic rollback': {
    lock: lockPessimistically,
    run: (storage, context) =>
      storage.execute(pessimisticRollbackCommand({ context, keys: [key], startTs, forUpdateTs: startTs })),
  },
  'pessimistic rollback of a region': {
    lock: lockPessimistically,
    run: (storage, context) =>
      storage.execute(pessimisticRollbackCommand({ context, keys: [], startTs, forUpdateTs: startTs })),
  },
  'check of a transaction': {
    run: (storage, context) =>
      storage.execute(
        checkTxnStatusCommand({
          context,
          primary: key,
          lockTs: startTs,
          callerStartTs: 0n,
          currentTs: 1n << 40n,
          rollbackIfNotExist: true,
          forceSyncCommit: false,
          resolvingPessimisticLock: false,
        }),
      ),
  },
  'check of secondary locks': {
    lock: async () => {},
    run: (storage, context) => storage.execute(checkSecondaryLocksCommand({ context, keys: [key], startTs })),
  },
  heartbeat: {
    run: (storage, context) =>
      storage.execute(txnHeartbeatCommand({ context, primary: key, startTs, adviseLockTtlMs: 9_000 })),
  },
  'resolve lock': {
    run: (storage, context) => storage.execute(resolveLockCommand({ context, txns: new Map([[startTs, 0n]]) })),
  },
  'resolve lock of given keys': {
    run: (storage, context) =>
      storage.execute(resolveLockLiteCommand({ context, keys: [key], startTs, commitTs: 11n })),
  },
}

describe('under flow control', () => {
  const context: RequestContext = { kv: { regionId: wholeRegion.id } }
  let admission: ScriptedAdmission
  let charges: { readonly writeBytes: number; readonly purpose: WritePurpose }[]

  beforeEach(() => {
    admission = scriptedAdmission()
    charges = []
    admission.onCharge = (writeBytes, _deadline, purpose) => {
      charges.push({ writeBytes, purpose })
      return 'charged'
    }
  })

  const fallBehind = () => {
    admission.onAdmit = ({ isHighPriority }) => (isHighPriority ? 'admitted' : { retryAfterMs: busy.retryAfterMs })
    charges.length = 0
  }

  it.each(Object.entries(normal))('%s is rejected unless it has high priority', async (_, request) => {
    const { storage, kv } = storageOn(undefined, {}, { admission })
    fallBehind()
    await expect(request(storage, context)).rejects.toMatchObject(busy)
    expect([charges, kv.writes]).toEqual([[], []])
    await request(storage, { ...context, isHighPriority: true })
    expect(charges).toEqual(kv.writes.map((changes) => ({ writeBytes: writeSizeBytes(changes), purpose: 'normal' })))
    expect(charges).toHaveLength(1)
  })

  it.each(Object.entries(normal))('%s is rejected if its region cannot replicate it in time', async (_, request) => {
    const admitReplication = (regionId: number) =>
      regionId === context.kv.regionId ? { retryAfterMs: busy.retryAfterMs } : ('admitted' as const)
    const { storage } = storageOn(undefined, {}, { admitReplication })
    await expect(request(storage, context)).rejects.toMatchObject(busy)
  })

  const rejectAll = () => {
    const requests: AdmissionRequest[] = []
    admission.onAdmit = (request) => {
      requests.push(request)
      return { retryAfterMs: busy.retryAfterMs }
    }
    return requests
  }

  it.each(Object.entries(normal))('%s is described to the admission, even at high priority', async (_, request) => {
    const { storage } = storageOn(undefined, {}, { admission })
    const requests = rejectAll()
    await expect(request(storage, context)).rejects.toMatchObject(busy)
    const urgent = { ...context, isHighPriority: true, requestSource: 'billing' }
    await expect(request(storage, urgent)).rejects.toMatchObject(busy)
    expect(requests).toMatchObject([
      { requestSource: '', firstKey: key, isHighPriority: false },
      { requestSource: 'billing', firstKey: key, isHighPriority: true },
    ])
    expect(requests[0]!.writeBytes).toBeGreaterThan(0)
  })

  it.each(rawModes)('a raw write in $name is described by the key that the client sent', async (mode) => {
    const fixture = await rawFixture(mode, {}, { admission })
    const { raw } = fixture.storage
    const requests = rejectAll()
    const put = { ...fixture.at('tenant-a/long-key'), value: new Uint8Array(1000) }
    const writes = await Promise.allSettled([
      raw.put(put),
      raw.put({ ...put, forCas: true }),
      raw.compareAndSwap({ ...put, previousValue: undefined }),
      raw.deleteRange({ context: put.context, ...fixture.range('tenant-a/long-key', '') }),
    ])
    expect(requests.map(({ firstKey }) => firstKey)).toEqual(writes.map(() => put.key))
    expect(requests.map(({ writeBytes }) => Math.round(writeBytes / 1000))).toEqual([1, 1, 1, 0])
  })

  it.each(Object.entries(releases))('%s is admitted', async (_, { lock = prewrite(), run }) => {
    const { storage, kv } = storageOn(undefined, {}, { admission })
    await lock(storage, context)
    const requests = rejectAll()
    charges.length = 0
    kv.writes.length = 0
    await run(storage, context)
    expect(requests).toEqual([])
    expect(charges).toEqual(kv.writes.map((changes) => ({ writeBytes: writeSizeBytes(changes), purpose: 'release' })))
    expect(charges).toHaveLength(1)
  })

  it('an in-memory pessimistic lock is not charged', async () => {
    const kv = memoryKv(undefined, plainMemoryLocks({ maxLockCount: 1 }))
    const { storage } = storageOn(undefined, {}, { admission, kv })
    await lockPessimistically(storage, context)
    expect([charges, kv.writes]).toEqual([[], []])
  })
})

describe('charging a command', () => {
  const concurrency = createConcurrencyManager()
  const samples: (readonly [name: string, value: number, label: string | undefined])[] = []
  const note = ({ name }: { readonly name: string }) => {
    const add = (sample: number, label?: string) => void samples.push([name, sample, label])
    return { add, observe: add }
  }
  const telemetry = { ...noTelemetry(), counter: note, histogram: note }
  let clock: SimulatedClock
  let kv: ReturnType<typeof scriptedKv>
  let admission: ScriptedAdmission
  let scheduler: CommandScheduler

  beforeEach(() => {
    samples.length = 0
    clock = simulatedClock()
    kv = scriptedKv()
    admission = scriptedAdmission()
    const options = {
      latchSlotCount: 16,
      pendingWriteThresholdBytes: 1e6,
      maxPendingCommandCount: 1000,
      maxKeyBytes: 100,
      raftEntryMaxBytes: 500,
    }
    scheduler = new CommandScheduler({ kv, admission, clock, concurrency, telemetry }, options)
  })

  /** Writes one key in each round, and holds a memory lock meanwhile. */
  function put(name: string, roundCount = 1, purpose: WritePurpose = 'normal'): WriteCommand<string> {
    let round = 0
    return {
      name: 'test',
      kv: kvContext,
      latchKeys: [bytes(name)],
      writeBytes: 1,
      purpose,
      isHighPriority: false,
      process: () => {
        const guard = concurrency.lockKey(bytes(name))
        guard.setLock(createLock({ kind: 'put', primary: bytes(name), startTs: 1n, ttlMs: 1 }))
        const changes: Modify[] = [{ type: 'put', cf: 'default', key: bytes(name), value: bytes('x'.repeat(++round)) }]
        return { changes, response: name, keyGuards: [guard], continue: round < roundCount }
      },
    }
  }

  const seen = (name: string) => samples.filter(([metric]) => metric === name).map(([, ...sample]) => sample)

  it('may fail after a wait, which releases its latches and locks and charges nothing', async () => {
    admission.onCharge = () =>
      new Promise((resolve) => clock.after(1000, () => resolve({ retryAfterMs: busy.retryAfterMs })))
    const rejected = expect(scheduler.execute(put('k'))).rejects.toMatchObject(busy)
    admission.onCharge = () => 'charged'
    const next = scheduler.execute(put('k'))
    await clock.advance(999)
    expect([kv.written.length, concurrency.lockedKeyCount()]).toEqual([0, 1])
    await clock.advance(1)
    await rejected
    expect(await next).toBe('k')
    expect([kv.written.length, concurrency.lockedKeyCount(), admission.balanceBytes]).toEqual([1, 0, 2])
    expect(seen('tikv_scheduler_too_busy_total')).toEqual([[1, 'test']])
    expect(seen('tikv_scheduler_throttle_duration_seconds')).toEqual([[1, undefined]])
    clock.assertIdle()
  })

  it('happens in each round, with the same purpose', async () => {
    const charged: unknown[] = []
    admission.onCharge = (writeBytes, _deadline, purpose) => {
      charged.push([writeBytes, purpose])
      return 'charged'
    }
    await scheduler.execute(put('k', 3, 'release'))
    expect(charged).toEqual([2, 3, 4].map((writeBytes) => [writeBytes, 'release']))
  })

  it('is not refunded if the outcome of the write is unknown', async () => {
    kv.onWrite = () => Promise.reject(new WriteOutcomeUnknownError(1, 'replica-gone'))
    await expect(scheduler.execute(put('k'))).rejects.toThrow(WriteOutcomeUnknownError)
    expect(admission.balanceBytes).toBe(2)
  })

  it.each([1, 2, 3, 4, 5, 6])('is refunded once if the write does not take place, seed %i', async (seed) => {
    const random = seededRandom(seed)
    const later = <T>(end: () => T): Promise<T> =>
      new Promise((resolve, reject) => {
        clock.after(randomBelow(random, 20), () => {
          try {
            resolve(end())
          } catch (error) {
            reject(error)
          }
        })
      })
    admission.onCharge = () => {
      const verdict = (['charged', 'charged', 'charged', 'deadline', { retryAfterMs: 5 }] as const)[
        randomBelow(random, 5)
      ]!
      return randomBelow(random, 2) === 0 ? verdict : later(() => verdict)
    }
    let keptBytes = 0
    kv.onWrite = (changes) =>
      later(() => {
        const end = randomBelow(random, 4)
        if (end === 0) throw new NotLeaderError(1, undefined)
        keptBytes += writeSizeBytes(changes)
        if (end === 1) throw new WriteOutcomeUnknownError(1, 'replica-gone')
      })
    const running: Promise<'written' | 'failed'>[] = []
    for (let count = 0; count < 200; count++) {
      const client = new AbortController()
      const deadline = randomBelow(random, 2) === 0 ? undefined : clock.now() + randomBelow(random, 60)
      if (randomBelow(random, 4) === 0) clock.after(randomBelow(random, 30), () => client.abort())
      const command = put(`k${randomBelow(random, 10)}`, 1 + randomBelow(random, 3))
      const { signal } = client
      running.push(
        scheduler.execute(command, { deadline, signal }).then(
          () => 'written',
          () => 'failed',
        ),
      )
      if (randomBelow(random, 4) === 0) await clock.advance(randomBelow(random, 10))
    }
    expect(new Set(await clock.settle(Promise.all(running), 60_000))).toEqual(new Set(['written', 'failed']))
    // A write whose deadline has passed continues after its caller has a response.
    await clock.advance(1000)
    await flushPromises()
    expect(scheduler.pendingCommandCount()).toBe(0)
    expect(admission.balanceBytes).toBe(keptBytes)
    clock.assertIdle()
  })
})
