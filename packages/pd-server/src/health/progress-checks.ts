import { emptyBytes, type Region } from '@stratakv/core'
import type { ClusterView, RegionState, StoreView } from '@stratakv/pd-scheduler'
import {
  canBeLeaderTarget,
  countLocations,
  distinctScore,
  filterTargetStore,
  isIsolated,
  leaderCandidates,
  matchesLabelConstraints,
  regionScore,
} from '@stratakv/pd-scheduler/internal'
import { type ClusterSurvey, formatSeconds, pluralize } from './cluster-survey.ts'
import type { Diagnosis } from './problem.ts'
import type { SchedulingTask } from './progress-tracker.ts'
import { explainDelay } from './scheduling-obstacles.ts'

// Whether PD's scheduling gets anywhere. The work is counted from the state of the regions, without asking a scheduler or
// looking at its settings. It includes only what the placement rules and the stores allow.

/** Moving a region of the default size takes seconds, and an idle region reports to a new PD leader within a minute. */
const maxStalledMs = 180_000
/** A store is overloaded if it has twice another's load, plus that of this many regions. PD balances far more closely. */
const slackRegionCount = 10

const tasks = {
  repair: {
    type: 'repair-stalled',
    countWork: countRepairs,
    describe: (count: number) => `PD has to add or move replicas of ${pluralize(count, 'region')}`,
  },
  'leader-balance': {
    type: 'balancing-stalled',
    countWork: countMisplacedLeaders,
    describe: (count: number) => `Stores with over twice the leaders of others lead ${pluralize(count, 'region')}`,
  },
  'replica-balance': {
    type: 'balancing-stalled',
    countWork: countMisplacedReplicas,
    describe: (count: number) => `Stores with over twice the data of others hold ${pluralize(count, 'region')}`,
  },
} as const

/** Scans the regions only for a task that may have work. */
export function measureWork(survey: ClusterSurvey): Record<SchedulingTask, number> {
  return {
    repair: countRepairs(survey),
    'leader-balance': countMisplacedLeaders(survey),
    'replica-balance': countMisplacedReplicas(survey),
  }
}

export const isStalled = ({ pd }: ClusterSurvey, task: SchedulingTask) => pd.progress.stalledMs(task) >= maxStalledMs

/** Finds the tasks that have had work for minutes without progress. */
export function checkProgress(survey: ClusterSurvey): Diagnosis[] {
  return (Object.keys(tasks) as SchedulingTask[]).flatMap((task): Diagnosis[] => {
    const { type, countWork, describe } = tasks[task]
    const count = isStalled(survey, task) ? countWork(survey) : 0
    if (count === 0) return []
    const message = `${describe(count)}, and there has been no progress for ${formatSeconds(survey.pd.progress.stalledMs(task))}.`
    const advice = `No setting of PD explains it. \`stratakv pd status\` shows what the schedulers wait for. If that is snapshots, check server.snap-max-write-bytes-per-sec and the logs of the stores.`
    return [{ type, message, ...(explainDelay(survey, task) ?? { advice }) }]
  })
}

const reportedRegions = ({ pd }: ClusterSurvey): RegionState[] =>
  pd.regions.scan(emptyBytes, emptyBytes, 0).filter(({ leader }) => leader !== undefined)

/** The regions that have a leader, lack a replica or have one on a store that is leaving, and have somewhere to put it. */
function countRepairs(survey: ClusterSurvey): number {
  if (survey.hasOnlyHealthyReplicas && survey.stores.every(({ meta }) => meta.state === 'up')) return 0
  const { pd } = survey
  const staying = new Set(
    survey.stores.filter((store) => !['Offline', 'Down'].includes(pd.storeStateName(store))).map(({ meta }) => meta.id),
  )
  const needsRepair = (region: Region) =>
    (pd.rules.index.forRegion(region) ?? []).some((rule) => {
      // A learner that waits for its snapshot is not yet the voter that the rule asks for.
      const peers = region.peers.filter(({ role }) => role !== 'learner' || rule.role === 'learner')
      const kept = survey.holders({ ...region, peers }, rule).filter(({ id }) => staying.has(id))
      return countLocations(kept, rule) < rule.count && survey.hasTarget({ ...region, peers }, rule, kept)
    })
  return reportedRegions(survey).filter(({ region, leader }) => survey.isUp(leader!.storeId) && needsRepair(region))
    .length
}

/** Returns a function that tells whether a source has far more load than a target, or `undefined` if none has. */
function compareLoads(
  sources: readonly StoreView[],
  targets: readonly StoreView[],
  loadOf: (store: StoreView) => number,
  regionLoad: number,
) {
  const loadsOf = (stores: readonly StoreView[]) => new Map(stores.map((store) => [store.id, loadOf(store)]))
  const [high, low] = [loadsOf(sources), loadsOf(targets)]
  const exceeds = (source: number, target: number) => source > 2 * target + slackRegionCount * regionLoad
  if (!exceeds(Math.max(...high.values()), Math.min(...low.values()))) return undefined
  return (source: number, target: number) => exceeds(high.get(source) ?? 0, low.get(target) ?? Infinity)
}

function meanRegionSizeMiB({ stores }: ClusterView): number {
  const sum = (of: (store: StoreView) => number) => stores.reduce((total, store) => total + of(store), 0)
  return (
    sum(({ load }) => load.regionSizeMiB) /
    Math.max(
      1,
      sum(({ load }) => load.regionCount),
    )
  )
}

/** The regions whose leader could move to a store with far fewer leaders. */
function countMisplacedLeaders(survey: ClusterSurvey): number {
  const view = survey.pd.coordinator.currentView()
  const isBySize = view.config.leaderSchedulePolicy === 'size'
  // A store that may take no leaders is still a source. Otherwise the start of a drain would count as progress.
  const sources = view.stores.filter((store) => survey.isUp(store.id) && store.weights.leader > 0)
  const isOverloaded = compareLoads(
    sources,
    sources.filter(canBeLeaderTarget),
    ({ load, weights }) => (isBySize ? load.leaderSizeMiB : load.leaderCount) / weights.leader,
    isBySize ? meanRegionSizeMiB(view) : 1,
  )
  if (isOverloaded === undefined) return 0

  return reportedRegions(survey).filter(({ region, leader, pendingPeers, downPeers }) => {
    if (pendingPeers.length + downPeers.length > 0) return false
    const voters = region.peers.filter(({ role }) => role === 'voter').map(({ storeId }) => storeId)
    return leaderCandidates(view, voters, region).some((id) => isOverloaded(leader!.storeId, id))
  }).length
}

/** The regions with data that could move a replica to a store with far less, and stay as isolated. */
function countMisplacedReplicas(survey: ClusterSurvey): number {
  const view = survey.pd.coordinator.currentView()
  const stores = view.stores.filter(
    (store) => survey.isUp(store.id) && store.state === 'Up' && store.hasReported && store.weights.region > 0,
  )
  const scoreOf = (store: StoreView) =>
    regionScore({ ...store, regionSizeMiB: store.load.regionSizeMiB }, view.config) / store.weights.region
  const isOverloaded = compareLoads(stores, stores, scoreOf, meanRegionSizeMiB(view))
  if (isOverloaded === undefined) return 0

  const targets = stores.filter(
    (store) => !store.isBusy && !survey.isSlow(store.id) && filterTargetStore(store, 0, view)?.isTemporary !== false,
  )
  return reportedRegions(survey).filter(({ region, approximateSizeMiB, pendingPeers, downPeers }) => {
    const [rule, ...otherRules] = view.rules.forRegion(region) ?? []
    if (rule === undefined || otherRules.length + pendingPeers.length + downPeers.length > 0) return false
    // PD gives an empty region the size 1.
    if (approximateSizeMiB <= 1) return false
    const holders = region.peers.flatMap(({ storeId }) => view.store(storeId) ?? [])
    const canMove = (source: StoreView, target: StoreView) => {
      const others = holders.filter((store) => store !== source)
      const isolationOf = (store: StoreView) => distinctScore(store, others, rule.locationLabels)
      return (
        holders.every(({ id }) => id !== target.id) &&
        matchesLabelConstraints(rule, target.labels) &&
        isIsolated(target, others, rule) &&
        isolationOf(target) >= isolationOf(source)
      )
    }
    return holders.some((source) =>
      targets.some((target) => isOverloaded(source.id, target.id) && canMove(source, target)),
    )
  }).length
}
