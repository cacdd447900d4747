import { type Clock, compareBytes, equalBytes, type RegionId, sleep } from '@stratakv/core'
import type { RegionLookup } from '@stratakv/pd-scheduler'
import type { Coordinator } from '../schedule/coordinator.ts'

interface SplittingPd {
  readonly regions: RegionLookup
  readonly coordinator: Coordinator
}

/** Poll interval and timeout for requested splits (pd v6.1.0, server/schedule/region_splitter.go). */
const splitPollIntervalMs = 100
const splitTimeoutMs = 60_000
/** How long a split waits for a heartbeat stream. A store reconnects within this time, for example after PD's lease has lapsed. */
const streamTimeoutMs = 15_000
const firstScatterBackoffMs = 100
/** The backoffs add up to 51 s. */
const maxScatterRetries = 9

/**
 * Splits regions at `keys` and waits until the splits complete or time out. The returned `ids` are those of the regions
 * that start at the keys.
 */
export async function splitRegionsAt(
  pd: SplittingPd,
  clock: Clock,
  keys: readonly Uint8Array[],
): Promise<{ ids: RegionId[]; finishedPercentage: number }> {
  const deadline = clock.now() + splitTimeoutMs
  let dispatchableAt = clock.now()
  for (;;) {
    const pendingKeys = keys.filter((key) => regionStartingAt(pd, key) === undefined)
    const keysByRegion = groupKeysByRegion(pd, pendingKeys)

    // After a split, the two regions send their heartbeats separately. Until both have arrived, some keys have no
    // known region.
    const isAwaitingHeartbeat = pendingKeys.some((key) => pd.regions.byKey(key) === undefined)
    // PD sends operators over the heartbeat stream of a region's leader.
    if (isAwaitingHeartbeat || [...keysByRegion.keys()].some((id) => pd.coordinator.canDispatch(id)))
      dispatchableAt = clock.now()
    if (pendingKeys.length === 0 || clock.now() >= Math.min(deadline, dispatchableAt + streamTimeoutMs)) {
      const ids = keys.map((key) => regionStartingAt(pd, key)).filter((id) => id !== undefined)
      return { ids: [...new Set(ids)], finishedPercentage: percentage(keys.length - pendingKeys.length, keys.length) }
    }

    // Request the splits again on each poll: a region that was just split may contain more split keys, and a region's
    // previous operator may have finished.
    for (const [id, regionKeys] of keysByRegion) pd.coordinator.split(id, 'use-keys', regionKeys)
    await sleep(clock, splitPollIntervalMs)
  }
}

/**
 * Scatters regions, and retries with exponential backoff while one has a pending peer or another operator, as a region
 * often has right after its split (pd v6.1.0, server/schedule/region_scatterer.go).
 *
 * @returns the regions that were not scattered
 */
export async function scatterWithRetries(
  pd: SplittingPd,
  clock: Clock,
  ids: readonly RegionId[],
  { group, retryLimit }: { readonly group: string; readonly retryLimit: number },
): Promise<RegionId[]> {
  const mayBecomeEligible = (id: RegionId) =>
    pd.coordinator.record(id)?.status === 'running' || (pd.regions.byId(id)?.pendingPeers.length ?? 0) > 0
  let failed = pd.coordinator.scatter(ids, group)
  for (let retry = 0; retry < Math.min(retryLimit, maxScatterRetries) && failed.some(mayBecomeEligible); retry++) {
    await sleep(clock, firstScatterBackoffMs * 2 ** retry)
    failed = pd.coordinator.scatter(failed, group)
  }
  return failed
}

function regionStartingAt(pd: SplittingPd, key: Uint8Array): RegionId | undefined {
  const region = pd.regions.byKey(key)?.region
  return region !== undefined && equalBytes(region.startKey, key) ? region.id : undefined
}

function groupKeysByRegion(pd: SplittingPd, keys: readonly Uint8Array[]): Map<RegionId, Uint8Array[]> {
  const keysByRegion = new Map<RegionId, Uint8Array[]>()
  for (const key of keys) {
    const id = pd.regions.byKey(key)?.region.id
    if (id === undefined) continue
    const regionKeys = keysByRegion.get(id) ?? []
    regionKeys.push(key)
    keysByRegion.set(id, regionKeys)
  }
  for (const regionKeys of keysByRegion.values()) regionKeys.sort(compareBytes)
  return keysByRegion
}

export function percentage(done: number, total: number): number {
  return total === 0 ? 100 : Math.floor((100 * done) / total)
}
