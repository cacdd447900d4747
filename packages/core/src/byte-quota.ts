import { checkArgument, is } from './arguments.ts'
import { assert } from './assert.ts'

/** A memory limit that several users share. It only counts bytes: users take them before they fill memory and give them back afterwards. */
export class ByteQuota {
  readonly limitBytes: number
  #usedBytes = 0

  /** @param limitBytes 0 or more; Infinity for a quota that only counts */
  constructor(limitBytes: number) {
    checkArgument('limitBytes', limitBytes, is.anyNumber)
    this.limitBytes = limitBytes
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  get isOver(): boolean {
    return this.#usedBytes >= this.limitBytes
  }

  /** Takes the bytes. Returns false, and takes none, if they would exceed the limit. */
  tryTake(sizeBytes: number): boolean {
    checkArgument('sizeBytes', sizeBytes, is.anyNumber)
    if (this.#usedBytes + sizeBytes > this.limitBytes) return false
    this.#usedBytes += sizeBytes
    return true
  }

  /** Takes the bytes even beyond the limit, for memory that cannot be refused. */
  take(sizeBytes: number): void {
    checkArgument('sizeBytes', sizeBytes, is.anyNumber)
    this.#usedBytes += sizeBytes
  }

  giveBack(sizeBytes: number): void {
    checkArgument('sizeBytes', sizeBytes, is.anyNumber)
    this.#usedBytes -= sizeBytes
    assert(this.#usedBytes >= 0, 'more was given back than had been taken')
  }
}
