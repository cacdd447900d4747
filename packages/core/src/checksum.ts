/** Checksum functions. Pass an earlier result as `seed` to extend a checksum over more data. All methods are pure. */
export interface Checksum {
  /** CRC-32 (IEEE 802.3, the one that zlib computes). Unsigned 32-bit. */
  crc32(data: Uint8Array, seed?: number): number
  /** CRC-32C (Castagnoli). Unsigned 32-bit. */
  crc32c(data: Uint8Array, seed?: number): number
  /** CRC-64/XZ (reflected ECMA-182), which TiKV's RawChecksum uses. Unsigned 64-bit. */
  crc64(data: Uint8Array, seed?: bigint): bigint
}
