import type { Instant, RegionId } from '@stratakv/core'
import { randomFraction } from '@stratakv/core'
import type { ClusterView } from '../cluster-view.ts'
import { balanceFlow, type HotMove } from '../flow/flow-balance.ts'
import type { FlowKind, FlowRole } from '../flow/region-flows.ts'
import type {
  ScheduleContext,
  ScheduleResult,
  SchedulerInstance,
  SchedulerSettings,
  SchedulerType,
} from '../scheduler.ts'
import { describeLeaderExclusions, withExclusions } from '../store-exclusions.ts'
import { type HotRegionSettings, hotRegionSchedulerName, hotRegionSettings } from './balance-hot-region-settings.ts'

/**
 * Bounds of the run interval. It resets to the minimum after an operator is planned, and grows by 50% after each idle
 * run (pd v6.1.0, hot_region.go).
 */
const minIntervalMs = 1000
const maxIntervalMs = 20_000
/** A moved region is not moved again for this long, so that its flow can be remeasured. */
const cooldownMs = 180_000
/** Probability that, for write-hot regions, a run tries moving a peer before it tries transferring a leader. */
const peerMoveProbability = 0.66

/** Spreads hot regions over the stores to balance their traffic. */
export const balanceHotRegionScheduler: SchedulerType = {
  name: hotRegionSchedulerName,
  isDefault: true,
  create(input): SchedulerInstance {
    const settings = hotRegionSettings(input)
    return new HotRegionScheduler(settings)
  },
}

class HotRegionScheduler implements SchedulerInstance {
  readonly name = hotRegionSchedulerName
  readonly kind = 'hot-region'
  readonly settings: SchedulerSettings
  readonly #options: HotRegionSettings['options']
  #inflightMoves: readonly HotMove[] = []
  readonly #movedAt = new Map<RegionId, Instant>()
  #intervalMs = minIntervalMs

  constructor({ json, options }: HotRegionSettings) {
    this.settings = json
    this.#options = options
  }

  plan(view: ClusterView, { now, random }: ScheduleContext): ScheduleResult {
    this.#inflightMoves = this.#inflightMoves.filter(({ regionId }) => view.hasOperator(regionId))
    for (const [id, at] of this.#movedAt) if (now - at >= cooldownMs) this.#movedAt.delete(id)
    const kinds: readonly FlowKind[] = randomFraction(random) < 0.5 ? ['write', 'read'] : ['read', 'write']
    for (const kind of kinds) {
      const isPeerFirst = kind === 'write' && randomFraction(random) < peerMoveProbability
      for (const role of isPeerFirst ? (['peer', 'leader'] as const) : (['leader', 'peer'] as const)) {
        const found = this.#findMove(view, kind, role)
        if (found === undefined) continue
        this.#inflightMoves = [...this.#inflightMoves, found.move]
        this.#movedAt.set(found.move.regionId, now)
        this.#intervalMs = minIntervalMs
        return { plans: [found.plan], nextRunMs: minIntervalMs, hasFixedInterval: true }
      }
    }
    this.#intervalMs = Math.min(maxIntervalMs, this.#intervalMs * 1.5)
    return {
      plans: [],
      pendingOperatorCount: 0,
      explanation: this.#describeIdle(view),
      nextRunMs: this.#intervalMs,
      hasFixedInterval: true,
    }
  }

  #findMove(view: ClusterView, kind: FlowKind, role: FlowRole) {
    const minHotDegree = view.config.hotRegionCacheHitsThreshold
    const options = { ...this.#options[kind === 'read' ? 'read' : role], minHotDegree }
    return balanceFlow(view, kind, role, options, this.#inflightMoves, (id) => this.#movedAt.has(id))
  }

  #describeIdle(view: ClusterView): string {
    const minHotDegree = view.config.hotRegionCacheHitsThreshold
    const count = view.flows.hot('write', minHotDegree).length + view.flows.hot('read', minHotDegree).length
    if (count === 0) return 'there are no hot regions'
    const summary = `${count} ${count === 1 ? 'region is' : 'regions are'} hot, and no move would improve the balance`
    return withExclusions(describeLeaderExclusions(view), summary)
  }
}
