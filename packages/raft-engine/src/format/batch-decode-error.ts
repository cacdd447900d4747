/**
 * Why a batch failed to decode. The caller decides how to handle it, for example by truncating the file.
 *
 * - `short`: the batch is truncated.
 * - `length`: the batch length in the header is invalid.
 * - `compression`: the compression type is unknown.
 * - `footer-offset`: the footer offset is outside the batch.
 * - `checksum`: checksum mismatch in the items or the entries. Stale batches in a recycled file fail this way.
 *
 * For the remaining kinds the checksum matches, but the contents are malformed:
 *
 * - `varint`: a number has more than 64 bits.
 * - `region`, `index`: a region id or an entry index exceeds 2^53 - 1.
 * - `entry-end`: an entry ends before it starts, or past the end of the entries.
 * - `item-type`, `command-type`, `key-operation`: the type is unknown.
 * - `trailing`: there are bytes after the last item.
 * - `lz4`: the entries do not decompress to their recorded length.
 */
export type BatchDecodeErrorKind =
  | 'short'
  | 'length'
  | 'compression'
  | 'footer-offset'
  | 'checksum'
  | 'varint'
  | 'region'
  | 'index'
  | 'entry-end'
  | 'item-type'
  | 'command-type'
  | 'key-operation'
  | 'trailing'
  | 'lz4'

export interface BatchDecodeError {
  readonly errorKind: BatchDecodeErrorKind
  /** Byte offset of the error within the decoded input: the batch, its footer, or its entries. */
  readonly offset: number
  /** Human-readable description. */
  readonly detail: string
}
