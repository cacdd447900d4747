/** The start key of a region, for people. */
export interface RegionKey {
  /** The keyspace, in clusters with API V2. */
  readonly keyspace: number | undefined
  /** `raw` and `txn` are only known in clusters with API V2. */
  readonly mode: 'raw' | 'txn' | undefined
  /** The user's key: text, or `0x` and hex if it is no text. */
  readonly text: string
}

/** Length of a group of an encoded key: 8 bytes and a marker, which tells how many of them are only filling. */
const groupBytes = 9

/**
 * Decodes a border between regions. In most clusters these are encoded so that they sort well: TiKV's memcomparable format. With API V2, they
 * begin with the mode and the keyspace. Raw keys of API V1 are as the user wrote them.
 */
export function regionKey(hex: string): RegionKey {
  const stored = Uint8Array.from(hex.match(/../g) ?? [], (digits) => Number.parseInt(digits, 16))
  const decoded = decodeGroups(stored)
  const key = decoded ?? stored
  // A user's key of API V1 may begin with the same letter. But then no zero follows, as it does in all keyspaces below 65,536.
  const isV2 = decoded !== undefined && key.length >= 4 && (key[0] === 0x72 || key[0] === 0x78) && key[1] === 0
  if (!isV2) return { keyspace: undefined, mode: undefined, text: keyText(key) }
  return { keyspace: (key[2]! << 8) | key[3]!, mode: key[0] === 0x72 ? 'raw' : 'txn', text: keyText(key.subarray(4)) }
}

/** A border in one line, such as `users/17` or `keyspace 3: users/17`. */
export function borderText(hex: string, isEnd = false): string {
  if (hex === '') return isEnd ? 'the last key' : 'the first key'
  const { keyspace, text } = regionKey(hex)
  return keyspace === undefined ? text : `keyspace ${keyspace}: ${text || 'its first key'}`
}

/** `undefined`: the bytes are not encoded. The end of a long key may be missing, because the heat map cuts it off. */
function decodeGroups(stored: Uint8Array): Uint8Array | undefined {
  if (stored.length === 0 || stored.length % groupBytes !== 0) return undefined
  const key: number[] = []
  for (let at = 0; at < stored.length; at += groupBytes) {
    const fillingCount = 0xff - stored[at + groupBytes - 1]!
    const isLast = at + groupBytes === stored.length
    if (fillingCount > 8 || (fillingCount > 0 && !isLast)) return undefined
    const group = stored.subarray(at, at + groupBytes - 1)
    if (group.subarray(8 - fillingCount).some((byte) => byte !== 0)) return undefined
    key.push(...group.subarray(0, 8 - fillingCount))
  }
  return Uint8Array.from(key)
}

function keyText(key: Uint8Array): string {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(key)
    if (!/\p{C}/u.test(text)) return text
  } catch {
    // Not every key is text.
  }
  return `0x${Array.from(key, (byte) => byte.toString(16).padStart(2, '0')).join('')}`
}

/** Rows whose keys begin with the same part. */
export interface KeyGroup {
  readonly label: string
  readonly startRow: number
  /** Exclusive. */
  readonly endRow: number
}

/**
 * Groups rows by the part of their keys up to a separator, such as `users` of `users/17`. If all of them begin with the same part, the next
 * part counts, too, and so on.
 * @param texts the start key of each row
 */
export function keyGroups(texts: readonly string[], separator: string): KeyGroup[] {
  const parts = texts.map((text) => text.split(separator))
  const maxDepth = Math.max(...parts.map(({ length }) => length))
  for (let depth = 1; ; depth++) {
    const groups: KeyGroup[] = []
    parts.forEach((list, row) => {
      const label = list.slice(0, depth).join(separator)
      const last = groups.at(-1)
      if (last?.label === label) groups[groups.length - 1] = { ...last, endRow: row + 1 }
      else groups.push({ label, startRow: row, endRow: row + 1 })
    })
    // The first row begins at the first key, which says nothing about its group.
    if (groups.length > 2 || depth >= maxDepth) return groups
  }
}
