import {
  assert,
  type ColumnFamily,
  compareBytes,
  EnginePoisonedError,
  type EngineWriteOptions,
  type KeyChange,
  MiB,
  type StrataError,
} from '@stratakv/core'
import { toDiskKey, toDiskLowerBound, toDiskUpperBound } from './key-space.ts'
import type { RocksdbDatabase, RocksdbWriteBatch } from './rocksdb-binding.ts'
import { fromRocksdbError } from './rocksdb-errors.ts'
import type { WalSyncer } from './wal-syncer.ts'

/** Maximum changes per write group. Passing a change to the binding costs about 2 us on the event loop. */
const maxGroupChangeCount = 4096

/**
 * Maximum size of a write group, as for RocksDB's own write groups. The last batch added may take the group over this
 * limit. Larger groups would only delay the sync.
 */
const maxGroupBytes = MiB(1)

export interface WriteQueueDeps {
  readonly db: RocksdbDatabase
  readonly walSyncer: WalSyncer
  readonly path: string
  /** Called after RocksDB has applied a change, before the promises of its writes settle. */
  afterChange(): void
}

/** A put with its key encoded for the binding, or a delete if `value` is undefined. */
interface EncodedChange {
  readonly key: Uint8Array
  readonly value: Uint8Array | undefined
}

/** Batches that are written to RocksDB together. */
interface WriteGroup {
  readonly kind: 'group'
  readonly changes: EncodedChange[]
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
 * Group commit for RocksDB. One write is in flight at a time, and batches that arrive meanwhile form the next group.
 * Their keys are encoded on arrival, so that the disk does not wait for encoding. A group is synced if any of its
 * batches requests it. Promises settle in call order.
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
  #fatalError: StrataError | undefined

  constructor(deps: WriteQueueDeps) {
    this.#deps = deps
  }

  write(batch: readonly KeyChange[], options: EngineWriteOptions): Promise<void> {
    // All keys are checked first, so that a bad key does not leave half of the batch in the group.
    for (const change of batch) assert(change.key.length > 0, 'key must not be empty')
    const group = this.#openGroup()
    for (const change of batch) {
      const key = toDiskKey(change.cf, change.key)
      const value = change.type === 'put' ? change.value : undefined
      group.changes.push({ key, value })
      group.bytes += key.length + (value?.length ?? 0)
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

  #openGroup(): WriteGroup {
    const currentGroup = this.#currentGroup
    if (
      currentGroup !== undefined &&
      currentGroup.changes.length < maxGroupChangeCount &&
      currentGroup.bytes < maxGroupBytes
    )
      return currentGroup
    const group: WriteGroup = { kind: 'group', changes: [], waiters: [], bytes: 0, sync: false }
    this.#currentGroup = group
    this.#pending.push(group)
    return group
  }

  #waitFor(item: WriteGroup | RangeDeletion): Promise<void> {
    const settled = new Promise<void>((resolve, reject) => {
      item.waiters.push({ resolve, reject })
    })
    // Starts in a microtask, so that batches which are written without an `await` between them share a group, even
    // if no write is in flight.
    this.#running ??= Promise.resolve().then(() => this.#run())
    return settled
  }

  async #run(): Promise<void> {
    for (let item = this.#pending.shift(); item !== undefined; item = this.#pending.shift()) {
      if (item === this.#currentGroup) this.#currentGroup = undefined
      try {
        if (this.#fatalError !== undefined) throw this.#poisonedError(this.#fatalError)
        await (item.kind === 'group' ? this.#writeGroup(item) : this.#runDeletion(item))
        for (const waiter of item.waiters) waiter.resolve()
      } catch (thrown) {
        for (const waiter of item.waiters) waiter.reject(thrown)
      }
    }
    this.#running = undefined
  }

  async #writeGroup(group: WriteGroup): Promise<void> {
    if (group.changes.length > 0) {
      await this.#applyWrite('write', group.changes.length, (batch) => {
        for (const { key, value } of group.changes) {
          if (value === undefined) batch.tryDelete(key)
          else batch.tryPut(key, value)
        }
      })
    }
    if (group.sync) await this.#makeDurable()
  }

  async #runDeletion({ start, end, sync }: RangeDeletion): Promise<void> {
    // This writes a single range tombstone. RocksDB rejects a range that ends before it starts.
    if (compareBytes(start, end) < 0)
      await this.#applyWrite('delete range', 1, (batch) => batch.tryDeleteRange(start, end))
    if (sync) await this.#makeDurable()
  }

  async #applyWrite(operation: string, count: number, fill: (batch: RocksdbWriteBatch) => void): Promise<void> {
    this.#unsynced = true
    const batch = this.#deps.db.write({ capacity: count })
    try {
      fill(batch)
      await batch.flush()
      this.#deps.walSyncer.onWrite()
    } catch (thrown) {
      throw this.#poisonWith(operation, thrown)
    } finally {
      batch.destroy()
      this.#deps.afterChange()
    }
  }

  async #makeDurable(): Promise<void> {
    if (!this.#unsynced) return
    try {
      await this.#deps.walSyncer.makeDurable()
    } catch (thrown) {
      throw this.#poisonWith('sync', thrown)
    }
    this.#unsynced = false
  }

  /**
   * Makes the queue reject all later writes. Called after any failure, even those that RocksDB would continue after:
   * after a failed sync, the WAL's state on disk is unknown, and RocksDB is unaware of the failure because `WalSyncer`
   * does the syncing.
   */
  #poisonWith(operation: string, thrown: unknown): StrataError {
    const error = fromRocksdbError(this.#deps.path, operation, thrown)
    this.#fatalError = error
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
