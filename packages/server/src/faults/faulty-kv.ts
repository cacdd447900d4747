import {
  type ColumnFamily,
  chain,
  type EngineIterator,
  EnginePoisonedError,
  type EngineReader,
  FileIoError,
  type IterateOptions,
  type Kv,
  type KvContext,
  type KvSnapshot,
  type MaybePromise,
  type MemoryLocks,
  type Modify,
  NoSpaceError,
  type Region,
  type RegionId,
  type ReplicaRead,
  StoreDiskFullError,
  type StoreId,
  StoreStoppedError,
  type StrataError,
  type Term,
  WriteOutcomeUnknownError,
  type WriteStage,
} from '@stratakv/core'
import type { DiskFault } from './fault-rule.ts'

/** Called before every read and write of a region's data. Returns the fault, or `undefined` when the operation is to succeed. */
export type DecideDisk = (operation: 'read' | 'write') => DiskFault | undefined

/** Placeholder file name in injected disk errors. */
const path = 'engine'

/**
 * Wraps a {@link Kv} and fails its reads and writes with the disk errors that `pickFault` returns. The wrapped Kv is
 * unaffected: a real disk error stops a store until it restarts, but an injected one ends with `heal`.
 */
export class FaultyKv implements Kv {
  readonly #kv: Kv
  readonly #storeId: StoreId
  readonly #decide: DecideDisk
  #poison: StrataError | undefined

  constructor(kv: Kv, storeId: StoreId, decide: DecideDisk) {
    this.#kv = kv
    this.#storeId = storeId
    this.#decide = decide
  }

  /** Accepts writes again after an injected failure, as a restart would after a real one. */
  heal(): void {
    this.#poison = undefined
  }

  snapshot(context: KvContext, read?: ReplicaRead): MaybePromise<KvSnapshot> {
    return chain(this.#kv.snapshot(context, read), (snapshot) => new FaultySnapshot(snapshot, this.#decide))
  }

  write(context: KvContext, changes: readonly Modify[], onStage?: (stage: WriteStage) => void): Promise<void> {
    const failure = this.#writeFailure(context.regionId)
    return failure === undefined ? this.#kv.write(context, changes, onStage) : Promise.reject(failure)
  }

  /**
   * The error for a write, if any. As in a real store, the first failed write has an unknown outcome, and later writes
   * are rejected.
   */
  #writeFailure(regionId: RegionId): StrataError | undefined {
    const cause = this.#poison
    if (cause === undefined) {
      const fault = this.#decide('write')
      if (fault === undefined) return undefined
      this.#poison = fault === 'ENOSPC' ? new NoSpaceError(path) : new FileIoError(path, 'write', fault)
      return new WriteOutcomeUnknownError(regionId, 'failure', { cause: this.#poison })
    }
    const detail = `${path} rejects writes after a write failure (${cause.message}): remove the fault rule`
    if (cause instanceof NoSpaceError) return new StoreDiskFullError([this.#storeId], detail, { cause })
    return new StoreStoppedError(this.#storeId, { cause: new EnginePoisonedError(detail, { cause }) })
  }
}

function failRead(decide: DecideDisk): void {
  const fault = decide('read')
  if (fault !== undefined) throw new FileIoError(path, 'read', fault)
}

class FaultySnapshot implements KvSnapshot {
  readonly region: Region
  readonly term: Term
  readonly locks: MemoryLocks
  readonly #snapshot: KvSnapshot
  readonly #decide: DecideDisk

  constructor(snapshot: KvSnapshot, decide: DecideDisk) {
    this.region = snapshot.region
    this.term = snapshot.term
    this.locks = snapshot.locks
    this.#snapshot = snapshot
    this.#decide = decide
  }

  get(...parameters: Parameters<EngineReader['get']>): MaybePromise<Uint8Array | undefined> {
    failRead(this.#decide)
    return this.#snapshot.get(...parameters)
  }

  getMany(...parameters: Parameters<EngineReader['getMany']>): MaybePromise<(Uint8Array | undefined)[]> {
    failRead(this.#decide)
    return this.#snapshot.getMany(...parameters)
  }

  iterate(cf: ColumnFamily, options?: IterateOptions): EngineIterator {
    return new FaultyIterator(this.#snapshot.iterate(cf, options), this.#decide)
  }

  release(): void {
    this.#snapshot.release()
  }
}

/** Only seeks can fail. `next` and `prev` mostly stay within a block that is in memory already. */
class FaultyIterator implements EngineIterator {
  readonly #iterator: EngineIterator
  readonly #decide: DecideDisk

  constructor(iterator: EngineIterator, decide: DecideDisk) {
    this.#iterator = iterator
    this.#decide = decide
  }

  get valid(): boolean {
    return this.#iterator.valid
  }

  get key(): Uint8Array {
    return this.#iterator.key
  }

  get value(): Uint8Array {
    return this.#iterator.value
  }

  seek(key: Uint8Array): MaybePromise<boolean> {
    failRead(this.#decide)
    return this.#iterator.seek(key)
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    failRead(this.#decide)
    return this.#iterator.seekForPrev(key)
  }

  seekToFirst(): MaybePromise<boolean> {
    failRead(this.#decide)
    return this.#iterator.seekToFirst()
  }

  seekToLast(): MaybePromise<boolean> {
    failRead(this.#decide)
    return this.#iterator.seekToLast()
  }

  next(): MaybePromise<boolean> {
    return this.#iterator.next()
  }

  prev(): MaybePromise<boolean> {
    return this.#iterator.prev()
  }

  close(): void {
    this.#iterator.close()
  }
}
