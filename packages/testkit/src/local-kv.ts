import {
  compareBytes,
  EnginePoisonedError,
  type EngineSnapshot,
  EpochNotMatchError,
  emptyBytes,
  type IterateOptions,
  type KeyChange,
  type Kv,
  type KvContext,
  type KvEngine,
  type KvSnapshot,
  keyInRange,
  type MemoryLocks,
  type Modify,
  noMemoryLocks,
  PeerMismatchError,
  RaftEntryTooLargeError,
  type Region,
  RegionNotFoundError,
  StaleCommandError,
  type StoreId,
  StoreNotMatchError,
  StoreStoppedError,
  type Term,
  WriteOutcomeUnknownError,
  type WriteStage,
} from '@stratakv/core'
import { checkArgument, is, regionCheck } from '@stratakv/core/internal'

/** The engine and regions of a {@link LocalKv}. */
export interface LocalKvOptions {
  /** The engine that stores the data. The caller must close it. Keys are stored without the `z` data prefix. */
  readonly engine: KvEngine
  readonly storeId: StoreId
  /** The regions of this store. Each has one peer, which is on this store. */
  readonly regions: readonly Region[]
  /** Maximum size of one write: its keys and values, plus 16 bytes per change. Default: no limit. */
  readonly maxEntryBytes?: number
  /** The in-memory pessimistic locks that snapshots expose. Default: none. */
  readonly locks?: MemoryLocks
}

/** Bytes that each change adds to the size of a write, in addition to its key and value. */
const changeOverheadBytes = 16

export const localKvOptionsCheck = is.object<LocalKvOptions>({
  engine: is.kvEngine,
  storeId: is.nonNegative,
  regions: is.arrayOf(regionCheck),
  maxEntryBytes: is.optional(is.nonNegative),
  locks: is.optional(is.implementing('MemoryLocks', 'get', 'scan')),
})

/**
 * A {@link Kv} without replication, for transaction tests and as a baseline in Raft benchmarks. Each region has one
 * peer, which is always the leader, and a write is committed when the engine has synced it. Requests are checked in the
 * same order as by a TiKV peer (components/raftstore/src/store/fsm/peer.rs, pre-propose checks), so that clients get
 * the same region errors.
 */
export class LocalKv implements Kv {
  /**
   * A test may replace the regions at any time, e.g. to simulate a split. Doing so does not affect the data in the
   * engine.
   */
  regions: readonly Region[]
  /**
   * The Raft term of every region. It never changes, because there are no elections. 5 is also the initial term of a
   * region in TiKV.
   */
  readonly term: Term = 5
  readonly #engine: KvEngine
  readonly #storeId: StoreId
  readonly #maxEntryBytes: number
  readonly #locks: MemoryLocks

  constructor(options: LocalKvOptions) {
    checkArgument('options', options, localKvOptionsCheck)
    const { engine, storeId, regions, maxEntryBytes, locks } = options
    this.regions = regions
    this.#engine = engine
    this.#storeId = storeId
    this.#maxEntryBytes = maxEntryBytes ?? Number.POSITIVE_INFINITY
    this.#locks = locks ?? noMemoryLocks()
  }

  snapshot(context: KvContext): KvSnapshot {
    const region = this.#checkContext(context)
    return createRegionSnapshot(this.#engine.snapshot(), { region, term: this.term, locks: this.#locks })
  }

  async write(context: KvContext, changes: readonly Modify[], onStage?: (stage: WriteStage) => void): Promise<void> {
    const region = this.#checkContext(context)
    const entryBytes = sizeOf(changes)
    if (entryBytes > this.#maxEntryBytes) throw new RaftEntryTooLargeError(region.id, entryBytes, this.#maxEntryBytes)
    onStage?.('proposed')
    try {
      await this.#apply(changes)
    } catch (error) {
      // A write with a range delete is split into several engine writes, so some of them may have succeeded before one
      // was rejected.
      const isOneBatch = changes.every(({ type }) => type !== 'delete-range')
      if (isOneBatch && error instanceof EnginePoisonedError) {
        throw new StoreStoppedError(this.#storeId, { cause: error })
      }
      throw new WriteOutcomeUnknownError(region.id, 'failure', { cause: error })
    }
    onStage?.('committed')
    onStage?.('applied')
  }

  /** Writes the changes in their order. Puts and deletes between two range deletes go to the engine as one batch. */
  #apply(changes: readonly Modify[]): Promise<void> {
    let batch: KeyChange[] = []
    const pending: Promise<void>[] = []
    const writeBatch = () => {
      if (batch.length > 0) pending.push(this.#engine.write(batch, { sync: true }))
      batch = []
    }
    for (const change of changes) {
      if (change.type !== 'delete-range') {
        batch.push(change)
        continue
      }
      writeBatch()
      pending.push(this.#engine.deleteRange(change.cf, change.start, change.end, { sync: true }))
    }
    writeBatch()
    // The engine applies writes in call order, so they need not be awaited one by one. If there is only one write,
    // return its promise directly to avoid overhead in benchmarks.
    return pending.length === 1 ? pending[0]! : Promise.all(pending).then(() => {})
  }

  #checkContext({ regionId, peer, term, epoch }: KvContext): Region {
    if (peer !== undefined && peer.storeId !== this.#storeId) throw new StoreNotMatchError(peer.storeId, this.#storeId)
    const region = this.regions.find(({ id }) => id === regionId)
    if (region === undefined) throw new RegionNotFoundError(regionId)
    const localPeer = region.peers.find(({ storeId }) => storeId === this.#storeId)
    if (peer !== undefined && localPeer !== undefined && peer.id !== localPeer.id)
      throw new PeerMismatchError(peer.id, localPeer.id)
    // A request that is one term behind is accepted, because the client may not know of the last election yet.
    if (term !== undefined && term !== 0 && this.term > term + 1) throw new StaleCommandError()
    if (epoch !== undefined && epoch.version !== region.epoch.version) {
      throw new EpochNotMatchError(region.id, epoch, [region])
    }
    return region
  }
}

/** An engine snapshot that shows only the keys in a region's range. */
function createRegionSnapshot(
  engineSnapshot: EngineSnapshot,
  { region, term, locks }: Pick<KvSnapshot, 'region' | 'term' | 'locks'>,
): KvSnapshot {
  const isInRegion = (key: Uint8Array) => keyInRange(key, region.startKey, region.endKey)
  const minUpperBound = (left: Uint8Array, right: Uint8Array) =>
    right.length === 0 || (left.length > 0 && compareBytes(left, right) <= 0) ? left : right

  return {
    region,
    term,
    locks,
    get: (cf, key) => (isInRegion(key) ? engineSnapshot.get(cf, key) : undefined),
    getMany: async (cf, keys) =>
      Promise.all(keys.map((key) => (isInRegion(key) ? engineSnapshot.get(cf, key) : undefined))),
    iterate(cf, options: IterateOptions = {}) {
      const { lowerBound = emptyBytes, upperBound = emptyBytes } = options
      return engineSnapshot.iterate(cf, {
        ...options,
        lowerBound: compareBytes(lowerBound, region.startKey) > 0 ? lowerBound : region.startKey,
        upperBound: minUpperBound(upperBound, region.endKey),
      })
    },
    release: () => engineSnapshot.release(),
  }
}

function sizeOf(changes: readonly Modify[]): number {
  let total = 0
  for (const change of changes) {
    total += changeOverheadBytes
    if (change.type === 'put') total += change.key.length + change.value.length
    else if (change.type === 'delete') total += change.key.length
    else total += change.start.length + change.end.length
  }
  return total
}
