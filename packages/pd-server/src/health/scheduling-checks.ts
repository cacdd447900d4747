import { parseStoreDrain } from '@stratakv/cluster-records'
import { type ClusterSurvey, formatSeconds, lastingMs, pluralize } from './cluster-survey.ts'
import { isFull } from './node-checks.ts'
import type { Diagnosis } from './problem.ts'
import { findPauses } from './scheduling-obstacles.ts'

/** Moving a region of the default size takes seconds. */
const maxOperatorMs = 120_000

/** Finds what keeps PD's scheduling from doing its work. */
export function checkScheduling(survey: ClusterSurvey): Diagnosis[] {
  return [...pausedScheduling(survey), ...evictedStores(survey), ...stuckOperators(survey)]
}

function pausedScheduling(survey: ClusterSurvey): Diagnosis[] {
  return findPauses(survey).map(({ cause, blocks: _, ...rest }) => ({
    type: 'scheduling-paused',
    message: `PD does not do all its scheduling, because ${cause}.`,
    advice: 'Undo that, unless maintenance still needs it.',
    ...rest,
  }))
}

function evictedStores(survey: ClusterSurvey): Diagnosis[] {
  const { pd } = survey
  // Leaders must not return to a store that cannot serve them.
  const unfit = survey.reporting((stats) => stats.isBusy || isFull(stats) || survey.isSlow(stats.storeId))
  const fit = survey.up.filter(({ meta: { id } }) => !unfit.includes(id) && !survey.lagging.has(id))

  return pd.coordinator.schedulers.list().flatMap(({ name, settings }) => {
    const isEviction = name === 'evict-leader-scheduler'
    if (!isEviction && name !== 'grant-leader-scheduler') return []
    const listed = Object.keys(settings['store-id-ranges'] as object).map(Number)
    return fit.flatMap(({ meta: { id, labels } }): Diagnosis[] => {
      if (!listed.includes(id)) return []
      const problem = { type: 'leaders-evicted', storeIds: [id] } as const
      const store = survey.describe([id])
      const drain = isEviction ? parseStoreDrain(labels) : undefined
      if (drain === undefined) {
        const message = `${name} keeps leaders off ${isEviction ? store : `all stores but ${store}`}, and does not expire.`
        const action = { kind: 'pd-request', method: 'DELETE', path: `/schedulers/${name}-${id}` } as const
        return [{ ...problem, message, advice: 'Remove it, unless maintenance still needs it.', action }]
      }

      // A store that has just restarted is about to end its drain.
      const ageMs = pd.clock.unixMs() - 1000 * drain.requestedAtSeconds
      if (Math.min(ageMs, survey.nowMs - pd.health.upSinceMs(id)) < lastingMs) return []
      const message = `A drain has kept leaders off ${store} for ${formatSeconds(ageMs)}.`
      const action = { kind: 'stratakv', args: ['drain', `${id}`, '--undo'] } as const
      return [{ ...problem, message, advice: 'Go on with its restart, or end the drain.', action }]
    })
  })
}

function stuckOperators(survey: ClusterSurvey): Diagnosis[] {
  const { coordinator, clock, regions } = survey.pd
  const stuck = coordinator.operators
    .runningRecords()
    .filter(({ startedAt }) => clock.now() - startedAt > maxOperatorMs)
  if (stuck.length === 0) return []
  const { regionId, desc, steps, stepIndex, startedAt } = stuck[0]!
  const storeIds = regions.byId(regionId)?.region.peers.map(({ storeId }) => storeId) ?? []
  const message = `PD waits for ${pluralize(stuck.length, 'operator')}. For example, ${desc} of region ${regionId} has run for ${formatSeconds(clock.now() - startedAt)}, and is at the step "${steps[stepIndex]}".`
  const advice = `Look for snapshots that fail in the logs of ${survey.describe(storeIds)}, and check their server.snap-max-write-bytes-per-sec.`
  return [{ type: 'operator-stuck', storeIds, message, advice }]
}
