import { deepStrictEqual } from 'node:assert/strict'
import type { FuzzTarget } from '@stratakv/testkit/internal'
import { decodeMarker, encodeMarker, type MarkerReadResult } from '../src/data-directory/marker.ts'

const bytes = (text: string) => new TextEncoder().encode(text)

export const markerTarget: FuzzTarget<MarkerReadResult> = {
  name: 'server/marker',
  expectedErrors: [],
  maxInputBytes: 4096,
  seeds: () => [
    bytes(
      encodeMarker({ engine: 'rocksdb', clusterId: 7n, parts: ['kv', 'pd'], createdBy: '1', lastOpenedBy: undefined }),
    ),
    bytes(encodeMarker({ engine: 'custom', clusterId: undefined, parts: [], createdBy: '1', lastOpenedBy: '2' })),
    bytes('{"product":"stratakv","format":1e300,"engine":[]}'),
  ],
  decode: decodeMarker,
  check(reading) {
    if (reading.kind !== 'marker') return
    deepStrictEqual(decodeMarker(bytes(encodeMarker(reading.marker))), reading)
  },
}
