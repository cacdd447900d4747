// @module-tag slow
import { KiB } from '@stratakv/core'
import { appendTs, encodeKey } from '@stratakv/mvcc'
import { describe, expect, it } from 'vitest'
import { RecordRing } from '../src/record-cache/record-ring.ts'
import { RecordTable } from '../src/record-cache/record-table.ts'

const keyFor = (number: number) => appendTs(encodeKey(Uint8Array.of(number >>> 16, number >>> 8, number)), 5n)
const valueFor = (number: number) => new Uint8Array(100 + (number % 50)).fill(number)

describe('newest records', () => {
  it('keep entries in use and evict the rest when full', () => {
    const records = new RecordTable({ timestampBytes: 8, maxBytes: KiB(256) })
    const used = keyFor(0)
    const slotOfUsed = records.slotOf(used)
    records.insert(slotOfUsed, used, valueFor(0))
    let knownCount = 0
    const count = 5000
    for (let number = 1; number <= count; number++) {
      const slot = records.slotOf(keyFor(number))
      // Three keys with the same two slots would evict each other.
      if ((slot ^ slotOfUsed) > 1) records.insert(slot, keyFor(number), valueFor(number))
      expect(records.find(slotOfUsed, used)).not.toBe('unknown')
    }
    expect(records.find(slotOfUsed, used)).toEqual({ key: used, value: valueFor(0) })
    for (let number = 1; number <= count; number++) {
      const found = records.find(records.slotOf(keyFor(number)), keyFor(number))
      if (found === 'unknown') continue
      knownCount++
      expect(found).toEqual({ key: keyFor(number), value: valueFor(number) })
    }
    expect(knownCount).toBeGreaterThan(500)
    expect(knownCount).toBeLessThan(KiB(256) / 100)
  })

  it('keep the newest values of a small data set, however often it is updated', () => {
    const values = new RecordTable({ timestampBytes: 0, maxBytes: KiB(256) })
    const version = (key: number, ts: number) => appendTs(encodeKey(Uint8Array.of(key)), BigInt(ts))
    const insert = (key: Uint8Array, fill: number) =>
      values.insert(values.slotOf(key), key, new Uint8Array(1000).fill(fill))
    const find = (key: Uint8Array) => values.find(values.slotOf(key), key)
    insert(version(0, 1), 1)
    insert(version(1, 1), 1)
    const first = find(version(1, 1))
    for (let ts = 2; ts <= 1000; ts++) insert(version(1, ts), ts)
    // A read of an old version does not evict the newest.
    insert(version(1, 500), 500)
    expect(find(version(0, 1))).toMatchObject({ value: new Uint8Array(1000).fill(1) })
    expect(find(version(1, 1000))).toMatchObject({ value: new Uint8Array(1000).fill(1000) })
    expect(find(version(1, 999))).toBe('unknown')
    expect(first).toMatchObject({ value: new Uint8Array(1000).fill(1) })
  })

  it('are not served to snapshots older than the last range delete, even if an earlier write fails during it', () => {
    const records = new RecordTable({ timestampBytes: 0, maxBytes: KiB(256) })
    const [failed, rangeDelete] = [1, 2]
    records.invalidateAll(rangeDelete)
    records.invalidateAll(failed)
    expect(records.isUnchangedSince(failed, 0)).toBe(false)
    expect(records.isUnchangedSince(rangeDelete, 0)).toBe(true)
  })

  it('do not mistake part of another value for an overwritten entry', () => {
    const ring = new RecordRing(0, KiB(64))
    const key = Uint8Array.of(1, 2, 3)
    ring.add(new Uint8Array(9), undefined)
    const position = ring.add(key, Uint8Array.of(4))
    // Fill the value that overwrites the entry with bytes that look like an entry.
    const copies = new Uint8Array(2048)
    const value = Uint8Array.of(0, 3, 0, 1, 1, 2, 3, 5)
    for (let shift = 0; shift < 8; shift++) {
      for (let at = shift; at + 8 <= copies.length; at += 8) copies.set(value, at)
      for (let added = 0; added < KiB(64); added += copies.length) ring.add(new Uint8Array(3), copies)
      expect(ring.contains(position, key)).toBe(false)
    }
  })

  it('cache a put on write only if no newer record can exist', () => {
    const records = new RecordTable({ timestampBytes: 8, maxBytes: KiB(256), cachesWrites: true })
    const key = encodeKey(Uint8Array.of(1))
    const known = (timestamp: bigint) => {
      const versioned = appendTs(key, timestamp)
      records.applyChange({ type: 'put', cf: 'default', key: versioned, value: valueFor(1) }, 1)
      const found = records.find(records.slotOf(versioned), versioned)
      return typeof found === 'string' ? found : found.key
    }
    const start = 1n << 58n
    // `cacheWritesAbove` has not been called yet.
    expect(known(start + 1024n)).toBe('unknown')
    records.cacheWritesAbove(start)
    expect(known(start - 1024n)).toBe('unknown')
    expect(known(start)).toBe('unknown')
    // The put before the call above is newer.
    expect(known(start + 512n)).toBe('unknown')
    expect(known(start + 4096n)).toEqual(appendTs(key, start + 4096n))
    expect(known(start + 2048n)).toEqual(appendTs(key, start + 4096n))
  })

  it('drop a record that is too large to cache', () => {
    const records = new RecordTable({ timestampBytes: 0, maxBytes: KiB(256) })
    const key = encodeKey(Uint8Array.of(1))
    const slot = records.slotOf(key)
    records.insert(slot, key, undefined)
    records.applyChange({ type: 'put', cf: 'lock', key, value: valueFor(1) }, 1)
    expect(records.find(slot, key)).toEqual({ key, value: valueFor(1) })
    records.applyChange({ type: 'put', cf: 'lock', key, value: new Uint8Array(KiB(5)) }, 2)
    expect(records.find(slot, key)).toBe('unknown')
    records.insert(slot, key, undefined)
    expect(records.find(slot, key)).toBe('none')
  })
})
