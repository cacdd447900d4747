import { type Checksum, type ColumnFamily, columnFamilies, emptyBytes, type KeyChange } from '@stratakv/core'

/** A write-ahead log record of the simulated engine. */
export type EngineRecord =
  | { readonly type: 'write'; readonly batch: readonly KeyChange[] }
  | { readonly type: 'delete-range'; readonly cf: ColumnFamily; readonly start: Uint8Array; readonly end: Uint8Array }

/** Size of the record header: the payload length and the payload's CRC32C, 4 bytes each. */
export const recordHeaderBytes = 8

const kinds = { put: 1, delete: 2, range: 3 } as const

/**
 * Encodes a header, then for each change its kind, its column family and two length-prefixed byte strings. The batch
 * must not be empty.
 */
export function encodeRecord(record: EngineRecord, checksum: Checksum): Uint8Array {
  const changes =
    record.type === 'write'
      ? record.batch.map((change) => ({
          kind: kinds[change.type],
          cf: change.cf,
          parts: [change.key, change.type === 'put' ? change.value : emptyBytes],
        }))
      : [{ kind: kinds.range, cf: record.cf, parts: [record.start, record.end] }]
  const sizeBytes = changes.reduce(
    (sum, { parts }) => sum + 2 + parts.reduce((all, part) => all + 4 + part.length, 0),
    0,
  )
  const bytes = new Uint8Array(recordHeaderBytes + sizeBytes)
  const view = new DataView(bytes.buffer)
  let position = recordHeaderBytes
  for (const { kind, cf, parts } of changes) {
    bytes[position++] = kind
    bytes[position++] = columnFamilies.indexOf(cf)
    for (const part of parts) {
      view.setUint32(position, part.length)
      bytes.set(part, position + 4)
      position += 4 + part.length
    }
  }
  view.setUint32(0, sizeBytes)
  view.setUint32(4, checksum.crc32c(bytes.subarray(recordHeaderBytes)))
  return bytes
}

/** Returns `undefined` if there is no complete record at `offset`. */
export function decodeRecord(
  bytes: Uint8Array,
  offset: number,
  checksum: Checksum,
): { readonly record: EngineRecord; readonly end: number } | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const start = offset + recordHeaderBytes
  const end = start + view.getUint32(offset)
  // If an append is lost but a later append survives, the hole reads as zeros, which would decode as an empty record
  // with a valid checksum. Real records are never empty.
  if (end === start || end > bytes.length || checksum.crc32c(bytes.subarray(start, end)) !== view.getUint32(offset + 4))
    return undefined
  const batch: KeyChange[] = []
  let position = start
  const readLengthPrefixed = (): Uint8Array => {
    const from = position + 4
    position = from + view.getUint32(position)
    return bytes.subarray(from, position)
  }
  while (position < end) {
    const kind = bytes[position++]!
    const cf = columnFamilies[bytes[position++]!]!
    const [first, second] = [readLengthPrefixed(), readLengthPrefixed()]
    if (kind === kinds.range) return { record: { type: 'delete-range', cf, start: first, end: second }, end }
    batch.push(kind === kinds.put ? { type: 'put', cf, key: first, value: second } : { type: 'delete', cf, key: first })
  }
  return { record: { type: 'write', batch }, end }
}
