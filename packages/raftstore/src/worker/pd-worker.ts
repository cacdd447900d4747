import {
  type Clock,
  compareBytes,
  equalBytes,
  type Histogram,
  KeyNotInRegionError,
  keyInRange,
  type PeerChange,
  type PeerId,
  type PlacementDriver,
  type Random,
  type Region,
  RegionError,
  type RegionHeartbeat,
  type RegionHeartbeats,
  type RegionId,
  RegionNotFoundError,
  type RegionOperator,
  type RegionOperatorStep,
  ServerIsBusyError,
  StoreStoppedError,
  sleep,
  type Telemetry,
  type Timer,
} from '@stratakv/core'
import { formsQuorum, queueMicrotask } from '@stratakv/core/internal'
import { changePeers, peerChangeError } from '../apply/change-peers.ts'
import { splitRegion } from '../apply/split-region.ts'
import type { PeerConfChange } from '../command/region-command.ts'
import { RaftstoreError } from '../raftstore-error.ts'
import { isSoleVoter } from '../region-voters.ts'
import type { Replica } from '../replica/replica.ts'
import { transferWhenReady } from '../store/leader-eviction.ts'
import type { RaftStore } from '../store/raft-store.ts'
import { createRegionSizeHistogram } from '../store/raft-store-metrics.ts'
import { type LoadSplit, type LoadSplitOptions, LoadSplitter, loadCheckIntervalMs } from './load-splitter.ts'
import { type MeasuredSize, RegionStats } from './region-stats.ts'
import {
  estimateSizeBytes,
  findMiddleKey,
  findSplitKeyFrom,
  type SplitCheckOptions,
  scanForSplit,
} from './split-checker.ts'
import { StalePeerChecker, type StalePeerCheckerOptions } from './stale-peer-checker.ts'

export interface PdWorkerDeps {
  readonly store: RaftStore
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
  /** Default: no metrics. */
  readonly telemetry?: Telemetry
  /**
   * Called when a heartbeat, an operator step or a split fails. The operation is retried by the next heartbeat,
   * operator step or split check.
   */
  readonly onError?: (error: Error, regionId: RegionId | undefined) => void
  /** Called when the heartbeat stream has been reopened, usually to a new PD leader that knows no stats yet. */
  readonly onReconnected?: () => void
  /** Enables load-based splitting, which counts the requests passed to `RaftKv.recordQuery`. Default: off. */
  readonly loadSplit?: {
    readonly random: Random
    /** Called once a second, so the options can change at run time. */
    readonly options: () => LoadSplitOptions
  }
}

export interface PdWorkerOptions {
  /** `raftstore.pd-heartbeat-tick-interval`. */
  readonly heartbeatIntervalMs: number
  /** `raftstore.max-peer-down-duration`. */
  readonly maxPeerDownMs: number
  /** `raftstore.split-region-check-tick-interval`. */
  readonly splitCheckIntervalMs: number
  /**
   * `raftstore.region-split-check-diff`: a region is not checked again until this many bytes have been written to it.
   */
  readonly splitCheckDiffBytes: number
  /** Limits the split keys that clients and PD choose. They become part of every heartbeat. Default: no limit. */
  readonly maxSplitKeyBytes?: number
  readonly split: SplitCheckOptions
  readonly stalePeers: StalePeerCheckerOptions
}

/**
 * Region heartbeats are sent in batches spread over the heartbeat interval. The next two constants limit the number and
 * size of the batches.
 */
const maxHeartbeatBatches = 100
const minHeartbeatBatchSize = 50
/**
 * After a PD leader change, the heartbeats of all regions are sent within this time instead of a full heartbeat
 * interval.
 */
const reconnectHeartbeatMs = 1000
/** Maximum time to wait for a peer to catch up. PD resends an operator step after two seconds. */
const maxCatchUpMs = 1500
const catchUpPollIntervalMs = 10
/** When a conf change is validated, a voter counts as healthy if it has responded within this time. */
const responsiveWindowMs = 5000
/** Every new leader has its size measured, and a read from memory does not yield to the event loop by itself. */
const regionsPerYield = 16

/**
 * Communicates with PD for the regions that this store leads. It sends region heartbeats periodically and after every
 * change, executes operator steps, and splits regions that have grown too large or too busy.
 */
export class PdWorker {
  readonly #deps: PdWorkerDeps
  readonly #options: PdWorkerOptions
  readonly #heartbeats: RegionHeartbeats
  readonly #unregisterObserver: () => void
  readonly #regionSizes: Histogram
  readonly #stats = new RegionStats()
  /** Regions with a heartbeat due in the next microtask. */
  readonly #pendingHeartbeats = new Set<RegionId>()
  /** Splits in flight. Each value is a function that cancels the wait for PD's AskSplit response. */
  readonly #inFlightSplits = new Map<RegionId, () => void>()
  readonly #stalePeers: StalePeerChecker
  #heartbeatTimer: Timer | undefined
  #countingBudgetBytes = 0
  #splitTimer: Timer | undefined
  #loadTimer: Timer | undefined
  #isFlushScheduled = false
  #isClosed = false
  #splitCheck: Promise<void> = Promise.resolve()

  constructor(deps: PdWorkerDeps, options: PdWorkerOptions) {
    this.#deps = deps
    this.#options = options
    this.#regionSizes = createRegionSizeHistogram(deps.telemetry)

    const { store, placementDriver } = deps
    this.#heartbeats = placementDriver.openRegionHeartbeats(
      store.storeId,
      (operator) => this.#onOperator(operator),
      () => {
        this.#scheduleHeartbeats(reconnectHeartbeatMs)
        deps.onReconnected?.()
      },
    )
    this.#unregisterObserver = store.observe({
      onBecomeLeader: (region) => this.#onBecomeLeader(region),
      onRegionChange: ({ region }) => this.#scheduleImmediateHeartbeat(region),
    })
    this.#stalePeers = new StalePeerChecker(
      { ...deps, onError: (error, regionId) => this.#reportError(error, regionId) },
      options.stalePeers,
    )

    this.#scheduleHeartbeats()
    this.#scheduleSplitCheck()
    if (deps.loadSplit) this.#scheduleLoadCheck(new LoadSplitter({ clock: deps.clock, ...deps.loadSplit }))
  }

  /** Sends a heartbeat for every region that this store leads. Resolves when each has been delivered or has failed. */
  async reportAll(): Promise<void> {
    // Drop the pending heartbeats, so that those regions are not reported twice.
    this.#pendingHeartbeats.clear()
    await Promise.all([...this.#deps.store.replicas.values()].map((replica) => this.#sendHeartbeat(replica)))
  }

  /** Stops heartbeats, operator steps and checks. Resolves when the running split check has finished. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#unregisterObserver()
    this.#heartbeats.close()
    this.#heartbeatTimer?.cancel()
    this.#splitTimer?.cancel()
    this.#loadTimer?.cancel()
    this.#stalePeers.close()
    for (const cancel of this.#inFlightSplits.values()) cancel()
    await this.#splitCheck
  }

  // Heartbeats.

  /**
   * Sends a heartbeat for every region within `roundMs`, and then once per heartbeat interval. Cancels the
   * heartbeat round in progress.
   */
  #scheduleHeartbeats(roundMs = this.#options.heartbeatIntervalMs): void {
    this.#heartbeatTimer?.cancel()
    if (this.#isClosed) return
    const { replicas } = this.#deps.store
    const ids = [...replicas.values()].map(({ regionId }) => regionId)
    // Report a few regions at a time, so that the event loop is not blocked.
    const batchCount = Math.min(maxHeartbeatBatches, Math.max(1, Math.ceil(ids.length / minHeartbeatBatchSize)))
    const reportBatch = (batch: number): void => {
      this.#heartbeatTimer = this.#deps.clock.after(roundMs / batchCount, () => {
        for (let index = batch; index < ids.length; index += batchCount) {
          const replica = replicas.get(ids[index]!)
          if (replica !== undefined) void this.#sendHeartbeat(replica)
        }
        if (batch + 1 < batchCount) reportBatch(batch + 1)
        else this.#scheduleHeartbeats()
      })
    }
    reportBatch(0)
  }

  #onBecomeLeader(region: Region): void {
    const replica = this.#deps.store.replicas.get(region.id)
    if (replica !== undefined) this.#stats.onBecomeLeader(replica)
    this.#scheduleImmediateHeartbeat(region)
  }

  #scheduleImmediateHeartbeat({ id }: Region): void {
    this.#pendingHeartbeats.add(id)
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    queueMicrotask(() => {
      this.#isFlushScheduled = false
      for (const regionId of this.#pendingHeartbeats) {
        const replica = this.#deps.store.replicas.get(regionId)
        if (replica !== undefined) void this.#sendHeartbeat(replica)
      }
      this.#pendingHeartbeats.clear()
    })
  }

  /** Sends a region heartbeat if the replica is the leader. Never rejects, because most callers do not await it. */
  async #sendHeartbeat(replica: Replica): Promise<void> {
    if (!replica.isLeader || this.#isClosed) return
    try {
      await this.#heartbeats.report(this.#buildHeartbeat(replica))
    } catch (error) {
      this.#reportError(error as Error, replica.regionId)
    }
  }

  #buildHeartbeat(replica: Replica): RegionHeartbeat {
    const { region, pendingPeers } = replica
    const downPeers = replica.downPeers(this.#options.maxPeerDownMs)
    // PD advances an operator only when all peers are healthy, and regular heartbeats are a minute apart. So send an
    // extra heartbeat as soon as a down or pending peer recovers, or flow control leaves one behind.
    replica.peerTracker.watchUnhealthy([...pendingPeers, ...downPeers.map(({ peer }) => peer)], () =>
      this.#scheduleImmediateHeartbeat(region),
    )
    const stats = this.#stats.take(replica, Math.floor(this.#deps.clock.unixMs() / 1000))
    if (stats.approximateSizeBytes > 0) this.#regionSizes.observe(stats.approximateSizeBytes)
    return {
      region,
      leader: replica.meta,
      term: replica.term,
      ...stats,
      downPeers,
      pendingPeers,
    }
  }

  #reportError(error: Error, regionId: RegionId | undefined): void {
    // These errors are expected: the leader has moved, the region is busy, or PD resent a step that is already done.
    const isExpected =
      error instanceof RegionError ||
      (error instanceof RaftstoreError && error.code === 'RAFTSTORE_PEER_CHANGE') ||
      (error instanceof RaftstoreError && error.code === 'RAFTSTORE_SPLIT') ||
      (error instanceof RaftstoreError && error.code === 'RAFTSTORE_MERGE')
    if (!this.#isClosed && !isExpected) this.#deps.onError?.(error, regionId)
  }

  // Operator steps.

  #onOperator({ regionId, epoch, targetPeer, step }: RegionOperator): void {
    const replica = this.#deps.store.replicas.get(regionId)
    if (this.#isClosed || replica === undefined || !replica.isLeader || replica.meta.id !== targetPeer.id) return
    const { region, isForceLeader } = replica
    if (isForceLeader || epoch.version !== region.epoch.version || epoch.confVer !== region.epoch.confVer) return
    this.#executeStep(replica, step).catch((error: Error) => this.#reportError(error, regionId))
  }

  async #executeStep(replica: Replica, step: RegionOperatorStep): Promise<void> {
    const { region } = replica
    switch (step.type) {
      case 'change-peer':
        return this.#changePeers(replica, [toConfChange(step.change)])
      case 'change-peers':
        return this.#changePeers(replica, step.changes.map(toConfChange))
      case 'transfer-leader':
        return transferWhenReady(replica, step.peer.id, this.#deps.clock, maxCatchUpMs)
      case 'split': {
        if (step.policy === 'use-keys') this.#checkSplitKeySizes(step.keys)
        const keys = step.policy === 'use-keys' ? step.keys : await this.#halfSplitKeys(region)
        await this.#split(replica, replica.region, keys)
        return
      }
      case 'merge':
        return this.#deps.store.mergeInto(region.id, step.target)
    }
  }

  /**
   * Proposes a conf change, unless the healthy voters would not form a quorum afterwards. PD cannot check this
   * reliably, because it learns of a failed store later than the leader does.
   */
  async #changePeers(replica: Replica, changes: readonly PeerConfChange[]): Promise<void> {
    const { clock } = this.#deps
    const { region, meta, peerTracker } = replica
    const newRegion = changePeers(region, changes)
    if (!newRegion.peers.some(({ id, role }) => id === meta.id && role !== 'learner')) {
      throw peerChangeError(region, `peer ${meta.id} is the leader; transfer the leadership first`)
    }
    const startedAt = clock.now()
    // A sole voter may add a second voter directly. The new peer is exempt from the health check, because it does not
    // exist yet.
    const isExempt = (id: PeerId) => isSoleVoter(region, meta) && !region.peers.some((peer) => peer.id === id)
    const hasQuorum = () =>
      formsQuorum(newRegion, ({ id }) => isExempt(id) || peerTracker.isHealthy(id, startedAt - responsiveWindowMs))
    if (!hasQuorum()) for (const { id } of peerTracker.others) replica.hibernation.wakeUpPeer(id)
    while (!hasQuorum()) {
      if (this.#isClosed || clock.now() >= startedAt + maxCatchUpMs) {
        throw peerChangeError(region, 'the responsive voters would not be a quorum after the change')
      }
      await sleep(clock, catchUpPollIntervalMs)
    }
    return replica.propose({ epoch: region.epoch, body: { type: 'change-peers', changes } })
  }

  async #halfSplitKeys(region: Region): Promise<readonly Uint8Array[]> {
    const snapshot = this.#deps.store.engine.snapshot()
    try {
      const key = await findMiddleKey(snapshot, region, () => this.#yieldToEventLoop())
      return key === undefined ? [] : [key]
    } finally {
      snapshot.release()
    }
  }

  /**
   * Splits a region that this store leads. `region` is the caller's copy of its metadata, and `keys` are split keys in
   * any order. Returns the resulting regions in key order.
   * @throws RegionError or RAFTSTORE_SPLIT if nothing was split; WriteOutcomeUnknownError; errors from PD
   */
  async split(region: Region, keys: readonly Uint8Array[]): Promise<readonly Region[]> {
    const replica = this.#deps.store.replicas.get(region.id)
    if (replica === undefined) throw new RegionNotFoundError(region.id)
    this.#checkSplitKeySizes(keys)
    for (const key of keys) {
      const isInside = keyInRange(key, region.startKey, region.endKey) && !equalBytes(key, region.startKey)
      if (!isInside) throw new KeyNotInRegionError(key, region)
    }
    if (this.#inFlightSplits.has(region.id)) throw new ServerIsBusyError(`region ${region.id} is being split`)
    const sortedKeys = [...keys].sort(compareBytes)
    return this.#split(
      replica,
      region,
      sortedKeys.filter((key, index) => index === 0 || !equalBytes(key, sortedKeys[index - 1]!)),
    )
  }

  #checkSplitKeySizes(keys: readonly Uint8Array[]): void {
    const { maxSplitKeyBytes: limit = Number.POSITIVE_INFINITY } = this.#options
    for (const { length } of keys) {
      if (length > limit)
        throw new RaftstoreError('RAFTSTORE_SPLIT', `a split key has ${length} bytes, but the limit is ${limit}`)
    }
  }

  async #split(replica: Replica, region: Region, keys: readonly Uint8Array[]): Promise<readonly Region[]> {
    if (keys.length === 0 || this.#inFlightSplits.has(region.id)) return [region]
    const { store, placementDriver } = this.#deps
    if (this.#isClosed) throw new StoreStoppedError(store.storeId)
    // Closing must not wait for PD, which may be unreachable.
    const closed = new Promise<never>((_, reject) => {
      this.#inFlightSplits.set(region.id, () => reject(new StoreStoppedError(store.storeId)))
    })
    try {
      const ids = await Promise.race([placementDriver.askSplit(region, keys.length), closed])
      const splitRequests = keys.map((splitKey, index) => ({ splitKey, ...ids[index]! }))
      await replica.propose({
        epoch: region.epoch,
        body: { type: 'split', requests: splitRequests, rightDerive: true },
      })
      const { created, derived } = splitRegion(region, splitRequests, true)
      return [...created, derived]
    } finally {
      this.#inFlightSplits.delete(region.id)
    }
  }

  // Load-based splitting.

  #scheduleLoadCheck(splitter: LoadSplitter<Replica>): void {
    this.#loadTimer = this.#deps.clock.after(loadCheckIntervalMs, () => {
      this.#scheduleLoadCheck(splitter)
      const { splits, busy } = splitter.check(this.#deps.store.replicas.values())
      for (const { region } of busy) this.#scheduleImmediateHeartbeat(region)
      for (const split of splits)
        this.#splitByLoad(split).catch((error: Error) => this.#reportError(error, split.replica.regionId))
    })
  }

  async #splitByLoad({ replica, position, accepts }: LoadSplit<Replica>): Promise<void> {
    const { region } = replica
    const key = await findSplitKeyFrom(this.#deps.store.engine, region, position)
    if (key !== undefined && accepts(key)) await this.#split(replica, region, [key])
  }

  // Split check.

  #scheduleSplitCheck(): void {
    this.#splitTimer = this.#deps.clock.after(this.#options.splitCheckIntervalMs, () => {
      this.#splitCheck = this.#checkSizes().then(() => {
        if (!this.#isClosed) this.#scheduleSplitCheck()
      })
    })
  }

  async #checkSizes(): Promise<void> {
    const { splitCheckDiffBytes: diffBytes, split } = this.#options
    this.#countingBudgetBytes = Math.min(this.#countingBudgetBytes + diffBytes, split.maxBytes)
    const limits = { diffBytes, ...split }
    let measuredCount = 0
    for (const replica of [...this.#deps.store.replicas.values()]) {
      if (this.#isClosed || !replica.isLeader) continue
      const needsScan = this.#takeCountingBudget(replica) || this.#stats.needsScan(replica, limits)
      if (needsScan === false) continue
      // If the region has no valid size measurement, count the writes since the replica was opened. Earlier writes
      // can be ignored, because a previous leader would have split the region if they had made it too large.
      const hasChanged = needsScan ?? (replica.traffic.bytesAdded >= diffBytes || replica.traffic.keysDeleted > 0)
      try {
        if (hasChanged || (await this.#estimateSize(replica)) >= split.maxBytes) await this.#checkSize(replica)
      } catch (error) {
        this.#reportError(error as Error, replica.regionId)
      }
      if (++measuredCount % regionsPerYield === 0) await this.#yieldToEventLoop()
    }
  }

  /**
   * True if the region has only an estimate, and may be scanned now to count its keys. On average, a split check reads
   * at most `splitCheckDiffBytes` for this purpose.
   */
  #takeCountingBudget(replica: Replica): boolean {
    const sizeBytes = this.#stats.uncountedBytes(replica)
    if (sizeBytes === undefined || sizeBytes > this.#countingBudgetBytes) return false
    this.#countingBudgetBytes -= sizeBytes
    return true
  }

  /**
   * Estimates a region's size without reading its data. Soon after a restart a store leads thousands of regions, and
   * scanning them all would take hours.
   */
  async #estimateSize(replica: Replica): Promise<number> {
    const { region } = replica
    const { bytesAdded, keysAdded, keysDeleted } = replica.traffic
    const sizeBytes = await estimateSizeBytes(this.#deps.store.engine, region)
    if (replica.region.epoch.version !== region.epoch.version) return 0
    this.#stats.recordSize(replica, { sizeBytes, entryCount: 0, keyCount: 0 }, { bytesAdded, keysAdded, keysDeleted })
    return sizeBytes
  }

  async #checkSize(replica: Replica): Promise<void> {
    const { store } = this.#deps
    const { bytesAdded, keysAdded, keysDeleted } = replica.traffic
    const snapshot = store.engine.snapshot()
    try {
      const { region } = replica
      const scan = await scanForSplit(snapshot, region, this.#options.split, () => this.#yieldToEventLoop())
      // A region that was split or merged during the scan has to be measured again.
      if (replica.region.epoch.version !== region.epoch.version) return
      this.#stats.recordSize(replica, scan, { bytesAdded, keysAdded, keysDeleted })
      if (scan.splitKeys.length === 0 || !replica.isLeader) return
      const regions = await this.#split(replica, region, scan.splitKeys)
      if (regions.length === scan.parts.length)
        this.#recordSplitSizes(regions, scan.parts, replica.traffic.bytesAdded - bytesAdded)
    } finally {
      snapshot.release()
    }
  }

  /**
   * Gives the regions of a split the sizes that its scan found, so that they need no scan of their own. Any of them may
   * have received the `bytesSinceScan`.
   */
  #recordSplitSizes(regions: readonly Region[], parts: readonly MeasuredSize[], bytesSinceScan: number): void {
    const { maxBytes, maxKeys } = this.#options.split
    for (const [index, { id, epoch }] of regions.entries()) {
      const replica = this.#deps.store.replicas.get(id)
      const part = parts[index]!
      // A region that may still be too large stays unmeasured, so that the next check looks at it.
      if (replica?.region.epoch.version !== epoch.version) continue
      if (part.sizeBytes + bytesSinceScan >= maxBytes || part.keyCount >= maxKeys) continue
      const { bytesAdded, keysAdded, keysDeleted } = replica.traffic
      this.#stats.recordSize(replica, part, { bytesAdded: bytesAdded - bytesSinceScan, keysAdded, keysDeleted })
    }
  }

  /** Lets other work on the event loop run. */
  #yieldToEventLoop(): Promise<void> {
    return new Promise((resolve) => this.#deps.clock.after(0, resolve))
  }
}

function toConfChange({ type, peer }: PeerChange): PeerConfChange {
  switch (type) {
    case 'add-voter':
      return { type: 'add-node', peer: { ...peer, role: 'voter' } }
    case 'add-learner':
      return { type: 'add-learner-node', peer: { ...peer, role: 'learner' } }
    case 'remove':
      return { type: 'remove-node', peer }
  }
}
