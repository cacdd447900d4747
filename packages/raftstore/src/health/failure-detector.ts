import type { Region, StoreId } from '@stratakv/core'
import { formsQuorum } from '@stratakv/core/internal'
import type { LivenessReport } from '../peer-message.ts'
import type { StoreState } from './store-state.ts'

/** Each store sends this many liveness reports per failure timeout. */
export const ticksPerTimeout = 8
/** A store that has just been paused or cut off still receives reports that call it silent. They end within this time. */
const deafTicksToSuspect = 2

/**
 * What one store believes about another:
 * - `unknown`: it has sent no liveness report, or it runs version 0.2.0, which sends none.
 * - `silent`: nothing has arrived from it for the timeout, or for half as long if its connection has also broken.
 * - `deaf`: it reports that this store is silent.
 * - otherwise the state that it reports. In the states `silent`, `deaf` and `stalled` it is *suspected*.
 */
export type Liveness = 'unknown' | 'silent' | 'deaf' | StoreState

interface Link {
  report: LivenessReport | undefined
  isDisconnected: boolean
  silentTicks: number
  deafTicks: number
  /** Ticks since the store was last disconnected or suspected. */
  reachableTicks: number
}

export const isSuspected = (liveness: Liveness) =>
  liveness === 'silent' || liveness === 'deaf' || liveness === 'stalled'

/**
 * Decides which of the stores that share a region with this one have failed. It has no clock and does no I/O.
 *
 * Time is counted in ticks, and missed ticks are not made up for. So a store whose own event loop was blocked does not
 * suspect the others. A wrong verdict costs elections, and never safety, which rests on leases alone.
 */
export class FailureDetector {
  readonly #storeId: StoreId
  readonly #timeoutMs: number
  readonly #links = new Map<StoreId, Link>()
  #ownState: StoreState = 'normal'

  constructor(storeId: StoreId, timeoutMs: number) {
    this.#storeId = storeId
    this.#timeoutMs = timeoutMs
  }

  /**
   * Advances the time, by an eighth of the timeout or more.
   * @param storeIds the stores to monitor from now on. This store is skipped.
   */
  tick(storeIds: ReadonlySet<StoreId>): void {
    for (const id of this.#links.keys()) if (!storeIds.has(id)) this.#links.delete(id)
    for (const id of storeIds) {
      if (id === this.#storeId || this.#links.has(id)) continue
      this.#links.set(id, { report: undefined, isDisconnected: false, silentTicks: 0, deafTicks: 0, reachableTicks: 0 })
    }

    for (const [id, link] of this.#links) {
      link.silentTicks++
      link.deafTicks = link.report?.silentStoreIds.includes(this.#storeId) ? link.deafTicks + 1 : 0
      link.reachableTicks = link.isDisconnected || this.suspects(id) ? 0 : link.reachableTicks + 1
    }
  }

  /** Records this store's state, and returns the reports to send. */
  report(state: StoreState): LivenessReport[] {
    this.#ownState = state
    const storeIds = [...this.#links.keys()]
    const silentStoreIds = storeIds.filter((id) => this.livenessOf(id) === 'silent')
    return storeIds.map((to) => ({ from: this.#storeId, to, state, timeoutMs: this.#timeoutMs, silentStoreIds }))
  }

  /** Returns true if the report differs from the sender's previous one. */
  onReport(report: LivenessReport): boolean {
    this.onMessage(report.from)
    const link = this.#links.get(report.from)
    if (link === undefined) return false
    const previous = link.report
    link.report = report
    return report.state !== previous?.state || `${report.silentStoreIds}` !== `${previous.silentStoreIds}`
  }

  /** Any message shows that a store is alive, because under load its reports can queue behind others, or be dropped. */
  onMessage(from: StoreId): void {
    const link = this.#links.get(from)
    if (link === undefined) return
    link.silentTicks = 0
    link.isDisconnected = false
  }

  /** Must be called for a message from version 0.2.0. A store that was downgraded would otherwise seem silent when idle. */
  onLegacyMessage(from: StoreId): void {
    const link = this.#links.get(from)
    if (link !== undefined) link.report = undefined
  }

  onDisconnected(storeId: StoreId): void {
    const link = this.#links.get(storeId)
    if (link === undefined) return
    link.isDisconnected = true
    link.reachableTicks = 0
  }

  livenessOf(storeId: StoreId): Liveness {
    if (storeId === this.#storeId) return this.#ownState
    const link = this.#links.get(storeId)
    if (link?.report === undefined) return 'unknown'
    // The longer of the two stores' timeouts applies, because a store with a long one reports rarely.
    const scale = Math.max(1, link.report.timeoutMs / this.#timeoutMs)
    if (link.silentTicks > scale * (link.isDisconnected ? ticksPerTimeout / 2 : ticksPerTimeout)) return 'silent'
    return link.deafTicks >= scale * deafTicksToSuspect ? 'deaf' : link.report.state
  }

  suspects(storeId: StoreId): boolean {
    return isSuspected(this.livenessOf(storeId))
  }

  /** True unless the store is suspected or is shutting down. */
  acceptsLeaders(storeId: StoreId): boolean {
    return !this.suspects(storeId) && this.livenessOf(storeId) !== 'stopping'
  }

  /** For how many ticks the store has been neither disconnected nor suspected. */
  reachableTicks(storeId: StoreId): number {
    return this.#links.get(storeId)?.reachableTicks ?? 0
  }

  /** True if the store is known to be able to vote. */
  isAvailable(storeId: StoreId): boolean {
    return this.livenessOf(storeId) !== 'unknown' && !this.suspects(storeId)
  }

  /**
   * True if the region must replace a leader on this store: this store suspects it, and so does a quorum of available
   * voters. One broken link, or disks that all stall together, therefore start no election.
   */
  hasFailed(storeId: StoreId, region: Region): boolean {
    if (!this.suspects(storeId)) return false
    return formsQuorum(region, (voter) => this.isAvailable(voter.storeId) && this.#isCutOff(voter.storeId, storeId))
  }

  /** A value that changes whenever the result of `hasFailed` or `isAvailable` may have. */
  get verdicts(): string {
    const describe = (id: StoreId) => [
      id,
      this.suspects(id) && this.livenessOf(id),
      this.#links.get(id)?.report?.silentStoreIds,
    ]
    return JSON.stringify([this.#storeId, ...this.#links.keys()].map(describe))
  }

  #isCutOff(voterId: StoreId, suspectId: StoreId): boolean {
    if (voterId === this.#storeId || suspectId === this.#storeId) return true
    if (this.#links.get(voterId)!.report!.silentStoreIds.includes(suspectId)) return true
    if (this.livenessOf(suspectId) === 'silent') return false
    const { state, silentStoreIds } = this.#links.get(suspectId)!.report!
    return state === 'stalled' || silentStoreIds.includes(voterId)
  }
}
