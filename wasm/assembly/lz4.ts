import { lz4Table, lz4TableBits } from './layout'

export { arenaStart } from './layout'

/** Minimum match length in bytes. A shorter match would cost as much as it saves. */
const minMatchBytes: u32 = 4
/**
 * The LZ4 format requires that the last 5 bytes of the input are encoded as literals, and that no match starts within
 * its last 12 bytes. Decoders may rely on both rules.
 */
const lastLiterals: u32 = 5
const lastMatchStart: u32 = 12
/** Maximum distance of a match: it is stored in two bytes. */
const maxDistance: u32 = 65535
/** Maximum value of a 4-bit length field in the token. This value means that extra length bytes follow. */
const lengthMask: u32 = 15

/**
 * The virtual position of the next call's first input byte (not a time). The hash table stores virtual positions, which
 * keep increasing across calls and skip more than the maximum match distance between two calls. Entries from earlier
 * calls are therefore too far back to match, so the table need not be cleared for each call. Clearing it would cost as
 * much as compressing 512 bytes.
 */
let clock: u32 = maxDistance + 1

/** Returns the address of the hash table entry for the four bytes of `word`. */
// @ts-ignore: a decorator of AssemblyScript.
@inline
function slotOf(word: u32): usize {
  // Knuth's multiplicative hash.
  return lz4Table + <usize>(((word * <u32>0x9e3779b1) >>> (32 - lz4TableBits)) << 2)
}

/** Writes the part of a length that does not fit into the token. */
// @ts-ignore: a decorator of AssemblyScript.
@inline
function storeLength(target: usize, rest: u32): usize {
  for (; rest >= 255; rest -= 255) store<u8>(target++, 255)
  store<u8>(target++, rest)
  return target
}

/** Set by `lz4CompressHead`: how many bytes from the end of the source the caller has to append to the block. */
export let lz4TailBytes: u32 = 0

/**
 * Compresses to `target`, which must be large enough for the worst-case block and must not overlap the source. Returns
 * the block's length.
 */
export function lz4Compress(source: usize, length: u32, target: usize, acceleration: u32): u32 {
  const head = lz4CompressHead(source, length, target, acceleration)
  memory.copy(target + head, source + length - lz4TailBytes, lz4TailBytes)
  return head + lz4TailBytes
}

/**
 * Like `lz4Compress`, but the caller must append the final literals; see `lz4TailBytes`. For incompressible data the
 * final literals are the whole input, so a JavaScript caller can append them from its own array and save a copy.
 *
 * The search is greedy: it takes the first match that it finds. After a miss it advances by `acceleration` bytes, and
 * the step grows with consecutive misses.
 */
export function lz4CompressHead(source: usize, length: u32, target: usize, acceleration: u32): u32 {
  const start = target
  const end = source + length
  let anchor = source
  if (length > lastMatchStart) {
    if (clock > u32.MAX_VALUE - length - maxDistance) {
      memory.fill(lz4Table, 0, 4 << lz4TableBits)
      clock = maxDistance + 1
    }
    const bias = clock - <u32>source
    clock += length + maxDistance
    const searchEnd = end - lastMatchStart
    const matchEnd = end - lastLiterals
    store<u32>(slotOf(load<u32>(source)), <u32>source + bias)
    let at = source + 1
    let probes = acceleration << 6
    while (at <= searchEnd) {
      const word = load<u32>(at)
      const slot = slotOf(word)
      const place = <u32>at + bias
      const distance = place - load<u32>(slot)
      store<u32>(slot, place)
      if (distance > maxDistance || load<u32>(at - distance) !== word) {
        at += probes++ >>> 6
        continue
      }

      let from = at - distance
      while (at > anchor && from > source && load<u8>(at - 1) === load<u8>(from - 1)) {
        at--
        from--
      }
      const literals = <u32>(at - anchor)
      const token = target++
      if (literals >= lengthMask) target = storeLength(target, literals - lengthMask)
      // Copy eight bytes at a time. This overshoots by up to seven bytes, which is safe: at least twelve more bytes
      // follow in the source, and the target is sized for the worst-case block.
      if (literals > 64) memory.copy(target, anchor, literals)
      else {
        for (let done: u32 = 0; done < literals; done += 8) store<u64>(target + done, load<u64>(anchor + done))
      }
      target += literals
      store<u16>(target, distance)
      target += 2

      let behind = at + minMatchBytes
      from += minMatchBytes
      for (;;) {
        if (behind + 8 > matchEnd) {
          while (behind < matchEnd && load<u8>(behind) === load<u8>(from)) {
            behind++
            from++
          }
          break
        }
        const difference = load<u64>(behind) ^ load<u64>(from)
        if (difference !== 0) {
          behind += <usize>(ctz(difference) >>> 3)
          break
        }
        behind += 8
        from += 8
      }
      const matched = <u32>(behind - at) - minMatchBytes
      store<u8>(token, (min(literals, lengthMask) << 4) | min(matched, lengthMask))
      if (matched >= lengthMask) target = storeLength(target, matched - lengthMask)
      at = behind
      anchor = at
      probes = acceleration << 6
      // Insert only one position from inside the match into the hash table. This finds most repetitions, at a fraction
      // of the cost of inserting every position.
      if (at <= searchEnd) store<u32>(slotOf(load<u32>(at - 2)), <u32>at - 2 + bias)
    }
  }
  const literals = <u32>(end - anchor)
  store<u8>(target++, min(literals, lengthMask) << 4)
  if (literals >= lengthMask) target = storeLength(target, literals - lengthMask)
  lz4TailBytes = literals
  return <u32>(target - start)
}

/** Error codes. Keep in sync with src/lz4-kernels.ts. */
const truncated: u32 = 1
const distant: u32 = 2
const overlong: u32 = 3
const short: u32 = 4

/** Offset of the error in the most recently rejected block. */
export let lz4FaultOffset: u32 = 0

/**
 * Decompresses a block to the `rawLength` bytes at `target`, which must not overlap the block. Safe for untrusted
 * input: nothing outside the two ranges is read or written. Returns 0 on success, or an error code, in which case the
 * bytes at `target` are unspecified.
 */
export function lz4Decompress(source: usize, length: u32, target: usize, rawLength: u32): u32 {
  const end = source + length
  const targetEnd = target + rawLength
  let at = source
  let to = target
  while (at < end) {
    const sequence = at
    const token = <u32>load<u8>(at++)
    let count = <u64>(token >>> 4)
    let distance: u32
    // Fast path for the common case: a short sequence far from the end of both the input and the output. The
    // fixed-length copies may copy more bytes than needed, but stay inside both buffers.
    if (count < lengthMask && at + 16 <= end && to + 32 <= targetEnd) {
      store<u64>(to, load<u64>(at))
      store<u64>(to, load<u64>(at, 8), 8)
      at += <usize>count
      to += <usize>count
      distance = <u32>load<u16>(at)
      count = token & lengthMask
      if (count < lengthMask && distance >= 8 && distance <= <u32>(to - target)) {
        const from = to - distance
        store<u64>(to, load<u64>(from))
        store<u64>(to, load<u64>(from, 8), 8)
        store<u16>(to, load<u16>(from, 16), 16)
        at += 2
        to += <usize>count + minMatchBytes
        continue
      }
    } else {
      if (count === lengthMask) {
        let more: u32
        do {
          if (at >= end) return fault(truncated, length)
          more = load<u8>(at++)
          count += more
        } while (more === 255)
      }
      if (count > <u64>(end - at)) return fault(truncated, length)
      if (count > <u64>(targetEnd - to)) return fault(overlong, <u32>(sequence - source))
      memory.copy(to, at, <usize>count)
      at += <usize>count
      to += <usize>count
      if (at === end) return to === targetEnd ? 0 : fault(short, length)
      if (at + 2 > end) return fault(truncated, length)
      distance = <u32>load<u16>(at)
    }

    if (distance === 0 || distance > <u32>(to - target)) return fault(distant, <u32>(at - source))
    at += 2
    count = token & lengthMask
    if (count === lengthMask) {
      let more: u32
      do {
        if (at >= end) return fault(truncated, length)
        more = load<u8>(at++)
        count += more
      } while (more === 255)
    }
    count += minMatchBytes
    if (count > <u64>(targetEnd - to)) return fault(overlong, <u32>(sequence - source))
    const matchEnd = to + <usize>count
    let from = to - distance
    // A match may overlap the bytes that it writes. If its distance is below 8, copy the first 8 bytes one at a time.
    // The output repeats with a period of `distance`, so the rest can be copied in words from a multiple of `distance`
    // that is at least 8.
    if (distance < 8) {
      const patternEnd = min(to + 8, matchEnd)
      while (to < patternEnd) store<u8>(to++, load<u8>(from++))
      from = to - <usize>(distance * (8 / distance + u32(8 % distance !== 0)))
    }
    for (; to + 8 <= matchEnd; to += 8) {
      store<u64>(to, load<u64>(from))
      from += 8
    }
    while (to < matchEnd) store<u8>(to++, load<u8>(from++))
  }
  return fault(truncated, length)
}

function fault(kind: u32, offset: u32): u32 {
  lz4FaultOffset = offset
  return kind
}
