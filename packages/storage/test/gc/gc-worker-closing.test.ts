import { noTelemetry, type Timestamp } from '@stratakv/core'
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
