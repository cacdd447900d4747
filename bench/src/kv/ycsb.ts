import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench, BenchContext } from '../bench.ts'
import { rotateForRound } from '../rounds.ts'
import { buildDriver } from './driver.ts'
import { hasCommand } from './process.ts'
import { RoundResults } from './round-results.ts'
import { type SingleProcessServer, startEtcd, startStrata } from './servers.ts'

/** In the order that YCSB recommends: the two workloads that insert records run last. */
const workloads = ['a', 'b', 'c', 'f', 'd', 'e'] as const
const callerCount = 64

/** go-ycsb's core workloads on the raw API, with the same requests to StrataKV and etcd. */
export const ycsbBench: Bench = {
  name: 'ycsb',
  summary: 'go-ycsb workloads A to F on a million records, against etcd',
  hasSelectableCases: true,
  run,
}

async function run({ report, quick, seed, isSelected }: BenchContext): Promise<void> {
  const [recordCount, roundCount, durationMs] = quick ? [500, 1, 200] : [1_000_000, 3, 8000]
  report.begin({ recordCount, fields: '10 of 100 bytes', callers: callerCount, roundCount, durationMs })
  if (!(await hasCommand('go', 'version'))) {
    report.note('Skipped: the driver is a Go program, and there is no `go` on this machine.')
    return
  }
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-ycsb-'))
  const servers: SingleProcessServer[] = []
  try {
    const driver = await buildDriver(directory)
    servers.push(await startStrata(directory))
    servers.push(await startEtcd(directory, ['--quota-backend-bytes', `${16 * 2 ** 30}`]))
    const recordCounts = new Map(servers.map((server) => [server, recordCount]))
    for (const name of ['load', ...workloads.filter(isSelected)] as const) {
      const results = new RoundResults(servers)
      for (let round = 0; round < (name === 'load' ? 1 : roundCount); round++) {
        for (const server of rotateForRound(servers, round)) {
          const options = { callerCount, durationMs, seed, valueBytes: 0, recordCount: recordCounts.get(server)! }
          const { inserts = 0 } = await results.measure(driver, server, { ...options, operation: `ycsb-${name}` })
          if (name !== 'load') recordCounts.set(server, options.recordCount + inserts)
        }
      }
      results.report(report, name)
    }
    report.note('A missing record fails the run. Updates write all fields, and etcd reads are linearizable.')
  } finally {
    for (const server of servers) await server.stop()
    rmSync(directory, { recursive: true, force: true })
  }
}
