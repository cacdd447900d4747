import assert from 'node:assert/strict'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { connect } from '@stratakv/client/grpc'
import { sleep, systemClock, systemRandom } from '@stratakv/core'
import { open } from '@stratakv/kv'
import { serverConfig } from '../api-mode.ts'
import { ChildProgram, runProgram } from '../child-program.ts'
import { MachineCluster } from '../machine-cluster.ts'
import { poll, withTimeout } from '../poll.ts'
import { commandPath, maxStartMs } from '../process-startup.ts'
import { TestReporter } from '../test-reporter.ts'
import { moveLeaders, soakFaults } from './faults.ts'
import { findTrends } from './growth.ts'
import { SoakLoad } from './load.ts'
import { drawPlot } from './plot.ts'
import { descriptorCount, diskMiB, percentile, residentMiB, type Sample } from './samples.ts'

const sampleIntervalMs = 10_000
/** Two rounds of all faults fit into each half of the time that a default run judges. */
const faultIntervalMs = 120_000
const maxBackupLagSeconds = 60
/**
 * Caches, memtables, threads and old versions grow by design until they reach their limits. These limits are low enough for the
 * light load to reach them during the warm-up. Everything else, including the Raft log, has its default.
 */
const config = `${serverConfig({ version: 'v2' })}[storage.block-cache]
capacity = "8MiB"
[storage.record-cache]
capacity = "4MiB"
[rocksdb.defaultcf]
write-buffer-size = "4MiB"
[readpool.unified]
max-thread-count = 1
[gc]
life-time = "2m"
run-interval = "1m"
`

const { minutes, warmUpMinutes, plotPath } = readOptions()
const clock = systemClock()
const cluster = await MachineCluster.create(config, clock)
const backupDirectory = join(cluster.directory, 'backup')
const reporter = new TestReporter(console.log)
const samples: Sample[] = []
const faultMinutes: number[] = []
let fail: (error: unknown) => void = () => {}
const failure = new Promise<never>((_, reject) => {
  fail = reject
})
console.log(`soak: ${minutes} minutes in ${cluster.directory}`)

await Promise.race([run(), failure]).catch((error) => reporter.fail('cluster', String(error)))
for (const { resource, name, before, after, verdict } of findTrends(samples, warmUpMinutes)) {
  const details = `${verdict}, ${before.toFixed(1)} then ${after.toFixed(1)}`
  reporter[verdict === 'steady' ? 'pass' : 'fail'](`${resource} of ${name}`, details)
}
const title = `Soak test: three machines at constant data size for ${minutes} minutes`
writeFileSync(plotPath, drawPlot({ title, samples, warmUpMinutes, faultMinutes }))
console.log(`${reporter.summary()}\nplot: ${plotPath}`)
if (reporter.exitCode === 0) await cluster.remove()
else console.log(`samples, logs and data are kept in ${cluster.directory}`)
// Exiting kills all child processes.
process.exit(reporter.exitCode)

async function run(): Promise<void> {
  for (const { process } of cluster.machines)
    process.options = {
      flags: ['--status-addr', '127.0.0.1:0'],
      onUnexpectedExit: fail,
      onLine: (line) => log(`${process.name.replace(' ', '-')}.log`, line),
    }
  await cluster.start()
  const pd = cluster.machines.map(({ pdAddress }) => pdAddress)
  const client = await connect({ pd, keyspace: 'DEFAULT' })
  const load = new SoakLoad({ db: await open(client), client, clock, random: systemRandom() })
  await load.fill()
  const backupArgs = [commandPath(), 'backup', backupDirectory, '--follow', '--pd', pd.join(',')]
  const backup = new ChildProgram(process.execPath, backupArgs, { onLine: (line) => log('backup.log', line) })
  let isBackupNeeded = true
  void backup.exited.then(() => isBackupNeeded && fail(new Error('the backup has exited: see backup.log')))

  const startedAt = clock.now()
  const elapsedMinutes = () => Math.round((clock.now() - startedAt) / 600) / 100
  const stopping = new AbortController()
  const running = load.run(stopping.signal).catch(fail)
  const injecting = injectFaults(elapsedMinutes).catch(fail)
  while (elapsedMinutes() < minutes) {
    await sleep(clock, sampleIntervalMs)
    samples.push(takeSample(elapsedMinutes(), backup, load.takeLatenciesMs()))
    log('samples.jsonl', JSON.stringify(samples.at(-1)))
  }
  await injecting
  stopping.abort()
  await withTimeout(clock, maxStartMs, 'the load did not stop', running)

  // A cluster that does no work does not grow either.
  const { counts, errorCounts } = load
  const failedCount = Object.values(errorCounts).reduce((sum, count) => sum + count, counts.dropped)
  const hasWorked = counts.expirations > 0 && failedCount <= 0.05 * counts.operations
  reporter[hasWorked ? 'pass' : 'fail']('load', JSON.stringify({ ...counts, faults: faultMinutes.length, errorCounts }))
  reporter.pass('backup', `${await poll(clock, maxStartMs, 'the backup did not catch up', backupLagSeconds)} s behind`)
  isBackupNeeded = false
  await backup.stop('SIGTERM', maxStartMs)
}

async function injectFaults(elapsedMinutes: () => number): Promise<void> {
  const faults = soakFaults(cluster, clock)
  for (let count = 0; ; count++) {
    const dueMinutes = ((count + 0.5) * faultIntervalMs) / 60_000
    if (dueMinutes >= minutes) return
    await sleep(clock, Math.max(0, 60_000 * (dueMinutes - elapsedMinutes())))
    const { name, inject } = faults[count % faults.length]!
    faultMinutes.push(elapsedMinutes())
    console.log(`minute ${Math.round(elapsedMinutes())}: ${name}`)
    await inject()
    // Otherwise a machine may become a leader for the first time long after the warm-up.
    await moveLeaders(cluster, cluster.machines[count % cluster.machines.length]!, clock)
  }
}

function takeSample(atMinutes: number, backup: ChildProgram, latenciesMs: readonly number[]): Sample {
  const machines = cluster.machines.map(({ process }) => [process.name, process.program!.pid] as const)
  const pids = [...machines, ['backup', backup.pid], ['client', process.pid]] as const
  const measure = (read: (pid: number) => number | undefined) =>
    Object.fromEntries(pids.map(([name, pid]) => [name, read(pid)]))
  return {
    minutes: atMinutes,
    memory: measure(residentMiB),
    descriptors: measure(descriptorCount),
    // The backup is left out: its log keeps every change.
    disk: Object.fromEntries(
      machines.map(([name]) => [name, diskMiB(join(cluster.directory, name.replace(' ', '-')))]),
    ),
    latency: { median: percentile(latenciesMs, 0.5), '99th percentile': percentile(latenciesMs, 0.99) },
  }
}

async function backupLagSeconds(): Promise<number> {
  const args = [commandPath(), 'backup', 'status', backupDirectory, '--json']
  const output = (await runProgram(process.execPath, args, maxStartMs)).lines.join('\n')
  const { lagSeconds } = JSON.parse(output) as { lagSeconds: number }
  assert(lagSeconds <= maxBackupLagSeconds, output)
  return lagSeconds
}

function log(file: string, line: string): void {
  appendFileSync(join(cluster.directory, file), `${line}\n`)
}

function readOptions(): { readonly minutes: number; readonly warmUpMinutes: number; readonly plotPath: string } {
  try {
    const { values } = parseArgs({
      options: {
        minutes: { type: 'string', default: '60' },
        'warm-up': { type: 'string', default: '20' },
        plot: { type: 'string', default: 'docs/soak.svg' },
      },
    })
    const [minutes, warmUpMinutes] = [Number(values.minutes), Number(values['warm-up'])]
    assert(warmUpMinutes >= 0 && minutes >= warmUpMinutes + 2, '--minutes must exceed --warm-up (20) by at least 2')
    assert(process.platform === 'linux', 'the soak test reads /proc, so it needs Linux')
    return { minutes, warmUpMinutes, plotPath: resolve(values.plot) }
  } catch (error) {
    console.error(`${(error as Error).message}\nusage: npm run soak -- [--minutes N] [--warm-up MINUTES] [--plot FILE]`)
    process.exit(2)
  }
}
