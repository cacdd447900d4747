// @module-tag slow
import fs from 'node:fs'
import { seededRandom } from '@stratakv/core'
import { expect, it, vi } from 'vitest'
import type { Change } from '../../src/changes/change.ts'
import { ChangeMerger } from '../../src/changes/change-merger.ts'
import { ChangesSpillError } from '../../src/changes/errors.ts'
import { SpillFile } from '../../src/changes/spill-file.ts'

it.each([1, 2, 3])('sorts a backlog of 50 buffers in one pass and within its memory limit (seed %d)', (seed) => {
  const random = seededRandom(seed)
  const maxBytes = 1_000_000
  const merger = new ChangeMerger({ from: 0n, maxBytes, maxSpillBytes: 1e9, maxBatchSize: 100 })
  const span = { resolvedTs: 0n }
  merger.replace([], [span])
  const change = (index: number): Change => {
    const timestamp = BigInt(1 + (index >> 2))
    const [key, value] = [Uint8Array.of(index & 3), new Uint8Array(10_000).fill(index)]
    return { kind: 'txn', key, value, timestamp, startTimestamp: timestamp, expiresAtUnixSeconds: 0 }
  }
  const count = 5000
  // Every change arrives, in an order unrelated to its timestamp, and some arrive twice.
  for (let step = 0; step < 1.1 * count; step++) {
    merger.add(change(step < count ? (step * 1237) % count : random.uint32() % count))
    expect(merger.shrink()).toBe(false)
  }
  merger.advance(span, 1_000_000n)
  let next = 0
  for (let batch = merger.take(); batch !== undefined; batch = merger.take()) {
    for (const { timestamp, key, value } of batch.changes) {
      expect([timestamp, key[0], value![9999]]).toEqual([BigInt(1 + (next >> 2)), next & 3, next & 255])
      next++
    }
    expect(next % 4).toBe(0)
    expect(merger.shrink()).toBe(false)
    expect(merger.bytes).toBeLessThanOrEqual(maxBytes)
  }
  expect([next, merger.checkpoint]).toEqual([count, 1_000_000n])
})

it('does not deliver a change that was corrupted in the temporary file', () => {
  using writeSync = vi.spyOn(fs, 'writeSync')
  const file = new SpillFile(1e6)
  const [key, value] = [Uint8Array.of(1), new Uint8Array(1000)]
  file.write([[{ kind: 'txn', key, value, timestamp: 2n, startTimestamp: 1n, expiresAtUnixSeconds: 0 }]])
  fs.writeSync(writeSync.mock.calls[0]![0], Uint8Array.of(1), 0, 1, 500)
  expect(() => file.takeBlock()).toThrow(ChangesSpillError)
  file.clear()
})
