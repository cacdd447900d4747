import type { LogQueue } from './format/file-name.ts'
import type { FileTable } from './log-file.ts'

/**
 * Counts the live entries and key-value pairs ("values") per file and per queue, as TiKV's Raft Engine does. An item
 * is live while a memtable refers to it.
 */
export class LiveCounts {
  readonly #files: FileTable
  readonly #live: Record<LogQueue, number> = { append: 0, rewrite: 0 }
  /** Total number of entries and values in the files of the rewrite queue, live or dead. */
  #rewriteTotalCount = 0

  constructor(files: FileTable) {
    this.#files = files
  }

  /** Adds `count` to the number of live entries and values of the file in `slot`. */
  add(slot: number, count: number): void {
    const file = this.#files.at(slot)
    file.liveCount += count
    this.#live[file.queue] += count
    if (file.queue === 'rewrite') this.#rewriteTotalCount += count
  }

  subtract(slot: number, count: number): void {
    const file = this.#files.at(slot)
    file.liveCount -= count
    this.#live[file.queue] -= count
  }

  /** Records entries or values that were already obsolete when they were written. */
  addDead(queue: LogQueue, count: number): void {
    if (queue === 'rewrite') this.#rewriteTotalCount += count
  }

  live(queue: LogQueue): number {
    return this.#live[queue]
  }

  isInRewriteQueue(slot: number): boolean {
    return this.#files.at(slot).queue === 'rewrite'
  }

  /** The fraction of the rewrite queue that is dead, from 0 to 1. */
  get garbageRatio(): number {
    return this.#rewriteTotalCount === 0 ? 0 : 1 - this.#live.rewrite / this.#rewriteTotalCount
  }

  /** Called after the rewrite queue was rewritten and its old files purged: everything that remains is live. */
  resetGarbage(): void {
    this.#rewriteTotalCount = this.#live.rewrite
  }
}
