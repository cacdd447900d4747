import { type Clock, type Instant, MiB } from '@stratakv/core'
import type { ApplyDelegate } from '../apply/apply-entry.ts'
import { maxApplyLagMs } from '../replica/apply-lag.ts'
import type { Replica } from '../replica/replica.ts'
import type { StoreBacklog } from '../replica/replica-options.ts'
import type { ApplyLoop } from './apply-loop.ts'
import type { LogGcDriver } from './log-gc-driver.ts'
import type { ReplicaTable } from './replica-table.ts'

export interface ApplyBacklogDeps {
  readonly clock: Clock
  readonly replicas: ReplicaTable
  readonly applyLoop: Pick<ApplyLoop, 'delayMs'>
  readonly logGc: Pick<LogGcDriver, 'options'>
}

/** Unapplied entries are held in memory, so their total has a limit even on a large disk. */
const maxTotalBytes = MiB(256)

/** Tracks the entries that a store has yet to apply, and limits them to half of what its Raft logs may hold. */
export class ApplyBacklog implements StoreBacklog {
  readonly #deps: ApplyBacklogDeps
  readonly #electionTimeoutMs: number
  #openedAt: Instant = 0
  /** The replicas that were opened at startup, and have not caught up since. */
  #catchingUp: Replica[] = []
  /** Each backlogged region's share of the total; Infinity while the total is within its limit. */
  #shareBytes = Number.POSITIVE_INFINITY
  /** As of the last update. It spares a healthy store a search for each region. */
  #isAnyStuck = false

  constructor(deps: ApplyBacklogDeps, electionTimeoutMs: number) {
    this.#deps = deps
    this.#electionTimeoutMs = electionTimeoutMs
  }

  /** Must be called when the replicas have been loaded. */
  start(): void {
    this.#openedAt = this.#deps.clock.now()
    this.#catchingUp = [...this.#deps.replicas.values()]
  }

  isStuck(target: ApplyDelegate): boolean {
    return this.#isAnyStuck && this.#deps.applyLoop.delayMs(target) > this.#electionTimeoutMs
  }

  /** True if entries wait so long to be applied that a new leader on this store could not serve reads. */
  get isLong(): boolean {
    return this.#deps.applyLoop.delayMs() > maxApplyLagMs
  }

  get maxRegionBytes(): number {
    return Math.min(this.#shareBytes, this.#deps.logGc.options.maxBytes / 2)
  }

  /** True once every replica that was opened at startup has heard from a leader, and has applied what it missed. */
  hasCaughtUp(): boolean {
    this.#catchingUp = this.#catchingUp.filter((replica) => replica.stopped === undefined && replica.isBehind)
    return this.#catchingUp.length === 0
  }

  /**
   * True from the start until every replica has applied what it missed. A replica that hears from no leader has nothing
   * to catch up with. (TiKV 7.5: `busy_on_apply`, for tikv/tikv#15874.)
   */
  isCatchingUp(): boolean {
    if (this.hasCaughtUp()) return false
    const isStarting = this.#deps.clock.now() - this.#openedAt < this.#electionTimeoutMs
    return isStarting || this.#catchingUp.some(({ peerTracker }) => peerTracker.hasLiveLeader(this.#electionTimeoutMs))
  }

  /** Call it periodically. */
  update(): void {
    const { replicas, logGc, applyLoop } = this.#deps
    this.#isAnyStuck = applyLoop.delayMs() > this.#electionTimeoutMs

    let totalBytes = 0
    let regionCount = 0
    for (const { log, progress } of replicas.values()) {
      const bytes = log.bytesBetween(progress.applied.index, log.lastIndex())
      totalBytes += bytes
      if (bytes > 0) regionCount++
    }

    const limitBytes = Math.min(maxTotalBytes, logGc.options.maxStoreBytes / 2)
    // The shares start to apply early, because the regions that are below theirs keep growing.
    this.#shareBytes = totalBytes > limitBytes / 2 ? limitBytes / 2 / regionCount : Number.POSITIVE_INFINITY
  }
}
