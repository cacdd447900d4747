import { type Checksum, equalBytes } from '@stratakv/core'
import { putVarint } from '@stratakv/core/internal'
import { commandTypes, itemTypes } from './log-items.ts'

// A sync marker is a batch that has no effect on other readers of the format. It states that all bytes before it were
// durable when it was written. It contains its own offset, so that a copy inside an entry is not taken for one.

/** A marker cleans this region, which never exists. Without an item, it would end the Rust engine's `dump`. */
export const syncMarkerRegionId = 0x5359_4e43_4d4b
export const syncMarkerBytes = 38
/** Position of the low byte of the batch length, which is the first byte of a marker that is not zero. */
export const syncMarkerLengthAt = 6
const offsetAt = 16
const offsetChecksumAt = 20
const footerAt = 24
const footerChecksumAt = 34

/** Encodes and recognizes sync markers. */
export class SyncMarkers {
  readonly #checksum: Checksum
  readonly #footerChecksum: number
  readonly #bytes = new Uint8Array(syncMarkerBytes)
  readonly #view = new DataView(this.#bytes.buffer)
  readonly #offsetBytes = this.#bytes.subarray(offsetAt, offsetChecksumAt)

  constructor(checksum: Checksum) {
    this.#checksum = checksum
    this.#bytes[syncMarkerLengthAt] = syncMarkerBytes
    this.#bytes[offsetAt - 1] = footerAt
    this.#bytes[footerAt] = 1
    this.#bytes.set([itemTypes.command, commandTypes.clean], putVarint(this.#bytes, footerAt + 1, syncMarkerRegionId))
    this.#footerChecksum = checksum.crc32(this.#bytes.subarray(footerAt, footerChecksumAt))
  }

  /** The marker for `offset` in the file with this signature. Valid until the next call of any method. */
  encode(offset: number, signature: number): Uint8Array {
    this.#view.setUint32(offsetAt, offset)
    this.#view.setUint32(offsetChecksumAt, this.#checksum.crc32(this.#offsetBytes), true)
    this.#view.setUint32(footerChecksumAt, this.#footerChecksum ^ signature, true)
    return this.#bytes
  }

  /** If `bytes` has the marker for the file offset `offset` at `at`, returns the signature that it was written with. */
  signatureAt(bytes: Uint8Array, at: number, offset: number): number | undefined {
    if (at + syncMarkerBytes > bytes.length || bytes[at + offsetAt - 1] !== footerAt) return undefined
    const view = new DataView(bytes.buffer, bytes.byteOffset + at)
    const signature = (view.getUint32(footerChecksumAt, true) ^ this.#footerChecksum) >>> 0
    return equalBytes(bytes.subarray(at, at + syncMarkerBytes), this.encode(offset, signature)) ? signature : undefined
  }
}
