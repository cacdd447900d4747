import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { MiB, type Random, randomBelow, seededRandom, sleep, systemClock } from '@stratakv/core'
import type { MemoryReport } from '@stratakv/status-server/internal/reports'
import type { Bench, BenchContext } from '../bench.ts'
import { startStrata } from '../kv/servers.ts'

/** Measures how much of a loaded node's resident memory has a named owner. */
export const memoryBench: Bench = {
  name: 'memory',
  summary: 'resident memory by owner, under a mixed load with more data than the caches hold',
  run,
}

const valueBytes = 1000
const callerCount = 16
const rowsPerLoadTxn = 100
const config = 'memory-usage-limit = "1GiB"\n[storage.block-cache]\ncapacity = "128MiB"\n'
/** The owners that are derived from the statistics of the kernel, V8 and the allocator, and not reported by a component. */
const runtimeOwners = ['process-mapped_files', 'js-other', 'js-free', 'allocator-free']

async function run({ report, quick, seed }: BenchContext): Promise<void> {
  const [rowCount, sampleCount] = quick ? [2000, 2] : [300_000, 40]
  report.begin({
    rowCount,
    valueBytes,
    callerCount,
    sampleCount,
    memoryUsageLimit: '1GiB',
    blockCache: '128MiB',
    load: '50% batch gets, 10% scans, 30% optimistic and 10% pessimistic transactions; one CDC subscriber',
    statistic: 'mean of one sample per second',
  })
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-memory-'))
  const configPath = join(directory, 'config.toml')
  await writeFile(configPath, config)
  const server = await startStrata(directory, { configPath })
  let samples: MemoryReport[]
  try {
    await using client = await connect({ pd: [server.address] })
    const workload = new Workload(client, seededRandom(seed), rowCount)
    await workload.load()
    const { stores } = (await readJson(server.address, '/pd/api/v1/stores')) as StoreList
    const stop = new AbortController()
    const sampling = takeSamples(stores[0]!.store.status_address, sampleCount).finally(() => stop.abort())
    ;[samples] = await Promise.all([sampling, workload.mix(stop.signal)])
  } finally {
    await server.stop()
    await rm(directory, { recursive: true, force: true })
  }

  const measure = (name: string, value: number, unit: string, better: 'higher' | 'lower') =>
    report.measure({ case: name, impl: 'stratakv', value, unit, better })
  const mean = (read: (sample: MemoryReport) => number) =>
    samples.reduce((sum, sample) => sum + read(sample), 0) / samples.length
  const percentWithout = (excluded: readonly string[]) => (sample: MemoryReport) =>
    100 - (100 * excluded.reduce((sum, owner) => sum + (sample.owners[owner] ?? 0), 0)) / sample.resident_bytes
  const named = percentWithout(['unexplained'])
  measure('named', mean(named), '%', 'higher')
  measure('named/worst-sample', Math.min(...samples.map(named)), '%', 'higher')
  measure('named/components', mean(percentWithout(['unexplained', ...runtimeOwners])), '%', 'higher')
  measure('resident', mean((sample) => sample.resident_bytes) / MiB(1), 'MiB', 'lower')
  for (const owner of Object.keys(samples[0]!.owners))
    measure(`owner/${owner}`, mean(({ owners }) => owners[owner] ?? 0) / MiB(1), 'MiB', 'lower')
  report.note('named: all owners except `unexplained`. The goal is 85%.')
  report.note(`named/components: also without the runtime's owners, which are ${runtimeOwners.join(', ')}.`)
}

interface StoreList {
  readonly stores: readonly { readonly store: { readonly status_address: string } }[]
}

async function readJson(address: string, path: string): Promise<unknown> {
  const response = await fetch(`http://${address}${path}`)
  if (!response.ok) throw new Error(`GET ${path} failed with status ${response.status}`)
  return response.json()
}

async function takeSamples(statusAddress: string, count: number): Promise<MemoryReport[]> {
  const samples: MemoryReport[] = []
  while (samples.length < count) {
    await sleep(systemClock(), 1000)
    samples.push((await readJson(statusAddress, '/memory')) as MemoryReport)
  }
  return samples
}

class Workload {
  readonly #client: TikvClient
  readonly #random: Random
  readonly #rowCount: number
  /** Values are slices of this incompressible buffer. */
  readonly #noise: Uint8Array

  constructor(client: TikvClient, random: Random, rowCount: number) {
    this.#client = client
    this.#random = random
    this.#rowCount = rowCount
    this.#noise = new Uint8Array(Uint32Array.from({ length: MiB(1) }, () => random.uint32()).buffer)
  }

  async load(): Promise<void> {
    let next = 0
    const caller = async () => {
      while (next < this.#rowCount) {
        const first = next
        next += rowsPerLoadTxn
        await this.#client.txn((txn) => {
          for (let row = first; row < first + rowsPerLoadTxn; row++) txn.put(keyOf(row), this.#value())
        })
      }
    }
    await Promise.all(Array.from({ length: callerCount / 2 }, caller))
  }

  async mix(signal: AbortSignal): Promise<void> {
    const subscribe = async () => {
      for await (const _ of this.#client.changes({ signal }));
    }
    const caller = async () => {
      while (!signal.aborted) await this.#operate()
    }
    const subscribed = subscribe().catch((error) => {
      if (!signal.aborted) throw error
    })
    await Promise.all([subscribed, ...Array.from({ length: callerCount }, caller)])
  }

  async #operate(): Promise<unknown> {
    const client = this.#client
    const choice = randomBelow(this.#random, 10)
    const keys = (length: number) => Array.from({ length }, () => keyOf(randomBelow(this.#random, this.#rowCount)))
    if (choice < 5) return (await client.snapshot()).batchGet(keys(32))
    if (choice < 6) {
      for await (const _ of (await client.snapshot()).scan({ start: keys(1)[0]! }, { limit: 100 }));
      return
    }
    if (choice < 9)
      return client.txn((txn) => {
        for (const key of keys(8)) txn.put(key, this.#value())
      })
    const [key] = keys(1)
    return client.txn(
      async (txn) => {
        await txn.getForUpdate(key!)
        txn.put(key!, this.#value())
      },
      { mode: 'pessimistic' },
    )
  }

  #value(): Uint8Array {
    const offset = randomBelow(this.#random, this.#noise.length - valueBytes)
    return this.#noise.subarray(offset, offset + valueBytes)
  }
}

function keyOf(row: number): string {
  return `row/${String(row).padStart(8, '0')}`
}
