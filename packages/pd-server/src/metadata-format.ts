import { crc32 } from '@stratakv/wasm/internal'
import { metadataCorruptionError } from './errors.ts'
import { MetadataError } from './metadata-error.ts'

/**
 * Encodes and decodes the metadata file. The package's `FORMAT.md` has the grammar and a worked example. The values of
 * the constants that are written to disk must never change.
 */

/** A put, or a delete if `value` is `undefined`. */
export interface MetadataChange {
  readonly key: string
  readonly value: Uint8Array | undefined
}

const formatVersion = 1
export const headerBytes = 32
export const recordHeaderBytes = 16
/** Maximum record size, including the header. A torn record starts at most this far from the end of the file. */
export const maxRecordBytes = 16 * 1024 * 1024
export const maxKeyBytes = 65_535

/** ASCII "STRATAPD". */
const magic = Uint8Array.of(0x53, 0x54, 0x52, 0x41, 0x54, 0x41, 0x50, 0x44)
const opPut = 1
const opDelete = 2

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true })

/** @param snapshotBytes length of the records that were synced before the file was renamed into place */
export function encodeHeader(snapshotBytes: number): Uint8Array {
  const header = new Uint8Array(headerBytes)
  const view = new DataView(header.buffer)
  header.set(magic, 0)
  view.setUint32(8, formatVersion, true)
  view.setBigUint64(16, BigInt(snapshotBytes), true)
  view.setUint32(24, crc32(header.subarray(0, 24)), true)
  return header
}

/** Upper bound of the encoded size of a change. */
export function changeBytes(change: MetadataChange): number {
  // Assumes the UTF-8 worst case of 3 bytes per UTF-16 code unit, to avoid encoding the key twice.
  return 1 + 2 + change.key.length * 3 + (change.value === undefined ? 0 : 4 + change.value.length)
}

/** Encodes one record. It must be appended in one write, so that it is recovered atomically. */
export function encodeRecord(sequence: bigint, changes: readonly MetadataChange[]): Uint8Array {
  let maxBytes = recordHeaderBytes
  for (const change of changes) maxBytes += changeBytes(change)
  const record = new Uint8Array(maxBytes)
  const view = new DataView(record.buffer)
  let offset = recordHeaderBytes
  for (const { key, value } of changes) {
    record[offset] = value === undefined ? opDelete : opPut
    const { written } = encoder.encodeInto(key, record.subarray(offset + 3))
    view.setUint16(offset + 1, written, true)
    offset += 3 + written
    if (value !== undefined) {
      view.setUint32(offset, value.length, true)
      record.set(value, offset + 4)
      offset += 4 + value.length
    }
  }
  view.setUint32(4, offset - recordHeaderBytes, true)
  view.setBigUint64(8, sequence, true)
  const encoded = record.subarray(0, offset)
  view.setUint32(0, crc32(encoded.subarray(4)), true)
  return encoded
}

/** The content of a metadata file. */
export interface RecoveredMetadata {
  readonly state: Map<string, Uint8Array>
  /** Sequence number of the last valid record; 0n when there is none. */
  readonly sequence: bigint
  /** Length of the valid prefix of the file. It is less than the file size if a crash has torn the last record. */
  readonly validBytes: number
  readonly snapshotBytes: number
}

/**
 * Replays a file. Values are views of `file`.
 *
 * At most one record is unsynced at any time, so a crash can tear only the last record. A valid record after an invalid
 * one, or an invalid record in the snapshot, is reported as corruption.
 * @throws PD_METADATA_CORRUPTION, PD_METADATA_VERSION
 */
export function recoverMetadata(path: string, file: Uint8Array): RecoveredMetadata {
  const snapshotBytes = decodeHeader(path, file)
  const state = new Map<string, Uint8Array>()
  const snapshotEnd = headerBytes + snapshotBytes
  let offset = headerBytes
  let sequence = 0n

  while (offset < file.length) {
    const end = recordEnd(file, offset, sequence + 1n)
    if (end === undefined) {
      if (offset < snapshotEnd) throw metadataCorruptionError(path, offset, 'checksum mismatch in a snapshot record')
      const next = findNextValidRecord(file, offset + 1, sequence)
      if (next !== undefined) {
        throw metadataCorruptionError(
          path,
          offset,
          `checksum mismatch in a record that is followed by a valid record at byte ${next}`,
        )
      }
      if (file.length - offset > maxRecordBytes) {
        throw metadataCorruptionError(
          path,
          offset,
          `${file.length - offset} unreadable bytes exceed the size of one torn record`,
        )
      }
      break
    }

    readChanges(path, file, offset + recordHeaderBytes, end, (key, value) => {
      if (value === undefined) state.delete(key)
      else state.set(key, value)
    })
    sequence += 1n
    offset = end
  }

  if (offset < snapshotEnd) throw metadataCorruptionError(path, offset, 'the snapshot is truncated')
  return { state, sequence, validBytes: offset, snapshotBytes }
}

/**
 * Decodes a record that is not part of a file, such as an entry of a Raft log. Values are views of `record`.
 * @param source describes the origin of the record in error messages
 * @throws PD_METADATA_CORRUPTION
 */
export function decodeRecord(source: string, record: Uint8Array): MetadataChange[] {
  if (recordEnd(record, 0, 0n) !== record.length) {
    throw metadataCorruptionError(source, 0, 'record checksum mismatch')
  }
  const changes: MetadataChange[] = []
  readChanges(source, record, recordHeaderBytes, record.length, (key, value) => changes.push({ key, value }))
  return changes
}

function decodeHeader(path: string, file: Uint8Array): number {
  if (file.length < headerBytes)
    throw metadataCorruptionError(path, 0, `the file has ${file.length} bytes, less than its header`)
  for (let offset = 0; offset < magic.length; offset++) {
    if (file[offset] !== magic[offset]) throw metadataCorruptionError(path, offset, 'bad magic number')
  }
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength)
  if (view.getUint32(24, true) !== crc32(file.subarray(0, 24))) {
    throw metadataCorruptionError(path, 0, 'header checksum mismatch')
  }
  const version = view.getUint32(8, true)
  if (version !== formatVersion)
    throw new MetadataError(
      'PD_METADATA_VERSION',
      `${path} has format version ${version}, but this build supports up to ${formatVersion}: use the build that wrote it, or a newer one`,
    )
  return Number(view.getBigUint64(16, true))
}

/**
 * Returns the end offset of the record at `offset`, or `undefined` if the record is invalid or its sequence number is
 * not `sequence`.
 */
function recordEnd(file: Uint8Array, offset: number, sequence: bigint): number | undefined {
  if (file.length - offset < recordHeaderBytes) return undefined
  const view = new DataView(file.buffer, file.byteOffset + offset, recordHeaderBytes)
  if (view.getBigUint64(8, true) !== sequence) return undefined
  const end = offset + recordHeaderBytes + view.getUint32(4, true)
  if (end > file.length || end - offset > maxRecordBytes) return undefined
  return view.getUint32(0, true) === crc32(file.subarray(offset + 4, end)) ? end : undefined
}

/**
 * Returns the offset of the first valid record whose sequence number is greater than `sequence`, if any. The scan is
 * fast, because the checksum is computed only at the few offsets with a plausible sequence number.
 */
function findNextValidRecord(file: Uint8Array, from: number, sequence: bigint): number | undefined {
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength)
  const maxPlausibleSequence = sequence + 1n + BigInt(Math.ceil((file.length - from) / recordHeaderBytes))
  for (let offset = from; offset + recordHeaderBytes <= file.length; offset++) {
    const candidateSequence = view.getBigUint64(offset + 8, true)
    if (
      candidateSequence > sequence &&
      candidateSequence <= maxPlausibleSequence &&
      recordEnd(file, offset, candidateSequence) !== undefined
    )
      return offset
  }
  return undefined
}

function readChanges(
  path: string,
  file: Uint8Array,
  start: number,
  end: number,
  onChange: (key: string, value: Uint8Array | undefined) => void,
): void {
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength)
  let offset = start
  while (offset < end) {
    const op = file[offset]
    const keyStart = offset + 3
    const keyEnd = keyStart <= end ? keyStart + view.getUint16(offset + 1, true) : Number.POSITIVE_INFINITY
    if (keyEnd > end) throw metadataCorruptionError(path, offset, 'a change runs past the end of its record')
    const key = decodeKey(path, file, keyStart, keyEnd)

    if (op === opDelete) {
      onChange(key, undefined)
      offset = keyEnd
    } else if (op === opPut) {
      const valueEnd = keyEnd + 4 <= end ? keyEnd + 4 + view.getUint32(keyEnd, true) : Number.POSITIVE_INFINITY
      if (valueEnd > end) throw metadataCorruptionError(path, offset, 'a value runs past the end of its record')
      onChange(key, file.subarray(keyEnd + 4, valueEnd))
      offset = valueEnd
    } else {
      throw metadataCorruptionError(path, offset, `unknown change type ${op}`)
    }
  }
}

function decodeKey(path: string, file: Uint8Array, start: number, end: number): string {
  try {
    return decoder.decode(file.subarray(start, end))
  } catch (cause) {
    throw metadataCorruptionError(path, start, 'a key is not UTF-8', { cause })
  }
}
