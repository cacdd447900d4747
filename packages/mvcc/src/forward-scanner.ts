import { compareBytes, type EngineReader, isPromise, type MaybePromise } from '@stratakv/core'
import { isAtOrBelow, isVersionOf } from './key.ts'
import { checkNoNewerVersion } from './point-get.ts'
import { Scanner, type ScanOptions } from './scanner.ts'
import { runSteps, type Steps } from './steps.ts'
import type { ValueLocator } from './value.ts'
import {
  findVisiblePut,
  peekUnfencedPut,
  skipNewerVersions,
  skipRemainingVersions,
  timestampSuffix,
} from './version-cursor.ts'
import { isDeleteRecord, isPlainLockRecord } from './write-record.ts'

/** Scans keys in ascending order. The write cursor reaches the newest version of a key first. */
export class ForwardScanner extends Scanner {
  private readonly readTsSuffix: Uint8Array
  private keyToSkip: Uint8Array | undefined

  constructor(source: EngineReader, options: ScanOptions) {
    super(source, options)
    this.readTsSuffix = timestampSuffix(options.readTs)
  }

  protected override advanceWriteCursor(): MaybePromise<unknown> {
    const key = this.keyToSkip
    if (key === undefined || !this.writeCursor.valid || !isVersionOf(this.writeCursor.key, key)) return undefined
    this.keyToSkip = undefined
    // For most keys one or two steps reach the following key, so the slower generator runs only if there are more
    // versions.
    for (let step = 0; step < 2; step++) {
      const moved = this.writeCursor.next()
      if (isPromise(moved)) return moved.then(() => runSteps(skipRemainingVersions(this.writeCursor, key)))
      if (!moved || !isVersionOf(this.writeCursor.key, key)) return undefined
    }
    return runSteps(skipRemainingVersions(this.writeCursor, key))
  }

  protected override compare(left: Uint8Array, right: Uint8Array): number {
    return compareBytes(left, right)
  }

  protected override findVisibleVersion(key: Uint8Array): MaybePromise<ValueLocator | undefined> {
    this.keyToSkip = key
    const cursor = this.writeCursor
    if (this.options.isolation === 'rc-check-ts') checkNoNewerVersion(cursor, key, this.options)
    if (!isAtOrBelow(cursor.key, this.readTsSuffix)) return runSteps(this.findOlderVersion(key))
    // TiDB's ADD INDEX leaves such a record above every row of a table.
    if (isPlainLockRecord(cursor.value)) {
      const moved = cursor.next()
      if (isPromise(moved)) return moved.then(() => runSteps(findVisiblePut(cursor, key, this.options.readTs)))
      if (!moved || !isVersionOf(cursor.key, key)) return undefined
    }
    // The head of a queue can lie behind thousands of deleted keys, so their records are not even decoded.
    if (isDeleteRecord(cursor.value)) return undefined
    return peekUnfencedPut(cursor, key) ?? runSteps(findVisiblePut(cursor, key, this.options.readTs))
  }

  private *findOlderVersion(key: Uint8Array): Steps<ValueLocator | undefined> {
    this.mayHaveNewerVersion = true
    yield* skipNewerVersions(this.writeCursor, key, this.readTsSuffix)
    return yield* findVisiblePut(this.writeCursor, key, this.options.readTs)
  }
}
