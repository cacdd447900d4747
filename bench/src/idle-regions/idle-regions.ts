import assert from 'node:assert/strict'
import { join } from 'node:path'
import { ChildProgram, commandPath, MachineCluster, poll, regionKey, splitRegions } from '@stratakv/conformance'
import { MiB, sleep, systemClock } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { runCommand } from '../kv/process.ts'
import { cpuMicroseconds, peakRssBytes } from '../process-stats.ts'
import type { Report } from '../report.ts'

/** What many idle regions cost on three `stratakv server` processes, each with a PD member and the default modules. */
export const idleRegionsBench: Bench = {
  name: 'idle-regions',
  summary:
    '10,000 idle regions on three nodes: CPU and memory after the splits, when idle, with a backup and a store down',
  hasSelectableCases: true,
  run,
}

const clock = systemClock()
const splitBatchCount = 250
const maxWaitMs = 600_000
/** A followed backup has caught up once it lags less. */
const maxLagSeconds = 10
/** PD would merge the empty regions again. */
const config = 'memory-usage-limit = "1GiB"\n[schedule]\nmerge-schedule-limit = 0\n'

async function run({ report, quick, isSelected }: BenchContext): Promise<void> {
  const regionCount = quick ? 100 : 10_000
  const phaseMs = quick ? 1000 : 60_000
  // A hibernating leader checks its followers every five minutes, so a shorter phase could miss that cost.
  const idleMs = quick ? 1000 : 300_000
  report.begin({ regions: regionCount, nodes: 3, phaseSeconds: phaseMs / 1000, idleSeconds: idleMs / 1000 })
  const cluster = await MachineCluster.start(config)
  try {
    const phase = (name: string, work: () => Promise<unknown>) => measurePhase(report, cluster, name, work)
    const rest = (name: string, ms = phaseMs) => phase(name, () => sleep(clock, ms))
    await phase('split', () => split(cluster, regionCount))
    await phase('balance', () => waitForBalance(cluster, regionCount))
    await rest('settle')
    if (isSelected('idle')) await rest('idle', idleMs)
    const machine = cluster.machines.at(-1)!
    const restart = async () => {
      await cluster.restart(machine)
      await waitForBalance(cluster, regionCount)
    }
    if (isSelected('store-down')) {
      await machine.process.stop('SIGKILL')
      await rest('store-down/failover')
      await rest('store-down/idle', 2 * phaseMs)
      await phase('store-down/return', restart)
    }
    if (isSelected('backup')) {
      const directory = join(cluster.directory, 'backup')
      const args = [commandPath(), 'backup', directory, '--follow', '--pd', cluster.pdAddress]
      const backup = new ChildProgram(process.execPath, args)
      const follow = async (name: string) => {
        const lagsSeconds: number[] = []
        await phase(name, async () => {
          for (const end = clock.now() + 4 * phaseMs; clock.now() < end; await sleep(clock, phaseMs / 4))
            lagsSeconds.push(await backupLagSeconds(directory))
        })
        const value = Math.max(...lagsSeconds)
        report.measure({ case: `${name}/lag-max`, impl: 'stratakv', value, unit: 's', better: 'lower' })
      }
      const waitForBackup = () =>
        poll(clock, maxWaitMs, 'the backup did not catch up', async () => {
          // Starting the command takes CPU time from the nodes.
          await sleep(clock, 2000)
          assert((await backupLagSeconds(directory)) < maxLagSeconds, 'it lags')
        })
      try {
        await phase('backup/start', waitForBackup)
        await follow('backup/follow')
        await machine.process.stop('SIGKILL')
        await phase('backup/restart', () => restart().then(waitForBackup))
        await follow('backup/follow-again')
      } finally {
        await backup.stop('SIGKILL', 0)
      }
    }
  } finally {
    await cluster.remove()
  }
  report.note('CPU and memory are those of the busiest node. Memory is its highest resident size so far.')
}

async function measurePhase(report: Report, cluster: MachineCluster, name: string, work: () => Promise<unknown>) {
  const runningPids = () =>
    cluster.machines.flatMap(({ process }) => (process.program?.isRunning ? [process.program.pid] : []))
  const pids = runningPids()
  const cpuBefore = pids.map(cpuMicroseconds)
  const startedAt = clock.now()
  await work()
  const elapsedMs = clock.now() - startedAt
  const cpuPercent = Math.max(...pids.map((pid, index) => (cpuMicroseconds(pid) - cpuBefore[index]!) / 10 / elapsedMs))
  for (const [metric, value, unit] of [
    ['time', elapsedMs / 1000, 's'],
    ['cpu', cpuPercent, '% of a core'],
    ['memory', Math.max(...runningPids().map(peakRssBytes)) / MiB(1), 'MiB'],
  ] as const)
    report.measure({ case: `${name}/${metric}`, impl: 'stratakv', value, unit, better: 'lower' })
}

async function split({ pdAddress }: MachineCluster, regionCount: number): Promise<void> {
  const keyAt = (index: number) => regionKey({ version: 'v2' }, 'txn', 0, String(index).padStart(8, '0'))
  for (let from = 0; from < regionCount; from += splitBatchCount) {
    const keys = Array.from({ length: Math.min(splitBatchCount, regionCount - from) }, (_, index) =>
      keyAt(from + index),
    )
    await poll(clock, maxWaitMs, 'the regions were not split', () => splitRegions(pdAddress, keys))
  }
}

function waitForBalance(cluster: MachineCluster, regionCount: number): Promise<void> {
  return poll(clock, maxWaitMs, 'the leaders were not balanced', async () => {
    const { stores } = (await cluster.request('stores')) as { stores: { status: { leader_count: number } }[] }
    const counts = stores.map(({ status }) => status.leader_count)
    assert(Math.min(...counts) > 0.28 * regionCount, `the stores lead ${counts} regions`)
  })
}

/** @throws until the full backup is complete */
async function backupLagSeconds(directory: string): Promise<number> {
  return JSON.parse(await runCommand(process.execPath, [commandPath(), 'backup', 'status', directory, '--json'], '.'))
    .lagSeconds
}
