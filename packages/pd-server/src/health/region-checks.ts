import { emptyBytes, type Region, type StoreId, type StoreMeta } from '@stratakv/core'
import { formsQuorum } from '@stratakv/core/internal'
import type { PlacementRule, RegionState } from '@stratakv/pd-scheduler'
import { countLocations, matchesLabelConstraints } from '@stratakv/pd-scheduler/internal'
import { type ClusterSurvey, countMachines, idsOf, pluralize } from './cluster-survey.ts'
import { isFull } from './node-checks.ts'
import type { Diagnosis } from './problem.ts'
import { isStalled } from './progress-checks.ts'
import { explainDelay } from './scheduling-obstacles.ts'

/** Two of TiKV's default region heartbeat intervals. */
const firstReportTimeoutMs = 120_000
/** The fewest voters that tolerate a failure. */
const minSafeVoterCount = 3

/** Finds regions without a quorum or with too few healthy replicas, and the stores that hold their replicas back. */
export function checkRegions(survey: ClusterSurvey): Diagnosis[] {
  const { pd, nowMs } = survey
  const ofStores = [
    ...unusedStores(survey),
    ...laggingStores(survey),
    ...blockedRemovals(survey),
    ...singlePointsOfFailure(survey),
  ]
  if (survey.hasOnlyHealthyReplicas) return ofStores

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
  const { pd, lagging } = survey
  const expectsAll = survey.isSettled && !survey.isSingleMachine
  const faultyStores = new Set<StoreId>()
  const short = new Set<Region>()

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
      if (countLocations(survey.holders(region, rule), rule) < rule.count) short.add(region)
    }
    if (expectsAll && region.peers.length < peerCount) short.add(region)
  }
  if (short.size === 0) return []

  const storeIds = sorted(faultyStores)
  const message = `${short.size} of ${pd.regions.count} regions have too few healthy replicas, including region ${[...short][0]!.id}.`
  const problem = { type: 'under-replicated', storeIds, message } as const
  const unplaceable = expectsAll ? explainUnplaceable(survey, short) : undefined
  if (unplaceable !== undefined) return [{ ...problem, ...unplaceable }]
  if (storeIds.length === 0) return [{ ...problem, ...adviceForRepair(survey) }]
  const advice = `Stop no other store, and follow the advice for ${survey.describe(storeIds)}.`
  return [{ ...problem, advice, action: { kind: 'wait' } }]
}

type Advice = Pick<Diagnosis, 'advice' | 'action'>

/** For replicas that some store could take. */
function adviceForRepair(survey: ClusterSurvey): Advice {
  const explained = explainDelay(survey, 'repair')
  if (explained !== undefined) return explained
  if (isStalled(survey, 'repair')) return { advice: 'Stop no store. PD makes no progress: see repair-stalled.' }
  return { advice: 'Stop no store while PD adds the replicas.', action: { kind: 'wait' } }
}

/** Why no store can take a replica that one of the regions lacks; `undefined` if each has somewhere to go. */
function explainUnplaceable(survey: ClusterSurvey, regions: Iterable<Region>): Advice | undefined {
  for (const region of regions) {
    const peerCount = survey.pd.rules.index.peerCount(region)
    if (peerCount > survey.stores.length && survey.pd.rules.index.forRegion(region)!.length > 1) {
      const advice = `The placement rules ask for ${peerCount} replicas of region ${region.id}, on ${pluralize(survey.stores.length, 'store')}. Add a store, or change the rules.`
      return { advice, action: { kind: 'add-store' } }
    }
    const rule = survey.pd.rules.index.forRegion(region)?.find((each) => {
      const holders = survey.holders(region, each)
      return countLocations(holders, each) < each.count && !survey.hasTarget(region, each, holders)
    })
    if (rule === undefined) continue
    const advice = `No store can take a replica under the placement rule ${rule.groupId}/${rule.id}. Add a store with free space and matching labels, or change the rule or max-replicas.`
    return explainSharedLocation(survey, rule) ?? { advice, action: { kind: 'add-store' } }
  }
  return undefined
}

/** Names machines that get only one replica between them, because their labels are equal. */
function explainSharedLocation(survey: ClusterSurvey, rule: PlacementRule): Advice | undefined {
  const { locationLabels, isolationLevel } = rule
  for (const { meta } of survey.stores) {
    const sharing = survey.stores.filter((other) => countLocations([meta, other.meta], rule) === 1)
    if (countMachines(sharing) < 2) continue
    const keys = locationLabels.slice(0, locationLabels.indexOf(isolationLevel) + 1)
    const labels = keys.map((key) => `${key}=${meta.labels.find((label) => label.key === key)?.value ?? ''}`)
    return {
      advice: `The labels ${labels.join(', ')} are the same on ${survey.describe(idsOf(sharing))}, and the isolation level "${isolationLevel}" allows them only one replica together. Give each machine its own server.labels and restart it, or add a machine in another location.`,
    }
  }
  return undefined
}

/** Finds regions whose voters are placed so that one node takes their quorum with it. Faults of stores do not count. */
function singlePointsOfFailure(survey: ClusterSurvey): Diagnosis[] {
  const { pd, nodes, stores } = survey
  const voterCount = pd.rules.index.peerCount({ startKey: emptyBytes, endKey: emptyBytes }, 'voter')
  if (survey.isSingleMachine || (voterCount >= minSafeVoterCount && !survey.isSettled)) return []
  if (survey.hasOnlyHealthyReplicas && nodes.length === stores.length && voterCount >= minSafeVoterCount) return []

  const nodeOf = new Map(nodes.flatMap((node) => node.map((id) => [id, node])))
  const essentialNode = (region: Region) =>
    region.peers
      .map(({ storeId }) => nodeOf.get(storeId) ?? [])
      .find((node) => !formsQuorum(region, ({ storeId }) => !node.includes(storeId)))
  // Moving a replica within a machine gives it two voters for a moment.
  const view = pd.coordinator.currentView()
  const isMoving = ({ id, peers }: Region) =>
    view.hasOperator(id) && peers.filter(({ role }) => role !== 'learner').length > minSafeVoterCount
  const fragile = pd.regions
    .scan(emptyBytes, emptyBytes, 0)
    .map(({ region }) => region)
    .filter((region) => essentialNode(region) !== undefined && !isMoving(region))
  if (fragile.length === 0) return []

  const [example] = fragile as [Region]
  const storeIds = storesOf([example]).filter((id) => essentialNode(example)!.includes(id))
  const message = `${fragile.length} of ${pd.regions.count} regions do not survive the loss of one node. For example, region ${example.id} has ${pluralize(example.peers.length, 'replica')}, and no quorum without ${survey.describe(storeIds)}.`
  return [{ type: 'single-point-of-failure', message, ...explainFragile(survey, example) }]
}

function explainFragile(survey: ClusterSurvey, region: Region): Advice {
  const { index } = survey.pd.rules
  const rules = (index.forRegion(region) ?? []).filter(({ role }) => role !== 'learner')
  const voterCount = index.peerCount(region, 'voter')
  const hasMachines = Math.max(survey.nodes.length, countMachines(survey.stores)) >= minSafeVoterCount
  if (!hasMachines)
    return { advice: 'A quorum without any one node takes three machines. Add one.', action: { kind: 'add-store' } }

  if (voterCount < minSafeVoterCount) {
    const names = rules.map(({ groupId, id }) => `${groupId}/${id}`).join(', ')
    if (names !== 'pd/default' || rules[0]!.role !== 'voter')
      return {
        advice: `The placement rules (${names}) ask for ${pluralize(voterCount, 'voter')}. Make that ${minSafeVoterCount}.`,
      }
    const action = {
      kind: 'pd-request',
      method: 'POST',
      path: '/config',
      body: { 'max-replicas': minSafeVoterCount },
    } as const
    return { advice: `max-replicas is ${voterCount}. Set it to ${minSafeVoterCount}.`, action }
  }

  const isShort = rules.some((rule) => countLocations(survey.holders(region, rule), rule) < rule.count)
  if (isShort || region.peers.some(({ role }) => role !== 'voter'))
    return explainUnplaceable(survey, [region]) ?? adviceForRepair(survey)
  return {
    advice: `Stores with the same host label count as one machine, and the placement rules allow several replicas there. If the label is wrong, correct server.labels. Otherwise add "host" to replication.location-labels, and make it the isolation-level.`,
  }
}

/** Finds stores to which balancing can never move a replica. */
function unusedStores(survey: ClusterSurvey): Diagnosis[] {
  const { index } = survey.pd.rules
  const starts = [emptyBytes, ...index.boundaries({ startKey: emptyBytes, endKey: emptyBytes })]
  const rules = starts.flatMap(
    (startKey, at) => index.forRegion({ startKey, endKey: starts[at + 1] ?? emptyBytes }) ?? [],
  )
  const matchesRule = ({ labels }: StoreMeta) => rules.some((rule) => matchesLabelConstraints(rule, labels))
  const storeIds = idsOf(survey.up.filter(({ meta }) => meta.state === 'up' && !matchesRule(meta)))
  if (storeIds.length === 0 || !survey.isSettled) return []
  const message = `No placement rule allows a replica on ${survey.describe(storeIds)}.`
  const advice =
    'Correct its labels or the rules, or remove it. A store with the label "engine", "exclusive" or one that starts with "$" matches only rules that name that label.'
  return [{ type: 'balancing-stalled', storeIds, message, advice }]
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
