import { emptyBytes, type Region, type StoreId } from '@stratakv/core'
import { formsQuorum } from '@stratakv/core/internal'
import type { RegionState } from '@stratakv/pd-scheduler'
import { countLocations } from '@stratakv/pd-scheduler/internal'
import { type ClusterSurvey, idsOf, lastingMs, pluralize } from './cluster-survey.ts'
import { isFull } from './node-checks.ts'
import type { Diagnosis } from './problem.ts'

/** Two of TiKV's default region heartbeat intervals. */
const firstReportTimeoutMs = 120_000
/** The fewest voters that tolerate a failure. */
const minSafeVoterCount = 3
const byHost = { locationLabels: ['host'], isolationLevel: 'host' }

/** Finds regions without a quorum or with too few healthy replicas, and the stores that hold their replicas back. */
export function checkRegions(survey: ClusterSurvey): Diagnosis[] {
  const { pd, nowMs } = survey
  const ofStores = [...laggingStores(survey), ...blockedRemovals(survey), ...lowReplicaCount(survey)]
  if (hasOnlyHealthyReplicas(survey)) return ofStores

  // A region without a quorum sends no heartbeats, so its last one still lists all its peers as healthy. If it has sent
  // none since PD started, the saved record may also lack a voter. Only overdue heartbeats count, as for unsafe recovery.
  const ids = idsOf(survey.stores)
  const reachable = new Set(ids.filter((id) => pd.isStoreReachable(id)))
  // A store that cannot reach PD may lead regions without reporting them.
  const cutOff = ids.filter((id) => survey.isCutOffFromPd(id))
  const isOverdue = ({ region, leader }: RegionState) =>
    !leader && nowMs > firstReportTimeoutMs && region.peers.every(({ storeId }) => !cutOff.includes(storeId))
  const isLost = (state: RegionState) =>
    isOverdue(state) || !formsQuorum(state.region, ({ storeId }) => reachable.has(storeId))
  const states = pd.regions.scan(emptyBytes, emptyBytes, 0)
  const lost = states.filter(isLost).map(({ region }) => region)
  const serving = states.filter((state) => state.leader !== undefined && !isLost(state)).map(({ region }) => region)
  return [...lostQuorum(survey, lost), ...ofStores, ...underReplicated(survey, serving)]
}

/** Spares a healthy cluster the scan of all regions, which each `/ready` probe would otherwise cause. */
function hasOnlyHealthyReplicas(survey: ClusterSurvey): boolean {
  const { pd, up, down, lagging } = survey
  const [rule, ...otherRules] = pd.rules.index.forRegion({ startKey: emptyBytes, endKey: emptyBytes }) ?? []
  if (rule === undefined || otherRules.length + rule.constraints.length + down.length + lagging.size > 0) return false

  const loads = up.map(({ meta }) => pd.regions.storeLoad(meta.id))
  const peerCount = loads.reduce((sum, { regionCount }) => sum + regionCount, 0)
  const leaderCount = loads.reduce((sum, load) => sum + load.leaderCount, 0)
  const metas = up.map(({ meta }) => meta)
  const wantedCount = isSingleMachine(survey) ? 1 : rule.count
  return (
    leaderCount === pd.regions.count &&
    peerCount === wantedCount * pd.regions.count &&
    countLocations(metas, rule) >= wantedCount &&
    pd
      .storeRecords({ includeTombstones: true })
      .every(({ meta }) => survey.isUp(meta.id) || pd.regions.storeLoad(meta.id).regionCount === 0)
  )
}

/** One machine is a valid setup, although it cannot have `max-replicas` replicas. */
function isSingleMachine({ stores, pd }: ClusterSurvey): boolean {
  const metas = stores.map(({ meta }) => meta)
  return countLocations(metas, byHost) <= 1 && countLocations(metas, pd.placement) <= 1
}

const storesOf = (regions: readonly Region[]): StoreId[] =>
  sorted(regions.flatMap(({ peers }) => peers.map(({ storeId }) => storeId)))

const sorted = (ids: Iterable<StoreId>): StoreId[] => [...new Set(ids)].sort((left, right) => left - right)

function lostQuorum(survey: ClusterSurvey, lost: readonly Region[]): Diagnosis[] {
  if (lost.length === 0) return []
  const { pd } = survey
  const storeIds = storesOf(lost)
  const unreachable = storeIds.filter((id) => !pd.isStoreReachable(id))
  const message = `${lost.length} of ${pd.regions.count} regions have lost their quorum and are unavailable. Unreachable stores: ${unreachable.join(', ') || 'none that PD has on record'}.`
  const problem = { type: 'quorum-lost', storeIds, message } as const

  const buried = unreachable.filter((id) => pd.storeRecord(id)?.isFailed)
  if (buried.length > 0) {
    const advice = 'Finish the unsafe recovery.'
    return [{ ...problem, advice, action: { kind: 'wait' } }, unfinishedRecovery(survey, buried)]
  }
  if (survey.down.length + unreachable.length === 0 || unreachable.some((id) => survey.isCutOffFromPd(id))) {
    const advice = 'Their stores are running, so no data is lost. Check the network between them, and from them to PD.'
    return [{ ...problem, advice, runbook: 'health.md#a-node-is-unreachable' }]
  }
  // With most stores down, a quorum on record may only mean that the record is out of date.
  if (
    survey.down.length < survey.up.length &&
    lost.every((region) => formsQuorum(region, ({ storeId }) => survey.isUp(storeId)))
  ) {
    const advice = 'Most of their stores are running, and may have to catch up first. Restart those that are down.'
    return [{ ...problem, advice, action: { kind: 'restart' }, runbook: 'health.md#a-node-is-down' }]
  }
  const advice = 'Restart the stores that are down, which loses nothing. Follow the runbook only if their data is gone.'
  return [{ ...problem, advice, action: { kind: 'restart' } }]
}

/** @param buried stores that unsafe recovery has removed for good, so that only finishing it can help */
function unfinishedRecovery(survey: ClusterSurvey, buried: readonly StoreId[]): Diagnosis {
  const { isRunning } = survey.pd.unsafeRecovery
  const message = `The unsafe recovery from the loss of stores ${buried.join(', ')} ${isRunning ? 'is running' : 'was interrupted'}.`
  const problem = { type: 'recovery-unfinished', message } as const
  if (survey.down.length > 0) {
    const storeIds = idsOf(survey.down)
    const advice = `It needs all other stores: restart ${survey.describe(storeIds)}.`
    return { ...problem, storeIds, advice, action: { kind: 'restart' } }
  }
  if (isRunning) return { ...problem, advice: 'Wait for it.', action: { kind: 'wait' } }
  const args = ['recover', 'stores', buried.join(','), '--yes']
  return { ...problem, advice: 'Run it again.', action: { kind: 'stratakv', args } }
}

function laggingStores(survey: ClusterSurvey): Diagnosis[] {
  const full = survey.reporting(isFull)
  // The report of a slow disk lists its regions.
  return sorted(survey.lagging.keys())
    .filter((id) => !survey.isSlow(id))
    .map((id): Diagnosis => {
      const regionIds = [...survey.lagging.get(id)!]
      const message = `Although ${survey.describe([id])} is up, it is behind or does not respond in ${pluralize(regionIds.length, 'region')}, including region ${regionIds[0]}.`
      const problem = { type: 'replica-lagging', storeIds: [id], message } as const
      if (full.includes(id)) return { ...problem, advice: 'Free up its disk.', action: { kind: 'free-space' } }
      const advice =
        'Stop no other store meanwhile. If it does not catch up, check its disk, the network to it, and the logs for snapshots that fail.'
      return { ...problem, advice }
    })
}

function underReplicated(survey: ClusterSurvey, regions: readonly Region[]): Diagnosis[] {
  const { pd, nowMs, lagging } = survey
  // PD needs a moment to give replicas to stores that have just joined.
  const expectsAll = !isSingleMachine(survey) && nowMs - pd.health.lastJoinMs >= lastingMs
  const faultyStores = new Set<StoreId>()
  const short = new Set<Region>()
  let unplaceableRule: string | undefined

  for (const region of regions) {
    const isHealthy = (id: StoreId) => survey.isUp(id) && !lagging.get(id)?.has(region.id)
    const rules = pd.rules.index.forRegion(region) ?? []
    const peerCount = pd.rules.index.peerCount(region)
    const faulty = region.peers.map(({ storeId }) => storeId).filter((id) => !isHealthy(id))
    if (faulty.length > 0 && region.peers.length - faulty.length < peerCount) {
      short.add(region)
      for (const id of faulty) faultyStores.add(id)
    }
    for (const rule of expectsAll ? rules : []) {
      const holders = survey.holders(region, rule)
      if (countLocations(holders, rule) >= rule.count) continue
      short.add(region)
      if (!survey.hasTarget(region, rule, holders)) unplaceableRule ??= `${rule.groupId}/${rule.id}`
    }
    if (expectsAll && region.peers.length < peerCount) short.add(region)
  }
  if (short.size === 0) return []

  const storeIds = sorted(faultyStores)
  const message = `${short.size} of ${pd.regions.count} regions have too few healthy replicas, including region ${[...short][0]!.id}.`
  const problem = { type: 'under-replicated', storeIds, message } as const
  if (unplaceableRule !== undefined) {
    const advice = `No store can take a replica under the placement rule ${unplaceableRule}. Add a store with free space and matching labels, or change the rule or max-replicas.`
    return [{ ...problem, advice, action: { kind: 'add-store' } }]
  }
  const advice =
    storeIds.length > 0
      ? `Stop no other store, and follow the advice for ${survey.describe(storeIds)}.`
      : 'Stop no store while PD adds the replicas.'
  return [{ ...problem, advice, action: { kind: 'wait' } }]
}

function lowReplicaCount({ pd, stores }: ClusterSurvey): Diagnosis[] {
  const staying = stores.map(({ meta }) => meta).filter(({ state }) => state === 'up')
  const machineCount = countLocations(staying, byHost)
  if (machineCount < minSafeVoterCount) return []

  const { index } = pd.rules
  const startKeys = [emptyBytes, ...index.boundaries({ startKey: emptyBytes, endKey: emptyBytes })]
  const range = startKeys
    .map((startKey, at) => ({ startKey, endKey: startKeys[at + 1] ?? emptyBytes }))
    .find((each) => index.peerCount(each, 'voter') < minSafeVoterCount)
  if (range === undefined) return []

  const rules = (index.forRegion(range) ?? []).filter(({ role }) => role !== 'learner')
  const names = rules.map(({ groupId, id }) => `${groupId}/${id}`).join(', ')
  const isMaxReplicas = names === 'pd/default' && rules[0]!.role === 'voter'
  const cause = isMaxReplicas ? 'max-replicas' : `the placement rules (${names})`
  const message = `Although there are ${machineCount} machines, regions get only ${pluralize(index.peerCount(range, 'voter'), 'voter')} from ${cause}, and do not tolerate the loss of one.`
  const problem = { type: 'replica-count-low', message } as const
  if (!isMaxReplicas) return [{ ...problem, advice: `Make the rules ask for ${minSafeVoterCount} voters.` }]
  const body = { 'max-replicas': minSafeVoterCount }
  const action = { kind: 'pd-request', method: 'POST', path: '/config', body } as const
  return [{ ...problem, advice: `Set max-replicas to ${minSafeVoterCount}.`, action }]
}

function blockedRemovals(survey: ClusterSurvey): Diagnosis[] {
  const offline = survey.stores.filter(({ meta }) => meta.state === 'offline')
  return offline.flatMap(({ meta: { id }, isDestroyed }): Diagnosis[] => {
    const count = survey.countImmovable(id)
    if (count === 0) return []
    const message = `The removal of ${survey.describe([id])} cannot finish: no other store can take ${count} of its replicas.`
    const problem = { type: 'removal-blocked', storeIds: [id], message } as const
    const advice = 'Add a store with free space and matching labels'
    if (isDestroyed || !survey.isUp(id)) return [{ ...problem, advice: `${advice}.`, action: { kind: 'add-store' } }]
    const action = { kind: 'pd-request', method: 'POST', path: `/store/${id}/state?state=Up` } as const
    return [{ ...problem, advice: `${advice}, or cancel the removal.`, action }]
  })
}
