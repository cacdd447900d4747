/** Size of a stored expiry time, which is Unix seconds as a big-endian 64-bit integer. */
export const expiryBytes = 8

const maxUint64 = 2n ** 64n - 1n

/** Writes the expiry time to `target` at `offset`, clamped to 64 bits. */
export function writeExpiry(target: Uint8Array, offset: number, unixSeconds: number): void {
  const seconds = BigInt(Math.floor(unixSeconds))
  const view = new DataView(target.buffer, target.byteOffset, target.length)
  view.setBigUint64(offset, seconds < maxUint64 ? seconds : maxUint64)
}

/** Reads an expiry time. Values above 2^53 seconds lose precision, which is irrelevant in practice. */
export function readExpiry(source: Uint8Array, offset: number): number {
  return Number(new DataView(source.buffer, source.byteOffset, source.length).getBigUint64(offset))
}
