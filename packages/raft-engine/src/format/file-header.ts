import { is } from '@stratakv/core/internal'

/**
 * Version 1 is what TiKV 6.1 writes. In version 2 the file's sequence number is XORed into the footer checksum of each
 * batch as a signature. Stale batches then fail their checksum, so files can be recycled.
 */
export type FormatVersion = 1 | 2

export interface FileHeader {
  readonly version: FormatVersion
  /** Size of the header. The first batch follows. */
  readonly lengthBytes: number
  /**
   * If non-zero, a batch may be preceded by zero padding so that it starts at a multiple of this value. Always 0 in
   * version 1.
   */
  readonly alignmentBytes: number
}

/** Why a file header failed to decode. Recovery decides how to handle it. */
export interface HeaderDecodeError {
  /**
   * - `short`: the header is truncated, but otherwise valid.
   * - `magic`: this is not a log file.
   * - `version`: the format version is unknown.
   * - `alignment`: the alignment is above 2^53 - 1.
   */
  readonly errorKind: 'short' | 'magic' | 'version' | 'alignment'
  /** Human-readable description. */
  readonly detail: string
}

const magic = new TextEncoder().encode('RAFT-LOG-FILE-HEADER-9986AB3E47F320B394C8E84916EB0ED5')
const headerBytesByVersion = { 1: magic.length + 8, 2: magic.length + 16 } as const

/** Size of the longest header. Reading this many bytes from the start of a file is always enough. */
export const maxFileHeaderBytes = headerBytesByVersion[2]

export function fileHeaderBytes(version: FormatVersion): number {
  return headerBytesByVersion[version]
}

export const formatVersionCheck = is.oneOf(2, 1)

export function encodeFileHeader(version: FormatVersion): Uint8Array {
  const header = new Uint8Array(headerBytesByVersion[version])
  header.set(magic)
  // The version is big-endian, unlike the checksums. In version 2 an alignment of 0 follows.
  header[magic.length + 7] = version
  return header
}

/**
 * Decodes the first {@link maxFileHeaderBytes} bytes of a file, or all of it if it is shorter. Bytes after the header
 * are ignored.
 */
export function decodeFileHeader(bytes: Uint8Array): FileHeader | HeaderDecodeError {
  for (let at = 0; at < Math.min(bytes.length, magic.length); at++) {
    if (bytes[at] !== magic[at]) return { errorKind: 'magic', detail: `magic number mismatch at byte ${at}` }
  }
  if (bytes.length < headerBytesByVersion[1]) return truncatedHeader(bytes, headerBytesByVersion[1])
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const version = view.getBigUint64(magic.length)
  if (version !== 1n && version !== 2n) return { errorKind: 'version', detail: `unknown format version ${version}` }
  if (version === 1n) return { version: 1, lengthBytes: headerBytesByVersion[1], alignmentBytes: 0 }
  if (bytes.length < headerBytesByVersion[2]) return truncatedHeader(bytes, headerBytesByVersion[2])
  const alignment = view.getBigUint64(magic.length + 8)
  if (alignment > Number.MAX_SAFE_INTEGER) return { errorKind: 'alignment', detail: `invalid alignment ${alignment}` }
  return { version: 2, lengthBytes: headerBytesByVersion[2], alignmentBytes: Number(alignment) }
}

function truncatedHeader(bytes: Uint8Array, needed: number): HeaderDecodeError {
  return { errorKind: 'short', detail: `truncated file header: ${bytes.length} of ${needed} bytes` }
}
