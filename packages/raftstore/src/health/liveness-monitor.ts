import type { Clock, StoreId, Timer } from '@stratakv/core'
import type { LivenessReport, PeerMessage, PeerTransport } from '../peer-message.ts'
import type { ReplicaTable } from '../store/replica-table.ts'
import { type FailureDetector, isSuspected, type Liveness, ticksPerTimeout } from './failure-detector.ts'
import type { StoreHealth } from './store-health.ts'

export interface LivenessMonitorDeps {
  readonly clock: Clock
  readonly detector: FailureDetector
  readonly health: Pick<StoreHealth, 'state'>
  readonly replicas: Pick<ReplicaTable, 'storeIds'>
  readonly transport: Pick<PeerTransport, 'sendLiveness'>
  /** Called when a region's leader may have failed, or its quorum may have become available. */
  readonly onChange: () => void
  /** Called when a store, which may be this one, becomes suspected or stops being so. */
  readonly onSuspicionChange: (storeId: StoreId, liveness: Liveness) => void
}

/** Runs a store's `FailureDetector`. It bypasses the poll rounds, which a stalled disk can suspend. */
export class LivenessMonitor {
  readonly #deps: LivenessMonitorDeps
  readonly #tickMs: number
  #suspected: ReadonlySet<StoreId> = new Set()
  #verdicts = ''
  #timer: Timer | undefined

  constructor(deps: LivenessMonitorDeps, failureTimeoutMs: number) {
    this.#deps = deps
    this.#tickMs = failureTimeoutMs / ticksPerTimeout
  }

  start(): void {
    const { clock, detector, replicas } = this.#deps
    this.#timer = clock.after(this.#tickMs, () => {
      this.start()
      detector.tick(replicas.storeIds)
      this.report()
    })
  }

  /** Sends this store's state to the others now. */
  report(): void {
    const { detector, health, transport } = this.#deps
    for (const report of detector.report(health.state)) transport.sendLiveness(report)
    this.#notify()
  }

  onReport(report: LivenessReport): void {
    if (this.#deps.detector.onReport(report)) this.#notify()
  }

  onMessage({ from, status }: PeerMessage): void {
    const { detector } = this.#deps
    detector.onMessage(from.storeId)
    if (status !== undefined && status.leaseMs === undefined) detector.onLegacyMessage(from.storeId)
  }

  /** For how long the store has been neither disconnected nor suspected. */
  reachableMs(storeId: StoreId): number {
    return this.#deps.detector.reachableTicks(storeId) * this.#tickMs
  }

  close(): void {
    this.#timer?.cancel()
  }

  #notify(): void {
    const { detector, replicas, onChange, onSuspicionChange } = this.#deps
    const { verdicts } = detector
    if (verdicts === this.#verdicts) return
    this.#verdicts = verdicts

    const previous = this.#suspected
    this.#suspected = new Set([...replicas.storeIds].filter((id) => detector.suspects(id)))
    for (const id of replicas.storeIds) {
      const liveness = detector.livenessOf(id)
      if (isSuspected(liveness) !== previous.has(id)) onSuspicionChange(id, liveness)
    }
    onChange()
  }
}
