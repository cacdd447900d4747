import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { systemClock, systemRandom, type Timestamp } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import type { Bench, BenchContext } from '../bench.ts'
import { nextMessage } from '../child-message.ts'
import type { Usage } from './counted-placement-driver.ts'

const callerCount = 1000
/**
 * Numbers of clients to test. Each client has its own connection and batches its callers' requests, so more clients
 * mean smaller batches.
 */
const clientCounts = [1, 10]

/**
 * TSO throughput for callers that each request one timestamp at a time, as transactions do. A client batches concurrent
 * callers into one request, as client-go does, so PD serves far fewer requests than timestamps.
 */
export const tsoBench: Bench = {
  name: 'tso',
  summary: 'TSO throughput per PD CPU second with 1,000 gRPC callers, and the fsync rate of PD',
  run,
}

interface RoundResult {
  /** Timestamps allocated per second. */
  readonly perSecond: number
  /** Timestamps allocated per second of PD's CPU time. */
  readonly perCpuSecond: number
  readonly syncsPerMinute: number
  /** Latency of obtaining one timestamp. */
  readonly p50Ms: number
  readonly p99Ms: number
}

async function run({ report, quick }: BenchContext): Promise<void> {
  const [roundCount, roundMs] = quick ? [1, 500] : [5, 5000]
  report.begin({
    callers: callerCount,
    timestampsEach: 'one at a time',
    clients: clientCounts,
    rounds: roundCount,
    roundMs,
    statistic: 'median of rounds',
    placementDriver: 'one member, in a separate process, with its data on disk',
  })
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-tso-'))
  const placementDriver = fork(fileURLToPath(new URL('./counted-placement-driver.js', import.meta.url)), [directory])
  try {
    const { address } = await nextMessage<{ address: string }>(placementDriver)
    for (const clientCount of clientCounts) {
      await using clients = openClients(address, clientCount)
      // The first round warms up the JIT and the connections.
      await measure(clients.all, placementDriver, roundMs / 2)
      const rounds: RoundResult[] = []
      for (let round = 0; round < roundCount; round++) {
        rounds.push(await measure(clients.all, placementDriver, roundMs))
      }
      reportResults(report, `clients-${clientCount}`, rounds)
    }
    report.note('timestamps/CPU s: the capacity of one PD core. timestamps/s: the rate that this run achieved;')
    report.note('the callers share one process, which is the bottleneck.')
  } finally {
    if (placementDriver.connected) {
      placementDriver.send('stop')
      await once(placementDriver, 'exit')
    }
    rmSync(directory, { recursive: true, force: true })
  }
}

function reportResults(report: BenchContext['report'], name: string, rounds: readonly RoundResult[]): void {
  const medianOf = (read: (round: RoundResult) => number) => {
    const values = rounds.map(read).toSorted((left, right) => left - right)
    return values[Math.floor(values.length / 2)]!
  }
  const extraColumns = {
    'p50 ms': medianOf(({ p50Ms }) => p50Ms).toFixed(2),
    'p99 ms': medianOf(({ p99Ms }) => p99Ms).toFixed(2),
  }
  const [perCpuSecond, perSecond] = [medianOf((round) => round.perCpuSecond), medianOf((round) => round.perSecond)]
  const syncsPerMinute = medianOf((round) => round.syncsPerMinute)
  const impl = 'stratakv'
  report.measure({ case: `${name}/core`, impl, value: perCpuSecond, unit: 'timestamps/CPU s', better: 'higher' })
  report.measure({
    case: `${name}/clock`,
    impl,
    value: perSecond,
    unit: 'timestamps/s',
    better: 'higher',
    extraColumns,
  })
  report.measure({ case: `${name}/disk`, impl, value: syncsPerMinute, unit: 'durable writes/min', better: 'lower' })
}

interface Clients extends AsyncDisposable {
  readonly all: readonly PdClient[]
}

function openClients(address: string, clientCount: number): Clients {
  const [clock, random] = [systemClock(), systemRandom()]
  const opened = Array.from({ length: clientCount }, () => {
    const rpc = grpcRpc({ clock, random })
    return { rpc, client: new PdClient({ rpc, clock, random }, { endpoints: [address] }) }
  })
  return {
    all: opened.map(({ client }) => client),
    async [Symbol.asyncDispose]() {
      for (const { client } of opened) client.close()
      await Promise.all(opened.map(({ rpc }) => rpc.close()))
    },
  }
}

async function measure(
  clients: readonly PdClient[],
  placementDriver: ChildProcess,
  durationMs: number,
): Promise<RoundResult> {
  const latenciesMs: number[] = []
  const lastTimestamps = clients.map((): Timestamp => 0n)
  const before = await usageOf(placementDriver)
  const startedAt = performance.now()
  const endsAt = startedAt + durationMs
  const caller = async (clientIndex: number) => {
    for (let requestedAt = performance.now(); requestedAt < endsAt; ) {
      const timestamp = await clients[clientIndex]!.timestamps(1)
      // A client serves its callers in order, so each timestamp must exceed the previous one, whichever caller
      // received it.
      if (timestamp <= lastTimestamps[clientIndex]!)
        throw new Error(`TSO is not increasing: got ${timestamp} after ${lastTimestamps[clientIndex]}`)
      lastTimestamps[clientIndex] = timestamp
      const now = performance.now()
      latenciesMs.push(now - requestedAt)
      requestedAt = now
    }
  }
  await Promise.all(Array.from({ length: callerCount }, (_, callerIndex) => caller(callerIndex % clients.length)))
  const seconds = (performance.now() - startedAt) / 1000
  const after = await usageOf(placementDriver)
  latenciesMs.sort((left, right) => left - right)
  return {
    perSecond: latenciesMs.length / seconds,
    perCpuSecond: latenciesMs.length / (after.cpuSeconds - before.cpuSeconds),
    syncsPerMinute: ((after.durableWriteCount - before.durableWriteCount) / seconds) * 60,
    p50Ms: latenciesMs[Math.floor(latenciesMs.length * 0.5)]!,
    p99Ms: latenciesMs[Math.floor(latenciesMs.length * 0.99)]!,
  }
}

function usageOf(placementDriver: ChildProcess): Promise<Usage> {
  placementDriver.send('usage')
  return nextMessage<Usage>(placementDriver)
}
