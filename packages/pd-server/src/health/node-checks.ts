import type { StoreId, StoreStats } from '@stratakv/core'
import { formsQuorum } from '@stratakv/core/internal'
import type { StoreRecord } from '../stores.ts'
import { maxQuietOffsetMs } from '../tso-clock.ts'
import {
  type ClusterSurvey,
  countHosts,
  formatSeconds,
  hasProbedSince,
  idsOf,
  lastingMs,
  pluralize,
} from './cluster-survey.ts'
import { outageWindowMs } from './health-history.ts'
import type { Diagnosis } from './problem.ts'

/** Flow control often throttles a burst of writes for some seconds. */
const maxThrottledMs = 60_000

/** Within an hour. An operator may well restart a node several times, but it should never crash. */
const tolerated = { crashCount: 2, restartCount: 9 }
const toleratedOutageCount = 2
/** A node that has been up for this long counts as repaired. */
const stableUptimeMs = 600_000

/** A store reports no available space once it is below its reserve. */
export const isFull = ({ availableBytes, capacityBytes }: StoreStats) => availableBytes === 0 && capacityBytes > 0

/** On a small disk, the reserve is reached long before `low-space-ratio`. */
const isNearReserve = ({ availableBytes, capacityBytes, reserveBytes = 0 }: StoreStats) =>
  capacityBytes > 0 && availableBytes < 1.25 * reserveBytes

/** What to do about the usual errors of a store's disk probe. */
const errnoAdvice = new Map([
  ['ENOSPC', 'Its disk has no free inodes (see `df -i`), or a quota is used up. Delete files of other programs.'],
  ['EROFS', 'Its disk is mounted read-only. Look for the cause in the kernel log, and remount or replace the disk.'],
  ['EACCES', 'Restore the owner and the permissions of its directories.'],
  ['EMFILE', 'It has run out of file descriptors. Raise its limit (`ulimit -n`), and restart it.'],
  ['ENOENT', 'One of its directories, such as snap/, has been removed. Restart it.'],
])

/** A restart does not repair these failures. */
const corruptionCodes: readonly unknown[] = ['ENGINE_CORRUPTION', 'RAFT_LOG_CORRUPTION']

const replacement = 'remove the store with force=true, and start the node with an empty data directory'

interface StoreCheck extends Pick<Diagnosis, 'type' | 'advice' | 'action'> {
  readonly isAffected: (stats: StoreStats, survey: ClusterSurvey) => boolean
  /** The names of the stores follow it. */
  readonly message: string
}

/** The faults that show in a single store that is up. */
const storeChecks: readonly StoreCheck[] = [
  {
    type: 'disk-full',
    isAffected: isFull,
    message: 'Free disk space is below storage.reserve-space, so new data is rejected',
    advice: 'Free up or enlarge the disk, or delete data and run `stratakv gc`. The store then resumes by itself.',
    action: { kind: 'free-space' },
  },
  {
    type: 'disk-low',
    isAffected: (stats, survey) => !isFull(stats) && (survey.isLowOnSpace(stats) || isNearReserve(stats)),
    message: 'The disk is nearly full',
    advice: 'Free up or enlarge the disk, or add a store.',
    action: { kind: 'free-space' },
  },
  {
    type: 'store-busy',
    isAffected: ({ storeId }, survey) => survey.pd.health.busyMs(storeId) >= lastingMs && !survey.isSlow(storeId),
    message: 'Requests wait, because the event loop is blocked, the disk stalls, or there is a backlog to apply',
    advice: "Look at the store's CPU profile and slow log in the dashboard, and at other processes on its machine.",
  },
  {
    type: 'writes-throttled',
    isAffected: ({ storeId }, { pd }) => pd.health.durationMs(storeId, 'throttled') >= maxThrottledMs,
    message: 'Writes have been throttled for over a minute, because compaction cannot keep up',
    advice: 'Reduce the write load, use a faster disk, or add stores.',
  },
  {
    type: 'clock-skew',
    // A single heartbeat may just have been delayed.
    isAffected: ({ storeId }, { pd }) => pd.health.durationMs(storeId, 'skewed') > 0,
    message: "The clock differs from that of PD's leader by over a second",
    advice: "Synchronize the clocks of these machines and of PD's leader with NTP.",
  },
]

/** Finds the faults of stores and PD members. */
export function checkNodes(survey: ClusterSurvey): Diagnosis[] {
  const reported = storeChecks.flatMap(({ isAffected, message, ...rest }) => {
    const storeIds = survey.reporting((stats) => isAffected(stats, survey))
    return storeIds.length === 0 ? [] : { ...rest, storeIds, message: `${message}: ${survey.describe(storeIds)}.` }
  })
  return [
    ...noStore(survey),
    ...survey.down.map((store) => downStore(survey, store)),
    ...survey.stores.flatMap((store) => restartingStore(survey, store)),
    ...survey.up.flatMap((store) => flappingStore(survey, store)),
    ...unreachableStores(survey),
    ...lossyLinks(survey),
    ...survey.up.flatMap((store) => faultyDisk(survey, store)),
    ...reported,
    ...faultyMembers(survey),
    ...twoMembers(survey),
    ...colocatedMembers(survey),
    ...mixedVersions(survey),
    ...clockOffset(survey),
  ]
}

function noStore({ stores, nowMs }: ClusterSurvey): Diagnosis[] {
  if (stores.length > 0 || nowMs < lastingMs) return []
  const advice = 'Start `stratakv server` with the address of this PD as --pd-endpoints.'
  return [{ type: 'no-store', message: 'No store has joined.', advice, action: { kind: 'add-store' } }]
}

function faultyDisk(survey: ClusterSurvey, { meta: { id }, stats }: StoreRecord): Diagnosis[] {
  const problem = { type: 'disk-faulty', storeIds: [id] } as const
  if (stats?.lostDirectory !== undefined) {
    const message = `The files in ${stats.lostDirectory}/ of ${survey.describe([id])} were deleted while it was running.`
    if (stats.lostDirectory === 'pd' && survey.pd.memberHealth().length > 1)
      return [
        {
          ...problem,
          message,
          advice: 'Restart the node while the other PD members are up. They restore its pd/.',
          action: { kind: 'restart' },
        },
      ]
    const advice =
      stats.lostDirectory !== 'pd' && hasQuorumsWithout(survey, id)
        ? `Stop the node, ${replacement}.`
        : 'Do not stop it, because the cluster depends on it. Run `stratakv backup` now, while it may still serve.'
    return [{ ...problem, message, advice }]
  }

  // Some file systems cannot create a file without free bytes either.
  if (stats?.diskErrno === undefined || (stats.diskErrno === 'ENOSPC' && isFull(stats))) return []
  const message = `New files cannot be written on ${survey.describe([id])}: ${stats.diskErrno}.`
  const advice = errnoAdvice.get(stats.diskErrno) ?? 'Check its disk, its log and the kernel log.'
  return [{ ...problem, message, advice }]
}

function hasQuorumsWithout(survey: ClusterSurvey, id: StoreId): boolean {
  return survey.pd.regions
    .regionsOnStore(id)
    .every(({ region }) =>
      formsQuorum(
        region,
        ({ storeId }) => storeId !== id && survey.isUp(storeId) && !survey.lagging.get(storeId)?.has(region.id),
      ),
    )
}

function downStore(survey: ClusterSurvey, { meta, stats, lastHeartbeatServingMs = 0 }: StoreRecord): Diagnosis {
  const { pd, nowMs } = survey
  const { id } = meta
  const name = survey.describe([id])
  const problem = { type: 'store-down', storeIds: [id] } as const
  if (survey.isCutOffFromPd(id)) {
    const message = `PD gets no heartbeats from ${name}, although other stores reach it.`
    const advice = 'Check its log, and the network from it to PD. Do not remove it: it may still serve.'
    return { ...problem, message, advice, runbook: 'health.md#a-node-is-unreachable' }
  }

  const message = stats?.hasFailed
    ? `A failure has stopped ${name}${stats.failureCode === undefined ? '' : `: ${stats.failureCode}`}.`
    : `PD has had no heartbeat for ${formatSeconds(nowMs - lastHeartbeatServingMs)} from ${name}, which is down.`
  const restart = 'Fix the cause that the end of its log names, and restart it.'
  const hasQuorums = hasQuorumsWithout(survey, id)
  if (corruptionCodes.includes(stats?.failureCode) || ![undefined, 'pd'].includes(stats?.lostDirectory)) {
    const damaged = { ...problem, message, runbook: 'operations.md#replace-a-store-with-corrupt-data' }
    const cause = 'Its data is corrupt or incomplete, which a restart does not repair.'
    if (!hasQuorums)
      return {
        ...damaged,
        advice: `${cause} Keep its files, because its regions have no quorum without it. Bring back the other stores, or restore a backup.`,
      }
    const action = { kind: 'pd-request', method: 'DELETE', path: `/store/${id}?force=true` } as const
    return { ...damaged, advice: `${cause} Check its disk, ${replacement}.`, action }
  }
  // A store is not removed while the latest probe from another has reached it, because it may only be cut off from PD.
  const wasReached = !stats?.hasFailed && survey.reporting(({ probes }) => probes?.[id] === true).length > 0
  if (meta.state !== 'up' || !hasQuorums || wasReached)
    return { ...problem, message, advice: restart, action: { kind: 'restart' } }
  if (pd.removalObstacle(id) !== undefined || survey.countImmovable(id) > 0) {
    const advice = `${restart} If it will not return, add a store first: no other can take its replicas. For a new store at the same address, run DELETE /pd/api/v1/store/${id}?force=true first.`
    return { ...problem, message, advice, action: { kind: 'restart' } }
  }
  const advice = `${restart} If it will not return, remove it, so that other stores take its replicas.`
  return { ...problem, message, advice, action: { kind: 'pd-request', method: 'DELETE', path: `/store/${id}` } }
}

function restartingStore(survey: ClusterSurvey, { meta, stats }: StoreRecord): Diagnosis[] {
  const { crashCount = 0, restartCount = 0, unixMs = 0, startTimestamp = 0 } = stats ?? {}
  const isCrashing = crashCount > tolerated.crashCount
  if (!isCrashing && restartCount <= tolerated.restartCount) return []
  if (unixMs - 1000 * startTimestamp > stableUptimeMs) return []
  const message = `Within an hour, ${survey.describe([meta.id])} has restarted ${restartCount} times, ${crashCount} of them after a crash or failure.`
  const advice = isCrashing
    ? 'Look at the end of each run in its log. If that names no cause, look in the kernel log for a kill for lack of memory, and lower memory-usage-limit.'
    : 'Find out what keeps stopping it, such as a liveness probe or a timer.'
  return [{ type: 'store-restarting', storeIds: [meta.id], message, advice }]
}

function flappingStore(survey: ClusterSurvey, { meta: { id } }: StoreRecord): Diagnosis[] {
  const count = survey.pd.health.outageCount(id, survey.nowMs)
  if (count <= toleratedOutageCount) return []
  const message = `Within ${formatSeconds(outageWindowMs)}, ${survey.describe([id])} has been disconnected ${count} times without a restart.`
  const advice =
    'Look for what pauses its process or machine, such as swapping or a snapshot, and check its network to PD.'
  return [{ type: 'store-unreachable', storeIds: [id], message, advice }]
}

function unreachableStores(survey: ClusterSurvey): Diagnosis[] {
  return idsOf(survey.up).flatMap((id): Diagnosis[] => {
    const upSinceMs = survey.pd.health.upSinceMs(id)
    const sources = idsOf(
      survey.up.filter((other) => other.stats?.probes?.[id] === false && hasProbedSince(other, upSinceMs)),
    )
    if (sources.length === 0) return []
    const message = `PD gets heartbeats from ${survey.describe([id])}, but it cannot be reached from ${survey.describe(sources)}.`
    const advice =
      'Check the network and firewalls between them, the MTU, their certificates, and its server.advertise-addr.'
    return [{ type: 'store-unreachable', storeIds: [id, ...sources], message, advice }]
  })
}

/** Loss in one direction slows the probes of both ends, so the store with the most slow links is named first. */
function lossyLinks(survey: ClusterSurvey): Diagnosis[] {
  const stores = survey.up.filter(({ meta }) => survey.pd.health.durationMs(meta.id, 'responsive') >= lastingMs)
  const ids = idsOf(stores)
  let links = stores.flatMap(({ meta, stats }) =>
    (stats?.slowProbes ?? []).filter((id) => ids.includes(id)).map((id) => [id, meta.id]),
  )
  const peersOf = (id: StoreId) =>
    ids.filter((peer) => peer !== id && links.some((link) => link.includes(id) && link.includes(peer)))

  const found: Diagnosis[] = []
  while (links.length > 0) {
    const id = [...new Set(links.flat())].sort((left, right) => peersOf(right).length - peersOf(left).length)[0]!
    const peers = peersOf(id)
    const message = `The network between ${survey.describe([id])} and its peers seems to lose packets: most probes to or from ${survey.describe(peers)} are delayed by 200 ms or more.`
    const advice = 'Check the network between them for packet loss and congestion.'
    found.push({ type: 'store-unreachable', storeIds: [id, ...peers], message, advice })
    links = links.filter((link) => !link.includes(id))
  }
  return found
}

function faultyMembers({ pd }: ClusterSurvey): Diagnosis[] {
  const members = pd.memberHealth()
  const voters = members.filter(({ isVoter }) => isVoter)
  const usableCount = voters.filter(({ state }) => state !== 'down' && state !== 'lagging').length
  const spareCount = usableCount - (Math.floor(voters.length / 2) + 1)
  const margin =
    spareCount > 0 ? `${pluralize(spareCount, 'more member')} may fail.` : 'PD stops if one more member fails.'

  return members.flatMap(({ name, address, state }): Diagnosis[] => {
    const memberNames = [name]
    if (state === 'down') {
      const message = `PD member ${name} (${address}) is down, or cut off from the leader ${pd.name}. ${margin}`
      const advice = 'Restart it, or repair its network. If its disk or machine is lost, replace the machine.'
      return [{ type: 'pd-member-down', memberNames, message, advice, action: { kind: 'restart' } }]
    }
    if (state !== 'lagging') return []
    const message = `PD member ${name} (${address}) responds, but its log is behind. ${margin}`
    return [{ type: 'pd-member-lagging', memberNames, message, advice: 'Check its disk, its network and its log.' }]
  })
}

/** A learner is about to become the third voter. */
function twoMembers(survey: ClusterSurvey): Diagnosis[] {
  const members = survey.pd.memberHealth()
  if (members.length !== 2 || members.some(({ isVoter }) => !isVoter)) return []
  const problem = { type: 'pd-two-members' } as const
  const message = `PD has only the members ${members.map(({ name }) => name).join(' and ')}, and stops if either fails.`
  const storeIds = survey.reporting(
    ({ pdMemberId }) => pdMemberId !== undefined && members.every(({ id }) => id !== pdMemberId),
  )
  if (storeIds.length === 0) {
    const advice =
      'Start a third member with --join. A member that was removed needs an empty pd/ directory to join again.'
    return [{ ...problem, message, advice }]
  }
  const removed = `The member that ran with ${survey.describe(storeIds)} was removed.`
  const advice =
    'Restart that node with an empty pd/ directory, keeping the rest of its data, or start a third member with --join.'
  return [{ ...problem, storeIds, message: `${message} ${removed}`, advice }]
}

/**
 * Finds a node with so many of PD's members that the others are no quorum. A member's node is known only if it runs with a
 * store. One member is a valid setup for stores that share a host name, as in a test.
 */
function colocatedMembers(survey: ClusterSurvey): Diagnosis[] {
  const { pd, nodes, stores } = survey
  const voterIds = pd.memberHealth().flatMap(({ id, isVoter }) => (isVoter ? id : []))
  if (voterIds.length === 0) voterIds.push(Number(pd.memberId))
  if (survey.isSingleMachine || voterIds.length === 2 || !survey.isSettled) return []
  if (voterIds.length === 1 && countHosts(stores) < 2) return []

  const countOn = (node: readonly StoreId[]) =>
    voterIds.filter((memberId) => node.some((id) => pd.storeRecord(id)?.stats?.pdMemberId === memberId)).length
  const node = nodes.find((each) => 2 * countOn(each) >= voterIds.length)
  if (node === undefined) return []
  const message = `PD does not survive the loss of one node: that of ${survey.describe(node)} runs ${countOn(node)} of its ${pluralize(voterIds.length, 'member')}.`
  const advice =
    'Run three members on three machines: start nodes with --join instead of --pd-endpoints. If two machines have the same host label, correct it.'
  return [{ type: 'single-point-of-failure', message, advice }]
}

function mixedVersions({ up }: ClusterSurvey): Diagnosis[] {
  const known = up.filter(({ stats }) => stats?.release !== undefined)
  const versionOf = ({ meta, stats }: StoreRecord) => `${stats?.release} (as TiKV ${meta.version})`
  const versions = [...new Set(known.map(versionOf))]
  if (versions.length < 2) return []
  const groups = versions.map((version) => {
    const ids = idsOf(known.filter((store) => versionOf(store) === version))
    return `${version} on ${ids.map((id) => `store ${id}`).join(', ')}`
  })
  const message = `Stores run different versions: ${groups.join('; ')}.`
  const advice = 'Finish the upgrade, so that all nodes have the same version and server.advertise-version.'
  return [{ type: 'mixed-versions', storeIds: idsOf(known), message, advice }]
}

function clockOffset({ pd: { clockOffsetMs, name } }: ClusterSurvey): Diagnosis[] {
  if (clockOffsetMs <= maxQuietOffsetMs) return []
  const message = `Timestamps are ${formatSeconds(clockOffsetMs)} ahead of the wall clock of the PD leader ${name}. Either that clock is behind, or a clock was ahead earlier.`
  const advice = 'Make sure that the clocks of all PD members are right. The offset then shrinks by itself.'
  return [{ type: 'clock-offset', memberNames: [name], message, advice }]
}
