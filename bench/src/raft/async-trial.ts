// One trial of `bench async-io`: three stores with a hundred regions under load, in their own process. Prints one JSON
// object.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { parseArgs } from 'node:util'
import { type Region, randomBelow, seededRandom, sleep, systemClock, systemRandom } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { openRaftEngine } from '@stratakv/raft-engine'
import { DiskSpaceGuard, prepareRegions, RaftKv, RaftStore, StoreTransport } from '@stratakv/raftstore'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { configSchema } from '@stratakv/server'
import { raftStoreOptions } from '@stratakv/server/internal'
import { InProcessNetwork } from '@stratakv/testkit'
import { createChecksum } from '@stratakv/wasm'
import type { AsyncTrialResult } from './async-io.ts'

const storeCount = 3
const regionCount = 100
const valueBytes = 1024
const warmUpMs = 2000
const raftEntryMaxBytes = 8 * 1024 * 1024

interface Store {
  readonly store: RaftStore
  readonly kv: RaftKv
  close(): Promise<void>
}

const regions: readonly Region[] = Array.from({ length: regionCount }, (_, index) => ({
  id: index + 1,
  startKey: index === 0 ? new Uint8Array(0) : keyOf(index, 0).subarray(0, 4),
  endKey: index === regionCount - 1 ? new Uint8Array(0) : keyOf(index + 1, 0).subarray(0, 4),
  epoch: { confVer: 1, version: 1 },
  peers: Array.from({ length: storeCount }, (_, storeIndex) => ({
    id: 1000 + index * 10 + storeIndex,
    storeId: storeIndex + 1,
    role: 'voter' as const,
  })),
}))

function keyOf(region: number, key: number): Uint8Array {
  return new TextEncoder().encode(`r${String(region).padStart(3, '0')} ${key}`)
}

async function openStore(
  directory: string,
  storeId: number,
  network: InProcessNetwork,
  poolSize: number,
): Promise<Store> {
  const [clock, fileSystem] = [systemClock(), createNodeFileSystem()]
  const engine = await openRocksdbEngine({ path: join(directory, `kv-${storeId}`) })
  await prepareRegions(engine, regions)
  const logEngine = await openRaftEngine(
    { fileSystem, clock },
    { zeroCopy: true, directory: join(directory, `log-${storeId}`) },
  )
  const config = configSchema().complete({
    'raftstore.raft-base-tick-interval': 100,
    'raftstore.store-io-pool-size': poolSize,
  })
  const transport = network.connect(storeId)
  const storeTransport = new StoreTransport(transport)
  const store = await RaftStore.open(
    {
      engine,
      logEngine,
      fileSystem,
      clock,
      random: systemRandom(),
      checksum: createChecksum(),
      transport: storeTransport,
    },
    raftStoreOptions(config, { storeId, snapshotDirectory: join(directory, `snap-${storeId}`) }),
  )
  storeTransport.deliverTo(store)
  const diskSpace = new DiskSpaceGuard({ reserveBytes: 0 })
  return {
    store,
    kv: new RaftKv({ store, diskSpace }, { raftEntryMaxBytes }),
    async close() {
      await transport.close()
      await store.close()
      await logEngine.close()
      await engine.close()
    },
  }
}

async function run(): Promise<AsyncTrialResult> {
  const { values } = parseArgs({
    options: {
      pool: { type: 'string' },
      seconds: { type: 'string' },
      rate: { type: 'string' },
      seed: { type: 'string' },
    },
  })
  const [poolSize, seconds, rate] = [Number(values.pool), Number(values.seconds), Number(values.rate)]
  const random = seededRandom(Number(values.seed))
  const clock = systemClock()
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-async-'))
  const network = new InProcessNetwork({ clock, schedule: (deliver) => setImmediate(deliver) })
  const stores: Store[] = []
  try {
    for (let id = 1; id <= storeCount; id++) stores.push(await openStore(directory, id, network, poolSize))
    const leaderOf = (regionId: number) => stores.find(({ store }) => store.replicas.get(regionId)?.isLeader)
    while (regions.some(({ id }) => leaderOf(id) === undefined)) await sleep(clock, 50)
    // Wait for any split votes to resolve and for leases to be established.
    await sleep(clock, 3000)
    const currentTerms = () =>
      regions.map(({ id }) => Math.max(...stores.map(({ store }) => store.replicas.get(id)!.term)))
    const termsBefore = currentTerms()
    const latencies: number[] = []
    let failed = 0
    const value = Uint8Array.from({ length: valueBytes }, () => randomBelow(random, 256))
    const write = async (startedAt: number) => {
      const regionIndex = randomBelow(random, regionCount)
      try {
        const leader = leaderOf(regionIndex + 1)
        if (leader === undefined) throw new Error('no leader')
        await leader.kv.write({ regionId: regionIndex + 1 }, [
          { type: 'put', cf: 'default', key: keyOf(regionIndex, randomBelow(random, 1000)), value },
        ])
        latencies.push(performance.now() - startedAt)
      } catch {
        failed++
      }
    }
    const runLoad = async (ms: number) => {
      const startedAt = performance.now()
      const end = startedAt + ms
      if (rate === 0) {
        const caller = async () => {
          while (performance.now() < end) await write(performance.now())
        }
        await Promise.all(Array.from({ length: 64 }, caller))
        return
      }
      const running: Promise<void>[] = []
      for (let count = 0; ; count++) {
        const scheduledAt = startedAt + (count / rate) * 1000
        if (scheduledAt >= end) break
        if (scheduledAt > performance.now()) await sleep(clock, scheduledAt - performance.now())
        running.push(write(scheduledAt))
      }
      await Promise.all(running)
    }
    // Warm up first: JIT compilation at start-up would distort the latencies.
    await runLoad(warmUpMs)
    latencies.length = 0
    failed = 0
    const delay = monitorEventLoopDelay({ resolution: 1 })
    delay.enable()
    const startedAt = performance.now()
    await runLoad(seconds * 1000)
    delay.disable()
    const elapsedMs = performance.now() - startedAt
    latencies.sort((left, right) => left - right)
    const elections = currentTerms().reduce((sum, term, index) => sum + term - termsBefore[index]!, 0)
    return {
      opsPerSecond: (latencies.length / elapsedMs) * 1000,
      p99Ms: latencies[Math.floor(latencies.length * 0.99)] ?? Number.NaN,
      loopDelayP99Ms: delay.percentile(99) / 1e6,
      elections,
      failed,
    }
  } finally {
    for (const store of stores) await store.close()
    await rm(directory, { recursive: true })
  }
}

console.log(JSON.stringify(await run()))
