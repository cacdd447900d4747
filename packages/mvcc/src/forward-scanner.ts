import { chain, compareBytes, type EngineReader, type MaybePromise } from '@stratakv/core'
import { isAtOrBelow, isVersionOf, keyOf } from './key.ts'
import { checkNoNewerVersion } from './point-get.ts'
import { Scanner, type ScanOptions } from './scanner.ts'
import { runSteps, type Steps, wait } from './steps.ts'
import type { ValueLocator } from './value.ts'
import {
  findVisiblePut,
  peekUnfencedPut,
  skipNewerVersions,
  skipRemainingVersions,
  timestampSuffix,
} from './version-cursor.ts'

/** Scans keys in ascending order. The write cursor reaches the newest version of a key first. */
export class ForwardScanner extends Scanner {
  private readonly readTsSuffix: Uint8Array
  private keyToSkip: Uint8Array | undefined

  constructor(source: EngineReader, options: ScanOptions) {
    super(source, options)
    this.readTsSuffix = timestampSuffix(options.readTs)
  }

  protected override *start(): Steps<void> {
    yield* wait(this.writeCursor.seekToFirst())
    if (this.lockCursor !== undefined) yield* wait(this.lockCursor.seekToFirst())
  }

  protected override advanceWriteCursor(): MaybePromise<unknown> {
    const key = this.keyToSkip
    if (key === undefined || !this.writeCursor.valid || !isVersionOf(this.writeCursor.key, key)) return undefined
    this.keyToSkip = undefined
    // For most keys a single `next` reaches the following key, so the slower generator runs only if there are more
    // versions.
    return chain(this.writeCursor.next(), (valid) =>
      valid && isVersionOf(this.writeCursor.key, key)
        ? runSteps(skipRemainingVersions(this.writeCursor, key))
        : undefined,
    )
  }

  protected override currentKey(): Uint8Array | undefined {
    return this.writeCursor.valid ? keyOf(this.writeCursor.key) : undefined
  }

  protected override compare(left: Uint8Array, right: Uint8Array): number {
    return compareBytes(left, right)
  }

  protected override *findVisibleVersion(key: Uint8Array): Steps<ValueLocator | undefined> {
    this.keyToSkip = key
    if (this.options.isolation === 'rc-check-ts') checkNoNewerVersion(this.writeCursor, key, this.options)
    if (!isAtOrBelow(this.writeCursor.key, this.readTsSuffix))
      yield* skipNewerVersions(this.writeCursor, key, this.readTsSuffix)
    return peekUnfencedPut(this.writeCursor, key) ?? (yield* findVisiblePut(this.writeCursor, key, this.options.readTs))
  }

  protected override skip(key: Uint8Array): void {
    this.keyToSkip = key
  }

  protected override nextLock(): MaybePromise<boolean> {
    return this.lockCursor!.next()
  }
}
