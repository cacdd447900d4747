import { type Instant, KiB, MiB, RaftEntryTooLargeError, ServerIsBusyError, type Timestamp } from '@stratakv/core'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it, vi } from 'vitest'
import { commitCommand } from '../src/commands/commit.ts'
import { type PrewriteRequest, prewriteCommand } from '../src/commands/prewrite.ts'
import { checkSecondaryLocksCommand } from '../src/commands/txn-status.ts'
import { bytes } from './memory-kv.ts'
import { storageOn } from './storage-fixture.ts'

const context = { kv: { regionId: 1 } }
const key = bytes('k')
const times = <T>(count: number, item: T): T[] => Array(count).fill(item)

function prewrite(startTs: Timestamp, count: number, more: Partial<PrewriteRequest> = {}) {
  const mutations = times(count, { kind: 'put', key, value: key } as const)
  return prewriteCommand({ context, mutations, primary: key, startTs, lockTtlMs: 3000, ...more })
}

describe('a small request', () => {
  it('that repeats a long primary in many locks is rejected before any lock is built', async () => {
    const { storage, kv } = storageOn()
    const snapshot = vi.spyOn(kv, 'snapshot')
    await expect(storage.execute(prewrite(5n, 20_000, { primary: new Uint8Array(KiB(4)) }))).rejects.toThrow(
      RaftEntryTooLargeError,
    )
    expect(snapshot).not.toHaveBeenCalled()
  })

  it('that lists a key with a large lock many times gets a bounded response', async () => {
    const { storage } = storageOn(undefined, { maxResultBytes: MiB(64) })
    await storage.execute(prewrite(5n, 1, { asyncCommitSecondaries: times(256, new Uint8Array(KiB(4))) }))
    const keys = times(100, key)
    await expect(async () => storage.batchGet({ context, keys, version: 9n })).rejects.toHaveProperty(
      'code',
      'STORAGE_RESPONSE_TOO_LARGE',
    )
    await expect(storage.execute(checkSecondaryLocksCommand({ context, keys, startTs: 5n }))).rejects.toHaveProperty(
      'code',
      'STORAGE_RESPONSE_TOO_LARGE',
    )
    expect((await storage.execute(prewrite(9n, 100))).locked.length).toBeLessThanOrEqual(64)
  })

  it('with very many short keys is limited by their number, even at high priority', async () => {
    const { storage } = storageOn()
    const run = (keyCount: number) =>
      storage.execute({ ...prewrite(5n, 1), latchKeys: times(keyCount, key), isHighPriority: true })
    await expect(run(600_000)).rejects.toThrow(RaftEntryTooLargeError)
    const first = run(300_000)
    await expect(run(300_000)).rejects.toThrow(ServerIsBusyError)
    await first
    await run(300_000)
  })

  it('that locks a key with a large value many times is rejected', async () => {
    const { storage } = storageOn()
    await storage.execute(prewrite(5n, 1, { mutations: [{ kind: 'put', key, value: new Uint8Array(MiB(1)) }] }))
    await storage.execute(commitCommand({ context, keys: [key], startTs: 5n, commitTs: 6n }))
    const request = { context, keys: times(100, { key }), primary: key, startTs: 9n, forUpdateTs: 9n, lockTtlMs: 1 }
    await expect(storage.lockKeys({ ...request, returns: 'value' }).then(() => {})).rejects.toHaveProperty(
      'code',
      'STORAGE_RESPONSE_TOO_LARGE',
    )
  })

  it.each(['batchGet', 'batchScan', 'checksum'] as const)('of many empty lookups pauses: raw %s', async (method) => {
    const timers = simulatedClock()
    let now = 0
    const clock = { now: () => now++ as Instant, unixMs: () => 0, after: vi.fn(timers.after.bind(timers)) }
    const { storage } = storageOn(undefined, {}, { clock })
    const ranges = times(100, { start: key, end: bytes('l') })
    const calls = {
      batchGet: () => storage.raw.batchGet({ context, keys: times(10_000, key) }),
      batchScan: () => storage.raw.batchScan({ context, ranges, eachLimit: 1 }),
      checksum: () => storage.raw.checksum({ context, ranges }),
    }
    clock.after.mockClear()
    expect(calls[method]()).toBeInstanceOf(Promise)
    await flushPromises()
    expect(clock.after).toHaveBeenCalled()
  })
})
