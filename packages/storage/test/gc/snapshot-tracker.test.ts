import { MalformedRecordError, snapshotUseRecords } from '@stratakv/cluster-records'
import { composeTimestamp, maxTimestamp } from '@stratakv/core'
import { createMemoryClusterRecords } from '@stratakv/memory'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { expect, it, vi } from 'vitest'
import { SnapshotTracker } from '../../src/gc/snapshot-tracker.ts'

const hour = 3_600_000

function setUp({ maxAgeMs = Number.MAX_SAFE_INTEGER } = {}) {
  const [clock, records] = [simulatedClock(), createMemoryClusterRecords()]
  const onError = vi.fn()
  const open = (storeId: number) =>
    new SnapshotTracker({ storeId, clock, records, onError, idleTimeoutMs: () => 24 * hour, maxAgeMs: () => maxAgeMs })
  const pass = async (ms: number) => {
    await clock.advance(500)
    await flushPromises()
    await clock.advance(ms - 500)
  }
  return { clock, records, open, pass, onError, replace: vi.spyOn(records, 'replace') }
}

it('keeps a snapshot for as long as it is used and a timeout more, across stores and restarts', async () => {
  const { open, pass } = setUp()
  const leader = open(1)
  for (let day = 0; day < 5; day++) {
    open(10).use(7n)
    await pass(hour / 2)
    open(10).use(900n)
    leader.use(800n)
    await pass(23 * hour)
    expect(await leader.oldestInUse()).toBe(7n)
  }

  leader.use(1000n)
  await pass(3 * hour)
  expect(await leader.oldestInUse()).toBe(1000n)
  await pass(23 * hour)
  expect(await leader.oldestInUse()).toBe(maxTimestamp)
})

it('keeps no snapshot beyond the maximum age, however recently it was used', async () => {
  const { clock, open, pass } = setUp({ maxAgeMs: 30 * hour })
  const tracker = open(1)
  const takenMs = clock.unixMs()
  const snapshotTs = composeTimestamp(takenMs, 0)
  tracker.use(snapshotTs)
  await pass(20 * hour)
  expect(await tracker.oldestInUse()).toBe(snapshotTs)

  tracker.use(snapshotTs)
  await pass(20 * hour)
  expect(await tracker.oldestInUse()).toBe(composeTimestamp(takenMs + 10 * hour, 0))
})

it('writes about once an hour under steady load, and retries a failed write', async () => {
  const { open, pass, replace, onError } = setUp()
  const tracker = open(1)
  replace.mockRejectedValueOnce(new Error('no leader'))
  for (let minute = 1n; minute <= 150n; minute++) {
    tracker.use(minute)
    tracker.use(maxTimestamp)
    await pass(60_000)
  }
  expect(onError).toHaveBeenCalledOnce()
  expect(replace).toHaveBeenCalledTimes(4)
  expect(await tracker.oldestInUse()).toBe(1n)
})

it('fails the GC round while the record of another store is malformed', async () => {
  const { records, open } = setUp()
  await records.replace(snapshotUseRecords.of(2).name, 0, 'damaged')
  await expect(open(1).oldestInUse()).rejects.toThrow(MalformedRecordError)
})
