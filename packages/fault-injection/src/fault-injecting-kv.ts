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

/** Called before every read and write of a region's data. Returns the fault to inject, or `undefined` for none. */
export type PickDiskFault = (operation: 'read' | 'write') => DiskFault | undefined

/** Placeholder file name in injected disk errors. */
const placeholderPath = 'engine'

/**
 * Wraps a {@link Kv} and fails its reads and writes with the disk errors that `pickFault` returns. The wrapped Kv never
 * sees these errors. So unlike a real disk error, which stops the store until it restarts, an injected error can be
 * cleared with `clearWriteError`.
 */
export class FaultInjectingKv implements Kv {
  readonly #kv: Kv
  readonly #storeId: StoreId
  readonly #pickFault: PickDiskFault
  #writeError: StrataError | undefined

  constructor(kv: Kv, storeId: StoreId, pickFault: PickDiskFault) {
    this.#kv = kv
    this.#storeId = storeId
    this.#pickFault = pickFault
  }

  /** Accepts writes again after an injected failure, as a restart would after a real one. */
  clearWriteError(): void {
    this.#writeError = undefined
  }

  snapshot(context: KvContext, read?: ReplicaRead): MaybePromise<KvSnapshot> {
    return chain(this.#kv.snapshot(context, read), (snapshot) => new FaultInjectingSnapshot(snapshot, this.#pickFault))
  }

  write(context: KvContext, changes: readonly Modify[], onStage?: (stage: WriteStage) => void): Promise<void> {
    const failure = this.#pickWriteError(context.regionId)
    return failure === undefined ? this.#kv.write(context, changes, onStage) : Promise.reject(failure)
  }

  /**
   * The error for a write, if any. As in a real store, the first failed write has an unknown outcome, and later writes
   * are rejected.
   */
  #pickWriteError(regionId: RegionId): StrataError | undefined {
    const cause = this.#writeError
    if (cause === undefined) {
      const fault = this.#pickFault('write')
      if (fault === undefined) return undefined
      this.#writeError =
        fault === 'ENOSPC' ? new NoSpaceError(placeholderPath) : new FileIoError(placeholderPath, 'write', fault)
      return new WriteOutcomeUnknownError(regionId, 'failure', { cause: this.#writeError })
    }
    const detail = `${placeholderPath} rejects writes after a write failure (${cause.message}): remove the fault rule`
    if (cause instanceof NoSpaceError) return new StoreDiskFullError([this.#storeId], detail, { cause })
    return new StoreStoppedError(this.#storeId, { cause: new EnginePoisonedError(detail, { cause }) })
  }
}

function maybeFailRead(pickFault: PickDiskFault): void {
  const fault = pickFault('read')
  if (fault !== undefined) throw new FileIoError(placeholderPath, 'read', fault)
}

class FaultInjectingSnapshot implements KvSnapshot {
  readonly region: Region
  readonly term: Term
  readonly locks: MemoryLocks
  readonly #snapshot: KvSnapshot
  readonly #pickFault: PickDiskFault

  constructor(snapshot: KvSnapshot, pickFault: PickDiskFault) {
    this.region = snapshot.region
    this.term = snapshot.term
    this.locks = snapshot.locks
    this.#snapshot = snapshot
    this.#pickFault = pickFault
  }

  get(...parameters: Parameters<EngineReader['get']>): MaybePromise<Uint8Array | undefined> {
    maybeFailRead(this.#pickFault)
    return this.#snapshot.get(...parameters)
  }

  getMany(...parameters: Parameters<EngineReader['getMany']>): MaybePromise<(Uint8Array | undefined)[]> {
    maybeFailRead(this.#pickFault)
    return this.#snapshot.getMany(...parameters)
  }

  iterate(cf: ColumnFamily, options?: IterateOptions): EngineIterator {
    return new FaultInjectingIterator(this.#snapshot.iterate(cf, options), this.#pickFault)
  }

  release(): void {
    this.#snapshot.release()
  }
}

/** Injects faults only into seeks, because `next` and `prev` mostly stay within a block that is already in memory. */
class FaultInjectingIterator implements EngineIterator {
  readonly #iterator: EngineIterator
  readonly #pickFault: PickDiskFault

  constructor(iterator: EngineIterator, pickFault: PickDiskFault) {
    this.#iterator = iterator
    this.#pickFault = pickFault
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
    maybeFailRead(this.#pickFault)
    return this.#iterator.seek(key)
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    maybeFailRead(this.#pickFault)
    return this.#iterator.seekForPrev(key)
  }

  seekToFirst(): MaybePromise<boolean> {
    maybeFailRead(this.#pickFault)
    return this.#iterator.seekToFirst()
  }

  seekToLast(): MaybePromise<boolean> {
    maybeFailRead(this.#pickFault)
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
