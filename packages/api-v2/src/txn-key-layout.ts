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
