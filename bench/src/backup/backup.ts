import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describeBackup, generateBackupKeyPair } from '@stratakv/admin'
import { connect } from '@stratakv/client/grpc'
import { GiB, MiB, physicalMs, randomBelow, seededRandom, sleep, systemClock } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { callerCount, quantile, runWriter, type Trial, valueBytes } from '../changes/trials.ts'
import type { WriteKind } from '../changes/watched-store.ts'
import { Clone } from '../clone.ts'
import { runCommand, startServer } from '../kv/process.ts'
import { commandPath, type SingleProcessServer, type StrataOptions, startStrata } from '../kv/servers.ts'
import { cpuMicroseconds, exitedChildrenCpuMicroseconds } from '../process-stats.ts'
import { median, rotateForRound } from '../rounds.ts'
import { allRows, createRowWriter, rowBytes } from './random-rows.ts'

const changedShare = 0.01
const clock = systemClock()

export const backupBench: Bench = {
  name: 'backup',
  summary: 'CPU time of a full backup, lag and cost of a followed one, and the size of an incremental one',
  hasSelectableCases: true,
  comparesBuilds: true,
  async run(context) {
    const { quick, report, isSelected, seed } = context
    const [dataBytes, roundCount, durationMs] = quick ? [MiB(8), 1, 1000] : [GiB(1), 4, 6000]
    report.begin({
      dataBytes,
      fullBytes: dataBytes / 4,
      rowBytes,
      changedShare,
      roundCount,
      durationMs,
      callerCount,
      valueBytes,
    })
    if (isSelected('full')) await compareFullBackups(context, dataBytes / 4)
    for (const kind of ['raw', 'txn'] as const) {
      if (!isSelected(`follow/${kind}`)) continue
      await withServer((server, directory) =>
        measureFollower(context, server, kind, roundCount, { seed, durationMs, directory }),
      )
    }
    if (isSelected('incremental'))
      await withServer((server, directory) => measureIncremental(context, server, directory, dataBytes))
    report.note(
      'The follower shares the cores of the store and the writers. Goals: lag at most 10 s, throughput at least 0.9, size at most 0.03.',
    )
  },
}

async function withServer(
  measure: (server: SingleProcessServer, directory: string) => Promise<void>,
  options: StrataOptions = {},
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-bench-backup-'))
  try {
    const configPath = join(directory, 'config.toml')
    await writeFile(configPath, '[storage]\napi-version = 2\n')
    const server = await startStrata(directory, { ...options, configPath })
    await measure(server, directory).finally(() => server.stop('SIGKILL'))
  } finally {
    await rm(directory, { recursive: true })
  }
}

function backupArguments({ address }: SingleProcessServer, directory: string, ...flags: string[]): string[] {
  return [commandPath, 'backup', directory, '--pd', address, ...flags]
}

/** Measures the CPU time of the command and the store for a backup of incompressible rows, also for `--against`. */
async function compareFullBackups({ report, quick, seed, against }: BenchContext, dataBytes: number): Promise<void> {
  using clone = against === undefined ? undefined : await Clone.createAndBuild(against)
  const sides: { server: SingleProcessServer; directory: string; command: string; secondsPerGiB: number[] }[] = []
  const add = async (server: SingleProcessServer, directory: string, command: string) => {
    await using client = await connect({ pd: [server.address], keyspace: 'DEFAULT' })
    await createRowWriter(client, seed)(allRows(dataBytes))
    sides.push({ server, directory: join(directory, 'full'), command, secondsPerGiB: [] })
  }
  const measure = async () => {
    for (let round = 0; round < (quick ? 1 : 3); round++) {
      for (const { server, directory, command, secondsPerGiB } of rotateForRound(sides, round)) {
        const cpuUs = () => cpuMicroseconds(server.pid) + exitedChildrenCpuMicroseconds()
        const beforeUs = cpuUs()
        await runCommand(process.execPath, [command, 'backup', directory, '--pd', server.address], '.')
        secondsPerGiB.push((cpuUs() - beforeUs) / 1e6 / (dataBytes / GiB(1)))
        await rm(directory, { recursive: true })
      }
    }
  }
  await withServer(async (server, directory) => {
    await add(server, directory, commandPath)
    if (clone === undefined) return measure()
    const { command } = clone
    await withServer((other, otherDirectory) => add(other, otherDirectory, command).then(measure), {
      build: { commit: against!, command },
    })
  })
  const cpu = { case: 'full/cpu', better: 'lower' } as const
  const [ours, theirs] = sides.map(({ server: { impl }, secondsPerGiB }) => {
    report.measure({ ...cpu, impl, value: median(secondsPerGiB), unit: 's/GiB' })
    return median(secondsPerGiB)
  })
  if (theirs !== undefined) report.ratio({ ...cpu, ratio: ours! / theirs, against: against! })
}

/** Runs unthrottled single-row writes, in alternating rounds with and without a follower that has its default settings. */
async function measureFollower(
  { report }: BenchContext,
  server: SingleProcessServer,
  kind: WriteKind,
  roundCount: number,
  trial: Trial,
): Promise<void> {
  const write = async (durationMs = trial.durationMs) =>
    (await runWriter(server, { ...trial, durationMs }, { rowsPerWrite: 1, rate: 0, kind })).writesPerSecond
  const lagsMs: number[] = []
  const writeWithFollower = async (directory: string) => {
    await mkdir(directory)
    const follower = await startServer({
      command: process.execPath,
      args: backupArguments(server, directory, '--follow', `--${kind}`),
      cwd: directory,
      readyText: 'capturing changes',
    })
    try {
      // A full backup of raw keys captures changes too, before the follower does.
      while (!existsSync(join(directory, 'backup.json'))) await sleep(clock, 100)
      // A follower runs for days, so the time in which its code is being compiled is not measured.
      await write(trial.durationMs / 2)
      let endedAtMs = Number.POSITIVE_INFINITY
      const written = write().finally(() => {
        endedAtMs = clock.unixMs()
      })
      // Sampling continues until the last write is durable in the backup.
      for (let checkpointMs = 0; checkpointMs < endedAtMs; await sleep(clock, 200)) {
        checkpointMs = physicalMs((await describeBackup(directory)).ts)
        lagsMs.push(clock.unixMs() - checkpointMs)
        if (lagsMs.at(-1)! > 60_000) throw new Error('the follower has stopped advancing')
      }
      return await written
    } finally {
      await follower.stop()
    }
  }
  await write(trial.durationMs / 2)
  const rates = { followed: [] as number[], alone: [] as number[] }
  for (let round = 0; round < roundCount; round++) {
    for (const variant of rotateForRound(['alone', 'followed'] as const, round))
      rates[variant].push(
        await (variant === 'alone' ? write() : writeWithFollower(join(trial.directory, `log-${round}`))),
      )
  }
  const mean = (values: readonly number[]) => values.reduce((sum, each) => sum + each) / values.length
  const throughput = { case: `follow/${kind}/throughput`, unit: 'writes/s', better: 'higher' } as const
  for (const [impl, values] of Object.entries(rates))
    report.measure({
      ...throughput,
      impl,
      value: mean(values),
      extraColumns: { rounds: values.map(Math.round).join(' ') },
    })
  report.ratio({ ...throughput, ratio: mean(rates.followed) / mean(rates.alone), against: 'alone' })
  for (const [name, fraction] of [
    ['p50', 0.5],
    ['max', 1],
  ] as const)
    report.measure({
      case: `follow/${kind}/lag-${name}`,
      impl: 'followed',
      value: quantile(lagsMs, fraction) / 1000,
      unit: 's',
      better: 'lower',
    })
}

/** Loads incompressible rows, takes a full backup, overwrites a random 1% of the rows, and takes an incremental backup. Then compares full backups with and without encryption. */
async function measureIncremental(
  { report, seed }: BenchContext,
  server: SingleProcessServer,
  directory: string,
  dataBytes: number,
): Promise<void> {
  await using client = await connect({ pd: [server.address], keyspace: 'DEFAULT' })
  const writeRows = createRowWriter(client, seed)
  const backUp = async (impl: string, ...flags: string[]) => {
    const [path, startedAt] = [join(directory, impl), clock.now()]
    const summary = JSON.parse(
      await runCommand(process.execPath, backupArguments(server, path, '--json', ...flags), directory),
    )
    const seconds = (clock.now() - startedAt) / 1000
    const files = await Promise.all((await readdir(path, { recursive: true })).map((name) => stat(join(path, name))))
    const sizeBytes = files.reduce((sum, file) => sum + (file.isFile() ? file.size : 0), 0)
    return { impl, seconds, sizeBytes, rowCount: summary.count + summary.changeCount }
  }
  const rowCount = dataBytes / rowBytes
  await writeRows(allRows(dataBytes))
  const full = await backUp('full', '--retain', '1h')
  const random = seededRandom(seed)
  const changed = new Set<number>()
  while (changed.size < rowCount * changedShare) changed.add(randomBelow(random, rowCount))
  await writeRows([...changed])
  const incremental = await backUp('incremental', '--since', join(directory, 'full'))
  if (full.rowCount !== rowCount || incremental.rowCount !== changed.size)
    throw new Error(
      `the backups have ${full.rowCount} and ${incremental.rowCount} rows, not ${rowCount} and ${changed.size}`,
    )
  for (const { impl, sizeBytes } of [incremental, full])
    report.measure({ case: 'incremental/size', impl, value: sizeBytes / MiB(1), unit: 'MiB', better: 'lower' })
  report.ratio({
    case: 'incremental/size',
    ratio: incremental.sizeBytes / full.sizeBytes,
    against: 'full',
    better: 'lower',
  })
  for (const { impl, seconds } of [incremental, full])
    report.measure({ case: 'incremental/time', impl, value: seconds, unit: 's', better: 'lower' })

  const { recipient } = await generateBackupKeyPair()
  const totalSeconds = { encrypted: 0, plain: 0 }
  for (const impl of ['plain', 'encrypted', 'encrypted', 'plain'] as const) {
    totalSeconds[impl] += (await backUp(impl, ...(impl === 'plain' ? [] : ['--recipient', recipient]))).seconds
    await rm(join(directory, impl), { recursive: true })
  }
  const time = { case: 'encryption/time', better: 'lower' } as const
  for (const [impl, seconds] of Object.entries(totalSeconds))
    report.measure({ ...time, impl, value: seconds / 2, unit: 's' })
  report.ratio({ ...time, ratio: totalSeconds.encrypted / totalSeconds.plain, against: 'plain' })
}
