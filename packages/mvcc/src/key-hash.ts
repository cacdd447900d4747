/**
 * Hashes the first `length` bytes of a key to an unsigned 32-bit number, four bytes at a time, like MurmurHash3
 * (Appleby). Callers use only the low bits, so the finalizer mixes every input byte into them. Hashes are never
 * persisted, so the algorithm can be changed safely.
 */
export function hashKey(key: Uint8Array, length: number = key.length): number {
  const alignedLength = length & ~3
  let hash = length
  for (let at = 0; at < alignedLength; at += 4) {
    hash = mix(hash, key[at]! | (key[at + 1]! << 8) | (key[at + 2]! << 16) | (key[at + 3]! << 24))
  }
  if (alignedLength < length) {
    let tail = 0
    for (let at = length - 1; at >= alignedLength; at--) tail = (tail << 8) | key[at]!
    hash = mix(hash, tail)
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}

function mix(hash: number, word: number): number {
  const scrambled = Math.imul(word, 0xcc9e2d51)
  const mixed = hash ^ Math.imul((scrambled << 15) | (scrambled >>> 17), 0x1b873593)
  return Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64
}
