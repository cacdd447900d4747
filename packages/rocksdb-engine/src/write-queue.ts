import {
  type ColumnFamily,
  type EngineIterator,
  EnginePoisonedError,
  type EngineWriteOptions,
  type IterateOptions,
  type KeyChange,
  keyInRange,
  MiB,
  type StrataError,
} from '@stratakv/core'
import { assert, nextIteration } from '@stratakv/core/internal'
import type { NativeColumnFamily } from './binding.ts'
import { commitNumberKey, type Database } from './database.ts'
import type { SharedSnapshots } from './shared-snapshots.ts'
import type { SyncMarker } from './sync-marker.ts'

/** Maximum changes per write group. Passing a change to the binding costs about 3 us on the event loop. */
const maxGroupChangeCount = 1024
/** A larger batch is passed to the binding in slices, so that it does not block the event loop. */
const changesPerSlice = 4096
/** Maximum size of a write group, as in RocksDB. The last batch added may take the group over this limit. */
const maxGroupBytes = MiB(1)
/** A commit fails its conflict check if its memtable was flushed after the commit was staged. It is then repeated. */
const maxCommitAttempts = 8

/** The binding's types demand a Buffer with a DataView, but it accepts any Uint8Array. */
type NativeKey = Parameters<NativeColumnFamily['removeSync']>[0]

export interface WriteQueueDeps {
  readonly database: Database
  readonly snapshots: SharedSnapshots
  readonly syncMarker: SyncMarker | undefined
  iterate(cf: ColumnFamily, options: IterateOptions): EngineIterator
  /** Converts an error of the binding. */
  toError(operation: string, cause: unknown): StrataError
}

/** Batches that are committed together. */
interface WriteGroup {
  readonly changes: KeyChange[]
  bytes: number
  sync: boolean
  readonly done: Promise<void>
}

interface RangeDeletion {
  readonly cf: ColumnFamily
  readonly start: Uint8Array
  readonly end: Uint8Array
  /** Never rejects. */
  readonly settled: Promise<void>
}

const ignore = () => {}

/**
 * Group commit for RocksDB. One commit is in flight at a time, and batches that arrive meanwhile form the next group. A
 * group is synced if any of its batches requests it. The promises of batches settle in call order.
 *
 * The binding has no DeleteRange, so a range is deleted key by key, in commits that alternate with those of other writes.
 * Only a group that writes into the range waits for the deletion.
 *
 * The queue itself is unbounded: each caller awaits its promise, and `WriteAdmission` limits the number of writes.
 */
export class WriteQueue {
  readonly #deps: WriteQueueDeps
  /** The last queued group, while it accepts more batches. */
  #openGroup: WriteGroup | undefined
  /** These settle after the last queued group, commit and sync. They never reject. */
  #lastGroup: Promise<void> = Promise.resolve()
  #lastCommit: Promise<void> = Promise.resolve()
  #lastSync: Promise<void> = Promise.resolve()
  readonly #deletions = new Set<RangeDeletion>()
  #commitNumber: number
  #syncedNumber = -1
  #fatalError: StrataError | undefined

  /** @param commitNumber the number of the last commit in the database */
  constructor(deps: WriteQueueDeps, commitNumber: number) {
    this.#deps = deps
    this.#commitNumber = commitNumber
  }

  get rangeDeletionCount(): number {
    return this.#deletions.size
  }

  write(batch: readonly KeyChange[], { sync }: EngineWriteOptions): Promise<void> {
    // All keys are checked first, so that a bad key does not leave half of the batch in the group.
    for (const change of batch) assert(change.key.length > 0, 'key must not be empty')
    const open = this.#openGroup
    const hasRoom = open !== undefined && open.changes.length < maxGroupChangeCount && open.bytes < maxGroupBytes
    const group = hasRoom ? open : this.#addGroup()
    for (const change of batch) {
      group.changes.push(change)
      group.bytes += change.key.length + (change.type === 'put' ? change.value.length : 0)
    }
    group.sync ||= sync
    return group.done
  }

  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, { sync }: EngineWriteOptions): Promise<void> {
    this.#openGroup = undefined
    const range = { cf, start: new Uint8Array(start), end: new Uint8Array(end) }
    const done = this.#lastGroup
      .then(() => this.#deleteKeys(range))
      .then(() => (sync ? this.sync() : undefined))
      .finally(() => this.#deletions.delete(deletion))
    const deletion = { ...range, settled: done.catch(ignore) }
    this.#deletions.add(deletion)
    return done
  }

  /** Makes all completed commits durable. Later commits do not wait for it. */
  sync(): Promise<void> {
    const neededNumber = this.#commitNumber
    const done = this.#lastSync.then(async () => {
      this.#checkNotPoisoned()
      if (this.#syncedNumber >= neededNumber) return
      const { database, syncMarker } = this.#deps
      const number = this.#commitNumber
      try {
        await new Promise<void>((resolve, reject) => database.handles.default.syncWal(resolve, reject))
        await syncMarker?.update(number)
      } catch (cause) {
        throw this.#poison('sync', cause)
      }
      this.#syncedNumber = number
    })
    this.#lastSync = done.catch(ignore)
    return done
  }

  /** Waits for all writes. Returns false if one of them has failed. */
  async drain(): Promise<boolean> {
    await Promise.all([this.#lastGroup, ...[...this.#deletions].map(({ settled }) => settled)])
    await Promise.all([this.#lastCommit, this.#lastSync])
    return this.#fatalError === undefined
  }

  #addGroup(): WriteGroup {
    const earlierDeletions = [...this.#deletions]
    const done = this.#lastGroup.then(async () => {
      if (this.#openGroup === group) this.#openGroup = undefined
      for (const { cf, start, end, settled } of earlierDeletions)
        if (group.changes.some((change) => change.cf === cf && keyInRange(change.key, start, end))) await settled
      await this.#commit(group.changes)
      if (group.sync) await this.sync()
    })
    const group: WriteGroup = { changes: [], bytes: 0, sync: false, done }
    this.#openGroup = group
    this.#lastGroup = done.catch(ignore)
    return group
  }

  async #deleteKeys({ cf, start, end }: Omit<RangeDeletion, 'settled'>): Promise<void> {
    this.#checkNotPoisoned()
    const iterator = this.#deps.iterate(cf, { lowerBound: start, upperBound: end, keysOnly: true })
    try {
      for (let found = await iterator.seekToFirst(); found;) {
        const changes: KeyChange[] = []
        for (; found && changes.length < maxGroupChangeCount; found = await iterator.next())
          changes.push({ type: 'delete', cf, key: iterator.key })
        await this.#commit(changes)
      }
    } catch (cause) {
      // Writes that waited for this deletion must not be applied as if it had succeeded.
      throw this.#poison('delete range', cause)
    } finally {
      iterator.close()
    }
  }

  #commit(changes: readonly KeyChange[]): Promise<void> {
    const done = this.#lastCommit.then(async () => {
      this.#checkNotPoisoned()
      for (let attempt = 1; changes.length > 0; attempt++) {
        try {
          return await this.#tryCommit(changes)
        } catch (cause) {
          const { code } = Object(cause)
          const isRetryable = (code === 'ERR_TRY_AGAIN' || code === 'ERR_BUSY') && attempt < maxCommitAttempts
          if (!isRetryable) throw this.#poison('write', cause)
        }
      }
    })
    this.#lastCommit = done.then(() => this.#deps.database.trimNewWal()).catch(ignore)
    return done
  }

  async #tryCommit(changes: readonly KeyChange[]): Promise<void> {
    const { database, snapshots } = this.#deps
    const { handles } = database
    const transaction = new database.native.Transaction(handles.default, { disableSnapshot: true })
    const { id } = transaction
    try {
      for (let index = 0; index < changes.length; index++) {
        if (index > 0 && index % changesPerSlice === 0) await nextIteration()
        const change = changes[index]!
        if (change.type === 'put') handles[change.cf].putSync(change.key as NativeKey, change.value, id)
        else handles[change.cf].removeSync(change.key as NativeKey, id)
      }

      const number = Buffer.allocUnsafe(8)
      number.writeBigUInt64BE(BigInt(this.#commitNumber + 1))
      handles.meta.putSync(commitNumberKey as NativeKey, number, id)

      snapshots.beforeCommit()
      await new Promise<void>((resolve, reject) => transaction.commit(resolve, reject))
      this.#commitNumber++
    } catch (error) {
      transaction.abort()
      throw error
    } finally {
      snapshots.afterCommit()
    }
  }

  /** Rejects all later writes, even where RocksDB would continue, because a later batch must not survive a failed one. */
  #poison(operation: string, cause: unknown): StrataError {
    const error = this.#deps.toError(operation, cause)
    this.#fatalError ??= error
    return error
  }

  #checkNotPoisoned(): void {
    const cause = this.#fatalError
    if (cause === undefined) return
    const advice = cause.code === 'FS_NO_SPACE' ? 'restart after freeing space' : 'restart after fixing the cause'
    const message = `${this.#deps.database.path} is read-only after a failed write (${cause.message}): ${advice}`
    throw new EnginePoisonedError(message, { cause })
  }
}
