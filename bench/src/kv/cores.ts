import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { PdHttpClient, type PdRegions, type PdStores } from '@stratakv/client/pd-http'
import { sleep, systemClock } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { encodeBytes } from '@stratakv/wasm'
import type { Bench, BenchContext } from '../bench.ts'
import { rotateForRound } from '../rounds.ts'
import { buildDriver } from './driver.ts'
import { hasCommand } from './process.ts'
import { RoundResults } from './round-results.ts'
import { type SingleProcessServer, startStrata } from './servers.ts'

const regionCount = 8
/** With a constant total, each further store would get smaller batches, and each request would cost more. */
const callersPerStore = 64

/**
 * `raw-checksum` is bound by the server: it reads 1,000 keys per request, and the client does little. `txn-rmw` has
 * small requests, and needs PD for each.
 */
const workloads = [
  { operation: 'raw-checksum', load: 'load', valueBytes: 16 },
  { operation: 'txn-rmw', load: 'txn-load', valueBytes: 1024 },
] as const

/** The regions are placed by hand, so PD must leave them alone. */
const config = `[split]
qps-threshold = 0
byte-threshold = 0
[schedule]
region-schedule-limit = 0
hot-region-schedule-limit = 0
merge-schedule-limit = 0
`

/** Throughput and CPU time per operation of `stratakv server --stores N`, with the same regions for every N. */
export const coresBench: Bench = {
  name: 'cores',
  summary: 'one machine with 1, 2, 4 and 8 store processes: throughput and server CPU time per operation',
  hasSelectableCases: true,
  run,
}

async function run({ report, quick, seed, isSelected }: BenchContext): Promise<void> {
  const [recordCount, roundCount, durationMs] = quick ? [800, 1, 200] : [20_000, 3, 8000]
  // Ratios compare the first with the others.
  const storeCounts = quick ? [2, 1] : [2, 1, 4, 8]
  report.begin({ storeCounts, regionCount, recordCount, callersPerStore, roundCount, durationMs })
  if (!(await hasCommand('go', 'version'))) {
    report.note('Skipped: the driver is a Go program, and there is no `go` on this machine.')
    return
  }
  for (const { operation, load, valueBytes } of workloads.filter(({ operation }) => isSelected(operation))) {
    const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-cores-'))
    const servers: SingleProcessServer[] = []
    try {
      const driver = await buildDriver(directory)
      const configPath = join(directory, 'config.toml')
      writeFileSync(configPath, config)
      const optionsFor = (storeCount: number) => {
        return { operation, callerCount: callersPerStore * storeCount, durationMs, recordCount, valueBytes, seed }
      }
      for (const storeCount of storeCounts) {
        const server = await startStrata(directory, { configPath, storeCount })
        servers.push(server)
        const options = optionsFor(storeCount)
        await spreadRegions(server, recordCount, load === 'txn-load' ? encodeBytes : (key) => key)
        await driver.drive(server, { ...options, operation: load })
        // Each process has its own JIT compiler to warm up.
        await driver.drive(server, { ...options, durationMs: (durationMs * (1 + storeCount)) / 2 })
      }
      const results = new RoundResults(servers)
      for (let round = 0; round < roundCount; round++)
        for (const server of rotateForRound(servers, round))
          await results.measure(driver, server, optionsFor(storeCounts[servers.indexOf(server)]!))
      results.report(report, operation)
    } finally {
      for (const server of servers) await server.stop()
      rmSync(directory, { recursive: true, force: true })
    }
  }
  report.note(`The driver, PD and all stores share ${availableParallelism()} cores. CPU time covers PD and all stores.`)
}

/** Splits the driver's keys into equal regions, and assigns them to the stores in turn. */
async function spreadRegions(server: SingleProcessServer, recordCount: number, encode: typeof encodeBytes) {
  const pd = new PdHttpClient({ endpoints: [server.address] })
  const storeIds = (await pd.get<PdStores>('/stores')).stores!.map(({ store }) => store.id)
  const keys = Array.from({ length: regionCount - 1 }, (_, index) => {
    const firstRecord = String(((index + 1) * recordCount) / regionCount)
    return toHex(encode(new TextEncoder().encode(`bench${firstRecord.padStart(11, '0')}`)))
  })
  let lastError: unknown
  for (let attempt = 0; attempt < 300; attempt++) {
    const regions = (await pd.get<PdRegions>('/regions')).regions ?? []
    const moves = regions
      .toSorted((left, right) => left.id - right.id)
      .map(({ id, peers }, index) => ({ id, peers, target: storeIds[index % storeIds.length] }))
      .filter(({ peers, target }) => peers.some(({ store_id }) => store_id !== target))
      .map(({ id, target }) => ({ name: 'transfer-region', region_id: id, to_store_ids: [target] }))
    if (regions.length === regionCount && moves.length === 0) return
    const split = { name: 'split-region', region_id: regions[0]?.id, policy: 'usekey', keys }
    // PD rejects an operator while the previous one for the region is running.
    for (const operator of regions.length === regionCount ? moves : [split])
      await pd.change('POST', '/operators', operator).catch((error) => {
        lastError = error
      })
    await sleep(systemClock(), 200)
  }
  throw new Error(`the regions of ${server.impl} were not placed within a minute`, { cause: lastError })
}
