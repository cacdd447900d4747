/**
 * Converts a key to a string with one character per byte. Such strings sort like the keys and can be used as Map keys.
 */
export function keyToString(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')
}
