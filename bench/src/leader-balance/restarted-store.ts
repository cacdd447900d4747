import type { Peer, Region, RegionId, RegionOperator, StoreId, StoreStats } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { openPlacementDriver, type PlacementConfig } from '@stratakv/pd-scheduler'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describeStore } from '../placement-driver.ts'
import { busyLoop } from './busy-loop.ts'

/** A cluster in which a store has just restarted: it has replicas, but no leaders. */
export interface RestartedStoreCase {
  readonly storeCount: number
  readonly regions: readonly Region[]
  /** Time from dispatching a transfer-leader operator until the new leader's heartbeat, in milliseconds. */
  readonly transferMs: number
  /** Time for which one scheduling pass keeps PD busy, in milliseconds. */
  readonly passMs: number
  readonly placement: Partial<PlacementConfig>
  readonly settings: { readonly batch?: number }
  readonly seed: number
}

export interface RestartedStoreResult {
  /** Simulated seconds until every store's leader count is within 5% of the mean. */
  readonly balancedSeconds: number
  readonly transferCount: number
  /** Minimum number of transfers that balances all stores. */
  readonly minTransferCount: number
  /** Number of transfers of regions whose leader had already been transferred in this run. */
  readonly repeatedCount: number
  /** Maximum number of concurrent transfers. */
  readonly maxInFlight: number
  /** CPU time per transfer in microseconds, including region heartbeats, schedulers, and the simulated stores. */
  readonly cpuMicrosPerTransfer: number
}

const balanceTolerance = 0.05
const storeHeartbeatMs = 10_000
/**
 * The run ends when no leader has been transferred for this long. The value exceeds the maximum interval of every
 * scheduler.
 */
const idleMs = 12_000
const stepMs = 1000
const persistWaitMs = 10_000
const scheduler = 'balance-leader-scheduler'

/** Creates regions that cover the whole key space, with three replicas each, spread evenly over the stores. */
export function createEvenRegions(regionCount: number, storeCount: number): Region[] {
  const boundary = (index: number) =>
    new TextEncoder().encode(index === 0 || index === regionCount ? '' : `k${index.toString().padStart(7, '0')}`)
  return Array.from({ length: regionCount }, (_, index) => {
    const id = 10 + index * 4
    // Each store shares regions with all other stores, not only with its neighbors.
    const stride = 1 + (Math.floor(index / storeCount) % Math.max(1, Math.floor((storeCount - 1) / 2)))
    const peers = [0, 1, 2].map(
      (replica): Peer => ({
        id: id + 1 + replica,
        storeId: 1 + ((index + replica * stride) % storeCount),
        role: 'voter',
      }),
    )
    return {
      id,
      startKey: boundary(index),
      endKey: boundary(index + 1),
      epoch: { version: 2, confVer: 3 },
      peers,
    }
  })
}

/** Runs the production PD in simulated time until leader transfers stop. */
export async function rebalanceLeaders(scenario: RestartedStoreCase): Promise<RestartedStoreResult> {
  const { storeCount, regions, transferMs, seed } = scenario
  const time = simulatedClock()
  const loop = busyLoop(time, scenario.passMs)
  const random = seededRandom(seed)
  const pd = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock: loop.clock, random, telemetry: loop.telemetry },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'], placement: scenario.placement },
  )
  const stores = Array.from({ length: storeCount }, (_, index) => index + 1)
  const first = { id: 1, startKey: new Uint8Array(0), endKey: new Uint8Array(0), epoch: { version: 1, confVer: 1 } }
  await pd.bootstrap({ ...describeStore('store1'), id: 1 }, { ...first, peers: [{ id: 2, storeId: 1, role: 'voter' }] })
  for (const id of stores.slice(1)) await pd.putStore({ ...describeStore(`store${id}`), id })
  // Remove the other schedulers, whose cost is not measured here.
  for (const { name } of pd.coordinator.schedulers.list()) {
    if (name !== scheduler) await pd.coordinator.schedulers.remove(name)
  }
  await pd.coordinator.schedulers.configure(scheduler, scenario.settings)
  for (const name of ['split', 'rule', 'merge']) pd.coordinator.checkers.pause(name, Number.POSITIVE_INFINITY)

  const restarted = storeCount
  const leaders = new Map<RegionId, Peer>()
  const counts = new Map<StoreId, number>(stores.map((id) => [id, 0]))
  const terms = new Map<RegionId, number>()
  const byId = new Map(regions.map((region) => [region.id, region]))
  const setLeader = (region: Region, leader: Peer) => {
    const former = leaders.get(region.id)
    if (former !== undefined) counts.set(former.storeId, counts.get(former.storeId)! - 1)
    counts.set(leader.storeId, counts.get(leader.storeId)! + 1)
    leaders.set(region.id, leader)
    const term = (terms.get(region.id) ?? 5) + 1
    terms.set(region.id, term)
    pd.reportRegion({ ...idleRegion, region, leader, term })
  }
  for (const region of regions) {
    const others = region.peers.filter(({ storeId }) => storeId !== restarted)
    // The leaders that the restarted store lost are spread evenly over the other stores.
    const fewest = others.reduce((best, peer) => (counts.get(peer.storeId)! < counts.get(best.storeId)! ? peer : best))
    setLeader(region, fewest)
  }
  const mean = regions.length / storeCount
  const minTransferCount = Math.floor([...counts.values()].reduce((sum, count) => sum + Math.max(0, count - mean), 0))

  let inFlightCount = 0
  let maxInFlight = 0
  let balancedAt: number | undefined
  let lastTransferAt = 0
  let transferCount = 0
  const transferred = new Set<RegionId>()
  const due: { readonly at: number; readonly operators: RegionOperator[] }[] = []
  const execute = ({ regionId, step: dispatch }: RegionOperator) => {
    inFlightCount--
    if (dispatch.type !== 'transfer-leader')
      throw new Error(`expected a transfer-leader step for region ${regionId}, got ${dispatch.type}`)
    transferCount++
    transferred.add(regionId)
    lastTransferAt = loop.clock.now()
    setLeader(byId.get(regionId)!, dispatch.peer)
    const isBalanced = [...counts.values()].every((count) => Math.abs(count - mean) <= mean * balanceTolerance)
    if (isBalanced) balancedAt ??= lastTransferAt
  }
  const dispatch = (operator: RegionOperator) => {
    maxInFlight = Math.max(maxInFlight, ++inFlightCount)
    const at = loop.clock.now() + transferMs
    const last = due.at(-1)
    if (last?.at === at) {
      last.operators.push(operator)
      return
    }
    due.push({ at, operators: [operator] })
    time.after(at - time.now(), () => {
      for (const each of due.shift()!.operators) execute(each)
    })
  }

  // Let PD persist all regions before measuring. A long-running PD would have persisted them already, and leader
  // transfers cause no further writes.
  await time.advance(persistWaitMs)
  const startedAt = time.now()
  const cpuBefore = process.cpuUsage()
  const heartbeats = stores.map((id) => pd.openRegionHeartbeats(id, dispatch))
  for (let at = startedAt; at - Math.max(startedAt, lastTransferAt) < idleMs; at += stepMs) {
    if ((at - startedAt) % storeHeartbeatMs === 0) for (const id of stores) await pd.storeHeartbeat(statsOf(id))
    await time.advance(stepMs)
  }
  for (const each of heartbeats) each.close()
  const { user, system } = process.cpuUsage(cpuBefore)
  await pd.close()
  return {
    balancedSeconds: balancedAt === undefined ? Number.POSITIVE_INFINITY : (balancedAt - startedAt) / 1000,
    transferCount,
    minTransferCount,
    repeatedCount: transferCount - transferred.size,
    maxInFlight,
    cpuMicrosPerTransfer: (user + system) / Math.max(1, transferCount),
  }
}

const idleRegion = {
  bytesWritten: 0,
  keysWritten: 0,
  bytesRead: 0,
  keysRead: 0,
  approximateSizeBytes: 96 * 2 ** 20,
  approximateKeyCount: 100_000,
}

function statsOf(storeId: StoreId): StoreStats {
  const flow = { bytesWritten: 0, keysWritten: 0, bytesRead: 0, keysRead: 0, intervalStart: 0, intervalEnd: 10 }
  const space = { capacityBytes: 2 ** 46, availableBytes: 2 ** 45, usedBytes: 2 ** 45 }
  return { storeId, ...space, ...flow, regionCount: 1, isBusy: false }
}
