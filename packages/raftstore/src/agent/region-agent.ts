import {
  type Clock,
  checkArgument,
  compareBytes,
  equalBytes,
  is,
  KeyNotInRegionError,
  keyInRange,
  type PeerChange,
  type PeerId,
  type PlacementDriver,
  type Region,
  RegionError,
  type RegionHeartbeat,
  type RegionHeartbeats,
  type RegionId,
  RegionNotFoundError,
  type RegionOperator,
  type RegionOrder,
  ServerIsBusyError,
  StoreStoppedError,
  sleep,
  type Timer,
} from '@stratakv/core'
import { changePeers, PeerChangeError } from '../apply/change-peers.ts'
import { MergeError } from '../apply/merge-region.ts'
import { SplitError, splitRegion } from '../apply/split-region.ts'
import type { PeerConfChange } from '../command/region-command.ts'
import { isMajority, isSoleVoter } from '../region-voters.ts'
import type { Replica } from '../replica/replica.ts'
import { isCloseBehind } from '../store/leader-handover.ts'
import { type RaftStore, raftStoreCheck } from '../store/raft-store.ts'
import { RegionFigures } from './region-figures.ts'
import {
  estimateSizeBytes,
  middleKey,
  type SplitScanOptions,
  scanForSplit,
  splitScanOptionsCheck,
} from './split-scan.ts'
import { StalePeers, type StalePeersOptions, stalePeersOptionsCheck } from './stale-peers.ts'

export interface RegionAgentDeps {
  readonly store: RaftStore
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
  /** Called when a heartbeat, an operator step or a split fails. The next heartbeat, operator or check retries it. */
  readonly onError?: (error: Error, regionId: RegionId | undefined) => void
}

export interface RegionAgentOptions {
  /** `raftstore.pd-heartbeat-tick-interval`. */
  readonly heartbeatMs: number
  /** `raftstore.max-peer-down-duration`. */
  readonly peerDownMs: number
  /** `raftstore.split-region-check-tick-interval`. */
  readonly splitCheckMs: number
  /**
   * `raftstore.region-split-check-diff`: a region is not checked again until this many bytes have been written to it.
   */
  readonly splitCheckDiffBytes: number
  readonly split: SplitScanOptions
  readonly stalePeers: StalePeersOptions
}

/**
 * Region heartbeats are spread over the interval in slices. These bound the number of slices and the regions per slice.
 */
const maxHeartbeatSlices = 100
const minHeartbeatSlice = 50
/** A new PD leader receives the heartbeats of all regions within this time, instead of a full heartbeat interval. */
const renewedHeartbeatMs = 1000
/** Maximum time to wait for a peer to catch up. PD resends an operator step after two seconds. */
const maxCatchUpMs = 1500
const catchUpLookMs = 10
/** A voter counts for the quorum after a conf change if it has responded within this time. */
const responsiveMs = 5000

const regionAgentDepsCheck = is.object<RegionAgentDeps>({
  store: raftStoreCheck,
  placementDriver: is.implementing('PlacementDriver', 'openRegionHeartbeats'),
  clock: is.clock,
  onError: is.optional(is.function),
})
const regionAgentOptionsCheck = is.object<RegionAgentOptions>({
  heartbeatMs: is.nonNegative,
  peerDownMs: is.nonNegative,
  splitCheckMs: is.nonNegative,
  splitCheckDiffBytes: is.nonNegative,
  split: splitScanOptionsCheck,
  stalePeers: stalePeersOptionsCheck,
})

/**
 * Talks to PD on behalf of the regions that this store leads. It sends region heartbeats periodically and after every
 * change, executes operator steps, and splits regions that have grown too large.
 */
export class RegionAgent {
  readonly #deps: RegionAgentDeps
  readonly #options: RegionAgentOptions
  readonly #heartbeats: RegionHeartbeats
  readonly #unobserve: () => void
  readonly #figures = new RegionFigures()
  /** Regions with a heartbeat due in the next microtask. */
  readonly #changed = new Set<RegionId>()
  /** Splits in flight, each with a function that ends its wait for PD. */
  readonly #splitting = new Map<RegionId, () => void>()
  readonly #stalePeers: StalePeers
  #heartbeatTimer: Timer | undefined
  #splitTimer: Timer | undefined
  #isFlushDue = false
  #isClosed = false
  #splitCheck: Promise<void> = Promise.resolve()

  constructor(deps: RegionAgentDeps, options: RegionAgentOptions) {
    checkArgument('deps', deps, regionAgentDepsCheck)
    checkArgument('options', options, regionAgentOptionsCheck)
    this.#deps = deps
    this.#options = options
    const { store, placementDriver } = deps
    this.#heartbeats = placementDriver.openRegionHeartbeats(
      store.storeId,
      (operator) => this.#obey(operator),
      () => this.#armHeartbeat(renewedHeartbeatMs),
    )
    this.#unobserve = store.observe({
      onBeginLeading: (region) => this.#beginLeading(region),
      onRegionChange: ({ region }) => this.#tellSoon(region),
    })
    this.#stalePeers = new StalePeers(
      { ...deps, onError: (error, regionId) => this.#failed(error, regionId) },
      options.stalePeers,
    )
    this.#armHeartbeat()
    this.#armSplitCheck()
  }

  /** Sends a heartbeat for every region that this store leads. Resolves when each has been delivered or has failed. */
  async reportAll(): Promise<void> {
    // These would be reported twice.
    this.#changed.clear()
    await Promise.all([...this.#deps.store.replicas.values()].map((replica) => this.#tell(replica)))
  }

  /** Stops heartbeats, operator steps and checks. Resolves when the running split check has finished. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#unobserve()
    this.#heartbeats.close()
    this.#heartbeatTimer?.cancel()
    this.#splitTimer?.cancel()
    this.#stalePeers.close()
    for (const cancel of this.#splitting.values()) cancel()
    await this.#splitCheck
  }

  // Heartbeats.

  /** Reports all regions within `roundMs`, and then once per interval. Replaces the round in progress. */
  #armHeartbeat(roundMs = this.#options.heartbeatMs): void {
    this.#heartbeatTimer?.cancel()
    if (this.#isClosed) return
    const { replicas } = this.#deps.store
    const ids = [...replicas.values()].map(({ regionId }) => regionId)
    // Report a few regions at a time, so that the event loop is not blocked.
    const sliceCount = Math.min(maxHeartbeatSlices, Math.max(1, Math.ceil(ids.length / minHeartbeatSlice)))
    const tellSlice = (slice: number): void => {
      this.#heartbeatTimer = this.#deps.clock.after(roundMs / sliceCount, () => {
        for (let at = slice; at < ids.length; at += sliceCount) {
          const replica = replicas.get(ids[at]!)
          if (replica !== undefined) void this.#tell(replica)
        }
        if (slice + 1 < sliceCount) tellSlice(slice + 1)
        else this.#armHeartbeat()
      })
    }
    tellSlice(0)
  }

  #beginLeading(region: Region): void {
    const replica = this.#deps.store.replicas.get(region.id)
    if (replica !== undefined) this.#figures.beginLeading(replica)
    this.#tellSoon(region)
  }

  #tellSoon({ id }: Region): void {
    this.#changed.add(id)
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    queueMicrotask(() => {
      this.#isFlushDue = false
      for (const regionId of this.#changed) {
        const replica = this.#deps.store.replicas.get(regionId)
        if (replica !== undefined) void this.#tell(replica)
      }
      this.#changed.clear()
    })
  }

  /** Sends a region heartbeat if the replica is the leader. Never rejects, because most callers do not await it. */
  async #tell(replica: Replica): Promise<void> {
    if (!replica.isLeader || this.#isClosed) return
    try {
      await this.#heartbeats.report(this.#heartbeatOf(replica))
    } catch (error) {
      this.#failed(error as Error, replica.regionId)
    }
  }

  #heartbeatOf(replica: Replica): RegionHeartbeat {
    const { region, pendingPeers } = replica
    const downPeers = replica.downPeers(this.#options.peerDownMs)
    // PD advances an operator only when all peers are healthy, and regular heartbeats are a minute apart, so report a
    // recovery immediately.
    replica.members.watch([...pendingPeers, ...downPeers.map(({ peer }) => peer)], () => this.#tellSoon(region))
    return {
      region,
      leader: replica.meta,
      term: replica.term,
      ...this.#figures.take(replica, Math.floor(this.#deps.clock.unixMs() / 1000)),
      downPeers,
      pendingPeers,
    }
  }

  #failed(error: Error, regionId: RegionId | undefined): void {
    // These errors are expected: the leader has moved, the region is busy, or PD resent a step that is already done.
    const isRefusal =
      error instanceof RegionError ||
      error instanceof PeerChangeError ||
      error instanceof SplitError ||
      error instanceof MergeError
    if (!this.#isClosed && !isRefusal) this.#deps.onError?.(error, regionId)
  }

  // Operator steps.

  #obey({ regionId, epoch, targetPeer, order }: RegionOperator): void {
    const replica = this.#deps.store.replicas.get(regionId)
    if (this.#isClosed || replica === undefined || !replica.isLeader || replica.meta.id !== targetPeer.id) return
    const { region } = replica
    if (epoch.version !== region.epoch.version || epoch.confVer !== region.epoch.confVer) return
    this.#carryOut(replica, order).catch((error: Error) => this.#failed(error, regionId))
  }

  async #carryOut(replica: Replica, order: RegionOrder): Promise<void> {
    const { region } = replica
    switch (order.type) {
      case 'change-peer':
        return this.#changePeers(replica, [changeOf(order.change)])
      case 'change-peers':
        return this.#changePeers(replica, order.changes.map(changeOf))
      case 'transfer-leader':
        return this.#transferLeader(replica, order.peer.id)
      case 'split': {
        const keys = order.policy === 'use-keys' ? order.keys : await this.#middleOf(region)
        await this.#split(replica, replica.region, keys)
        return
      }
      case 'merge':
        return this.#deps.store.mergeInto(region.id, order.target)
    }
  }

  /** Proposes a conf change unless it would make the region unavailable. PD learns of a failed store later than the leader does. */
  async #changePeers(replica: Replica, changes: readonly PeerConfChange[]): Promise<void> {
    const { clock } = this.#deps
    const { region, meta, members } = replica
    const after = changePeers(region, changes)
    if (!after.peers.some(({ id, role }) => id === meta.id && role !== 'learner')) {
      throw new PeerChangeError(region, `peer ${meta.id} is the leader; transfer the leadership first`)
    }
    const startedAt = clock.now()
    // A sole voter may add a second one directly, which cannot respond before it exists.
    const isExempt = (id: PeerId) => isSoleVoter(region, meta) && !region.peers.some((peer) => peer.id === id)
    const hasQuorum = () =>
      isMajority(after, ({ id }) => isExempt(id) || members.isHealthy(id, startedAt - responsiveMs))
    if (!hasQuorum()) for (const { id } of members.others) replica.sleep.rouseMember(id)
    while (!hasQuorum()) {
      if (this.#isClosed || clock.now() >= startedAt + maxCatchUpMs) {
        throw new PeerChangeError(region, 'the responsive voters would not be a quorum after the change')
      }
      await sleep(clock, catchUpLookMs)
    }
    return replica.propose({ epoch: region.epoch, body: { type: 'change-peers', changes } })
  }

  /**
   * Transfers leadership once the target has caught up. Returns without a transfer on timeout; PD then resends the
   * step.
   */
  async #transferLeader(replica: Replica, to: PeerId): Promise<void> {
    const { clock } = this.#deps
    const deadline = clock.now() + maxCatchUpMs
    // The leader may not know that the target is back, because the region is hibernating or a message was lost.
    if (!isCloseBehind(replica, to)) replica.sleep.rouseMember(to)
    while (!isCloseBehind(replica, to)) {
      if (this.#isClosed || !replica.isLeader || clock.now() >= deadline) return
      await sleep(clock, catchUpLookMs)
    }
    return replica.transferLeader(to)
  }

  async #middleOf(region: Region): Promise<readonly Uint8Array[]> {
    const snapshot = this.#deps.store.engine.snapshot()
    try {
      const key = await middleKey(snapshot, region, () => this.#rest())
      return key === undefined ? [] : [key]
    } finally {
      snapshot.release()
    }
  }

  /**
   * Splits a region that this store leads. `region` is the caller's view of it, and `keys` are split keys in any order.
   * Returns the resulting regions in key order.
   * @throws RegionError if nothing was split; WriteOutcomeUnknownError; errors from PD
   */
  async split(region: Region, keys: readonly Uint8Array[]): Promise<readonly Region[]> {
    const replica = this.#deps.store.replicas.get(region.id)
    if (replica === undefined) throw new RegionNotFoundError(region.id)
    for (const key of keys) {
      const isInside = keyInRange(key, region.startKey, region.endKey) && !equalBytes(key, region.startKey)
      if (!isInside) throw new KeyNotInRegionError(key, region)
    }
    if (this.#splitting.has(region.id)) throw new ServerIsBusyError(`region ${region.id} is being split`)
    const ascending = [...keys].sort(compareBytes)
    return this.#split(
      replica,
      region,
      ascending.filter((key, at) => at === 0 || !equalBytes(key, ascending[at - 1]!)),
    )
  }

  async #split(replica: Replica, region: Region, keys: readonly Uint8Array[]): Promise<readonly Region[]> {
    if (keys.length === 0 || this.#splitting.has(region.id)) return [region]
    const { store, placementDriver } = this.#deps
    if (this.#isClosed) throw new StoreStoppedError(store.storeId)
    // Closing must not wait for PD, which may be unreachable.
    const closed = new Promise<never>((_, reject) => {
      this.#splitting.set(region.id, () => reject(new StoreStoppedError(store.storeId)))
    })
    try {
      const ids = await Promise.race([placementDriver.askSplit(region, keys.length), closed])
      const parts = keys.map((splitKey, at) => ({ splitKey, ...ids[at]! }))
      await replica.propose({ epoch: region.epoch, body: { type: 'split', parts, rightDerive: true } })
      const { created, derived } = splitRegion(region, parts, true)
      return [...created, derived]
    } finally {
      this.#splitting.delete(region.id)
    }
  }

  // Split check.

  #armSplitCheck(): void {
    this.#splitTimer = this.#deps.clock.after(this.#options.splitCheckMs, () => {
      this.#splitCheck = this.#checkSizes().then(() => {
        if (!this.#isClosed) this.#armSplitCheck()
      })
    })
  }

  async #checkSizes(): Promise<void> {
    for (const replica of [...this.#deps.store.replicas.values()]) {
      if (this.#isClosed || !replica.isLeader) continue
      const grownBytes = this.#figures.grownBytes(replica)
      // A previous leader would have split an oversized region, so only writes since the replica was opened count.
      const hasGrown = (grownBytes ?? replica.bytesWritten) >= this.#options.splitCheckDiffBytes
      if (grownBytes !== undefined && !hasGrown) continue
      try {
        if (hasGrown || (await this.#estimateSize(replica)) >= this.#options.split.maxBytes)
          await this.#checkSize(replica)
      } catch (error) {
        this.#failed(error as Error, replica.regionId)
      }
    }
  }

  /**
   * Estimates a region's size without reading its data. Soon after a restart a store leads thousands of regions, and
   * scanning them all would take hours.
   */
  async #estimateSize(replica: Replica): Promise<number> {
    const { region, bytesWritten } = replica
    const sizeBytes = await estimateSizeBytes(this.#deps.store.engine, region)
    if (replica.region.epoch.version !== region.epoch.version) return 0
    this.#figures.measured(replica, { sizeBytes, keyCount: 0 }, bytesWritten)
    return sizeBytes
  }

  async #checkSize(replica: Replica): Promise<void> {
    const { store } = this.#deps
    const atBytesWritten = replica.bytesWritten
    const snapshot = store.engine.snapshot()
    try {
      const { region } = replica
      const scan = await scanForSplit(snapshot, region, this.#options.split, () => this.#rest())
      // A region that was split or merged during the scan has to be measured again.
      if (replica.region.epoch.version !== region.epoch.version) return
      this.#figures.measured(replica, scan, atBytesWritten)
      if (scan.splitKeys.length > 0 && replica.isLeader) await this.#split(replica, region, scan.splitKeys)
    } finally {
      snapshot.release()
    }
  }

  /** Lets other work on the event loop run. */
  #rest(): Promise<void> {
    return new Promise((resolve) => this.#deps.clock.after(0, resolve))
  }
}

function changeOf({ type, peer }: PeerChange): PeerConfChange {
  switch (type) {
    case 'add-voter':
      return { type: 'add-node', peer: { ...peer, role: 'voter' } }
    case 'add-learner':
      return { type: 'add-learner-node', peer: { ...peer, role: 'learner' } }
    case 'remove':
      return { type: 'remove-node', peer }
  }
}
