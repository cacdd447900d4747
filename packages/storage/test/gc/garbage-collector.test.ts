import { emptyBytes, noTelemetry } from '@stratakv/core'
import { expect, it } from 'vitest'
import { defaultGarbageCollectorOptions, GarbageCollector } from '../../src/gc/garbage-collector.ts'
import type { GcStrategy } from '../../src/gc/gc-strategy.ts'
import { ScannedRanges } from '../../src/gc/scanned-ranges.ts'
import { bytes, text, wholeRegion } from '../memory-kv.ts'
import { rawFixture, rawModes } from '../raw-modes.ts'

it('scans every region for garbage, in whatever order the store lists them', async () => {
  const { storage, kv, clock } = await rawFixture(rawModes[0]!)
  const [left, right] = [
    { ...wholeRegion, endKey: bytes('m') },
    { ...wholeRegion, startKey: bytes('m') },
  ]
  const searched: string[] = []
  const kind: GcStrategy = {
    name: 'default',
    find(_source, { start, end }) {
      searched.push(`${text(start)} to ${text(end)}`)
      return { keys: [], next: undefined }
    },
    remove() {
      throw new Error('there is no garbage')
    },
  }
  // A region that was split keeps its ID and the right half, so a store often has the last region first.
  const deps = { storage, kv, clock, telemetry: noTelemetry(), leaderRegions: () => [right, left] }
  const collector = new GarbageCollector(deps, defaultGarbageCollectorOptions, new AbortController().signal)
  let next: Uint8Array | undefined = emptyBytes
  const scanned = new ScannedRanges()
  while (next !== undefined) next = (await collector.collect(kind, { start: next, end: emptyBytes }, scanned)).next
  expect(searched).toEqual([' to m', 'm to '])
})
