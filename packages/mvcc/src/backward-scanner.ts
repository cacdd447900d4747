import {
  compareBytes,
  type EngineReader,
  isPromise,
  type MaybePromise,
  maxTimestamp,
  runSteps,
  type Steps,
} from '@stratakv/core'
import { awaitPromise } from '@stratakv/core/internal'
import { isAtOrBelow, isVersionOf } from './key.ts'
import { checkNoNewerVersion } from './point-get.ts'
import { Scanner, type ScanOptions } from './scanner.ts'
import type { ValueLocator } from './value.ts'
import { findVisiblePut, seekVersion, skipNewerVersions, timestampSuffix } from './version-cursor.ts'
import { decodeWrite, isFenced } from './write-record.ts'

/**
 * Maximum number of versions of a key that a descending scan steps through (oldest to newest) before it seeks to the
 * newest visible version instead. It is twice the forward limit (`stepsBeforeSeek` in version-cursor.ts), because any
 * step may find the result, and because after a seek the cursor has to move back over the same versions (TiKV's
 * `REVERSE_SEEK_BOUND`).
 */
const stepsBeforeSeekBackward = 16

/**
 * Scans keys in descending order. The write cursor reaches the oldest version of a key first, and moves on to the
 * newest visible one.
 */
export class BackwardScanner extends Scanner {
  private readonly readTsSuffix: Uint8Array
  private keyToSkip: Uint8Array | undefined

  constructor(source: EngineReader, options: ScanOptions) {
    super(source, options)
    this.readTsSuffix = timestampSuffix(options.readTs)
  }

  protected override advanceWriteCursor(): MaybePromise<unknown> {
    const key = this.keyToSkip
    this.keyToSkip = undefined
    // Usually the search for the visible version has already moved the cursor past the key.
    return key === undefined || this.isCursorBefore(key) ? undefined : runSteps(this.skipVersions(key))
  }

  private *skipVersions(key: Uint8Array): Steps<void> {
    for (let step = 0; step < stepsBeforeSeekBackward; step++) {
      // After a seek, the cursor may be past the oldest version of `key`. Stepping back from there would visit every
      // version of `key`, so seek instead.
      if (!this.writeCursor.valid || !isVersionOf(this.writeCursor.key, key)) break
      const moved = this.writeCursor.prev()
      if (isPromise(moved)) yield* awaitPromise(moved)
    }
    if (this.isCursorBefore(key)) return
    // An encoded key sorts before all of its own versions and after all versions of smaller keys.
    const found = this.writeCursor.seekForPrev(key)
    if (isPromise(found)) yield* awaitPromise(found)
  }

  private isCursorBefore(key: Uint8Array): boolean {
    return this.writeCursor.valid && compareBytes(this.writeCursor.key, key) < 0
  }

  protected override compare(left: Uint8Array, right: Uint8Array): number {
    return compareBytes(right, left)
  }

  protected override findVisibleVersion(key: Uint8Array): MaybePromise<ValueLocator | undefined> {
    this.keyToSkip = key
    return runSteps(this.stepToVisibleVersion(key))
  }

  private *stepToVisibleVersion(key: Uint8Array): Steps<ValueLocator | undefined> {
    const writes = this.writeCursor
    let newest: ValueLocator | undefined
    for (let step = 0; step < stepsBeforeSeekBackward; step++) {
      if (!writes.valid || !isVersionOf(writes.key, key)) return newest
      if (!isAtOrBelow(writes.key, this.readTsSuffix)) {
        this.mayHaveNewerVersion = true
        if (this.options.isolation === 'rc-check-ts') break
        return newest
      }
      const write = decodeWrite(writes.value)
      // Each record overrides the older ones. A delete or a record invalidated by its GC fence means that the key is
      // absent.
      if (isFenced(write, this.options.readTs) || write.kind === 'delete') newest = undefined
      else if (write.kind === 'put') newest = write
      const moved = writes.prev()
      if (isPromise(moved)) yield* awaitPromise(moved)
    }
    return yield* this.seekVisibleVersion(key)
  }

  private *seekVisibleVersion(key: Uint8Array): Steps<ValueLocator | undefined> {
    this.mayHaveNewerVersion = true
    const checksNewest = this.options.isolation === 'rc-check-ts'
    const found = seekVersion(this.writeCursor, key, checksNewest ? maxTimestamp : this.options.readTs)
    if (isPromise(found)) yield* awaitPromise(found)
    if (checksNewest) {
      checkNoNewerVersion(this.writeCursor, key, this.options)
      yield* skipNewerVersions(this.writeCursor, key, this.readTsSuffix)
    }
    return yield* findVisiblePut(this.writeCursor, key, this.options.readTs)
  }
}
