import { emptyBytes, noTelemetry, sleep, type Timestamp } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { type GcEvent, GcWorker } from '../../src/gc/gc-worker.ts'
import { memoryKv, wholeRegion } from '../memory-kv.ts'
import { storageOn } from '../storage-fixture.ts'

// Found by the simulator: a store that was cut off from PD took six seconds to close.
it('closes while PD is unresponsive', async () => {
  const clock = simulatedClock()
  const events: GcEvent[] = []
  const kv = memoryKv()
  const { storage } = storageOn(undefined, {}, { kv, clock })
  const unresponsive = new Promise<Timestamp>(() => {})
  const worker = new GcWorker({
    storage,
    kv,
    clock,
    telemetry: noTelemetry(),
    placementDriver: { gcSafePoint: () => unresponsive },
    leaderRegions: () => [wholeRegion],
    onEvent: (event) => events.push(event),
  })
  worker.start()
  await worker.close()
  clock.assertIdle()
  expect(events).toEqual([])
  await storage.close()
})

it.each([
  ['found at startup', 7n],
  ['that has just advanced', 9n],
])('collects at once and only once at a safe point %s', async (_, requested) => {
  const clock = simulatedClock()
  const events: GcEvent[] = []
  const kv = memoryKv()
  const { storage } = storageOn(undefined, {}, { kv, clock })
  let safePoint = 7n
  const worker = new GcWorker({
    storage,
    kv,
    clock,
    telemetry: noTelemetry(),
    placementDriver: { gcSafePoint: async () => safePoint },
    leaderRegions: () => [wholeRegion],
    onEvent: (event) => events.push(event),
  })
  worker.start()
  await clock.advance(25_000)

  safePoint = requested
  await clock.settle(worker.collectNow(requested), 100)
  const round = [{ type: 'begun' }, { type: 'finished', safePoint }]
  expect(events).toMatchObject(round)
  await clock.advance(60_000)
  expect(events).toMatchObject(round)
  await worker.close()
  await storage.close()
})

it('ends a requested round at its safe point, although that advances faster than a pass runs', async () => {
  const clock = simulatedClock()
  const events: GcEvent[] = []
  const boundary = (index: number) => (index % 5 === 0 ? emptyBytes : Uint8Array.of(index, 0, 0, 0, 0, 0, 0, 0, 248))
  const regions = Array.from({ length: 5 }, (_, index) => ({
    ...wholeRegion,
    id: index + 1,
    startKey: boundary(index),
    endKey: boundary(index + 1),
  }))
  const kv = memoryKv(regions)
  const { storage } = storageOn(undefined, {}, { kv, clock })
  const worker = new GcWorker({
    storage,
    kv: { ...kv, snapshot: (...args) => sleep(clock, 60_000).then(() => kv.snapshot(...args)) },
    clock,
    telemetry: noTelemetry(),
    placementDriver: { gcSafePoint: async () => 8n + BigInt(Math.floor(clock.now() / 60_000)) },
    leaderRegions: () => regions,
    onEvent: (event) => events.push(event),
  })
  worker.start()
  await clock.advance(25_000)

  await clock.settle(worker.collectNow(7n), 600_000)
  expect(events).toMatchObject([{ type: 'begun' }, { type: 'finished', safePoint: 7n }])
  await worker.close()
  await storage.close()
})
