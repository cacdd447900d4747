import type { RegionId } from '@stratakv/core'
import { formsQuorum } from '@stratakv/core/internal'
import type { RegionState } from '@stratakv/pd-scheduler'
import { type Slowness, slowScores } from '@stratakv/pd-scheduler/internal'
import type { StoreRecord } from '../stores.ts'
import { type ClusterSurvey, formatSeconds, pluralize } from './cluster-survey.ts'
import type { Diagnosis } from './problem.ts'

const schedulerName = 'evict-slow-store-scheduler'
const maxListedRegions = 10

/** Names each slow disk, what the cluster has done about it, and the regions that it has left behind. */
export function checkSlowDisks(survey: ClusterSurvey): Diagnosis[] {
  return survey.slow.map((store) => {
    const { id } = store.meta
    const states = survey.pd.regions.regionsOnStore(id)
    const behind = states.filter(({ pendingPeers }) => pendingPeers.some(({ storeId }) => storeId === id))
    const dependent = states.filter(
      ({ region }) =>
        region.peers.length > 1 && !formsQuorum(region, ({ storeId }) => storeId !== id && survey.isUp(storeId)),
    )

    const sentences = [
      `The disk of ${survey.describe([id])} is slow: ${describeCause(survey, store)}.`,
      describeLeaders(survey, store),
      ...describeBehind(survey, behind),
      ...(dependent.length === 0
        ? []
        : [
            `The quorum needs it in ${pluralize(dependent.length, 'region')}, where writes run at its speed${behind.length === 0 ? '' : ', and stop while it is behind'}.`,
          ]),
    ]
    const check =
      'Look for other processes that use the disk, for limits of the volume, and for errors in the kernel log.'
    const advice = behind.length === 0 ? check : `Stop no other store meanwhile. No data is lost. ${check}`
    return { type: 'disk-slow', storeIds: [id], message: sentences.join(' '), advice }
  })
}

const formatMs = (ms: number) => (ms < 2000 ? `${Math.max(1, Math.round(ms))} ms` : formatSeconds(ms))

function describeCause({ pd, nowMs }: ClusterSurvey, { meta, stats }: StoreRecord): string {
  const slowness = pd.slowStores.slowness(meta.id, nowMs)
  if (slowness !== undefined) return compare(slowness)
  if ((stats?.slowScore ?? 0) < slowScores.slow) return 'PD found that earlier, and is measuring it again'
  return `writes to its Raft log take ${stats?.logLatencyMs === undefined ? 'over 500 ms' : formatMs(stats.logLatencyMs)}`
}

function compare({ metric, ms, peerMs }: Slowness): string {
  const own = {
    logLatencyMs: `writes to its Raft log take ${formatMs(ms)}`,
    engineLatencyMs: `writes to its KV engine take ${formatMs(ms)}`,
    applyDelayMs: `entries reach its KV engine ${formatMs(ms)} late`,
    compactionMs: `its KV engine has been flushing or compacting for ${formatMs(ms)} of the last 20s`,
  }[metric]
  return `${own}, against about ${formatMs(peerMs)} on its peers`
}

function describeLeaders({ pd, nowMs }: ClusterSurvey, { meta: { id } }: StoreRecord): string {
  const scheduler = pd.coordinator.schedulers.list().find(({ name }) => name === schedulerName)
  const { leaderCount } = pd.regions.storeLoad(id)
  const isEvicted = pd.coordinator.schedulers.isEvictedAsSlow(id)
  if (isEvicted && leaderCount === 0) return 'PD has moved its leaders away, and returns them when it has recovered.'

  const leads = `It leads ${pluralize(leaderCount, 'region')}`
  if (scheduler === undefined) return `${leads}, and ${schedulerName} has been removed.`
  if (!isEvicted && pd.slowStores.slowness(id, nowMs) === undefined)
    return `${leads}. PD moves none, because too few stores are clearly faster.`
  const isBlocked = scheduler.activity === 'paused' || scheduler.activity === 'pending'
  return isBlocked
    ? `${leads}, and ${schedulerName} is held up: ${scheduler.summary}.`
    : `${leads}, which PD is moving away.`
}

/** One sentence for each number of current replicas, the lowest first. */
function describeBehind(survey: ClusterSurvey, behind: readonly RegionState[]): string[] {
  const regionsByCount = new Map<number, RegionId[]>()
  for (const { region, pendingPeers } of behind) {
    const current = region.peers.filter(
      ({ id, storeId }) => survey.isUp(storeId) && pendingPeers.every((peer) => peer.id !== id),
    )
    const ids = regionsByCount.get(current.length) ?? []
    ids.push(region.id)
    regionsByCount.set(current.length, ids)
  }

  return [...regionsByCount]
    .sort(([left], [right]) => left - right)
    .map(([count, ids]) => {
      const listed = ids
        .sort((left, right) => left - right)
        .slice(0, maxListedRegions)
        .join(', ')
      const rest = ids.length > maxListedRegions ? ' and more (see /pd/api/v1/regions/check/pending-peer)' : ''
      return `It is behind in ${pluralize(ids.length, 'region')} with only ${pluralize(count, 'current replica')}: ${listed}${rest}.`
    })
}
