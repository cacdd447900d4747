import { type Clock, type Instant, type KeyChange, KiB, type KvEngine, type Random, sleep } from '@stratakv/core'
import type { ApplyRatePolicy, WriteRateLimiter } from '@stratakv/flow-control/internal'
import type { DiskSpaceGuard } from '../disk-space-guard.ts'
import { probeKey } from '../keys.ts'
import type { SnapshotWriter } from '../snapshot/apply-snapshot.ts'
import type { SnapshotsInFlight } from '../snapshot/snapshots-in-flight.ts'
import type { ApplyPacer } from '../store/apply-loop.ts'
import type { RaftStoreDeps } from '../store/raft-store-options.ts'
import type { ReplicaTable } from '../store/replica-table.ts'
import { type DiskSample, sampleIntervalMs } from './disk-sample.ts'
import { type ReplicationBacklog, type ReplicationLimits, ReplicationPolicy } from './replication-policy.ts'

export interface ReplicationFlowDeps extends Pick<RaftStoreDeps, 'applyRate'> {
  readonly clock: Clock
  readonly random: Random
  readonly engine: KvEngine
  readonly replicas: ReplicaTable
  readonly diskSpace: Pick<DiskSpaceGuard, 'isLow'>
  readonly snapshotsInFlight: Pick<SnapshotsInFlight, 'hasIncoming'>
  readonly onFailed: (error: Error) => void
}

export interface ReplicationFlowOptions {
  readonly electionTimeoutMs: number
  /** The size limit of a region's log. Windows and probes stay well below it. */
  readonly maxLogBytes: number
}

const averagedObservations = 8
const minWindowBytes = KiB(256)

/**
 * Runs the flow control of replication for a store: it passes the samples of its disk to the policies, and holds
 * their decisions. Replicas send `limits` to their leaders, and the apply loop and snapshots keep to `waitMs`.
 */
export class ReplicationFlow implements ApplyPacer, SnapshotWriter {
  readonly #deps: ReplicationFlowDeps
  readonly #options: ReplicationFlowOptions
  readonly #policy: ReplicationPolicy
  readonly #ratePolicy: ApplyRatePolicy | undefined
  readonly #limiter: Pick<WriteRateLimiter, 'bytesPerSecond' | 'waitMs' | 'consume'>
  #isEnabled = true
  #limits: ReplicationLimits | undefined
  #lagMs = 0
  /** These two cover the time since the last observation. */
  #appliedBytes = 0
  #wasLimitReached = false
  #isCompacting = false
  /** A moving average of `engineLatencyMs`, less the wait for the event loop. Negative if the CPU is the bottleneck. */
  #engineWaitMs = 0
  #snapshotBatch: { readonly bytes: number; readonly startedAt: Instant } | undefined
  #probe: Promise<void> | undefined

  constructor(deps: ReplicationFlowDeps, options: ReplicationFlowOptions) {
    this.#deps = deps
    this.#options = options
    this.#policy = new ReplicationPolicy({ minWindowBytes: Math.min(minWindowBytes, options.maxLogBytes / 32) })
    this.#ratePolicy = deps.applyRate?.policy
    this.#limiter = deps.applyRate?.limiter ?? { bytesPerSecond: Number.POSITIVE_INFINITY, waitMs: 0, consume() {} }
  }

  /** `storage.flow-control.enable`. A change takes effect with the next observation. */
  setEnabled(isEnabled: boolean): void {
    this.#isEnabled = isEnabled
  }

  /** Set while the store is overloaded. */
  get limits(): ReplicationLimits | undefined {
    return this.#limits
  }

  /** An overloaded store takes one snapshot at a time. */
  get defersSnapshots(): boolean {
    return this.#limits !== undefined && this.#deps.snapshotsInFlight.hasIncoming
  }

  /** How far the limits have left the slowest replica behind its leader; 0 without limits. */
  get lagMs(): number {
    return this.#limits === undefined ? 0 : this.#lagMs
  }

  /** True if the engine had memtables to flush or files to compact at the last observation. */
  get isCompacting(): boolean {
    return this.#isCompacting
  }

  /** The age of the snapshot batch in flight; 0 if there is none. */
  get snapshotDelayMs(): number {
    return this.#snapshotBatch === undefined ? 0 : this.#deps.clock.now() - this.#snapshotBatch.startedAt
  }

  /** The next observation may raise the rate, so no wait goes beyond it. */
  get waitMs(): number {
    return Math.min(Math.ceil(this.#limiter.waitMs), sampleIntervalMs)
  }

  charge(bytes: number): void {
    if (this.#limiter.bytesPerSecond === Number.POSITIVE_INFINITY) return
    this.#limiter.consume(bytes)
    this.#wasLimitReached ||= this.waitMs > 0
  }

  onApplied(bytes: number): void {
    this.#appliedBytes += bytes
  }

  /** The entries of other regions wait for a batch. */
  get snapshotBatchBytes(): number {
    return this.#limits === undefined ? Number.POSITIVE_INFINITY : minWindowBytes
  }

  async writeSnapshotBatch(batch: readonly KeyChange[], bytes: number): Promise<void> {
    const { clock, engine } = this.#deps
    this.#snapshotBatch = { bytes, startedAt: clock.now() }
    try {
      // The batch waits for the limiter, but no longer than twice its size takes at the current rate. Entries share the
      // limiter, and could otherwise keep it waiting for ever.
      this.charge(bytes)
      for (let leftBytes = 2 * bytes; leftBytes > 0 && this.waitMs > 0;) {
        const { waitMs } = this
        await sleep(clock, waitMs)
        leftBytes -= (this.#limiter.bytesPerSecond * waitMs) / 1000
      }
      await engine.write(batch, { sync: false })
      this.onApplied(bytes)
    } finally {
      this.#snapshotBatch = undefined
    }
  }

  /** Lifts the limits at once, and resolves when no probe is in flight. */
  async close(): Promise<void> {
    this.#limiter.bytesPerSecond = Number.POSITIVE_INFINITY
    await this.#probe
  }

  observe(sample: DiskSample): void {
    const { diskSpace, snapshotsInFlight } = this.#deps
    const { now } = sample
    const engineWaitMs = sample.engineLatencyMs - sample.loopWaitMs
    this.#engineWaitMs += (engineWaitMs - this.#engineWaitMs) / averagedObservations
    // A wait to be applied starts an overload only if the engine is slower than the event loop explains. A store that is
    // short of CPU would fall further behind with windows, which cost round trips.
    const applyDelayMs = this.#limits !== undefined || this.#engineWaitMs > 0 ? sample.applyDelayMs : 0

    const limits = this.#policy.observe({
      now,
      appliedBytes: this.#appliedBytes,
      delayMs: Math.max(sample.logDelayMs, applyDelayMs, this.snapshotDelayMs),
      backlog: () => this.#measureBacklog(),
    })
    this.#limits = this.#isEnabled ? limits : undefined
    this.#observeEngine(now)
    this.#appliedBytes = 0
    this.#wasLimitReached = false

    const probeBytes = Math.min(this.#policy.probeBytes, this.#options.maxLogBytes / 8)
    if (probeBytes > 0 && this.#isEnabled && !diskSpace.isLow && !snapshotsInFlight.hasIncoming)
      this.#probe ??= this.#runProbe(probeBytes).catch(this.#deps.onFailed)
  }

  #observeEngine(now: Instant): void {
    const factors = this.#deps.engine.flowControlFactors
    const isIdle =
      this.#appliedBytes === 0 && !this.#isCompacting && this.#limiter.bytesPerSecond === Number.POSITIVE_INFINITY
    if (factors === undefined || isIdle) return
    const backlogs = factors.backlogs()
    if (backlogs.length === 0) return

    this.#isCompacting = backlogs.some((backlog) => backlog.immutableMemtables + backlog.pendingCompactionBytes > 0)
    if (this.#ratePolicy === undefined) return
    const bytesPerSecond = this.#ratePolicy.observe({
      now,
      backlogs,
      isDeletingRange: factors.rangeDeletionCount > 0,
      chargedBytes: this.#appliedBytes,
      wasLimitReached: this.#wasLimitReached || this.waitMs > 0,
    })
    this.#limiter.bytesPerSecond = this.#isEnabled ? bytesPerSecond : Number.POSITIVE_INFINITY
  }

  #measureBacklog(): ReplicationBacklog {
    const regionBytes = this.#snapshotBatch === undefined ? [] : [this.#snapshotBatch.bytes]
    let isBehind = false
    this.#lagMs = 0
    for (const replica of this.#deps.replicas.values()) {
      const { log, progress, peerTracker, region } = replica
      if (region.peers.length === 1 || !peerTracker.hasLiveLeader(this.#options.electionTimeoutMs)) continue
      const bytes = log.bytesBetween(progress.applied.index, log.lastIndex())
      if (bytes > 0) regionBytes.push(bytes)
      if (replica.isLeader || replica.status.state === 'current') continue
      isBehind = true
      this.#lagMs = Math.max(this.#lagMs, replica.status.lagMs)
    }
    return { regionBytes, isBehind }
  }

  async #runProbe(bytes: number): Promise<void> {
    const { clock, random, engine } = this.#deps
    const value = incompressibleBytes(bytes, random)
    const startedAt = clock.now()
    await engine.write(
      [
        { type: 'put', cf: 'raft', key: probeKey, value },
        { type: 'delete', cf: 'raft', key: probeKey },
      ],
      { sync: true },
    )
    this.#policy.onProbe(value.length, clock.now() - startedAt)
    this.#probe = undefined
  }
}

function incompressibleBytes(size: number, random: Random): Uint8Array {
  const words = new Uint32Array(Math.ceil(size / 4))
  for (let index = 0; index < words.length; index++) words[index] = random.uint32()
  return new Uint8Array(words.buffer)
}
