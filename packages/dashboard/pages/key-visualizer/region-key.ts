import { splitKeyspaceKey } from '@stratakv/api-v2'
import { formatKey, isTupleKey } from '../../src/internal.ts'

/** A key of API V1, such as `row1`, may also start with a mode byte. Its text then reads as an ID above this one. */
const maxPlausibleKeyspaceId = 2_000_000

/** A region boundary key, decoded for display. */
export interface RegionKey {
  /** The keyspace, in clusters with API V2. */
  readonly keyspace: number | undefined
  /** `raw` and `txn` are only known in clusters with API V2. */
  readonly mode: 'raw' | 'txn' | undefined
  /** The user key as a tuple or text, or as `0x` plus hex if it is not printable. */
  readonly text: string
}

/** Length of a memcomparable group: 8 bytes plus a marker that encodes the number of padding bytes. */
const groupBytes = 9

/**
 * Decodes a region boundary. Boundaries are in TiKV's memcomparable format, except API V1 raw keys, which are not
 * encoded. With API V2, the key starts with the mode and keyspace.
 */
export function decodeRegionKey(hex: string): RegionKey {
  const encoded = Uint8Array.from(hex.match(/../g) ?? [], (digits) => Number.parseInt(digits, 16))
  const decoded = decodeMemcomparable(encoded)
  const key = decoded ?? encoded
  const parts = decoded && splitKeyspaceKey(decoded)
  if (parts === undefined || parts.keyspaceId > maxPlausibleKeyspaceId)
    return { keyspace: undefined, mode: undefined, text: formatUserKey(key) }
  return { keyspace: parts.keyspaceId, mode: parts.mode, text: formatUserKey(parts.userKey) }
}

/** Formats a boundary on one line, such as `users/17` or `keyspace 3: users/17`. */
export function formatBoundary(hex: string, isEnd = false): string {
  if (hex === '') return isEnd ? 'the last key' : 'the first key'
  const { keyspace, text } = decodeRegionKey(hex)
  return keyspace === undefined ? text : `keyspace ${keyspace}: ${text || 'its first key'}`
}

/**
 * Decodes a memcomparable key. Returns `undefined` if the bytes are not in that format. The final group of a long key
 * may be missing, because the heatmap truncates keys.
 */
function decodeMemcomparable(encoded: Uint8Array): Uint8Array | undefined {
  if (encoded.length === 0 || encoded.length % groupBytes !== 0) return undefined
  const key: number[] = []
  for (let offset = 0; offset < encoded.length; offset += groupBytes) {
    const paddingCount = 0xff - encoded[offset + groupBytes - 1]!
    const isLast = offset + groupBytes === encoded.length
    if (paddingCount > 8 || (paddingCount > 0 && !isLast)) return undefined
    const group = encoded.subarray(offset, offset + groupBytes - 1)
    if (group.subarray(8 - paddingCount).some((byte) => byte !== 0)) return undefined
    key.push(...group.subarray(0, 8 - paddingCount))
  }
  return Uint8Array.from(key)
}

function formatUserKey(key: Uint8Array): string {
  if (isTupleKey(key)) return formatKey(key)
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(key)
    if (!/\p{C}/u.test(text)) return text
  } catch {
    // Not valid UTF-8.
  }
  return `0x${Array.from(key, (byte) => byte.toString(16).padStart(2, '0')).join('')}`
}

/** Rows whose keys share a prefix. */
export interface KeyGroup {
  readonly label: string
  readonly startRow: number
  /** Exclusive. */
  readonly endRow: number
}

/**
 * Groups rows by the key segment before a separator, such as `users` in `users/17`. If all rows share that segment, the
 * prefix is extended by the next segment, and so on.
 * @param texts the start key of each row
 */
export function keyGroups(texts: readonly string[], separator: string): KeyGroup[] {
  const parts = texts.map((text) => text.split(separator))
  const maxDepth = Math.max(...parts.map(({ length }) => length))
  for (let depth = 1; ; depth++) {
    const groups: KeyGroup[] = []
    parts.forEach((segments, row) => {
      const label = segments.slice(0, depth).join(separator)
      const last = groups.at(-1)
      if (last?.label === label) groups[groups.length - 1] = { ...last, endRow: row + 1 }
      else groups.push({ label, startRow: row, endRow: row + 1 })
    })
    // Stop once the prefix yields at least two groups besides that of the first row, which starts at the empty key.
    if (groups.length > 2 || depth >= maxDepth) return groups
  }
}
