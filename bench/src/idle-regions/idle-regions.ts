import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { Peer, PlacementDriver } from '@stratakv/core'
import { seededRandom } from '@stratakv/core'
import type { RaftStore } from '@stratakv/raftstore'
import type { Bench, BenchContext } from '../bench.ts'
import { openMemoryPlacementDriver } from '../placement-driver.ts'
import { type IdleStore, newNetwork, openIdleStore } from './idle-store.ts'

/** The CPU and memory cost of idle regions. */
export const idleRegionsBench: Bench = {
  name: 'idle-regions',
  summary: '10,000 idle regions: CPU, memory and the time to open a store; with one replica and with three',
  hasSelectableCases: true,
  run,
}

const cases = { 'one-replica': 1, 'three-replicas': 3 } as const

async function run({ report, quick, seed, isSelected }: BenchContext): Promise<void> {
  const regionCount = quick ? 300 : 10_000
  const idleSeconds = quick ? 2 : 60
  // With three replicas, the election timeout is at least ten ticks, so a quick run uses a shorter tick.
  const tickMs = quick ? 100 : 1000
  report.begin({ regions: regionCount, idleSeconds, engine: 'rocksdb', log: 'raft-engine', tickMs })
  for (const [name, replicaCount] of Object.entries(cases)) {
    if (!isSelected(name)) continue
    const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-idle-'))
    try {
      const metrics = await measure({ directory, replicaCount, regionCount, idleSeconds, tickMs, seed })
      const measured = [
        ['cpu', metrics.cpuPercent, '% of a core'],
        ['memory', metrics.bytesPerReplica / 1024, 'KiB/replica'],
        ['open', metrics.openDurationMs, 'ms'],
      ] as const
      for (const [metricName, value, unit] of measured) {
        report.measure({ case: `${name}/${metricName}`, impl: 'stratakv', value, unit, better: 'lower' })
      }
    } finally {
      rmSync(directory, { recursive: true, force: true })
    }
  }
  report.note('CPU and open time are per store. The process runs one store per replica.')
  report.note('Memory is the growth of heap plus external memory from opening the stores, measured after a GC.')
}

interface IdleCase {
  readonly directory: string
  readonly replicaCount: number
  readonly regionCount: number
  readonly idleSeconds: number
  readonly tickMs: number
  readonly seed: number
}

async function measure({ directory, replicaCount, regionCount, idleSeconds, tickMs, seed }: IdleCase) {
  const random = seededRandom(seed)
  const placementDriver = await openMemoryPlacementDriver(random)
  const openAll = async (): Promise<IdleStore[]> => {
    const network = newNetwork()
    const stores: IdleStore[] = []
    for (let index = 0; index < replicaCount; index++) {
      const deps = { directory: join(directory, `store-${index}`), network, placementDriver, random, tickMs }
      stores.push(await openIdleStore(deps, `127.0.0.1:${20_160 + index}`))
    }
    return stores
  }
  const setupStores = await openAll()
  await createRegions(placementDriver, setupStores, regionCount)
  await waitForIdle(setupStores, regionCount)
  for (const store of setupStores.splice(0)) await store.close()
  const bytesBefore = memoryBytes()
  const stores = await openAll()
  await waitForIdle(stores, regionCount)
  await pause(idleSeconds * 250)
  const bytes = memoryBytes() - bytesBefore
  const cpuBefore = process.cpuUsage()
  const startedAt = performance.now()
  await pause(idleSeconds * 1000)
  const { user, system } = process.cpuUsage(cpuBefore)
  const cpuPercent = (user + system) / 10 / (performance.now() - startedAt) / replicaCount
  const openDurationMs = stores.reduce((sum, store) => sum + store.openDurationMs, 0) / replicaCount
  for (const store of stores) await store.close()
  return { cpuPercent, bytesPerReplica: bytes / replicaCount / regionCount, openDurationMs }
}

/** Adds replicas to the first region, then splits it. */
async function createRegions(
  pd: PlacementDriver,
  [first, ...others]: readonly IdleStore[],
  regionCount: number,
): Promise<void> {
  const store = first!.store
  const replica = [...store.replicas.values()][0]!
  await replica.waitForLeadership()
  let nextId = await pd.allocateIds(regionCount * (others.length + 2))
  for (const { store: other } of others) {
    const newPeer: Peer = { id: nextId++, storeId: other.storeId, role: 'voter' }
    const body = { type: 'change-peers', changes: [{ type: 'add-node', peer: newPeer }] } as const
    await replica.propose({ epoch: replica.region.epoch, body })
    await waitUntil(() => other.replicas.get(replica.regionId)?.isInitialized === true)
  }
  const splitRequests = Array.from({ length: regionCount - 1 }, (_, index) => ({
    splitKey: new TextEncoder().encode(`key-${String(index).padStart(8, '0')}`),
    regionId: nextId++,
    peerIds: replica.region.peers.map(() => nextId++),
  }))
  await replica.propose({
    epoch: replica.region.epoch,
    body: { type: 'split', requests: splitRequests, rightDerive: false },
  })
}

/** Waits until all regions have a leader and all replicas are idle. */
async function waitForIdle(stores: readonly IdleStore[], regionCount: number): Promise<void> {
  const totalLeaderCount = () => stores.reduce((sum, { store }) => sum + leaderCount(store), 0)
  await waitUntil(() => totalLeaderCount() === regionCount)
  await waitUntil(() => stores.every(({ store }) => [...store.replicas.values()].every(({ isIdle }) => isIdle)))
}

function leaderCount({ replicas }: RaftStore): number {
  let count = 0
  for (const replica of replicas.values()) if (replica.isLeader) count++
  return count
}

async function waitUntil(condition: () => boolean): Promise<void> {
  while (!condition()) await pause(100)
}

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

function memoryBytes(): number {
  collectGarbage()
  collectGarbage()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}
