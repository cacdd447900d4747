import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { KiB, MiB } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { Clone } from '../clone.ts'
import { drawChart } from '../flow-control/chart.ts'
import { commandPath } from '../kv/servers.ts'
import { buildSlowDisk } from '../raft-engine/slow-disk.ts'
import type { Better } from '../report.ts'
import { RecordedLoad } from './recorded-load.ts'
import { regionCount, regionPrefix, type ThreeNodes, waitUntil, withThreeNodes } from './three-nodes.ts'

const syncDelayMs = 200
const engineBytesPerSecond = MiB(2)
const bulkValueBytes = KiB(128)
/** 5 MiB/s. */
const bulkShape = { callerCount: 4, writesPerSecond: 40 }
/** 32 MiB, all in the first region. */
const bulkKeyCount = 256
const chartFile = fileURLToPath(new URL('../../../docs/concepts/slow-disk.svg', import.meta.url))

/** Seconds since the start of the load. The cluster has had ten seconds to react at `settled`. */
const fullPhases = { warm: 30, slow: 50, settled: 60, fast: 110, end: 170 }
const quickPhases = { warm: 0, slow: 1, settled: 1, fast: 2, end: 3 }

/** Measures what clients see while one of three disks is slow. */
export const slowDiskBench: Bench = {
  name: 'slow-disk',
  summary: 'One of three disks slows down and recovers: latency, throughput, and the loss of a fast node meanwhile',
  hasSelectableCases: true,
  comparesBuilds: true,
  run,
}

interface Trial extends ThreeNodes {
  readonly phases: typeof fullPhases
  readonly quick: boolean
  measure(name: string, value: number, unit: string, better: Better): void
}

/** One value per second. */
interface Timeline {
  readonly p99Ms: readonly number[]
  readonly leaders: readonly number[]
}

const cases: Readonly<Record<string, (trial: Trial) => Promise<Timeline | undefined>>> = {
  syncs: (trial) =>
    measureLatency(trial, (isSlow) => trial.nodes[0].disk.setSyncDelayUs(isSlow ? 1000 * syncDelayMs : 0)),
  async bandwidth(trial) {
    const bulk = new RecordedLoad(
      bulkShape,
      bulkWriter(trial, (index) => bulkKey(index % bulkKeyCount)),
    )
    const timeline = await measureLatency(trial, (isSlow) =>
      trial.nodes[0].disk.setEngineRate(isSlow ? engineBytesPerSecond : 0),
    )
    await bulk.stop()
    return timeline
  },
  throughput: measureThroughput,
  failover: measureFailover,
  equal: countEvictions,
}

async function run({ report, quick, against, isSelected }: BenchContext): Promise<void> {
  const phases = quick ? quickPhases : fullPhases
  report.begin({ nodes: 3, regionCount, syncDelayMs, engineBytesPerSecond, bulkValueBytes, ...phases })
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-slow-disk-'))
  let clone: Clone | undefined
  try {
    const slowDisk = await buildSlowDisk(directory)
    if (slowDisk === undefined) return report.note('Skipped: slowing down a disk needs Linux and a C compiler.')
    clone = against === undefined ? undefined : await Clone.createAndBuild(against)
    const builds = [
      ...(clone ? [{ impl: against!, command: clone.command }] : []),
      { impl: 'stratakv', command: commandPath },
    ]

    const timelines = new Map<string, Timeline>()
    for (const [caseName, runCase] of Object.entries(cases).filter(([name]) => isSelected(name))) {
      for (const { impl, command } of builds) {
        const measure: Trial['measure'] = (name, value, unit, better) =>
          report.measure({ case: `${caseName}/${name}`, impl, value, unit, better })
        const timeline = await withThreeNodes({ command, directory, slowDisk }, (cluster) =>
          runCase({ ...cluster, phases, quick, measure }),
        )
        if (timeline !== undefined) timelines.set(`${caseName}/${impl}`, timeline)
      }
    }
    if (!quick && timelines.size === 4) writeFileSync(chartFile, chartOf(timelines, against!))
    report.note('The slow node leads PD at first. `slow` begins ten seconds after its disk has slowed down.')
  } finally {
    clone?.[Symbol.dispose]()
    rmSync(directory, { recursive: true, force: true })
  }
}

const bulkKey = (index: number) => `${regionPrefix(0)}/bulk/${`${index}`.padStart(8, '0')}`

function bulkWriter({ client }: ThreeNodes, keyOf: (index: number) => string) {
  return (index: number) => client.raw.put(keyOf(index), randomBytes(bulkValueBytes))
}

const toMiB = (writesPerSecond: number) => (writesPerSecond * bulkValueBytes) / MiB(1)

/** Times small writes to all regions. */
async function measureLatency(
  { client, statuses, phases, measure }: Trial,
  setSlow: (isSlow: boolean) => void,
): Promise<Timeline> {
  const load = new RecordedLoad({ callerCount: 500, writesPerSecond: 100 }, (index) =>
    client.raw.put(`${regionPrefix(index)}/${index}`, 'v'),
  )
  const leaders: number[] = []
  for (let second = phases.warm; second < phases.end; second++) {
    await load.until(second)
    setSlow(second >= phases.slow && second < phases.fast)
    // A new PD leader does not know all leaders at once.
    const counts = (await statuses().catch(() => [])).map((store) => store.leader_count)
    leaders.push(counts.reduce((sum, count) => sum + count, 0) >= regionCount ? counts[0]! : (leaders.at(-1) ?? 0))
  }
  await load.stop()

  measure('p99-before', load.p99Ms(phases.warm, phases.slow), 'ms', 'lower')
  measure('p99-slow', load.p99Ms(phases.settled, phases.fast), 'ms', 'lower')
  measure('p99-slow-first-10s', load.p99Ms(phases.settled, phases.settled + 10), 'ms', 'lower')
  measure('p99-recovering', load.p99Ms(phases.fast, phases.end), 'ms', 'lower')
  const whileSlow = leaders.slice(phases.slow - phases.warm, phases.fast - phases.warm)
  measure('time-with-leaders', whileSlow.filter((count) => count > 0).length, 's', 'lower')
  measure('failed', load.failedCount, 'writes', 'lower')
  return { leaders, p99Ms: leaders.map((_, index) => load.p99Ms(phases.warm + index, phases.warm + index + 1)) }
}

/** Saturates all regions. */
async function measureThroughput(trial: Trial): Promise<undefined> {
  const { nodes, phases, measure } = trial
  const load = new RecordedLoad(
    { callerCount: 16 },
    bulkWriter(trial, (index) => `${regionPrefix(index)}/${index % 960}`),
  )
  await load.until(phases.slow)
  nodes[0].disk.setEngineRate(engineBytesPerSecond)
  await load.until(phases.fast)
  await load.stop()

  measure('before', toMiB(load.writesPerSecond(phases.warm, phases.slow)), 'MiB/s', 'higher')
  measure('slow', toMiB(load.writesPerSecond(phases.settled, phases.fast)), 'MiB/s', 'higher')
  measure('failed', load.failedCount, 'writes', 'lower')
}

/** Kills a fast node once the slow one needs a snapshot of the busy region. @throws if an acknowledged write is lost */
async function measureFailover(trial: Trial): Promise<undefined> {
  const { client, nodes, statuses, phases, measure } = trial
  const quietKey = (index: number) => `${regionPrefix(1 + (index % (regionCount - 1)))}/${index}`
  // The large value is overwritten, so each write also leaves a small key of its own.
  const busy = new RecordedLoad(bulkShape, (index) =>
    client.raw.batchPut([
      { key: bulkKey(index % bulkKeyCount), value: randomBytes(bulkValueBytes) },
      { key: `${bulkKey(index % bulkKeyCount)}/${index}`, value: 'v' },
    ]),
  )
  const quiet = new RecordedLoad({ callerCount: 100, writesPerSecond: 10 }, (index) =>
    client.raw.put(quietKey(index), 'v'),
  )
  nodes[0].disk.setEngineRate(engineBytesPerSecond)
  await busy.until(phases.settled)
  await nodes[1].process.stop('SIGKILL')

  const killedAt = busy.now
  const resumed = () => busy.acknowledged.find(({ endedAt }) => endedAt > killedAt + 1)
  await waitUntil(async () => resumed() !== undefined, 600_000)
  const resumedAt = resumed()!.endedAt
  const endAt = resumedAt + phases.end - phases.fast
  await busy.until(endAt)
  nodes[0].disk.setEngineRate(0)
  await Promise.all([busy.stop(), quiet.stop()])

  await waitUntil(async () => !(await statuses())[0]!.pending_peer_count)
  const keys = [
    ...busy.acknowledged.map(({ index }) => `${bulkKey(index % bulkKeyCount)}/${index}`),
    ...quiet.acknowledged.map(({ index }) => quietKey(index)),
  ]
  for (const key of keys)
    if ((await client.raw.get(key)) === undefined) throw new Error(`the acknowledged write of ${key} is lost`)

  measure('pause', busy.longestGap(killedAt, endAt), 's', 'lower')
  measure('quiet-regions-p99', quiet.p99Ms(killedAt, endAt), 'ms', 'lower')
  measure('throughput', toMiB(busy.writesPerSecond(resumedAt, endAt)), 'MiB/s', 'higher')
  measure('longest-later-gap', busy.longestGap(resumedAt, endAt), 's', 'lower')
  measure('verified', keys.length, 'writes', 'higher')
}

/** Saturates three equal nodes for half an hour. Each minute has another size of values, or another number of regions. */
async function countEvictions({ client, statuses, quick, measure }: Trial): Promise<undefined> {
  const [roundCount, roundSeconds] = quick ? [2, 1] : [30, 60]
  const totals = { slowSeconds: 0, writes: 0, bytes: 0, failed: 0 }
  for (let round = 0; round < roundCount; round++) {
    const valueBytes = [256, KiB(4), KiB(64)][round % 3]!
    const keyOf = (index: number) =>
      `${regionPrefix(round % 2 === 0 ? index : round)}/${round % 3}/${index % (MiB(64) / valueBytes)}`
    const load = new RecordedLoad({ callerCount: 128 }, (index) =>
      client.raw.put(keyOf(index), randomBytes(valueBytes)),
    )
    for (let second = 1; second <= roundSeconds; second++) {
      await load.until(second)
      // An eviction lasts for at least ten seconds.
      if ((await statuses().catch(() => [])).some((store) => store.slow_score === 100)) totals.slowSeconds++
    }
    await load.stop()
    totals.writes += load.acknowledged.length
    totals.bytes += load.acknowledged.length * valueBytes
    totals.failed += load.failedCount
  }

  measure('time-with-a-slow-store', totals.slowSeconds, 's', 'lower')
  measure('writes', totals.writes, 'writes', 'higher')
  measure('written', totals.bytes / MiB(1), 'MiB', 'higher')
  measure('failed', totals.failed, 'writes', 'lower')
}

function chartOf(timelines: ReadonlyMap<string, Timeline>, against: string): string {
  const columns = [
    [against, `Before (${against})`],
    ['stratakv', 'Now'],
  ].map(([impl, name]) => {
    const [syncs, bandwidth] = [timelines.get(`syncs/${impl}`)!, timelines.get(`bandwidth/${impl}`)!]
    return {
      name: name!,
      syncs: syncs.p99Ms,
      syncsLeaders: syncs.leaders,
      bandwidth: bandwidth.p99Ms,
      bandwidthLeaders: bandwidth.leaders,
    }
  })
  const rows = [
    { title: `Each sync takes ${syncDelayMs} ms longer: p99 write latency, ms`, series: 'syncs', isLogarithmic: true },
    { title: 'Leaders on the slow node', series: 'syncsLeaders' },
    {
      title: 'The data disk writes 2 MiB/s, and one region gets 5 MiB/s: p99 write latency, ms',
      series: 'bandwidth',
      isLogarithmic: true,
    },
    { title: 'Leaders on the slow node', series: 'bandwidthLeaders' },
  ] as const
  const { warm, slow, fast } = fullPhases
  return drawChart(
    'One of three disks slows down and recovers',
    rows,
    columns,
    `Seconds. The disk is slow from ${slow - warm} to ${fast - warm}.`,
  )
}
