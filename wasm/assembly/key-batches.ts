import { decodeBytes, encodeBytes } from './memcomparable'

/** Encodes `count` keys that lie back to back, with their lengths at `lengths`. Returns the size of the encodings. */
export function encodeKeys(source: usize, lengths: usize, count: u32, target: usize): u32 {
  const start = target
  for (let index: u32 = 0; index < count; index++) {
    const length = load<u32>(lengths + (index << 2))
    target += encodeBytes(source, length, target)
    source += length
  }
  return <u32>(target - start)
}

/** Decodes a key that has no bytes after its encoding. Returns its length, or -1. */
function decodeKey(source: usize, length: u32, target: usize): i32 {
  const decoded = decodeBytes(source, length, target)
  return decoded >= 0 && <u32>((decoded >> 3) + 1) * 9 === length ? decoded : -1
}

/** The inverse of `encodeKeys`. It replaces the lengths with those of the keys. Returns their sum, or -1 for a malformed key. */
export function decodeKeys(source: usize, lengths: usize, count: u32, target: usize): i32 {
  const start = target
  for (let index: u32 = 0; index < count; index++) {
    const length = load<u32>(lengths + (index << 2))
    const decoded = decodeKey(source, length, target)
    if (decoded < 0) return -1
    store<i32>(lengths + (index << 2), decoded)
    source += length
    target += decoded
  }
  return <i32>(target - start)
}

/** Keep in sync with `RowKind` in src/key-batches.ts. */
const shortPut: u32 = 0
const longPut: u32 = 1
const deletedRun: u32 = 2
const hidden: u32 = 3
/** The other results of `classify`. */
const noData: u32 = 4
const unusual: u32 = 5

let shortValueStart: usize = 0

/** Parses a write record (packages/mvcc/FORMAT.md). A GC fence, an unknown field or a malformed record is `unusual`. */
function classify(record: usize, end: usize): u32 {
  let at = record + 1
  while (at < end && load<u8>(at) >= 0x80) at++
  // Only a timestamp of ten bytes can overflow.
  if (at >= end || at - record > 9) return unusual
  at++
  const hasValue = at < end
  if (hasValue && (at + 2 > end || load<u8>(at) !== 0x76 || at + 2 + load<u8>(at, 1) !== end)) return unusual
  shortValueStart = at + 2
  const kind = load<u8>(record)
  if (kind === 0x50) return hasValue ? shortPut : longPut
  if (kind === 0x44) return deletedRun
  return kind === 0x4c || kind === 0x52 ? noData : unusual
}

/** Compares from the end, because adjacent keys usually share a prefix. `length` is at least 8. */
function isEqual(left: usize, right: usize, length: i32): bool {
  for (let at = length - 8; at > 0; at -= 8) if (load<u64>(left + at) !== load<u64>(right + at)) return false
  return load<u64>(left) === load<u64>(right)
}

/** Results of `scanWrites`: the number of entries that it has consumed, and the size of the decoded keys. */
export let consumedCount: u32 = 0
export let keyBytes: u32 = 0

/**
 * Finds the versions that are visible at `readTs` in `count` entries of the write column family, and decodes their
 * keys. `offsets` has the address of each key and each value, and the end of the last. See `scanWrites` in
 * src/key-batches.ts. Returns the number of rows.
 */
export function scanWrites(
  offsets: usize,
  count: u32,
  keyPrefixBytes: u32,
  readTs: u64,
  stopsAtNewer: bool,
  maxPutCount: u32,
  rows: usize,
  keys: usize,
): u32 {
  let rowCount: u32 = 0
  consumedCount = 0
  keyBytes = 0
  while (consumedCount < count && maxPutCount > 0) {
    const key: usize = load<u32>(offsets + (consumedCount << 3)) + keyPrefixBytes
    const keyLength = <i32>(load<u32>(offsets + (consumedCount << 3), 4) - key) - 8
    if (keyLength < 9) break
    let kind = noData
    let found = consumedCount
    let hasNewer = false
    let entry = consumedCount
    for (; entry < count; entry++) {
      const versionKey: usize = load<u32>(offsets + (entry << 3)) + keyPrefixBytes
      const record: usize = load<u32>(offsets + (entry << 3), 4)
      if (<i32>(record - versionKey) - 8 !== keyLength || !isEqual(key, versionKey, keyLength)) break
      if (kind !== noData) continue
      if (~bswap(load<u64>(record - 8)) > readTs) hasNewer = true
      else kind = classify(record, load<u32>(offsets + (entry << 3), 8))
      found = entry
    }
    // The version that decides may be in the next batch.
    if (kind === unusual || (kind === noData && entry === count) || (hasNewer && stopsAtNewer)) break
    let row = rows + (rowCount << 4)
    if (kind <= longPut) {
      const decoded = decodeKey(key, keyLength, keys + keyBytes)
      if (decoded < 0) break
      keyBytes += decoded
      maxPutCount--
      store<u32>(row, found, 4)
      store<u32>(row, keyBytes, 8)
      store<u32>(row, <u32>shortValueStart - load<u32>(offsets + (found << 3), 4), 12)
    } else {
      kind = hasNewer ? hidden : deletedRun
      if (rowCount > 0 && load<u32>(row - 16) === kind) {
        rowCount--
        row -= 16
      } else {
        store<u32>(row, found, 4)
        store<u32>(row, 0, 12)
      }
      store<u32>(row, found, 8)
      store<u32>(row, load<u32>(row, 12) + 1, 12)
    }
    store<u32>(row, kind)
    rowCount++
    consumedCount = entry
  }
  return rowCount
}
