/**
 * Reflected CRC polynomials: bit 31 (or 63) is the coefficient of x^0.
 * CRC-32 is IEEE 802.3 as in zlib; CRC-32C is Castagnoli (RFC 3720, appendix B.4); CRC-64 is ECMA-182 as in the XZ
 * file format and in the Rust crate crc64fast, which TiKV's RawChecksum uses.
 */
export const crc32Polynomial = 0xedb88320
export const crc32cPolynomial = 0x82f63b78
export const crc64Polynomial = 0xc96c5795d7870f42n

/**
 * Number of bytes processed per step (slicing-by-16), with one table per byte. The 16 tables of 256 words take 16 KiB,
 * half of a small L1 cache.
 */
const crc32Slices = 16
/**
 * Number of bytes processed per step for CRC-64. Its table entries are twice as large as those of CRC-32, so its 8
 * tables take as much cache as the 16 CRC-32 tables.
 */
const crc64Slices = 8

/**
 * Builds the CRC-32 lookup tables, concatenated in one array. Entry `256 * s + b` is the value of the CRC register
 * after processing byte `b` followed by `s` zero bytes.
 */
export function buildCrc32Tables(polynomial: number): Int32Array {
  const tables = new Int32Array(256 * crc32Slices)
  for (let byte = 0; byte < 256; byte++) {
    let register = byte
    for (let bit = 0; bit < 8; bit++) register = register & 1 ? (register >>> 1) ^ polynomial : register >>> 1
    tables[byte] = register
  }
  for (let entry = 256; entry < tables.length; entry++) {
    const previous = tables[entry - 256]!
    tables[entry] = (previous >>> 8) ^ tables[previous & 0xff]!
  }
  return tables
}

/**
 * Same as {@link buildCrc32Tables}, for 64 bits. The low and high 32 bits of each entry are in separate arrays, because
 * `bigint` arithmetic would allocate for every input byte.
 */
export function buildCrc64Tables(polynomial: bigint): { low: Int32Array; high: Int32Array } {
  const polynomialLow = Number(polynomial & 0xffffffffn)
  const polynomialHigh = Number(polynomial >> 32n)
  const low = new Int32Array(256 * crc64Slices)
  const high = new Int32Array(256 * crc64Slices)

  for (let byte = 0; byte < 256; byte++) {
    let registerLow = byte
    let registerHigh = 0
    for (let bit = 0; bit < 8; bit++) {
      const carry = registerLow & 1
      registerLow = (registerLow >>> 1) | (registerHigh << 31)
      registerHigh >>>= 1
      if (carry) {
        registerLow ^= polynomialLow
        registerHigh ^= polynomialHigh
      }
    }
    low[byte] = registerLow
    high[byte] = registerHigh
  }

  for (let entry = 256; entry < low.length; entry++) {
    const previousLow = low[entry - 256]!
    const previousHigh = high[entry - 256]!
    const byte = previousLow & 0xff
    low[entry] = ((previousLow >>> 8) | (previousHigh << 24)) ^ low[byte]!
    high[entry] = (previousHigh >>> 8) ^ high[byte]!
  }
  return { low, high }
}
