/** Number of slots in the direct-mapped cache. A new string evicts the previous string in its slot. */
const slotCount = 256
/**
 * Length of the longest string that is cached. Longer ones are seldom repeated, and comparing them would cost as much
 * as creating them.
 */
export const maxCachedStringBytes = 32

/**
 * Interns short strings. Many strings appear in every request (request source, column family, resource group).
 * Comparing the bytes with a cached string costs a fifth as much as creating a new string, and all requests in flight
 * share one copy. Holds at most 256 strings of up to 32 ASCII bytes.
 */
export class StringCache {
  readonly #slots: string[] = new Array<string>(slotCount).fill('')

  /**
   * Returns the string in `bytes[start, end)`, or `undefined` if it is not all ASCII. The range must have 1 to
   * {@link maxCachedStringBytes} bytes.
   */
  get(bytes: Uint8Array, start: number, end: number): string | undefined {
    const length = end - start
    const slot =
      (bytes[start]! ^ (bytes[end - 1]! << 2) ^ (bytes[start + (length >> 1)]! << 4) ^ (length << 1)) % slotCount
    const cached = this.#slots[slot]!
    if (cached.length === length) {
      let at = 0
      while (at < length && cached.charCodeAt(at) === bytes[start + at]) at++
      if (at === length) return cached
    }
    let text = ''
    for (let at = start; at < end; at++) {
      const byte = bytes[at]!
      if (byte >= 0x80) return undefined
      text += String.fromCharCode(byte)
    }
    this.#slots[slot] = text
    return text
  }
}
