import {
  type ColumnFamily,
  type EngineIterator,
  type EngineReader,
  type IterateOptions,
  type MaybePromise,
  maxTimestamp,
  type Timestamp,
} from '@stratakv/core'
import { ByteBuffer, compareRanges } from './byte-buffer.ts'
import { MvccCorruptionError } from './corruption-error.ts'
import { appendTs, timestampBytes, versionsEnd } from './key.ts'
import { RecordStream } from './record-stream.ts'
import { splitUint64 } from './uint64.ts'

/** A key that still has versions left after this many, at the end of a batch, is passed with a seek (TiKV's `SEEK_BOUND`). */
const stepsBeforeSeek = 32
/** The shortest encoded key is one group. */
const minKeyBytes = 9

/**
 * The versions of a range of keys, read in batches and examined in the engine's own buffer. Every scan of versioned keys
 * is built on it: transactional and raw scans, GC and CDC. Ascending, a key's newest version comes first.
 *
 * Its calls must not run concurrently, and those that load a batch throw the engine's errors.
 *
 * @example
 * while (await versions.refill()) {
 *   while (versions.hasRecord) {
 *     if (versions.isAtNextKey()) versions.enterKey()
 *     versions.take()
 *     if (versions.isNewer()) console.log(versions.copyKey(), versions.value())
 *   }
 * }
 */
export interface VersionStream {
  /** False at the end of a batch, and before the first. */
  readonly hasRecord: boolean
  /** True if a seek is likely to pass the rest of the current key sooner than further batches would. */
  readonly hasManyVersions: boolean
  /** See `EngineIterator.hasSkippedVersions`. */
  readonly hasSkippedVersions: boolean
  /** Loads the first or the next batch. Returns false at the end, after which no further batch may be loaded. */
  refill(): MaybePromise<boolean>
  /** Like `refill`, but may leave out further versions of the current key. */
  skipKey(): MaybePromise<boolean>
  /** Like `refill`, but may leave out further versions of the current key that are newer. Ascending only. */
  skipNewer(): MaybePromise<boolean>
  /** Whether the next record belongs to another key than the current one. @throws MvccCorruptionError if it is no version */
  isAtNextKey(): boolean
  /** Makes the key of the next record the current one. */
  enterKey(): void
  /** Moves past the next record, to which `isNewer`, `storedKey` and `value` then refer. */
  take(): void
  /** Whether the record is above {@link VersionStreamOptions.timestamp}. */
  isNewer(): boolean
  /** The record's key with its timestamp. With `reusesBuffer`, it is valid only until the next batch is loaded. */
  storedKey(): Uint8Array
  /** The record's value, which is valid as long as `storedKey`. */
  value(): Uint8Array
  /** Returns the current key, encoded and without a timestamp, in a new array. */
  copyKey(): Uint8Array
  /** Like `compareBytes(copyKey(), key)`. */
  compareKey(key: Uint8Array): number
  /** Idempotent. */
  close(): void
}

/** The bounds must not lie between two versions of a key. */
export interface VersionStreamOptions extends IterateOptions {
  readonly isReverse?: boolean
  /** Versions above it are *newer*. Default: none is. */
  readonly timestamp?: Timestamp
}

/** Reads nothing before the first `refill`. Close the stream before `source`. */
export function openVersionStream(
  source: EngineReader,
  cf: ColumnFamily,
  options: VersionStreamOptions,
): VersionStream {
  return new VersionRecords(source.iterate(cf, options), options, new ByteBuffer(), new ByteBuffer())
}

export class VersionRecords extends RecordStream implements VersionStream {
  /** The offsets in `bytes` of the value of the record that was taken last. Its timestamp lies in front of it. */
  valueStart = 0
  valueEnd = 0
  readonly #key: ByteBuffer
  readonly #timestamp: Timestamp
  /** The two words of the timestamp's suffix. Newer versions have smaller suffixes. */
  readonly #suffix = { high: 0, low: 0 }
  /** The records that were taken since the last change of key or seek. */
  #stepCount = 0

  /** @param key holds the current key */
  constructor(cursor: EngineIterator, options: VersionStreamOptions, key: ByteBuffer, scratch: ByteBuffer) {
    super(cursor, options.isReverse ?? false, scratch)
    this.#key = key
    this.#timestamp = options.timestamp ?? maxTimestamp
    key.length = 0
    splitUint64(~this.#timestamp, this.#suffix)
  }

  get hasRecord(): boolean {
    return this.index < this.end
  }

  get hasManyVersions(): boolean {
    return this.#stepCount >= stepsBeforeSeek
  }

  skipKey(): MaybePromise<boolean> {
    if (!this.hasManyVersions) return this.refill()
    this.#stepCount = 0
    // An encoded key sorts before all of its own versions, and after all versions of smaller keys.
    return this.seek(this.isReverse ? this.copyKey() : versionsEnd(this.copyKey()))
  }

  skipNewer(): MaybePromise<boolean> {
    if (!this.hasManyVersions) return this.refill()
    this.#stepCount = 0
    return this.seek(appendTs(this.copyKey(), this.#timestamp))
  }

  isAtNextKey(): boolean {
    const start = this.offsets[2 * this.index]! + this.keyPrefixBytes
    const end = this.offsets[2 * this.index + 1]!
    if (end - start < minKeyBytes + timestampBytes)
      throw new MvccCorruptionError('key', this.bytes.slice(start, end), 'too short for a timestamp')
    return !this.#key.equalsRange(this, start, end - timestampBytes)
  }

  enterKey(): void {
    const { offsets, index } = this
    this.#key.setRange(this, offsets[2 * index]! + this.keyPrefixBytes, offsets[2 * index + 1]! - timestampBytes)
    this.#stepCount = 0
  }

  take(): void {
    this.valueStart = this.offsets[2 * this.index + 1]!
    this.valueEnd = this.offsets[2 * ++this.index]!
    this.#stepCount++
  }

  isNewer(): boolean {
    const { high, low } = this.#suffix
    const suffixHigh = this.view.getUint32(this.valueStart - timestampBytes)
    return suffixHigh < high || (suffixHigh === high && this.view.getUint32(this.valueStart - 4) < low)
  }

  storedKey(): Uint8Array {
    if (this.isCopy) return this.cursor.key
    const start = this.offsets[2 * this.index - 2]! + this.keyPrefixBytes
    return new Uint8Array(this.view.buffer, start, this.valueStart - start)
  }

  value(): Uint8Array {
    if (this.isCopy) return this.cursor.value
    return new Uint8Array(this.view.buffer, this.valueStart, this.valueEnd - this.valueStart)
  }

  copyKey(): Uint8Array {
    return this.#key.copy()
  }

  compareKey(key: Uint8Array): number {
    return compareRanges(this.#key.bytes, 0, this.#key.length, key, 0, key.length)
  }
}
