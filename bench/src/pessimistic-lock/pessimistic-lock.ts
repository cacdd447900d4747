import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench, BenchContext } from '../bench.ts'
import { buildDriver, type Driver, type DriverResult } from '../kv/driver.ts'
import { hasCommand } from '../kv/process.ts'
import { type StrataCluster, startStrataCluster } from '../raft/clusters.ts'
import { writtenBytesOf } from '../raft-engine/process-usage.ts'
import { buildSlowDisk } from '../raft-engine/slow-disk.ts'
import { rotateForRound } from '../rounds.ts'

const replicaCount = 3
const callerCount = 16
const valueBytes = 100

/**
 * The lock modes to compare. The mode can be changed by an online config change, so all modes run on the same cluster.
 */
const variants = [
  { impl: 'in-memory', pipelined: true, inMemory: true },
  { impl: 'pipelined', pipelined: true, inMemory: false },
  { impl: 'persisted', pipelined: false, inMemory: false },
] as const

type Variant = (typeof variants)[number]

/** `hot`: transactions usually wait for each other's locks. `spread`: lock conflicts are rare. */
const tables = [
  { name: 'spread', recordCount: 10_000 },
  { name: 'hot', recordCount: 128 },
] as const

/** Number of records in a `--quick` run. */
const quickRecordCount = 500

const disks = [
  { name: 'real', delayUs: 0 },
  { name: '1ms', delayUs: 1000 },
] as const

interface Trial extends DriverResult {
  readonly writtenBytes: number
}

const metrics = [
  { name: 'lock-p50', unit: 'ms', better: 'lower', of: ({ lockP50Ms }: Trial) => lockP50Ms! },
  { name: 'lock-p99', unit: 'ms', better: 'lower', of: ({ lockP99Ms }: Trial) => lockP99Ms! },
  { name: 'txn-p50', unit: 'ms', better: 'lower', of: ({ p50Ms }: Trial) => p50Ms },
  { name: 'txn-qps', unit: 'txn/s', better: 'higher', of: ({ opsPerSecond }: Trial) => opsPerSecond },
  {
    name: 'bytes-written',
    unit: 'B/txn',
    better: 'lower',
    of: ({ writtenBytes, operations }: Trial) => writtenBytes / operations,
  },
] as const

/** Measures the benefit of in-memory pessimistic locks over pipelined and persisted locks. */
export const pessimisticLockBench: Bench = {
  name: 'pessimistic-lock',
  summary: 'In-memory compared with persisted pessimistic locks: three replicas, high and low contention',
  hasSelectableCases: true,
  run,
}

async function run(context: BenchContext): Promise<void> {
  const { report, quick, isSelected } = context
  const selected = disks.filter(({ name }) => isSelected(name)).slice(0, quick ? 1 : undefined)
  report.begin({
    replicaCount,
    callerCount,
    valueBytes,
    locksPerTxn: 4,
    tables: tables.map(({ name, recordCount }) => `${name}: ${recordCount} rows`),
    disks: selected.map(({ name }) => name),
    durability: 'a transaction is synced by a majority before it is acknowledged',
  })
  if (!(await hasCommand('go', 'version'))) {
    report.note('Skipped: the driver is a Go program, and there is no `go` on this machine.')
    return
  }
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-locks-'))
  try {
    const driver = await buildDriver(directory)
    const slowDisk = await buildSlowDisk(directory)
    for (const { name, delayUs } of selected) {
      if (delayUs > 0 && slowDisk === undefined) {
        report.note(`Skipped ${name}: throttling the disk needs Linux and a C compiler.`)
        continue
      }
      const serverDirectory = join(directory, name)
      mkdirSync(serverDirectory)
      const storeEnv = delayUs > 0 ? slowDisk!.delaySyncs(delayUs).env : {}
      const cluster = await startStrataCluster(serverDirectory, replicaCount, { storeEnv })
      try {
        await compare(context, driver, cluster, name)
      } finally {
        await cluster.stop()
      }
    }
    report.note(
      'A transaction locks, reads and writes four rows, one after another. Lock latency is the time from the request until the lock is held.',
    )
    report.note("bytes-written: total of all three stores, according to the kernel's I/O accounting.")
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

async function compare(
  { report, quick, seed }: BenchContext,
  driver: Driver,
  cluster: StrataCluster,
  disk: string,
): Promise<void> {
  const roundCount = quick ? 1 : 5
  const durationMs = quick ? 200 : 2000
  const common = { callerCount, valueBytes, durationMs }
  await driver.drive(cluster, {
    ...common,
    operation: 'txn-load',
    recordCount: quick ? quickRecordCount : tables[0].recordCount,
    callerCount: 128,
    seed,
  })
  const totalWrittenBytes = () => cluster.stores.reduce((sum, { pid }) => sum + writtenBytesOf(pid), 0)
  for (const { name, recordCount: fullCount } of tables) {
    const recordCount = quick ? Math.min(fullCount, quickRecordCount) : fullCount
    const trials = new Map<Variant, Trial[]>(variants.map((variant) => [variant, []]))
    for (let round = 0; round < roundCount; round++) {
      for (const variant of rotateForRound(variants, round)) {
        await configure(cluster, variant)
        const options = { ...common, operation: 'txn-lock', recordCount, seed: seed + round } as const
        await driver.drive(cluster, { ...options, durationMs: durationMs / 4 })
        const writtenBefore = totalWrittenBytes()
        const result = await driver.drive(cluster, options)
        trials.get(variant)!.push({ ...result, writtenBytes: totalWrittenBytes() - writtenBefore })
      }
    }
    for (const { name: metric, unit, better, of } of metrics) {
      const values = new Map([...trials].map(([{ impl }, all]) => [impl, median(all.map(of))]))
      const label = `${metric}/${name}/${disk}`
      for (const [impl, value] of values) report.measure({ case: label, impl, value, unit, better })
      const ours = values.get('in-memory')!
      for (const against of ['pipelined', 'persisted'] as const) {
        report.ratio({ case: label, ratio: ours / values.get(against)!, against, better })
      }
    }
  }
}

async function configure({ stores }: StrataCluster, { pipelined, inMemory }: Variant): Promise<void> {
  for (const { statusAddress } of stores) {
    const body = JSON.stringify({ 'pessimistic-txn.pipelined': pipelined, 'pessimistic-txn.in-memory': inMemory })
    const response = await fetch(`http://${statusAddress}/config`, { method: 'POST', body })
    if (!response.ok)
      throw new Error(`failed to update the configuration of ${statusAddress}: ${await response.text()}`)
  }
}

function median(values: readonly number[]): number {
  return [...values].sort((left, right) => left - right)[Math.floor(values.length / 2)]!
}
