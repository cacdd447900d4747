import { scratchStart } from './layout'

// Reduces a long input to a short one with the same CRC-32, with SIMD.
//
// crc32.ts uses the multiple x^300 + x^155 + x^117 + x^89 + 1 of the CRC polynomial. Its eighth power has the same five
// terms, with exponents in whole bytes. So a byte is eliminated by XORing it into the bytes 145, 183, 211 and 300
// positions later, which takes four loads for 16 bytes and no shift.
//
// The eliminated bytes are stored in the scratch buffer. Between calls, the last 300 are kept right before it.

const historyBytes: usize = 300
const history: usize = scratchStart - historyBytes
/** The trailing bytes that cannot be eliminated, rounded up to a multiple of 16. */
export const tailBytes: usize = 304

/** Five operands. The last one was stored most recently, so it is needed last. */
// @ts-ignore: a decorator of AssemblyScript.
@inline
function xor(input: v128, first: v128, second: v128, third: v128, fourth: v128): v128 {
  return v128.xor(v128.xor(v128.xor(input, first), v128.xor(second, third)), fourth)
}

export function begin(seed: u32): void {
  memory.fill(history, 0, historyBytes)
  // These four bytes contribute to the first four of the input, and to no others.
  store<u32>(history, ~seed)
}

/** Eliminates the next bytes. `length` is a multiple of 64 that fits the scratch buffer, which may be the source. */
export function fold(source: usize, length: usize): void {
  const end = history + length
  // The offsets are written out, because only then do they become immediates.
  for (let at = history; at < end; at += 64) {
    v128.store(at, xor(v128.load(source, 0), v128.load(at, 0), v128.load(at, 89), v128.load(at, 117), v128.load(at, 155)), 300)
    v128.store(at, xor(v128.load(source, 16), v128.load(at, 16), v128.load(at, 105), v128.load(at, 133), v128.load(at, 171)), 316)
    v128.store(at, xor(v128.load(source, 32), v128.load(at, 32), v128.load(at, 121), v128.load(at, 149), v128.load(at, 187)), 332)
    v128.store(at, xor(v128.load(source, 48), v128.load(at, 48), v128.load(at, 137), v128.load(at, 165), v128.load(at, 203)), 348)
    source += 64
  }
  memory.copy(history, end, historyBytes)
}

/**
 * Takes the rest of the input, at least `tailBytes`, and returns the address of as many bytes. Their CRC-32 with the seed
 * 0xffffffff is the result.
 */
export function finish(source: usize, length: usize): usize {
  const tail = scratchStart + tailBytes
  memory.copy(tail, source, length)
  // The rest is not eliminated, so its bytes contribute nothing to each other.
  memory.fill(scratchStart, 0, tailBytes)
  for (let at = history; at < history + tailBytes; at += 16) {
    const input = at + historyBytes + tailBytes
    v128.store(input, xor(v128.load(input), v128.load(at), v128.load(at, 89), v128.load(at, 117), v128.load(at, 155)))
  }
  return tail
}
