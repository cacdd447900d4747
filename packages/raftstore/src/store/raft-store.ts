import {
  type Clock,
  checkArgument,
  is,
  type KvEngine,
  type Peer,
  type Region,
  type RegionId,
  type RegionObserver,
  type RegionReads,
  type ReplicaReadGuard,
  regionCheck,
  regionObserverCheck,
  type StoreId,
  StoreStoppedError,
} from '@stratakv/core'
import { eraftConfChanges } from '@stratakv/raft/wire'
import { SnapshotRefusedError } from '../errors.ts'
import type { PeerMessage } from '../peer-message.ts'
import { loadRegionRecords } from '../region-records.ts'
import { isSoleVoter } from '../region-voters.ts'
import type { LoadedReplica } from '../replica/load-replica.ts'
import { ProposeWaits } from '../replica/propose-waits.ts'
import type { Replica } from '../replica/replica.ts'
import { type ReplicaView, replicaView } from '../replica/replica-view.ts'
import { type SnapshotCounts, SnapshotExchange } from '../snapshot/snapshot-exchange.ts'
import { SnapshotSpool } from '../snapshot/snapshot-spool.ts'
import { ApplyLoop } from './apply-loop.ts'
import { ApplyPace } from './apply-pace.ts'
import { connectReplica, type ReplicaSurroundings } from './connect-replica.ts'
import { ConsistencyCheck } from './consistency-check.ts'
import { EntryEffects } from './entry-effects.ts'
import { HotReads } from './hot-reads.ts'
import { Inbox } from './inbox.ts'
import { handOverLeaders } from './leader-handover.ts'
import { LogCompactor } from './log-compactor.ts'
import { claimLog } from './log-owner.ts'
import { LogPurger } from './log-purger.ts'
import { LogWriter } from './log-writer.ts'
import { MergeDriver } from './merge-driver.ts'
import {
  type RaftStoreDeps,
  type RaftStoreOptions,
  type RegionView,
  raftStoreDepsCheck,
  raftStoreOptionsCheck,
} from './raft-store-options.ts'
import { RegionObservers } from './region-observers.ts'
import { ReplicaLives } from './replica-lives.ts'
import { finishInterrupted } from './replica-removal.ts'
import { ReplicaTable } from './replica-table.ts'
import { snapshotObstacles } from './snapshot-obstacles.ts'
import { SpaceReclaimer } from './space-reclaimer.ts'
import { Ticks } from './ticks.ts'
import { Turns } from './turns.ts'

export const raftStoreCheck = is.implementing('RaftStore', 'views', 'view')
const guardCheck = is.implementing('ReplicaReadGuard', 'check', 'errorOf')

/**
 * Runs the replicas of one store on one event loop.
 *
 * This class puts the parts of a store together, and has what others may ask of it. The work is done in `Turns`. A turn does not wait
 * for anything, and no disk is written within it. It runs in one go, so the functions that it calls have to be quick: `send` of the
 * transport, `onStage` of a write, and those of a `RegionObserver`.
 */
export class RaftStore {
  readonly storeId: StoreId
  /** @internal For this package and tests. The replicas in the table change at any time, so others call {@link views}. */
  readonly replicas = new ReplicaTable()
  readonly engine: KvEngine
  readonly clock: Clock
  readonly #options: RaftStoreOptions
  readonly #applyLoop: ApplyLoop
  readonly #applyPace: ApplyPace
  readonly #compactor: LogCompactor
  readonly #purger: LogPurger
  readonly #space: SpaceReclaimer
  readonly #snapshots: SnapshotExchange
  readonly #lives: ReplicaLives
  readonly #observers = new RegionObservers()
  #readGuard: ReplicaReadGuard | undefined
  /**
   * Resolves when the store has stopped by itself, because an engine has failed or something has thrown that must not. The store has to be
   * closed and opened anew.
   */
  readonly failed: Promise<Error>
  #reportFailure: (error: Error) => void = () => {}
  readonly #merges: MergeDriver
  readonly #consistency: ConsistencyCheck
  readonly #writer: LogWriter
  readonly #proposeWaits = new ProposeWaits()
  readonly #hotReads = new HotReads()
  readonly #inbox: Inbox
  readonly #turns: Turns
  readonly #ticks: Ticks
  readonly #surroundings: ReplicaSurroundings
  #failure: Error | undefined
  #isClosed = false
  #closing: Promise<void> | undefined

  private constructor(deps: RaftStoreDeps, options: RaftStoreOptions, spool: SnapshotSpool) {
    this.storeId = options.storeId
    this.engine = deps.engine
    this.clock = deps.clock
    this.#options = options
    this.failed = new Promise((resolve) => {
      this.#reportFailure = resolve
    })
    this.#merges = new MergeDriver({
      storeId: options.storeId,
      replicas: this.replicas,
      limits: options.merge,
      destroy: (replica) => this.#lives.destroy(replica),
    })
    const onFailed = (error: Error) => this.#fail(error)
    this.#space = new SpaceReclaimer(deps)
    this.#consistency = new ConsistencyCheck(
      { ...deps, replicas: this.replicas, onFailed },
      { intervalMs: options.consistencyCheckMs },
    )
    const writer = new LogWriter(
      deps.logEngine,
      { poolSize: options.storeIoPoolSize },
      { onWritten: () => this.#turns.schedule(), onFailed },
    )
    this.#writer = writer
    this.#applyLoop = new ApplyLoop(
      {
        engine: deps.engine,
        confChanges: eraftConfChanges,
        onFailed,
        reserveSplit: (created) => this.#lives.reserveSplit(created),
        targetOf: (id) => this.#lives.mergeCandidate(id),
        onDeleted: (region, keyCount) => this.#space.deleted(region, keyCount),
        answersEarly: () => !this.#applyPace.hasReaders && (deps.mayAnswerEarly?.() ?? true),
      },
      { maxBatchBytes: options.maxApplyBatchBytes },
    )
    const soon = deps.schedule ?? queueMicrotask
    const schedule = (run: () => void) => soon(() => this.#orFail(run))
    this.#applyPace = new ApplyPace(
      { clock: deps.clock, applyLoop: this.#applyLoop, schedule, isTurnScheduled: () => this.#turns.isScheduled },
      options,
    )
    this.#compactor = new LogCompactor({ ...deps, onFailed }, { intervalMs: options.logCompactSyncMs })
    const onHeldBack = (regions: readonly RegionId[]) => this.#collectLogs(regions)
    this.#purger = new LogPurger({ ...deps, onHeldBack, onFailed }, { intervalMs: options.logPurgeMs })
    this.#snapshots = new SnapshotExchange(
      { ...deps, spool, obstaclesTo: (region) => snapshotObstacles(region, this.replicas), onFailed },
      { chunkBytes: options.snapshotChunkBytes },
    )
    this.#lives = new ReplicaLives(
      {
        ...deps,
        replicas: this.replicas,
        snapshots: this.#snapshots,
        applyLoop: this.#applyLoop,
        writer,
      },
      {
        storeId: options.storeId,
        isStopped: () => this.#isStopped,
        addReplica: (loaded, meta, isRestored = false) => this.#addReplica(loaded, meta, isRestored),
        onGone: (replica) => {
          this.#turns.forget(replica)
          this.#consistency.forget(replica.regionId)
        },
        observers: this.#observers,
        onFailed,
      },
    )
    const parts = {
      storeId: options.storeId,
      transport: deps.transport,
      replicas: this.replicas,
      lives: this.#lives,
      snapshots: this.#snapshots,
      isStopped: () => this.#isStopped,
    }
    this.#inbox = new Inbox(parts)
    this.#turns = new Turns({
      ...parts,
      inbox: this.#inbox,
      writer,
      applyLoop: this.#applyLoop,
      schedule,
      takeTicks: () => this.#ticks.take(),
      onTurned: () => this.#applyPace.turned(),
    })
    const effects = new EntryEffects({
      ...parts,
      merges: this.#merges,
      consistency: this.#consistency,
      compactor: this.#compactor,
      observers: this.#observers,
      receive: (message) => this.receive(message),
    })
    this.#surroundings = {
      replicas: this.replicas,
      clock: deps.clock,
      random: deps.random,
      logEngine: deps.logEngine,
      turns: this.#turns,
      applyPace: this.#applyPace,
      observers: this.#observers,
      snapshots: this.#snapshots,
      proposeWaits: this.#proposeWaits,
      readGuard: () => this.#readGuard,
      onApplied: (replica, entries) => {
        if (!this.#isClosed) effects.applied(replica, entries)
      },
      onFailed,
    }
    this.#ticks = new Ticks(
      {
        ...parts,
        clock: deps.clock,
        turns: this.#turns,
        merges: this.#merges,
      },
      options,
    )
  }

  /**
   * Opens the replicas that the engine has records of. Removals and snapshots that a crash has interrupted are finished first. A replica
   * that is its region's only voter campaigns at once.
   * @throws StateRecordError, ForeignRaftLogError, RaftLogLostError
   */
  static async open(deps: RaftStoreDeps, options: RaftStoreOptions): Promise<RaftStore> {
    checkArgument('deps', deps, raftStoreDepsCheck)
    checkArgument('options', options, raftStoreOptionsCheck)
    await claimLog(deps.engine, deps.logEngine)
    const spool = await SnapshotSpool.open(deps.fileSystem, options.snapshotDirectory, deps.checksum)
    await finishInterrupted({ ...deps, spool }, await loadRegionRecords(deps.engine))
    // A region that is still `applying` now has lost its snapshot.
    const records = await loadRegionRecords(deps.engine)
    const store = new RaftStore(deps, options, spool)
    await store.#lives.load(records)
    store.#ticks.start()
    store.#purger.start()
    return store
  }

  /** The regions that have a replica here, in no order. A replica that does not know its range yet is left out. */
  views(): RegionView[] {
    const views: RegionView[] = []
    for (const { region, isLeader, isInitialized } of this.replicas.values()) {
      if (isInitialized) views.push({ region, isLeader })
    }
    return views
  }

  view(regionId: RegionId): RegionView | undefined {
    checkArgument('regionId', regionId, is.unsigned)
    const replica = this.replicas.get(regionId)
    return replica?.isInitialized ? { region: replica.region, isLeader: replica.isLeader } : undefined
  }

  /** What the replica here knows about its region and leader; `undefined` when it is missing or has no data yet. Wakes no sleeping region. */
  replicaView(regionId: RegionId): ReplicaView | undefined {
    checkArgument('regionId', regionId, is.unsigned)
    const replica = this.replicas.get(regionId)
    return replica?.hasData ? replicaView(replica, this.clock.now()) : undefined
  }

  /** Resolves when every region whose only voter is here is led, and its engine has all writes that were ever answered. */
  async awaitSoleLeaders(): Promise<void> {
    for (const replica of this.replicas.values())
      if (isSoleVoter(replica.region, replica.meta)) await replica.awaitLeading()
  }

  /** Tells `observer` which regions are led here, and from now on what happens to all regions. Returns a function that ends this. */
  observe(observer: RegionObserver): () => void {
    checkArgument('observer', observer, regionObserverCheck)
    for (const { leadingTerm, region } of this.replicas.values()) {
      if (leadingTerm !== undefined) observer.onBeginLeading?.(region, leadingTerm, false)
    }
    return this.#observers.add(observer)
  }

  /**
   * Checks what transactions read at followers of the regions that are led here. Until this is called, other stores wait with such reads.
   * Reads without transactions need no guard.
   */
  guardReads(guard: ReplicaReadGuard): void {
    checkArgument('guard', guard, guardCheck)
    this.#readGuard = guard
  }

  /** @internal For `RaftKv`. */
  get readGuard(): ReplicaReadGuard | undefined {
    return this.#readGuard
  }

  /** Number of consistency checks in which a replica here was equal to its leader's. */
  get agreedReplicaCount(): number {
    return this.#consistency.agreedCount
  }

  /** Resolves when the engine has every write that was answered before this call. For callers that change the engine directly. */
  awaitApplied(): Promise<void> {
    return this.#applyLoop.applied()
  }

  /** Resolves when everything that the Raft log was given before this call is durable; at once after a failure. */
  awaitLogged(): Promise<void> {
    return this.#writer.drained()
  }

  /**
   * How long writes waited from being proposed until they were committed, in ms: the 99th percentile since the last call; `undefined` when
   * there were none.
   */
  takeProposeWaitMs(): number | undefined {
    return this.#proposeWaits.take()
  }

  /** The regions that were read most on this store since the last call, whether it leads them or not. */
  takeHotReads(): readonly RegionReads[] {
    return this.#hotReads.take(this.replicas.values())
  }

  /** The Raft snapshots that are under way now. */
  get snapshotCounts(): SnapshotCounts {
    return this.#snapshots.counts
  }

  /** Number of messages that no replica here could take. */
  get droppedMessageCount(): number {
    return this.#inbox.droppedCount
  }

  /** Takes a message from another store. It is handled in the next turn. */
  receive(message: PeerMessage): void {
    checkArgument('message', message, is.anyObject)
    if (this.#isStopped) return
    this.#inbox.add(message)
    this.#turns.schedule()
  }

  /**
   * Receives a Raft snapshot from another store. Resolves when it is here, whole and durable, and its sender can be told so. It is applied
   * later, if Raft accepts it.
   * @throws SnapshotRefusedError, SnapshotCorruptionError, NoSpaceError, FileIoError
   */
  async receiveSnapshot(message: PeerMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    checkArgument('message', message, is.anyObject)
    checkArgument('chunks', chunks, is.anyObject)
    const { regionId, to } = message
    const replica = this.replicas.get(regionId)
    if (this.#isStopped) throw new SnapshotRefusedError(regionId, 'the store is stopped')
    if (to.storeId !== this.storeId) throw new SnapshotRefusedError(regionId, `it is for store ${to.storeId}`)
    if (replica?.meta.id !== to.id) {
      throw new SnapshotRefusedError(regionId, `peer ${to.id} is not here`)
    }
    await this.#snapshots.receive(message, chunks)
    this.receive(message)
  }

  /** To be called when messages to another store are being lost. Leaders here send less to their members there, until these answer. */
  reportUnreachable(storeId: StoreId): void {
    checkArgument('storeId', storeId, is.unsigned)
    if (this.#isStopped) return
    this.#orFail(() => {
      for (const replica of this.replicas.values()) replica.unreachable(storeId)
    })
  }

  /**
   * Begins to merge a region that is led here into `target`. Resolves when the merge is prepared. From then on the stores go on by
   * themselves: the target takes over the region, or the merge is rolled back when that is impossible.
   * @throws MergeError, RegionNotFoundError, NotLeaderError, MergingModeError
   */
  async mergeInto(regionId: RegionId, target: Region): Promise<void> {
    checkArgument('regionId', regionId, is.unsigned)
    checkArgument('target', target, regionCheck)
    return this.#merges.begin(regionId, target)
  }

  /**
   * Removes this store's replica of a region if `region`, as the placement driver knows it, has a newer epoch and no longer has the peer.
   */
  removeIfStale(region: Region): void {
    checkArgument('region', region, regionCheck)
    if (!this.#isStopped) this.#lives.destroyIfStale(region)
  }

  /** The error that has stopped the store; `undefined` while it works. */
  get failure(): Error | undefined {
    return this.#failure
  }

  /**
   * Tells the leaders of all regions that this store is there. To be called once the store can be reached: leaders then send at once what
   * its replicas lack. Without this they notice with their next heartbeat, and if another store is lost before that, the region has no majority.
   */
  greetMembers(): void {
    for (const replica of this.replicas.values()) if (!replica.isLeader) replica.members.greet()
  }

  /** Offers the leadership of every region that is led here to other stores. The store goes on working. */
  async handOverLeaders(timeoutMs: number): Promise<void> {
    checkArgument('timeoutMs', timeoutMs, is.anyNumber)
    return handOverLeaders(this, timeoutMs)
  }

  /**
   * Frees some disk space: drops old log entries, and compacts the engine where most keys were deleted. To be called from time to time
   * while the disk is nearly full. Calls must not overlap.
   */
  async relieveDisk(): Promise<void> {
    this.#collectLogs([...this.replicas.values()].map(({ regionId }) => regionId))
    await this.#purger.purge()
    if (!this.#isStopped) await this.#space.reclaim()
  }

  /**
   * Stops all replicas, and waits until nothing is written to this store's disks any more. It does not wait for other stores: writes
   * without an outcome get a WriteOutcomeUnknownError. The caller closes the engines afterwards. Idempotent.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    this.#isClosed = true
    this.#ticks.close()
    this.#applyPace.close()
    this.#compactor.close()
    this.#purger.close()
    this.#stopReplicas()
    await this.#applyLoop.drained()
    await this.#consistency.close()
    await this.#snapshots.close()
    await this.replicas.settled()
    await this.#compactor.drained()
    await this.#purger.drained()
  }

  get #isStopped(): boolean {
    return this.#isClosed || this.#failure !== undefined
  }

  #stopReplicas(): void {
    const refusal = new StoreStoppedError(this.storeId, this.#failure && { cause: this.#failure })
    for (const replica of this.replicas.values()) replica.stop(refusal, 'failure')
  }

  #fail(error: Error): void {
    if (this.#failure !== undefined) return
    this.#failure = error
    this.#stopReplicas()
    this.#applyLoop.start()
    this.#reportFailure(error)
  }

  /** For timers and callbacks, which have no caller that could handle an error. An exception stops the store, and not the whole process. */
  #orFail(run: () => void): void {
    try {
      run()
    } catch (error) {
      this.#fail(error as Error)
    }
  }

  #addReplica(loaded: LoadedReplica, meta: Peer, isRestored: boolean): Replica {
    const replica = connectReplica(loaded, meta, isRestored, this.#surroundings, this.#options)
    this.replicas.add(replica)
    return replica
  }

  /** Drops all log entries that every replica has, however few they are. */
  #collectLogs(regions: readonly RegionId[]): void {
    if (this.#isStopped) return
    for (const id of regions) this.replicas.get(id)?.collectLog({ ...this.#options.logGc, threshold: 1 })
  }
}
