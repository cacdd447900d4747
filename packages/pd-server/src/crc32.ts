/**
 * CRC-32 (IEEE 802.3, as in zlib) of a metadata record. This does not use the `Checksum` interface, because PD writes
 * only about a hundred bytes every few seconds, so a simple implementation is enough and PD need not depend on a
 * `Checksum` provider.
 */
export function crc32(bytes: Uint8Array): number {
  let crc = 0xffff_ffff
  for (let at = 0; at < bytes.length; at++) crc = (crc >>> 8) ^ table[(crc ^ bytes[at]!) & 0xff]!
  return (crc ^ 0xffff_ffff) >>> 0
}

const table = Uint32Array.from({ length: 256 }, (_, byte) => {
  let remainder = byte
  for (let bit = 0; bit < 8; bit++) remainder = remainder & 1 ? (remainder >>> 1) ^ 0xedb8_8320 : remainder >>> 1
  return remainder >>> 0
})
