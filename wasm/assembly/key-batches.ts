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
