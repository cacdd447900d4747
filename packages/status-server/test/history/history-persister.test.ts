import type { FileSystem } from '@stratakv/core'
import { type Logger, silentLogger } from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { faultyFileSystem, type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { expectNoLeakAtAnyFault } from '@stratakv/testkit/internal'
import { beforeEach, expect, it } from 'vitest'
import { HistoryPersister } from '../../src/history/history-persister.ts'
import type { MetricHistory } from '../../src/history/metric-history.ts'
import { StoreHistory } from '../../src/history/store-history.ts'

const path = '/history'
const minute = 60_000
const start = Date.UTC(2026, 11, 23, 3, 10)

let disk: MemoryDisk
let clock: SimulatedClock
beforeEach(() => {
  disk = createMemoryDisk({ random: seededRandom(1) })
  clock = simulatedClock({ unixMs: start })
})

/** Simulates a node start, loading the saved history. */
async function begin(fs: FileSystem = disk, logger: Logger = silentLogger()) {
  const history = new StoreHistory()
  return { metrics: history.metrics, persister: await HistoryPersister.open({ fs, clock, logger }, path, history) }
}

const leadersOf = (metrics: MetricHistory, minutes: number) =>
  metrics.read(start, start + minutes * minute - 1, start + 4 * 60 * minute).metrics.get('leaders')

it('the history survives a restart, including the interval of the restart', async () => {
  const first = await begin()
  first.metrics.add(start, new Map([['leaders', 8]]))
  first.metrics.add(start + 5 * minute, new Map([['leaders', 10]]))
  await first.persister.close()
  const second = await begin()
  second.metrics.add(start + 7 * minute, new Map([['leaders', 20]]))
  expect(leadersOf(second.metrics, 10)).toEqual([8, 15])
  await second.persister.close()
  clock.assertIdle()
})

it('a power failure loses at most the last 2 minutes', async () => {
  const { metrics } = await begin()
  metrics.add(start, new Map([['leaders', 8]]))
  await clock.advance(2 * minute)
  const afterPowerFailure = async () => leadersOf((await begin(disk.cloneAfterPowerFailure())).metrics, 5)
  await expect.poll(afterPowerFailure).toEqual([8])
})

it('a corrupted file loses only the history', async () => {
  const first = await begin()
  first.metrics.add(start, new Map([['leaders', 8]]))
  await first.persister.close()
  const file = await disk.open(path, 'write')
  await file.writeAt([Uint8Array.of(1, 2, 3)], 100)
  await file.close()
  const { metrics, persister } = await begin()
  expect(leadersOf(metrics, 5)).toBeUndefined()
  metrics.add(start, new Map([['leaders', 9]]))
  await persister.close()
  expect(leadersOf((await begin()).metrics, 5)).toEqual([9])
})

it('a full disk loses only the history, and is logged once', async () => {
  const full = faultyFileSystem(disk, {
    random: seededRandom(2),
    rules: [{ on: 'append', fault: { type: 'error', errno: 'ENOSPC' } }],
  })
  const warnings: string[] = []
  const { persister } = await begin(full, { ...silentLogger(), warn: (message) => warnings.push(message) })
  for (let round = 0; round < 3; round++) await clock.advance(2 * minute)
  await persister.close()
  expect(warnings).toEqual(['failed to save the metric history; it will be lost at restart'])
})

it('leaks no file at any fault', async () => {
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const fs = faults.wrap(createMemoryDisk({ random: seededRandom(1) }))
    for (let count = 0; count < 2; count++) await (await begin(fs)).persister.close()
  })
  expect(callCount).toBeGreaterThan(10)
})
