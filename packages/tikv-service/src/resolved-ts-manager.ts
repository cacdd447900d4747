import {
  AbandonedLockResolver,
  type AbandonedLockResolverDeps,
  ResolvedTimestamps,
  type SafeTimestamps,
} from '@stratakv/change-feed'
import {
  type Clock,
  type Gauge,
  type Logger,
  type MethodBinding,
  MiB,
  type PlacementDriver,
  physicalMs,
  type Rpc,
  type StoreId,
  type Telemetry,
  type Timer,
  type Timestamp,
} from '@stratakv/core'
import type { RaftKv, RaftStore } from '@stratakv/raftstore'
import type { Storage } from '@stratakv/storage'
import { CheckLeaderClient } from './check-leader-client.ts'
import { checkLeaderService } from './check-leader-service.ts'
import { ResolvedTsReporter } from './resolved-ts-reporter.ts'
import { writesInFlight } from './writes-in-flight.ts'

/** The components and settings that a {@link ResolvedTsManager} uses. The caller owns the components. */
export interface ResolvedTsManagerDeps {
  readonly store: RaftStore
  readonly kv: RaftKv
  readonly storage: Storage
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly logger: Logger
  readonly placementDriver: PlacementDriver
  /** If `undefined`, this is the only store. */
  readonly rpc: Rpc | undefined
  /** `resolved-ts.enable`. If false, stale reads are rejected, and locks are tracked only after `trackRegions`. */
  readonly isEnabled: boolean
  /** Time between two advances of the resolved timestamps. */
  readonly advanceIntervalMs: number
  /** Interval at which the minimum resolved timestamp is reported to PD. 0 disables reporting. */
  readonly reportIntervalMs: number
  readonly storeId: StoreId
  readonly resolveLocks: AbandonedLockResolverDeps['resolveLocks']
}

/** Memory limit for tracking locks, enough for about half a million locked keys. */
const maxLockBytes = MiB(64)

/**
 * Periodically advances a store's resolved timestamps and sends them to the other replicas of the regions that it
 * leads.
 */
export class ResolvedTsManager {
  readonly timestamps: ResolvedTimestamps
  /** The safe timestamps for stale reads. All are 0 when `resolved-ts.enable` is false. */
  readonly safeTimestamps: Pick<SafeTimestamps, 'getSafeTs' | 'update'>
  /** RPC methods: `CheckLeader` and `GetStoreSafeTS`. */
  readonly methods: readonly MethodBinding[]
  readonly #deps: ResolvedTsManagerDeps
  readonly #checkLeaderClient: CheckLeaderClient
  readonly #reporter: ResolvedTsReporter
  /** `lowest` is TiKV's `min_resolved_ts`; `unknown` is its `zero_resolved_ts`, a count of regions. */
  readonly #metrics: Readonly<Record<'lowest' | 'lag' | 'unknown' | 'lockBytes', Gauge>>
  #lockResolver: AbandonedLockResolver | undefined
  #timer: Timer | undefined
  /** Unix ms. Set while some region that this store leads has no resolved timestamp after each round. */
  #unknownSinceMs: number | undefined
  #isClosed = false

  constructor(deps: ResolvedTsManagerDeps) {
    const { store, kv, storage, clock, placementDriver, logger, telemetry } = deps
    this.#deps = deps
    this.#checkLeaderClient = new CheckLeaderClient(deps)
    this.timestamps = new ResolvedTimestamps(
      {
        clock,
        placementDriver,
        leaders: {
          view: (id) => {
            const view = store.replicaView(id)
            if (view === undefined || view.leadership === 'no') return undefined
            const { region, term, appliedIndex, leadership } = view
            return { region, term, appliedIndex, isLeadershipConfirmed: leadership === 'confirmed' }
          },
          snapshot: (id) => kv.localSnapshot(id),
          awaitApplied: () => store.awaitApplied(),
          confirm: (views) => this.#checkLeaderClient.confirm(views),
        },
        writes: writesInFlight(storage),
        onError: (error, regionId) =>
          logger.warn('failed to scan the locks of a region', { regionId, error: String(error) }),
      },
      { maxLockBytes },
    )

    this.safeTimestamps = deps.isEnabled ? this.timestamps.safeTimestamps : { getSafeTs: () => 0n, update() {} }
    this.#reporter = new ResolvedTsReporter(
      { ...deps, safeTimestamps: this.safeTimestamps },
      { intervalMs: deps.reportIntervalMs },
    )
    this.methods = checkLeaderService({ store, safeTimestamps: this.safeTimestamps })

    const gauge = (name: string, help: string) => telemetry.gauge({ name: `tikv_resolved_ts_${name}`, help })
    this.#metrics = {
      lowest: gauge('min_resolved_ts', 'Minimum resolved timestamp of the regions that this store leads.'),
      lag: gauge('min_resolved_ts_gap_millis', 'Lag of the minimum resolved timestamp, in milliseconds.'),
      unknown: gauge('zero_resolved_ts', 'Number of regions led by this store that have no resolved timestamp yet.'),
      lockBytes: gauge('lock_heap_bytes', 'Memory used for tracking locks, in bytes.'),
    }
  }

  /** The minimum resolved timestamp of the regions that this store leads; 0 if none is known. */
  get minResolvedTs(): Timestamp {
    let minResolvedTs = 0n
    for (const { resolvedTs } of this.timestamps.states()) {
      if (minResolvedTs === 0n || resolvedTs < minResolvedTs) minResolvedTs = resolvedTs
    }
    return minResolvedTs
  }

  /** The age of {@link ResolvedTsManager.minResolvedTs}, or for how long some region has had none, in ms. */
  get lagMs(): number {
    const { minResolvedTs } = this
    const nowMs = this.#deps.clock.unixMs()
    return (
      nowMs - Math.min(nowMs, this.#unknownSinceMs ?? nowMs, minResolvedTs === 0n ? nowMs : physicalMs(minResolvedTs))
    )
  }

  /** Starts tracking the regions. Does nothing when `resolved-ts.enable` is false. */
  start(): void {
    if (!this.#deps.isEnabled) return
    this.trackRegions()
    this.#reporter.start()
  }

  /** Starts tracking locks and advancing timestamps. CDC needs this regardless of `resolved-ts.enable`. Idempotent. */
  trackRegions(): void {
    if (this.#lockResolver !== undefined || this.#isClosed) return
    this.#lockResolver = new AbandonedLockResolver({ ...this.#deps, timestamps: this.timestamps })
    this.#deps.store.observe(this.timestamps)
    void this.#run()
  }

  /** Stops all background work. Idempotent. */
  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#lockResolver?.close()
    this.#reporter.close()
    this.timestamps.close()
  }

  async #run(): Promise<void> {
    const { clock, advanceIntervalMs, store } = this.#deps
    try {
      await this.timestamps.advance()
    } catch {
      // PD is unreachable, which is logged elsewhere. Resolved timestamps stall until it is back.
    }
    if (this.#isClosed || store.failure !== undefined) return
    const states = [...this.timestamps.states()]
    this.#updateMetrics(states.length)
    this.timestamps.safeTimestamps.retainRegions((id) => store.view(id) !== undefined)
    this.#timer = clock.after(advanceIntervalMs, () => void this.#run())
    // Not awaited, so that slow stores do not delay the next round.
    void this.#checkLeaderClient.broadcastSafeTs(states.filter(({ region }) => region.peers.length > 1))
  }

  #updateMetrics(resolvedRegionCount: number): void {
    const { lowest: minResolvedTs, lag, unknown, lockBytes } = this.#metrics
    const lowestTs = this.minResolvedTs
    minResolvedTs.set(Number(lowestTs))
    lag.set(lowestTs === 0n ? 0 : Math.max(0, this.#deps.clock.unixMs() - physicalMs(lowestTs)))
    const unknownCount = this.timestamps.leaderCount - resolvedRegionCount
    unknown.set(unknownCount)
    this.#unknownSinceMs = unknownCount === 0 ? undefined : (this.#unknownSinceMs ?? this.#deps.clock.unixMs())
    lockBytes.set(this.timestamps.lockBytes)
  }
}
