import { parseStoreDrain } from '@stratakv/cluster-records'
import type { StoreId } from '@stratakv/core'
import { defaultPdConfig, pdOptions } from '@stratakv/pd-scheduler/internal'
import { type ClusterSurvey, formatSeconds, idsOf, lastingMs, pluralize } from './cluster-survey.ts'
import { isFull } from './node-checks.ts'
import type { Diagnosis, ProblemAction } from './problem.ts'

/** Moving a region of the default size takes seconds. */
const maxOperatorMs = 120_000

/** The options whose value 0 or `false` keeps PD from repairing regions, balancing stores or draining them. */
const essentialOptions = [
  'leaderScheduleLimit',
  'regionScheduleLimit',
  'replicaScheduleLimit',
  'enableMakeUpReplica',
  'enableRemoveDownReplica',
  'enableReplaceOfflineReplica',
] as const

const post = (path: string, body: Record<string, string | number>): ProblemAction => ({
  kind: 'pd-request',
  method: 'POST',
  path,
  body,
})

/** Finds what keeps PD's scheduling from doing its work. */
export function checkScheduling(survey: ClusterSurvey): Diagnosis[] {
  return [...pausedScheduling(survey), ...evictedStores(survey), ...stuckOperators(survey)]
}

function pausedScheduling({ pd, stores }: ClusterSurvey): Diagnosis[] {
  const { schedulers, checkers } = pd.coordinator
  const paused = (cause: string, action: ProblemAction, storeIds: StoreId[] = []): Diagnosis => ({
    type: 'scheduling-paused',
    storeIds,
    message: `PD does not do all its scheduling, because ${cause}.`,
    advice: 'Undo that, unless maintenance still needs it.',
    action,
  })

  // Import tools set temporary values, which expire by themselves.
  const options = essentialOptions
    .filter((name) => !pd.placement[name] && !pd.settings.isTemporary(name))
    .map((name) => {
      const { key } = pdOptions[name]
      const value = defaultPdConfig[name]
      return paused(
        `${key} is ${pd.placement[name]}`,
        post('/config', { [key]: value === true ? 'true' : Number(value) }),
      )
    })
  const limits = (['add-peer', 'remove-peer'] as const).flatMap((type) =>
    idsOf(stores)
      .filter((id) => pd.storeLimit(id, type) === 0)
      .map((id) => {
        const rate = defaultPdConfig[type === 'add-peer' ? 'addPeerPerMinute' : 'removePeerPerMinute']
        return paused(`the ${type} limit of store ${id} is 0`, post(`/store/${id}/limit`, { type, rate }), [id])
      }),
  )
  const pausedSchedulers = schedulers
    .list()
    .filter(({ activity }) => activity === 'paused')
    .map(({ name }) => paused(`${name} is paused`, post(`/schedulers/${encodeURIComponent(name)}`, { delay: 0 })))
  const pausedCheckers = ['joint-state', pd.placement.enablePlacementRules ? 'rule' : 'replica']
    .filter((name) => checkers.isPaused(name))
    .map((name) => paused(`the ${name} checker is paused`, post(`/checker/${name}`, { delay: 0 })))
  return [...options, ...limits, ...pausedSchedulers, ...pausedCheckers]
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
