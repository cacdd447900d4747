import type { Peer, Region, RegionId, RegionOperator, StoreId, StoreStats } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { openPlacementDriver, type PdConfig } from '@stratakv/pd-server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describeStore } from '../placement-driver.ts'
import { simulateEventLoop } from './simulated-event-loop.ts'

/** A cluster in which a store has just restarted: it has replicas, but no leaders. */
export interface RestartedStoreCase {
  readonly storeCount: number
  readonly regions: readonly Region[]
  /** Time from dispatching a transfer-leader operator until the new leader's heartbeat, in milliseconds. */
  readonly transferMs: number
  /** Time for which one scheduling pass keeps PD busy, in milliseconds. */
  readonly passMs: number
  readonly placement: Partial<PdConfig>
  /** The configuration of `balance-leader-scheduler`. */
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
  readonly repeatedTransferCount: number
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
const schedulerName = 'balance-leader-scheduler'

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
  const loop = simulateEventLoop(time, scenario.passMs)
  const random = seededRandom(seed)
  const pd = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock: loop.clock, random, telemetry: loop.telemetry },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'], placement: scenario.placement },
  )
  const storeIds = Array.from({ length: storeCount }, (_, index) => index + 1)
  const firstRegion = {
    id: 1,
    startKey: new Uint8Array(0),
    endKey: new Uint8Array(0),
    epoch: { version: 1, confVer: 1 },
  }
  await pd.bootstrap(
    { ...describeStore('store1'), id: 1 },
    { ...firstRegion, peers: [{ id: 2, storeId: 1, role: 'voter' }] },
  )
  for (const id of storeIds.slice(1)) await pd.putStore({ ...describeStore(`store${id}`), id })
  // Remove the other schedulers, whose cost is not measured here.
  for (const { name } of pd.coordinator.schedulers.list()) {
    if (name !== schedulerName) await pd.coordinator.schedulers.remove(name)
  }
  await pd.coordinator.schedulers.configure(schedulerName, scenario.settings)
  for (const name of ['split', 'rule', 'merge']) pd.coordinator.checkers.pause(name, Number.POSITIVE_INFINITY)

  const restartedStoreId = storeCount
  const leaders = new Map<RegionId, Peer>()
  const leaderCounts = new Map<StoreId, number>(storeIds.map((id) => [id, 0]))
  const terms = new Map<RegionId, number>()
  const regionsById = new Map(regions.map((region) => [region.id, region]))
  const setLeader = (region: Region, leader: Peer) => {
    const previousLeader = leaders.get(region.id)
    if (previousLeader !== undefined)
      leaderCounts.set(previousLeader.storeId, leaderCounts.get(previousLeader.storeId)! - 1)
    leaderCounts.set(leader.storeId, leaderCounts.get(leader.storeId)! + 1)
    leaders.set(region.id, leader)
    const term = (terms.get(region.id) ?? 5) + 1
    terms.set(region.id, term)
    pd.reportRegion({ ...idleRegionStats, region, leader, term })
  }
  for (const region of regions) {
    const others = region.peers.filter(({ storeId }) => storeId !== restartedStoreId)
    // The leaders that the restarted store lost are spread evenly over the other stores.
    const leastLoadedPeer = others.reduce((best, peer) =>
      leaderCounts.get(peer.storeId)! < leaderCounts.get(best.storeId)! ? peer : best,
    )
    setLeader(region, leastLoadedPeer)
  }
  const mean = regions.length / storeCount
  const minTransferCount = Math.floor(
    [...leaderCounts.values()].reduce((sum, count) => sum + Math.max(0, count - mean), 0),
  )

  let inFlightCount = 0
  let maxInFlight = 0
  let balancedAt: number | undefined
  let lastTransferAt = 0
  let transferCount = 0
  const transferred = new Set<RegionId>()
  const pendingBatches: { readonly at: number; readonly operators: RegionOperator[] }[] = []
  const execute = ({ regionId, step }: RegionOperator) => {
    inFlightCount--
    if (step.type !== 'transfer-leader')
      throw new Error(`expected a transfer-leader step for region ${regionId}, got ${step.type}`)
    transferCount++
    transferred.add(regionId)
    lastTransferAt = loop.clock.now()
    setLeader(regionsById.get(regionId)!, step.peer)
    const isBalanced = [...leaderCounts.values()].every((count) => Math.abs(count - mean) <= mean * balanceTolerance)
    if (isBalanced) balancedAt ??= lastTransferAt
  }
  const dispatch = (operator: RegionOperator) => {
    maxInFlight = Math.max(maxInFlight, ++inFlightCount)
    const at = loop.clock.now() + transferMs
    const last = pendingBatches.at(-1)
    if (last?.at === at) {
      last.operators.push(operator)
      return
    }
    pendingBatches.push({ at, operators: [operator] })
    time.after(at - time.now(), () => {
      for (const operator of pendingBatches.shift()!.operators) execute(operator)
    })
  }

  // Let PD persist all regions before measuring. A long-running PD would have persisted them already, and leader
  // transfers cause no further writes.
  await time.advance(persistWaitMs)
  const startedAt = time.now()
  const cpuBefore = process.cpuUsage()
  const heartbeatStreams = storeIds.map((id) => pd.openRegionHeartbeats(id, dispatch))
  for (let at = startedAt; at - Math.max(startedAt, lastTransferAt) < idleMs; at += stepMs) {
    if ((at - startedAt) % storeHeartbeatMs === 0) for (const id of storeIds) await pd.storeHeartbeat(statsOf(id))
    await time.advance(stepMs)
  }
  for (const stream of heartbeatStreams) stream.close()
  const { user, system } = process.cpuUsage(cpuBefore)
  await pd.close()
  return {
    balancedSeconds: balancedAt === undefined ? Number.POSITIVE_INFINITY : (balancedAt - startedAt) / 1000,
    transferCount,
    minTransferCount,
    repeatedTransferCount: transferCount - transferred.size,
    maxInFlight,
    cpuMicrosPerTransfer: (user + system) / Math.max(1, transferCount),
  }
}

const idleRegionStats = {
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
