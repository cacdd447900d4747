import {
  assert,
  type ColumnFamily,
  EnginePoisonedError,
  type EngineWriteOptions,
  type KeyChange,
  MiB,
  type StrataError,
} from '@stratakv/core'
import type { ClassicLevel } from 'classic-level'
import { toDiskKey, toDiskLowerBound, toDiskUpperBound } from './key-space.ts'
import { fromLevelError } from './level-errors.ts'
import type { WalSyncer } from './wal-syncer.ts'

export type LevelDatabase = ClassicLevel<Uint8Array, Uint8Array>

/** Maximum key changes per write group. Encoding a change costs about 2 us on the event loop. */
const maxGroupChangeCount = 4096

/**
 * Maximum size of a write group, the same as LevelDB's internal limit. The last batch added may exceed it. Larger
 * groups would only delay the sync.
 */
const maxGroupBytes = MiB(1)

export interface WriteQueueDeps {
  readonly db: LevelDatabase
  readonly walSyncer: WalSyncer
  readonly path: string
  /** Called immediately before a change that readers without a snapshot could see. */
  beforeChange(): void
  /** Called directly after the change, before the promises of its writes settle. */
  afterChange(): void
}

/** Batches that are written to LevelDB together. */
interface WriteGroup {
  readonly kind: 'group'
  readonly batch: ReturnType<LevelDatabase['batch']>
  readonly waiters: Waiter[]
  bytes: number
  sync: boolean
}

interface RangeDeletion {
  readonly kind: 'range deletion'
  readonly cf: ColumnFamily
  readonly start: Uint8Array
  readonly end: Uint8Array
  readonly sync: boolean
  readonly waiters: Waiter[]
}

interface Waiter {
  resolve(): void
  reject(error: unknown): void
}

/**
 * Group commit for LevelDB. One write is in flight at a time, and batches that arrive meanwhile form the next group.
 * They are encoded on arrival, so that the disk does not wait for encoding. A group is synced if any of its batches
 * has `sync` set. Promises settle in call order.
 *
 * The queue itself is unbounded: each caller awaits its promise, and `WriteAdmission` limits the number of writes.
 */
export class WriteQueue {
  readonly #deps: WriteQueueDeps
  readonly #pending: (WriteGroup | RangeDeletion)[] = []
  /** The last group in `#pending`, if it can accept more batches. */
  #currentGroup: WriteGroup | undefined
  #running: Promise<void> | undefined
  /** True if there are writes that have not been synced yet. */
  #unsynced = false
  #poisonCause: StrataError | undefined

  constructor(deps: WriteQueueDeps) {
    this.#deps = deps
  }

  write(batch: readonly KeyChange[], options: EngineWriteOptions): Promise<void> {
    // All keys are checked first, so that a bad key does not leave half of the batch in the group.
    for (const change of batch) assert(change.key.length > 0, 'key must not be empty')
    const group = this.#getOrCreateGroup()
    for (const change of batch) {
      const key = toDiskKey(change.cf, change.key)
      group.bytes += key.length
      if (change.type === 'put') {
        group.batch.put(key, change.value)
        group.bytes += change.value.length
      } else {
        group.batch.del(key)
      }
    }
    group.sync ||= options.sync
    return this.#waitFor(group)
  }

  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, options: EngineWriteOptions): Promise<void> {
    this.#currentGroup = undefined
    const deletion: RangeDeletion = {
      kind: 'range deletion',
      cf,
      start: toDiskLowerBound(cf, start),
      end: toDiskUpperBound(cf, end),
      sync: options.sync,
      waiters: [],
    }
    this.#pending.push(deletion)
    return this.#waitFor(deletion)
  }

  /** Resolves when no write is queued or in flight. */
  async drain(): Promise<void> {
    while (this.#running !== undefined) await this.#running
  }

  #getOrCreateGroup(): WriteGroup {
    const currentGroup = this.#currentGroup
    if (
      currentGroup !== undefined &&
      currentGroup.batch.length < maxGroupChangeCount &&
      currentGroup.bytes < maxGroupBytes
    )
      return currentGroup
    const group: WriteGroup = { kind: 'group', batch: this.#deps.db.batch(), waiters: [], bytes: 0, sync: false }
    this.#currentGroup = group
    this.#pending.push(group)
    return group
  }

  #waitFor(item: WriteGroup | RangeDeletion): Promise<void> {
    const settled = new Promise<void>((resolve, reject) => {
      item.waiters.push({ resolve, reject })
    })
    // Starts in a microtask, so that batches which are written without an `await` between them share a group, even if no write is running.
    this.#running ??= Promise.resolve().then(() => this.#run())
    return settled
  }

  async #run(): Promise<void> {
    for (let item = this.#pending.shift(); item !== undefined; item = this.#pending.shift()) {
      if (item === this.#currentGroup) this.#currentGroup = undefined
      try {
        if (this.#poisonCause !== undefined) {
          if (item.kind === 'group') await item.batch.close()
          throw this.#poisonedError(this.#poisonCause)
        }
        await (item.kind === 'group' ? this.#writeGroup(item) : this.#runDeletion(item))
        for (const waiter of item.waiters) waiter.resolve()
      } catch (thrown) {
        for (const waiter of item.waiters) waiter.reject(thrown)
      }
    }
    this.#running = undefined
  }

  async #writeGroup(group: WriteGroup): Promise<void> {
    if (group.batch.length === 0) {
      await group.batch.close()
    } else {
      await this.#applyWrite('write', () => group.batch.write({ sync: group.sync }))
      this.#deps.walSyncer.onWrite()
    }
    if (group.sync) await this.#makeDurable(group.batch.length > 0)
  }

  async #runDeletion(deletion: RangeDeletion): Promise<void> {
    // LevelDB deletes the keys on another thread, in batches of 16 KiB of keys. That is eight times as fast as
    // scanning and deleting them in JavaScript.
    await this.#applyWrite('delete range', () => this.#deps.db.clear({ gte: deletion.start, lt: deletion.end }))
    this.#deps.walSyncer.onMultipleWrites()
    if (deletion.sync) await this.#makeDurable(false)
  }

  async #applyWrite(operation: string, run: () => Promise<void>): Promise<void> {
    this.#unsynced = true
    this.#deps.beforeChange()
    try {
      await run()
    } catch (thrown) {
      throw this.#poisonWith(operation, thrown)
    } finally {
      this.#deps.afterChange()
    }
  }

  async #makeDurable(newestIsSynced: boolean): Promise<void> {
    if (!this.#unsynced) return
    try {
      await this.#deps.walSyncer.makeDurable(newestIsSynced)
    } catch (thrown) {
      throw this.#poisonWith('sync', thrown)
    }
    this.#unsynced = false
  }

  /**
   * Makes the queue reject all later writes after any failure. LevelDB itself rejects later writes only after a failed
   * sync or flush. After a failed WAL append, it would write the next record *after* the torn record, and recovery
   * might then discard the new record.
   */
  #poisonWith(operation: string, thrown: unknown): StrataError {
    const error = fromLevelError(this.#deps.path, operation, thrown)
    this.#poisonCause = error
    return error
  }

  #poisonedError(cause: StrataError): EnginePoisonedError {
    const advice = cause.code === 'FS_NO_SPACE' ? 'restart after freeing space' : 'restart after fixing the cause'
    return new EnginePoisonedError(
      `${this.#deps.path} is read-only after a failed write (${cause.message}): ${advice}`,
      { cause },
    )
  }
}
