import { StrataError } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'

/** The type of data that failed to decode. */
export type RecordKind = 'key' | 'lock record' | 'write record'

/**
 * A stored key or record cannot be decoded. This indicates disk corruption, a bug, or data written by another process.
 * It is never the client's fault.
 */
export class MvccCorruptionError extends StrataError {
  readonly code = 'MVCC_CORRUPTED_RECORD'
  readonly record: RecordKind
  /** The bytes as they were read. */
  readonly bytes: Uint8Array

  constructor(record: RecordKind, bytes: Uint8Array, detail: string, options?: ErrorOptions) {
    super(`corrupted ${record} ${toHex(bytes)}: ${detail}`, options)
    this.record = record
    this.bytes = bytes
  }
}
