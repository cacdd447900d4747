import { type Random, randomBelow } from '@stratakv/core'

/** Boundary byte values that often break the decoding of lengths, counters and type tags. */
const interestingBytes = Uint8Array.of(0x00, 0x01, 0x7f, 0x80, 0xfe, 0xff)
/**
 * Encoded boundary values that often break decoders: varints of 2^32 - 1, 2^53, 2^63 and 2^64 - 1, an overlong varint,
 * and fixed-width lengths.
 */
const interestingSequences: readonly Uint8Array[] = [
  Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0x0f),
  Uint8Array.of(0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x10),
  Uint8Array.of(0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x01),
  Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01),
  Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01),
  Uint8Array.of(0x7f, 0xff, 0xff, 0xff),
  Uint8Array.of(0xff, 0xff, 0xff, 0x7f),
  Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0xf7),
]

/**
 * Returns a mutated copy of `input` of at most `maxBytes` bytes. One to eight mutations are applied. Each flips a bit,
 * replaces a byte, writes a boundary value, removes or duplicates a slice, copies in a slice of `other`, or truncates
 * the input.
 */
export function mutate(random: Random, input: Uint8Array, other: Uint8Array, maxBytes: number): Uint8Array {
  let bytes: Uint8Array = input.slice(0, maxBytes)
  // Usually apply only one or two mutations, because a decoder stops at the first error and would not reach the
  // others.
  const mutationCount = 1 + (randomBelow(random, 4) === 0 ? randomBelow(random, 8) : randomBelow(random, 2))
  for (let mutation = 0; mutation < mutationCount; mutation++) bytes = mutateOnce(random, bytes, other)
  return bytes.length > maxBytes ? bytes.subarray(0, maxBytes) : bytes
}

function mutateOnce(random: Random, bytes: Uint8Array, other: Uint8Array): Uint8Array {
  const { length } = bytes
  if (length === 0) return other.slice(0, 1 + randomBelow(random, Math.max(1, other.length)))
  const offset = randomBelow(random, length)
  switch (randomBelow(random, 10)) {
    case 0:
    case 1:
      bytes[offset]! ^= 1 << randomBelow(random, 8)
      return bytes
    case 2:
      bytes[offset] = random.uint32() & 0xff
      return bytes
    case 3:
      bytes[offset] = interestingBytes[randomBelow(random, interestingBytes.length)]!
      return bytes
    case 4:
      // Add or subtract 1, which makes a length field off by one.
      bytes[offset] = bytes[offset]! + (randomBelow(random, 2) === 0 ? 1 : -1)
      return bytes
    case 5: {
      const sequence = interestingSequences[randomBelow(random, interestingSequences.length)]!
      return randomBelow(random, 2) === 0
        ? splice(bytes, offset, offset, sequence)
        : splice(bytes, offset, offset + sequence.length, sequence)
    }
    case 6:
      return bytes.subarray(0, offset)
    case 7:
      return splice(
        bytes,
        offset,
        offset + 1 + randomBelow(random, Math.min(16, length - offset)),
        bytes.subarray(0, 0),
      )
    case 8: {
      const from = randomBelow(random, length)
      return splice(
        bytes,
        offset,
        offset,
        bytes.slice(from, from + 1 + randomBelow(random, Math.min(64, length - from))),
      )
    }
    default: {
      if (other.length === 0) return bytes.subarray(0, offset)
      const from = randomBelow(random, other.length)
      const fragment = other.subarray(from, from + 1 + randomBelow(random, other.length - from))
      return splice(bytes, offset, randomBelow(random, 2) === 0 ? offset : offset + fragment.length, fragment)
    }
  }
}

/** Returns a copy of `bytes` with `[start, end)` replaced by `replacement`. */
function splice(bytes: Uint8Array, start: number, end: number, replacement: Uint8Array): Uint8Array {
  const tail = bytes.subarray(Math.min(end, bytes.length))
  const result = new Uint8Array(start + replacement.length + tail.length)
  result.set(bytes.subarray(0, start))
  result.set(replacement, start)
  result.set(tail, start + replacement.length)
  return result
}
