import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type Kv,
  type KvEngine,
  type Region,
  randomBelow,
  type StoreId,
  seededRandom,
  systemClock,
  systemRandom,
} from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { findNativeFileSystem } from '@stratakv/file-io-native'
import { openRaftEngine } from '@stratakv/raft-engine'
import { DiskSpaceGuard, joinCluster, loadRegions, RaftKv, RaftStore } from '@stratakv/raftstore'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { configSchema } from '@stratakv/server'
import { raftStoreOptions } from '@stratakv/server/internal'
import { LocalKv } from '@stratakv/testkit'
import { createChecksum } from '@stratakv/wasm'
import type { BenchContext } from '../bench.ts'
import { describeStore, openMemoryPlacementDriver } from '../placement-driver.ts'

const valueBytes = 1024
const keyCount = 10_000
/** The workloads. Each is reported as the case `single-replica-overhead/<name>`. */
const loads = [
  { name: '1', callerCount: 1, readsBack: false },
  { name: '32', callerCount: 32, readsBack: false },
  // The read has to wait until the write is applied, so acknowledging a write before it is applied saves no time in
  // this workload.
  { name: '1-read-back', callerCount: 1, readsBack: true },
] as const
type Load = (typeof loads)[number]

interface Variant {
  readonly impl: 'raft' | 'local'
  readonly kv: Kv
  readonly region: Region
  close(): Promise<void>
}

/**
 * Measures the overhead of Raft with a single replica. Compares writes through Raft and Raft Engine with synced writes
 * directly to RocksDB, on the same disk.
 */
export async function measureOverhead({ report, quick, seed }: BenchContext): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-bench-single-'))
  const variants: Variant[] = []
  try {
    variants.push(await openRaft(join(directory, 'raft')), await openLocal(join(directory, 'local')))
    const trialMs = quick ? 100 : 500
    const rounds = quick ? 2 : 21
    const random = seededRandom(seed)
    for (const load of loads) {
      const samples = new Map<string, number[]>(variants.map(({ impl }) => [impl, []]))
      for (const variant of variants) await runWrites(variant, load, trialMs, random.fork('warm-up'))
      for (let round = 0; round < rounds; round++) {
        for (const variant of round % 2 === 0 ? variants : variants.toReversed()) {
          const latencies = await runWrites(variant, load, trialMs, random)
          samples.get(variant.impl)!.push(...latencies)
        }
      }
      const name = `single-replica-overhead/${load.name}`
      const medians = [...samples].map(([impl, all]) => {
        const sorted = all.sort((left, right) => left - right)
        const quantile = (fraction: number) => sorted[Math.floor(sorted.length * fraction)]!
        const extraColumns = { 'p50 ms': quantile(0.5).toFixed(3), 'p99 ms': quantile(0.99).toFixed(3) }
        report.measure({ case: name, impl, value: quantile(0.5), unit: 'ms', better: 'lower', extraColumns })
        return quantile(0.5)
      })
      report.ratio({ case: name, ratio: medians[0]! / medians[1]!, against: 'local', better: 'lower' })
    }
  } finally {
    for (const variant of variants) await variant.close()
    await rm(directory, { recursive: true })
  }
}

/** @returns the latency of each write in ms, including the read that follows it if `readsBack` is set */
async function runWrites(
  { kv, region }: Variant,
  { callerCount, readsBack }: Load,
  durationMs: number,
  random: ReturnType<typeof seededRandom>,
): Promise<number[]> {
  const latencies: number[] = []
  const end = performance.now() + durationMs
  const value = Uint8Array.from({ length: valueBytes }, () => randomBelow(random, 256))
  await Promise.all(
    Array.from({ length: callerCount }, async () => {
      for (let now = performance.now(); now < end;) {
        const key = new TextEncoder().encode(`key ${randomBelow(random, keyCount)}`)
        await kv.write({ regionId: region.id }, [{ type: 'put', cf: 'default', key, value }])
        if (readsBack) await readBack(kv, region, key)
        const done = performance.now()
        latencies.push(done - now)
        now = done
      }
    }),
  )
  return latencies
}

async function readBack(kv: Kv, region: Region, key: Uint8Array): Promise<void> {
  const snapshot = await kv.snapshot({ regionId: region.id })
  const value = await snapshot.get('default', key)
  snapshot.release()
  if (value?.length !== valueBytes) throw new Error('an acknowledged write could not be read back')
}

const createDiskSpaceGuard = () => new DiskSpaceGuard({ reserveBytes: 0 })
const raftEntryMaxBytes = 8 * 1024 * 1024

async function bootstrapEngine(path: string): Promise<{ engine: KvEngine; region: Region; storeId: StoreId }> {
  const engine = await openRocksdbEngine({ path })
  const { storeId } = await joinCluster(
    engine,
    await openMemoryPlacementDriver(systemRandom()),
    describeStore('127.0.0.1:20160'),
  )
  const [region] = await loadRegions(engine)
  return { engine, region: region!, storeId }
}

async function openLocal(directory: string): Promise<Variant> {
  const { engine, region, storeId } = await bootstrapEngine(`${directory}-kv`)
  const kv = new LocalKv({ engine, storeId, regions: [region] })
  return { impl: 'local', kv, region, close: () => engine.close() }
}

async function openRaft(directory: string): Promise<Variant> {
  const { engine, region, storeId } = await bootstrapEngine(`${directory}-kv`)
  // As in a server: use the native file system if it is built.
  const fileSystem = findNativeFileSystem() ?? createNodeFileSystem()
  const clock = systemClock()
  const logEngine = await openRaftEngine({ fileSystem, clock }, { zeroCopy: true, directory: `${directory}-log` })
  const store = await RaftStore.open(
    {
      engine,
      logEngine,
      fileSystem,
      clock,
      random: systemRandom(),
      checksum: createChecksum(),
      transport: { send() {}, sendLiveness() {}, sendSnapshot() {} },
      schedule: (task) => setImmediate(task),
    },
    raftStoreOptions(configSchema().complete({}), { storeId, snapshotDirectory: `${directory}-snap` }),
  )
  await store.waitForSoleVoterLeaders()
  const kv = new RaftKv({ store, diskSpace: createDiskSpaceGuard() }, { raftEntryMaxBytes })
  return {
    impl: 'raft',
    kv,
    region,
    async close() {
      await store.close()
      await logEngine.close()
      await engine.close()
    },
  }
}
