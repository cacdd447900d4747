import { compareBytes, type EngineReader, isPromise, type MaybePromise, runSteps, type Steps } from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
import { scanWrites } from '@stratakv/wasm/internal'
import type { DeletedRuns } from './deleted-runs.ts'
import { isAtOrBelow, isVersionOf, keyOf, timestampBytes } from './key.ts'
import { assertBatchMatches } from './packed-scan-check.ts'
import { PackedVersions } from './packed-versions.ts'
import { checkNoNewerVersion } from './point-get.ts'
import { Scanner, type ScanOptions, type Version } from './scanner.ts'
import type { ValueLocator } from './value.ts'
import {
  findVisiblePut,
  peekUnfencedPut,
  skipNewerVersions,
  skipRemainingVersions,
  timestampSuffix,
} from './version-cursor.ts'
import { decodeWrite, isDeleteRecord, isPlainLockRecord } from './write-record.ts'

/** Fewer entries are read one by one. */
const minBatchEntries = 8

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

  protected override readBatch(maxPutCount: number, versions: Version[], runs: DeletedRuns): number {
    const entries = this.writeCursor.peek?.()
    if (entries === undefined || entries.end - entries.start < minBatchEntries) return 0
    const { buffer, offsets, keyPrefixBytes } = entries
    const bytes = (start: number, end: number) => new Uint8Array(buffer, start, end - start)
    const keyAt = (entry: number) =>
      bytes(offsets[2 * entry]! + keyPrefixBytes, offsets[2 * entry + 1]! - timestampBytes)
    const { readTs, isolation } = this.options
    const earlierCount = versions.length
    const count = scanWrites(
      entries,
      { readTs, stopsAtNewer: isolation === 'rc-check-ts', maxPutCount },
      {
        onPut(entry, rawKey, shortValue) {
          runs.end()
          // The start timestamp only serves to find a long value.
          if (shortValue !== undefined) versions.push({ key: undefined, rawKey, found: { startTs: 0n, shortValue } })
          else
            versions.push({
              key: keyAt(entry),
              rawKey,
              found: decodeWrite(bytes(offsets[2 * entry + 1]!, offsets[2 * entry + 2]!)),
            })
        },
        onDeleted: (first, last, keyCount) => runs.add(keyAt(first), keyAt(last), keyCount),
        onHidden: () => runs.end(),
      },
    )
    assert(count <= entries.end - entries.start, 'the scan kernel must consume only the entries that it was given')
    assert(versions.length - earlierCount <= Math.min(count, maxPutCount), 'the scan kernel must respect its limit')
    if (checksInvariants)
      assertBatchMatches(new PackedVersions(entries), count, this.readTsSuffix, versions.slice(earlierCount))
    if (count === 0) return 0
    this.writeCursor.skip!(count - 1)
    this.keyToSkip = keyOf(this.writeCursor.key)
    return count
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
