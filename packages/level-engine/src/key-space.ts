import { type ColumnFamily, compareBytes } from '@stratakv/core'

/**
 * One-byte key prefix of each column family. **Do not change these values**: they are stored in users' databases (see
 * FORMAT.md). They are ASCII letters, so that a key's column family is easy to see in a dump. Keys with the prefix byte
 * 0x00 hold the engine's own metadata.
 */
const columnFamilyPrefixes: Readonly<Record<ColumnFamily, number>> = {
  default: 0x64,
  lock: 0x6c,
  raft: 0x72,
  write: 0x77,
}

/** Key of the record that stores the format version. */
export const formatVersionKey: Uint8Array = Uint8Array.of(0x00, 0x01)

/** Current on-disk format version. */
export const formatVersion = 1

/** The key under which LevelDB stores `key` of `cf`, in a new array. */
export function toDiskKey(cf: ColumnFamily, key: Uint8Array): Uint8Array {
  const diskKey = new Uint8Array(key.length + 1)
  diskKey[0] = columnFamilyPrefixes[cf]
  diskKey.set(key, 1)
  return diskKey
}

/**
 * The inverse of {@link toDiskKey}. Returns a view as a plain `Uint8Array`, which is three times as fast to create as a
 * `Buffer.subarray`.
 */
export function fromDiskKey(diskKey: Uint8Array): Uint8Array {
  return new Uint8Array(diskKey.buffer, diskKey.byteOffset + 1, diskKey.length - 1)
}

/** The inclusive start of a range, as a disk key. An empty or omitted `start` means the start of `cf`. */
export function toDiskLowerBound(cf: ColumnFamily, start?: Uint8Array): Uint8Array {
  return start === undefined ? Uint8Array.of(columnFamilyPrefixes[cf]) : toDiskKey(cf, start)
}

/** The exclusive end of a range, as a disk key. An empty or omitted `end` means the end of `cf`. */
export function toDiskUpperBound(cf: ColumnFamily, end?: Uint8Array): Uint8Array {
  return end === undefined || end.length === 0 ? Uint8Array.of(columnFamilyPrefixes[cf] + 1) : toDiskKey(cf, end)
}

/** The smallest key greater than `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1)
  next.set(key)
  return next
}

export function maxKey(left: Uint8Array, right: Uint8Array): Uint8Array {
  return compareBytes(left, right) >= 0 ? left : right
}
