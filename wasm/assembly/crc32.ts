import { crc32cTables, crc32Tables, crc32TablesBytes, foldBytes, foldStart } from './layout'

/**
 * Builds the slicing tables. Table `s` holds the CRC register value for each byte followed by `s` zero bytes, as in
 * src/crc-tables.ts.
 */
function buildTables(tables: usize, polynomial: u32): void {
  for (let byte: u32 = 0; byte < 256; byte++) {
    let register = byte
    for (let bit = 0; bit < 8; bit++) register = register & 1 ? (register >>> 1) ^ polynomial : register >>> 1
    store<u32>(tables + (byte << 2), register)
  }
  const end = tables + crc32TablesBytes
  for (let entry = tables + 1024; entry < end; entry += 4) {
    const previous = load<u32>(entry - 1024)
    store<u32>(entry, (previous >>> 8) ^ load<u32>(tables + ((previous & 0xff) << 2)))
  }
}

export function buildCrc32Tables(): void {
  buildTables(crc32Tables, 0xedb88320)
  buildTables(crc32cTables, 0x82f63b78)
}

/**
 * Looks up the eight bytes of `word` in the tables, and returns their contribution to the CRC register, assuming that
 * no bytes follow them. Pass `tables + 8 KiB` if eight more bytes follow.
 *
 * This function and `slice` are inlined explicitly, because the JavaScript engine does not inline WebAssembly calls.
 * For a 64-byte input, the call overhead would be an eighth of the total time.
 */
// @ts-ignore: a decorator of AssemblyScript.
@inline
function look(tables: usize, word: u64): u32 {
  const low = <u32>word
  const high = <u32>(word >>> 32)
  return (
    load<u32>(tables + ((low & 0xff) << 2), 7 * 1024) ^
    load<u32>(tables + ((low >>> 6) & 0x3fc), 6 * 1024) ^
    load<u32>(tables + ((low >>> 14) & 0x3fc), 5 * 1024) ^
    load<u32>(tables + ((low >>> 22) & 0x3fc), 4 * 1024) ^
    load<u32>(tables + ((high & 0xff) << 2), 3 * 1024) ^
    load<u32>(tables + ((high >>> 6) & 0x3fc), 2 * 1024) ^
    load<u32>(tables + ((high >>> 14) & 0x3fc), 1024) ^
    load<u32>(tables + ((high >>> 22) & 0x3fc))
  )
}

/**
 * Table-driven CRC (slicing-by-16, then by 8, then bytewise). Accepts and returns the raw register, not the final
 * checksum.
 */
// @ts-ignore: a decorator of AssemblyScript.
@inline
function slice(tables: usize, pointer: usize, end: usize, register: u32): u32 {
  for (; pointer + 16 <= end; pointer += 16) {
    register =
      look(tables + 8 * 1024, load<u64>(pointer) ^ <u64>register) ^ look(tables, load<u64>(pointer, 8))
  }
  if (pointer + 8 <= end) {
    register = look(tables, load<u64>(pointer) ^ <u64>register)
    pointer += 8
  }
  for (; pointer < end; pointer++) {
    register = (register >>> 8) ^ load<u32>(tables + (((register ^ load<u8>(pointer)) & 0xff) << 2))
  }
  return register
}

/**
 * CRC-32 by folding; only the trailing bytes use the lookup tables.
 *
 * The CRC polynomial has a sparse multiple with five terms, x^300 + x^155 + x^117 + x^89 + 1; no multiple of such a low
 * degree has fewer terms. So an input bit can be eliminated by XORing it into the bits 145, 183, 211 and 300 positions
 * later. Shifts do this for a whole word at a time. The pending XOR masks of the following words are kept in `flips0`
 * (the next word) to `flips4`. At 256 bytes this is twice as fast as slicing-by-16, and it uses less cache. (See
 * Russell, "Chorba: A novel CRC32 implementation", 2024, arXiv:2412.16398.)
 *
 * With SIMD, long inputs are first reduced by crc32-fold.ts.
 */
export function crc32(pointer: usize, length: u32, seed: u32): u32 {
  const end = pointer + length
  let register = ~seed
  if (length >= minFoldBytes) {
    let flips0: u64 = register
    let flips1: u64 = 0
    let flips2: u64 = 0
    let flips3: u64 = 0
    let flips4: u64 = 0
    const last = end - minFoldBytes
    do {
      const first = load<u64>(pointer) ^ flips0
      const second = load<u64>(pointer, 8) ^ flips1
      pointer += 16
      flips0 = flips2 ^ (first << 17) ^ (first << 55)
      flips1 = flips3 ^ (first >>> 47) ^ (first >>> 9) ^ (first << 19) ^ (second << 17) ^ (second << 55)
      flips2 = flips4 ^ (first >>> 45) ^ (first << 44) ^ (second >>> 47) ^ (second >>> 9) ^ (second << 19)
      flips3 = (first >>> 20) ^ (second >>> 45) ^ (second << 44)
      flips4 = second >>> 20
    } while (pointer <= last)
    register =
      look(crc32Tables + 8 * 1024, load<u64>(pointer) ^ flips0) ^ look(crc32Tables, load<u64>(pointer, 8) ^ flips1)
    register =
      look(crc32Tables + 8 * 1024, load<u64>(pointer, 16) ^ flips2 ^ <u64>register) ^
      look(crc32Tables, load<u64>(pointer, 24) ^ flips3)
    register = look(crc32Tables, load<u64>(pointer, 32) ^ flips4 ^ <u64>register)
    pointer += 40
  }
  return ~slice(crc32Tables, pointer, end, register)
}

/** Minimum input length for folding: 16 bytes for one step, plus the 40 trailing bytes that use the tables. */
const minFoldBytes: u32 = 56

/**
 * The largest CRC-32C fold distance, 139 bytes, rounded up to a multiple of 16. It is both the number of trailing bytes
 * that are processed with the tables and the size of the zero padding on each side of the folded bytes in the fold
 * buffer.
 */
const foldTailBytes: usize = 144
const foldedStart: usize = foldStart + foldTailBytes
/** Maximum number of bytes folded at a time. */
const maxFoldedBytes: usize = (foldBytes - 3 * foldTailBytes) & ~15
/** Minimum length at which folding is faster than the tables alone. */
const minCrc32cFoldBytes: usize = 256

/** Calls `slice` with the CRC-32C tables. This wrapper is not inlined, so that the module stays small. */
function slice32c(pointer: usize, end: usize, register: u32): u32 {
  return slice(crc32cTables, pointer, end, register)
}

/**
 * Returns the XOR mask that the previously folded bytes contribute to the 16 bytes at `base + 139`. `base` is the
 * address of the earliest contributing byte, so that all load offsets are positive and can be encoded as immediates.
 */
// @ts-ignore: a decorator of AssemblyScript.
@inline
function flips(base: usize): v128 {
  return v128.xor(
    v128.xor(v128.xor(v128.load(base), v128.load(base, 13)), v128.xor(v128.load(base, 27), v128.load(base, 39))),
    v128.xor(v128.xor(v128.load(base, 40), v128.load(base, 57)), v128.load(base, 70)),
  )
}

/**
 * CRC-32C that folds 16 bytes at a time with SIMD.
 *
 * The Castagnoli polynomial has a sparse multiple whose exponents are all multiples of eight. With exponents in bytes,
 * it is x^139 + x^70 + x^57 + x^40 + x^39 + x^27 + x^13 + 1. So an input byte can be eliminated by XORing it into the
 * bytes 69, 82, 99, 100, 112, 126 and 139 positions later. All distances are whole bytes, so no shifts are needed, and
 * seven unaligned loads suffice for 16 bytes. The loop gathers rather than scatters: it stores the eliminated bytes,
 * and each step XORs the contributions of earlier bytes into the current ones.
 *
 * This multiple was chosen for two reasons. First, it has eight terms, and no multiple of such a low degree has fewer
 * terms (the number of terms is always even, as in the polynomial itself). Second, its smallest fold distance is large.
 * A load that spans two recent stores stalls until both reach the cache, and a large distance avoids such loads. The
 * distance therefore matters as much as the degree, which determines how many trailing bytes need the tables. A
 * multiple with a smallest distance of 47 is slower for all lengths. A multiple with degree 159 and a smallest distance
 * of 85 is 10% faster at 64 KiB and above, but slower at 512 bytes.
 */
// @ts-ignore: a decorator of AssemblyScript.
@inline
function foldCrc32c(pointer: usize, length: u32, seed: u32): u32 {
  const end = pointer + length
  let register = ~seed
  while (pointer + minCrc32cFoldBytes <= end) {
    const take = min((end - pointer - foldTailBytes) & ~15, maxFoldedBytes)
    const first = v128.replace_lane<u32>(i32x4.splat(0), 0, register)
    v128.store(foldedStart, v128.xor(v128.load(pointer), first))
    const shift = pointer - foldedStart
    let base = foldedStart + 16 - 139
    const baseEnd = base + take - 16
    for (; base < baseEnd; base += 16) {
      v128.store(base, v128.xor(v128.load(base + shift, 139), flips(base)), 139)
    }
    // The trailing bytes are not folded, so they must not contribute to each other. Write zeros where their folded
    // values would go, so that `flips` reads no contribution from them, and store the trailing bytes after these
    // zeros.
    memory.fill(base + 139, 0, foldTailBytes)
    const tailEnd = base + foldTailBytes
    for (; base < tailEnd; base += 16) {
      v128.store(base, v128.xor(v128.load(base + shift, 139), flips(base)), 139 + foldTailBytes)
    }
    register = slice32c(tailEnd + 139, tailEnd + 139 + foldTailBytes, 0)
    pointer += take + foldTailBytes
  }
  return ~slice32c(pointer, end, register)
}

/** The condition is a compile-time constant, so the scalar module has no SIMD instruction. */
export function crc32c(pointer: usize, length: u32, seed: u32): u32 {
  if (ASC_FEATURE_SIMD) return foldCrc32c(pointer, length, seed)
  return ~slice32c(pointer, pointer + length, ~seed)
}
