import {
  assert,
  checkArgument,
  compareBytes,
  type Kv,
  type KvContext,
  type KvSnapshot,
  keyInRange,
  type LogIndex,
  type Modify,
  NotLeaderError,
  noMemoryLocks,
  type Region,
  type RegionChange,
  type RegionId,
  RegionNotFoundError,
  type RegionObserver,
  type SplitIds,
  StaleCommandError,
  type Term,
  type WriteStage,
} from '@stratakv/core'
import { LocalKv, type LocalKvOptions, localKvOptionsCheck } from './local-kv.ts'

/** Where a region is led: on this store, or on another one that exists only in the test's mind. */
type Place = 'here' | 'elsewhere'

interface LocalRegion {
  region: Region
  term: Term
  /** Index of the newest write. */
  index: LogIndex
  ledAt: Place
  /** True when the region was led anywhere. */
  wasLed: boolean
}

/**
 * Regions without Raft that a test can split, merge, and give to another store and back. It tells every `RegionObserver` what happens, in
 * the order of a real store, so that an observer can be tested without one.
 *
 * All regions are led here at first. While another store leads a region, requests to it get a NotLeaderError here, and {@link elsewhere}
 * serves them. Both have the same engine. Writes and changes of regions happen one after the other, in the order of the calls.
 */
export class LocalRegions implements Kv {
  /** The regions as the store that leads them serves them, while that is another one. It has no locks in memory. */
  readonly elsewhere: Kv
  readonly #kv: LocalKv
  readonly #regions = new Map<RegionId, LocalRegion>()
  /** Regions that are being handed over. */
  readonly #leaving = new Set<RegionId>()
  #observers: readonly RegionObserver[] = []
  /** Resolves when the last step that was begun has ended. */
  #last: Promise<unknown> = Promise.resolve()

  constructor(options: LocalKvOptions) {
    checkArgument('options', options, localKvOptionsCheck)
    this.#kv = new LocalKv(options)
    for (const region of options.regions) this.#add(region, 'here')
    this.elsewhere = {
      snapshot: (context) => ({ ...this.#snapshot(context, 'elsewhere'), locks: noMemoryLocks() }),
      write: (context, changes, onStage) => this.#write(context, changes, onStage, 'elsewhere'),
    }
  }

  get regions(): readonly Region[] {
    return this.#kv.regions
  }

  /** Tells `observer` which regions are led here, and from now on what happens to all regions. Returns a function that ends this. */
  observe(observer: RegionObserver): () => void {
    for (const { region, term, ledAt } of this.#regions.values()) {
      if (ledAt === 'here') observer.onBeginLeading?.(region, term, false)
    }
    this.#observers = [...this.#observers, observer]
    return () => {
      this.#observers = this.#observers.filter((each) => each !== observer)
    }
  }

  snapshot(context: KvContext): KvSnapshot {
    return this.#snapshot(context, 'here')
  }

  write(context: KvContext, changes: readonly Modify[], onStage?: (stage: WriteStage) => void): Promise<void> {
    return this.#write(context, changes, onStage, 'here')
  }

  /** Offers the region's leadership to another store, which takes it. Rejects with what an observer rejects with. */
  transferAway(regionId: RegionId): Promise<void> {
    return this.#handOver(regionId, () => this.#depose(regionId))
  }

  /** Offers the region's leadership to another store, which does not take it. */
  offerInVain(regionId: RegionId): Promise<void> {
    return this.#handOver(regionId, () => {})
  }

  /** Another store is elected, and this one had no time to prepare. */
  loseLeadership(regionId: RegionId): Promise<void> {
    return this.#step(() => this.#depose(regionId))
  }

  /** This store is elected in the place of another. */
  winLeadership(regionId: RegionId): Promise<void> {
    return this.#step(() => {
      assert(this.#get(regionId).ledAt === 'elsewhere', 'another store leads the region')
      this.#elect(regionId)
    })
  }

  /** Cuts the region at `splitKey`. As in TiKV, the region keeps what is behind the key, and a new region gets the rest. */
  split(regionId: RegionId, splitKey: Uint8Array, ids: SplitIds): Promise<void> {
    return this.#step(() => {
      const parent = this.#get(regionId)
      const { region, ledAt } = parent
      assert(keyInRange(splitKey, region.startKey, region.endKey), 'the key is in the region')
      assert(compareBytes(splitKey, region.startKey) > 0, 'both regions get keys')
      const epoch = { ...region.epoch, version: region.epoch.version + 1 }
      const peers = region.peers.map((peer, at) => ({ ...peer, id: ids.peerIds[at]! }))
      const created: Region = { ...region, id: ids.regionId, endKey: splitKey, epoch, peers }
      parent.region = { ...region, startKey: splitKey, epoch }
      this.#add(created, 'elsewhere', ledAt === 'elsewhere')
      this.#tellChange({ type: 'split', region: parent.region, created: [created] })
      if (ledAt === 'here') this.#elect(created.id)
    })
  }

  /** Merges the region `sourceId`, which is led here, into its neighbour `targetId`. */
  merge(sourceId: RegionId, targetId: RegionId): Promise<void> {
    return this.#handOver(sourceId, () => {
      this.#raiseVersion(sourceId)
      const { region: source } = this.#get(sourceId)
      const target = this.#get(targetId)
      const { region } = target
      const isBehind = compareBytes(region.endKey, source.startKey) === 0 && source.startKey.length > 0
      assert(isBehind || compareBytes(source.endKey, region.startKey) === 0, 'the regions are neighbours')
      const range = isBehind ? { endKey: source.endKey } : { startKey: source.startKey }
      const version = Math.max(source.epoch.version, region.epoch.version) + 1
      this.#tell((observer) => observer.onEndLeading?.(source))
      this.#regions.delete(sourceId)
      target.region = { ...region, ...range, epoch: { ...region.epoch, version } }
      this.#tellChange({ type: 'merge', region: target.region, source })
    })
  }

  /** Prepares a merge of the region, and rolls it back. */
  mergeInVain(sourceId: RegionId): Promise<void> {
    return this.#handOver(sourceId, () => {
      this.#raiseVersion(sourceId)
      this.#raiseVersion(sourceId)
    })
  }

  /** This store has missed `changes`, which the region's leader on another store has written, and gets them by a Raft snapshot. */
  restore(regionId: RegionId, changes: readonly Modify[]): Promise<void> {
    return this.#step(async () => {
      const restored = this.#get(regionId)
      assert(restored.ledAt === 'elsewhere', 'a leader gets no Raft snapshot')
      await this.#kv.write({ regionId }, changes)
      restored.index++
      this.#tellChange({ type: 'snapshot', region: restored.region })
    })
  }

  #snapshot(context: KvContext, place: Place): KvSnapshot {
    const { term } = this.#admit(context, place)
    return { ...this.#kv.snapshot({ ...context, term: 0 }), term }
  }

  #write(
    context: KvContext,
    changes: readonly Modify[],
    onStage: ((stage: WriteStage) => void) | undefined,
    place: Place,
  ): Promise<void> {
    // A request without an epoch is for the region as it is now, and not as it will be when its turn comes.
    const epoch = context.epoch ?? this.#regions.get(context.regionId)?.region.epoch
    return this.#step(async () => {
      const written = this.#admit(context, place)
      await this.#kv.write({ ...context, ...(epoch && { epoch }), term: 0 }, changes, onStage)
      written.index++
      const { region, index, term } = written
      this.#tell((observer) => observer.onWrite?.(region, { index, term, changes }))
    })
  }

  #admit({ regionId, term }: KvContext, place: Place): LocalRegion {
    const asked = this.#regions.get(regionId)
    if (asked === undefined) throw new RegionNotFoundError(regionId)
    if (asked.ledAt !== place) throw new NotLeaderError(regionId, undefined)
    // One term behind is accepted: see KvContext.
    if (term !== undefined && term !== 0 && asked.term > term + 1) throw new StaleCommandError()
    return asked
  }

  /** Runs `change` after everything that was begun before. */
  #step(change: () => void | Promise<void>): Promise<void> {
    const done = this.#last.then(change)
    this.#last = done.catch(() => {})
    return done
  }

  async #handOver(regionId: RegionId, giveAway: () => void): Promise<void> {
    const { region, term } = this.#admit({ regionId }, 'here')
    assert(!this.#leaving.has(regionId), 'a region is handed over once at a time')
    this.#leaving.add(regionId)
    // Refused if the region is led anew before the write's turn. A real leader has it in its log by then, before anything of the next one.
    const write = (changes: readonly Modify[]) => this.write({ regionId, term }, changes)
    try {
      await Promise.all(this.#observers.map(async (observer) => observer.beforeHandOver?.(region, write)))
      await this.#step(() => {
        // The leadership may have been lost, and won again, while the observers prepared.
        if (this.#admit({ regionId }, 'here').term !== term) throw new NotLeaderError(regionId, undefined)
        giveAway()
      })
    } finally {
      this.#leaving.delete(regionId)
      const left = this.#regions.get(regionId)
      if (left?.ledAt === 'here' && left.term === term) this.#tell((observer) => observer.onHandOverEnd?.(left.region))
    }
  }

  #depose(regionId: RegionId): void {
    const deposed = this.#get(regionId)
    assert(deposed.ledAt === 'here', 'this store leads the region')
    deposed.ledAt = 'elsewhere'
    deposed.term++
    this.#tell((observer) => observer.onEndLeading?.(deposed.region))
  }

  #elect(regionId: RegionId): void {
    const elected = this.#get(regionId)
    const isFirst = !elected.wasLed
    elected.ledAt = 'here'
    elected.wasLed = true
    elected.term++
    this.#tell((observer) => observer.onBeginLeading?.(elected.region, elected.term, isFirst))
  }

  /** A merge of the region is prepared, or rolled back. */
  #raiseVersion(regionId: RegionId): void {
    const raised = this.#get(regionId)
    const { confVer, version } = raised.region.epoch
    raised.region = { ...raised.region, epoch: { confVer, version: version + 1 } }
    this.#tellChange({ type: 'epoch', region: raised.region })
  }

  #add(region: Region, ledAt: Place, wasLed = true): void {
    this.#regions.set(region.id, { region, term: this.#kv.term, index: 0, ledAt, wasLed })
  }

  #get(regionId: RegionId): LocalRegion {
    const found = this.#regions.get(regionId)
    if (found === undefined) throw new RegionNotFoundError(regionId)
    return found
  }

  #tellChange(change: RegionChange): void {
    this.#kv.regions = [...this.#regions.values()].map(({ region }) => region)
    this.#tell((observer) => observer.onRegionChange?.(change))
  }

  #tell(call: (observer: RegionObserver) => void): void {
    for (const observer of this.#observers) call(observer)
  }
}
