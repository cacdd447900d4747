import { type Kv, type KvSnapshot, noTelemetry, StaleCommandError, WriteOutcomeUnknownError } from '@stratakv/core'
import { createLock } from '@stratakv/mvcc'
import { simulatedClock } from '@stratakv/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import type { WriteCommand } from '../src/command.ts'
import { CommandScheduler } from '../src/command-scheduler.ts'
import { type ConcurrencyManager, createConcurrencyManager } from '../src/concurrency-manager.ts'
import { bytes } from './memory-kv.ts'
import { context, deferred, emptySnapshot, type ScriptedKv, scriptedAdmission, scriptedKv } from './scripted-kv.ts'

let kv: ScriptedKv
let concurrency: ConcurrencyManager
let clock: ReturnType<typeof simulatedClock>

beforeEach(() => {
  kv = scriptedKv()
  concurrency = createConcurrencyManager()
  clock = simulatedClock()
})

function schedulerOn(of: Kv = kv): CommandScheduler {
  return new CommandScheduler(
    { kv: of, admission: scriptedAdmission(), clock, concurrency, telemetry: noTelemetry() },
    {
      latchSlotCount: 1024,
      pendingWriteThresholdBytes: 1000,
      maxPendingCommandCount: 50,
      maxKeyBytes: 100,
      raftEntryMaxBytes: 500,
    },
  )
}

/** Writes one key. Until the write is applied, readers see a memory lock on it, as with async commit. */
function put(key: string): WriteCommand<string> {
  return {
    name: 'test',
    kv: context,
    latchKeys: [bytes(key)],
    writeBytes: 1,
    purpose: 'normal',
    isHighPriority: false,
    process: () => {
      const guard = concurrency.lockKey(bytes(key))
      guard.setLock(createLock({ kind: 'put', primary: bytes(key), startTs: 1n, ttlMs: 1 }))
      return {
        changes: [{ type: 'put', cf: 'default', key: bytes(key), value: bytes('v') }],
        response: `${key} is written`,
        keyGuards: [guard],
      }
    },
  }
}

describe('a write whose deadline passes while it is in flight', () => {
  it('is reported as unknown and holds its latch until the Kv responds', async () => {
    const scheduler = schedulerOn()
    const write = deferred<void>()
    kv.onWrite = () => write.promise
    const overdue = scheduler.execute(put('k'), { deadline: clock.now() + 40 })
    const notified = expect(overdue).rejects.toMatchObject({ code: 'KV_WRITE_OUTCOME_UNKNOWN', reason: 'deadline' })
    const next = scheduler.execute(put('k'))
    await clock.advance(40)
    await notified
    expect([kv.written.length, concurrency.lockedKeyCount(), scheduler.pendingCommandCount()]).toEqual([1, 1, 2])
    write.resolve()
    expect(await next).toBe('k is written')
    expect([concurrency.lockedKeyCount(), scheduler.pendingCommandCount()]).toEqual([0, 0])
    clock.assertIdle()
  })

  it('does not block closing, because its caller has a response and the Kv is closed next', async () => {
    const scheduler = schedulerOn()
    kv.onWrite = () => new Promise(() => {})
    const overdue = scheduler.execute(put('k'), { deadline: clock.now() + 40 })
    const closing = scheduler.close()
    const notified = expect(overdue).rejects.toMatchObject({ reason: 'deadline' })
    await clock.advance(40)
    await notified
    await closing
  })

  it('is not reported again if it responded in time', async () => {
    const scheduler = schedulerOn()
    expect(await scheduler.execute(put('k'), { deadline: clock.now() + 40 })).toBe('k is written')
    clock.assertIdle()
  })
})

describe('the memory lock of a write', () => {
  it('stays if the store has failed, because reads may continue without the write', async () => {
    const unknown = new WriteOutcomeUnknownError(1, 'failure')
    kv.onWrite = () => Promise.reject(unknown)
    await expect(schedulerOn().execute(put('k'))).rejects.toBe(unknown)
    expect(concurrency.lockedKeyCount()).toBe(1)
  })

  it.each([
    ['the write definitely failed', new StaleCommandError()],
    ['the replica is gone, and with it its readers', new WriteOutcomeUnknownError(1, 'replica-gone')],
  ])('goes when %s', async (_, error) => {
    kv.onWrite = () => Promise.reject(error)
    await expect(schedulerOn().execute(put('k'))).rejects.toBe(error)
    expect(concurrency.lockedKeyCount()).toBe(0)
  })
})

it('a write that fails with an unclassified engine error is reported as having an unknown outcome', async () => {
  const bug = new Error('a bug')
  kv.onWrite = () => Promise.reject(bug)
  await expect(schedulerOn().execute(put('k'))).rejects.toMatchObject({ code: 'KV_WRITE_OUTCOME_UNKNOWN', cause: bug })
})

describe('a step that throws unexpectedly', () => {
  const bug = new Error('a bug')
  const badSnapshot: KvSnapshot = emptySnapshot(() => {
    throw bug
  })

  it.each([
    ['synchronously', () => badSnapshot],
    ['later', () => Promise.resolve(badSnapshot)],
  ])('fails only its own command: %s', async (_, snapshot) => {
    const scheduler = schedulerOn()
    const { onSnapshot } = kv
    kv.onSnapshot = snapshot
    const broken = scheduler.execute(put('k'))
    kv.onSnapshot = onSnapshot
    const queued = scheduler.execute(put('k'))
    await expect(broken).rejects.toBe(bug)
    expect(await queued).toBe('k is written')
    expect(await scheduler.execute(put('another key'))).toBe('another key is written')
    expect([concurrency.lockedKeyCount(), scheduler.pendingCommandCount()]).toEqual([0, 0])
    await scheduler.close()
  })
})
