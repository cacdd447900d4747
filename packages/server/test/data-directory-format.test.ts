// @module-tag slow
import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { decodeMarker, encodeMarker, type Marker } from '../src/data-directory/marker.ts'
import { bytes } from './support/test-node.ts'

const golden =
  '{"product":"stratakv","format":1,"engine":"rocksdb","clusterId":"7301584293846253569","parts":["kv","pd","raft-engine"],"createdBy":"0.1.0","lastOpenedBy":"0.3.0","crc32":"c0756674"}\n'
const marker: Marker = {
  engine: 'rocksdb',
  clusterId: 7301584293846253569n,
  parts: ['kv', 'pd', 'raft-engine'],
  createdBy: '0.1.0',
  lastOpenedBy: '0.3.0',
}

describe('the marker', () => {
  it('has the bytes that FORMAT.md shows', () => {
    expect(decodeMarker(bytes(golden))).toEqual({ kind: 'marker', marker })
    expect(encodeMarker(marker)).toBe(golden)
  })

  it('detects every bit flip and truncation', () => {
    const line = bytes(golden)
    for (let bit = 0; bit < line.length * 8; bit++) {
      const flipped = line.slice()
      flipped[bit >> 3]! ^= 1 << (bit & 7)
      expect(decodeMarker(flipped).kind, `bit ${bit}`).toBe('corrupted')
    }
    for (let length = 0; length < line.length; length++) {
      expect(decodeMarker(line.subarray(0, length)).kind, `length ${length}`).toBe('corrupted')
    }
  })

  it('never decodes as a different marker, whatever the bytes', () => {
    const random = seededRandom(5)
    const line = bytes(golden)
    for (let round = 0; round < 20_000; round++) {
      const mutated = line.slice(0, random.uint32() % (line.length + 1))
      for (let flips = 1 + (random.uint32() % 4); flips > 0 && mutated.length > 0; flips--) {
        mutated[random.uint32() % mutated.length] = random.uint32()
      }
      const reading = decodeMarker(mutated)
      if (reading.kind === 'marker') expect(reading.marker).toEqual(marker)
    }
  })
})
