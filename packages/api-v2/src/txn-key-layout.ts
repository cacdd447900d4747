/** Size of a memcomparable group: eight data bytes and a marker byte. */
const groupBytes = 9
const timestampBytes = 8

/** True when the key looks like a memcomparable-encoded key followed by a timestamp. */
export function isVersionedKey(key: Uint8Array): boolean {
  const encodedBytes = key.length - timestampBytes
  if (encodedBytes < groupBytes || encodedBytes % groupBytes !== 0) return false
  for (let markerOffset = groupBytes - 1; markerOffset < encodedBytes - 1; markerOffset += groupBytes) {
    if (key[markerOffset] !== 0xff) return false
  }
  const padding = 0xff - key[encodedBytes - 1]!
  if (padding < 1 || padding >= groupBytes) return false
  return key.subarray(encodedBytes - 1 - padding, encodedBytes - 1).every((byte) => byte === 0)
}

/**
 * True if an unencoded transactional key has one of TiDB's layouts: `t` followed by a table ID, or `m` followed by a
 * memcomparable-encoded name and an 8-byte type. Checking only the first byte would also match application keys such as
 * `task/1`.
 */
export function isTidbKey(key: Uint8Array): boolean {
  if (key[0] === 0x74) return key.length >= 9 && (key[1] === 0x80 || key[1] === 0xff || key[1] === 0x7f)
  if (key[0] !== 0x6d) return false
  let markerOffset = groupBytes
  while (key[markerOffset] === 0xff) markerOffset += groupBytes
  const type = key.subarray(markerOffset + 1, markerOffset + 9)
  return (
    isVersionedKey(key.subarray(1, markerOffset + 9)) &&
    type.length === 8 &&
    type.subarray(0, 7).every((byte) => byte === 0)
  )
}
