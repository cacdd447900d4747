import {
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
import { assert, checkArgument } from '@stratakv/core/internal'
import { LocalKv, type LocalKvOptions, localKvOptionsCheck } from './local-kv.ts'

/** Where a region's leader is: on this store, or on another, simulated store. */
type LeaderLocation = 'local' | 'remote'

interface LocalRegion {
  region: Region
  term: Term
  /** Log index of the latest write. */
  index: LogIndex
  leaderLocation: LeaderLocation
  /** True once the region has had a leader on any store. */
  hadLeader: boolean
}

/**
 * Simulates regions without Raft. A test can split and merge them, and transfer their leadership to another store and
 * back. Each `RegionObserver` is notified in the same order as on a real store, so observers can be tested without a
 * real store.
 *
 * This store initially leads all regions. While the other store leads a region, requests to this store fail with
 * NotLeaderError, and {@link otherStore} serves them. Both stores share the same engine. Writes and region changes are
 * serialized in call order.
 */
export class LocalRegions implements Kv {
  /** The other store, which serves the regions that this one does not lead. It has no in-memory locks. */
  readonly otherStore: Kv
  readonly #kv: LocalKv
  readonly #regions = new Map<RegionId, LocalRegion>()
  /** Regions with a leader transfer or merge in progress. */
  readonly #regionsInHandover = new Set<RegionId>()
  #observers: readonly RegionObserver[] = []
  /** Resolves once the most recently queued task has finished. */
  #queueTail: Promise<unknown> = Promise.resolve()

  constructor(options: LocalKvOptions) {
    checkArgument('options', options, localKvOptionsCheck)
    this.#kv = new LocalKv(options)
    for (const region of options.regions) this.#add(region, 'local')
    this.otherStore = {
      snapshot: (context) => ({ ...this.#snapshot(context, 'remote'), locks: noMemoryLocks() }),
      write: (context, changes, onStage) => this.#write(context, changes, onStage, 'remote'),
    }
  }

  get regions(): readonly Region[] {
    return this.#kv.regions
  }

  /**
   * Registers `observer` and notifies it of the regions that this store leads. Returns a function that unregisters it.
   */
  observe(observer: RegionObserver): () => void {
    for (const { region, term, leaderLocation } of this.#regions.values()) {
      if (leaderLocation === 'local') observer.onBecomeLeader?.(region, term, false)
    }
    this.#observers = [...this.#observers, observer]
    return () => {
      this.#observers = this.#observers.filter((each) => each !== observer)
    }
  }

  snapshot(context: KvContext): KvSnapshot {
    return this.#snapshot(context, 'local')
  }

  write(context: KvContext, changes: readonly Modify[], onStage?: (stage: WriteStage) => void): Promise<void> {
    return this.#write(context, changes, onStage, 'local')
  }

  /** Transfers the region's leadership to another store. Rejects if an observer's `beforeHandover` rejects. */
  transferAway(regionId: RegionId): Promise<void> {
    return this.#runHandover(regionId, () => this.#stepDown(regionId))
  }

  /** Starts a leader transfer that the other store never completes. */
  failTransfer(regionId: RegionId): Promise<void> {
    return this.#runHandover(regionId, () => {})
  }

  /**
   * Simulates another store winning an election. Unlike in a leader transfer, the observers' `beforeHandover` is not
   * called.
   */
  loseLeadership(regionId: RegionId): Promise<void> {
    return this.#enqueue(() => this.#stepDown(regionId))
  }

  /** Simulates this store winning an election for a region that another store leads. */
  winLeadership(regionId: RegionId): Promise<void> {
    return this.#enqueue(() => {
      assert(this.#get(regionId).leaderLocation === 'remote', 'another store must lead the region')
      this.#elect(regionId)
    })
  }

  /**
   * Splits the region at `splitKey`. As in TiKV, the original region keeps the range from `splitKey` on, and a new
   * region gets the range before it.
   */
  split(regionId: RegionId, splitKey: Uint8Array, ids: SplitIds): Promise<void> {
    return this.#enqueue(() => {
      const parent = this.#get(regionId)
      const { region, leaderLocation } = parent
      assert(keyInRange(splitKey, region.startKey, region.endKey), 'the split key must be in the region')
      assert(compareBytes(splitKey, region.startKey) > 0, 'the split key must be greater than the start key')
      const epoch = { ...region.epoch, version: region.epoch.version + 1 }
      const peers = region.peers.map((peer, index) => ({ ...peer, id: ids.peerIds[index]! }))
      const created: Region = { ...region, id: ids.regionId, endKey: splitKey, epoch, peers }
      parent.region = { ...region, startKey: splitKey, epoch }
      this.#add(created, 'remote', leaderLocation === 'remote')
      this.#notifyChange({ type: 'split', region: parent.region, created: [created] })
      if (leaderLocation === 'local') this.#elect(created.id)
    })
  }

  /** Merges the region `sourceId`, which this store leads, into the adjacent region `targetId`. */
  merge(sourceId: RegionId, targetId: RegionId): Promise<void> {
    return this.#runHandover(sourceId, () => {
      this.#bumpVersion(sourceId)
      const { region: source } = this.#get(sourceId)
      const target = this.#get(targetId)
      const { region } = target
      const isSourceOnRight = compareBytes(region.endKey, source.startKey) === 0 && source.startKey.length > 0
      assert(isSourceOnRight || compareBytes(source.endKey, region.startKey) === 0, 'the regions must be adjacent')
      const range = isSourceOnRight ? { endKey: source.endKey } : { startKey: source.startKey }
      const version = Math.max(source.epoch.version, region.epoch.version) + 1
      this.#notify((observer) => observer.onLoseLeadership?.(source))
      this.#regions.delete(sourceId)
      target.region = { ...region, ...range, epoch: { ...region.epoch, version } }
      this.#notifyChange({ type: 'merge', region: target.region, source })
    })
  }

  /** Prepares a merge of the region, and rolls it back. */
  failMerge(sourceId: RegionId): Promise<void> {
    return this.#runHandover(sourceId, () => {
      this.#bumpVersion(sourceId)
      this.#bumpVersion(sourceId)
    })
  }

  /**
   * Simulates applying a Raft snapshot that contains `changes`. The changes represent writes that the leader on
   * another store committed and this store missed.
   */
  restore(regionId: RegionId, changes: readonly Modify[]): Promise<void> {
    return this.#enqueue(async () => {
      const restored = this.#get(regionId)
      assert(restored.leaderLocation === 'remote', 'a leader cannot receive a Raft snapshot')
      await this.#kv.write({ regionId }, changes)
      restored.index++
      this.#notifyChange({ type: 'snapshot', region: restored.region })
    })
  }

  #snapshot(context: KvContext, location: LeaderLocation): KvSnapshot {
    const { term } = this.#checkLeader(context, location)
    return { ...this.#kv.snapshot({ ...context, term: 0 }), term }
  }

  #write(
    context: KvContext,
    changes: readonly Modify[],
    onStage: ((stage: WriteStage) => void) | undefined,
    location: LeaderLocation,
  ): Promise<void> {
    // A request without an epoch uses the region's epoch at the time of the call, not when the queued write executes.
    const epoch = context.epoch ?? this.#regions.get(context.regionId)?.region.epoch
    return this.#enqueue(async () => {
      const target = this.#checkLeader(context, location)
      await this.#kv.write({ ...context, ...(epoch && { epoch }), term: 0 }, changes, onStage)
      target.index++
      const { region, index, term } = target
      this.#notify((observer) => observer.onWrite?.(region, { index, term, changes }))
    })
  }

  #checkLeader({ regionId, term }: KvContext, location: LeaderLocation): LocalRegion {
    const target = this.#regions.get(regionId)
    if (target === undefined) throw new RegionNotFoundError(regionId)
    if (target.leaderLocation !== location) throw new NotLeaderError(regionId, undefined)
    // A request that is one term behind is accepted: see `KvContext.term`.
    if (term !== undefined && term !== 0 && target.term > term + 1) throw new StaleCommandError()
    return target
  }

  /** Runs `task` after all previously queued tasks. */
  #enqueue(task: () => void | Promise<void>): Promise<void> {
    const done = this.#queueTail.then(task)
    this.#queueTail = done.catch(() => {})
    return done
  }

  async #runHandover(regionId: RegionId, complete: () => void): Promise<void> {
    const { region, term } = this.#checkLeader({ regionId }, 'local')
    assert(!this.#regionsInHandover.has(regionId), 'only one handover per region may be in progress')
    this.#regionsInHandover.add(regionId)
    // Passing `term` makes the write fail if this store loses and regains leadership before the write executes. A real
    // leader would already have appended the write to its log, so the write could not be applied after the next
    // leader's entries.
    const write = (changes: readonly Modify[]) => this.write({ regionId, term }, changes)
    try {
      await Promise.all(this.#observers.map(async (observer) => observer.beforeHandover?.(region, write)))
      await this.#enqueue(() => {
        // This store may have lost and regained leadership while the `beforeHandover` calls were running.
        if (this.#checkLeader({ regionId }, 'local').term !== term) throw new NotLeaderError(regionId, undefined)
        complete()
      })
    } finally {
      this.#regionsInHandover.delete(regionId)
      const current = this.#regions.get(regionId)
      if (current?.leaderLocation === 'local' && current.term === term)
        this.#notify((observer) => observer.onHandoverAborted?.(current.region))
    }
  }

  #stepDown(regionId: RegionId): void {
    const deposed = this.#get(regionId)
    assert(deposed.leaderLocation === 'local', 'this store must lead the region')
    deposed.leaderLocation = 'remote'
    deposed.term++
    this.#notify((observer) => observer.onLoseLeadership?.(deposed.region))
  }

  #elect(regionId: RegionId): void {
    const elected = this.#get(regionId)
    const isFirstLeader = !elected.hadLeader
    elected.leaderLocation = 'local'
    elected.hadLeader = true
    elected.term++
    this.#notify((observer) => observer.onBecomeLeader?.(elected.region, elected.term, isFirstLeader))
  }

  /** Increments the region's epoch version, as preparing or rolling back a merge does. */
  #bumpVersion(regionId: RegionId): void {
    const bumped = this.#get(regionId)
    const { confVer, version } = bumped.region.epoch
    bumped.region = { ...bumped.region, epoch: { confVer, version: version + 1 } }
    this.#notifyChange({ type: 'epoch', region: bumped.region })
  }

  #add(region: Region, leaderLocation: LeaderLocation, hadLeader = true): void {
    this.#regions.set(region.id, { region, term: this.#kv.term, index: 0, leaderLocation, hadLeader })
  }

  #get(regionId: RegionId): LocalRegion {
    const found = this.#regions.get(regionId)
    if (found === undefined) throw new RegionNotFoundError(regionId)
    return found
  }

  #notifyChange(change: RegionChange): void {
    this.#kv.regions = [...this.#regions.values()].map(({ region }) => region)
    this.#notify((observer) => observer.onRegionChange?.(change))
  }

  #notify(call: (observer: RegionObserver) => void): void {
    for (const observer of this.#observers) call(observer)
  }
}
