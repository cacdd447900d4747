const groupBytes = 8

/**
 * Returns PD's error message if a key is not memcomparable-encoded, otherwise `undefined`. The encoding, used for
 * transactional keys, consists of 8-byte groups, each followed by a marker byte, which is 255 minus the group's number
 * of padding bytes. Trailing bytes after the last group are allowed.
 */
export function checkMemcomparable(key: Uint8Array): string | undefined {
  for (let offset = 0; ; offset += groupBytes + 1) {
    const marker = key[offset + groupBytes]
    if (marker === undefined) return 'insufficient bytes to decode value'
    const paddingCount = 0xff - marker
    const padding = key.subarray(offset + groupBytes - paddingCount, offset + groupBytes)
    if (paddingCount > groupBytes || padding.some((byte) => byte !== 0)) return 'invalid padding or marker byte'
    if (paddingCount > 0) return undefined
  }
}
