// A child process with a node whose profiler can be switched on and off. `profiled-process.ts` starts it and controls
// it over IPC.
import { join } from 'node:path'
import { type Histogram, noTelemetry, systemClock } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { type Profiles, startProfiler } from '@stratakv/profiler'
import { decodeProfile, mergeProfiles, type StackNode, stackTree } from '@stratakv/profiler/stacks'
import { StorageNode } from '@stratakv/server'
import { memoryNodeConfig } from '../memory-node.ts'

/** `on` and `off` switch the profiler, `begin` and `end` delimit a measurement, and `stop` closes the node. */
export type Command = 'on' | 'off' | 'begin' | 'end' | 'stop'

/** The resource usage of the process since `begin`. */
export interface Usage {
  readonly cpuMs: number
  /** Durations of the pauses that the profiler caused on the main thread. */
  readonly pausesMs: readonly number[]
}

/** The response to `stop`. */
export interface StopResult {
  /** Fraction of the node's CPU time that the recorded profiles attribute to the profiler itself. */
  readonly profilerCpuFraction: number
}

const [directory, intervalMs] = process.argv.slice(2) as [string, string]
const clock = systemClock()
const node = await StorageNode.open({
  // Use an in-memory node, because compactions and fsyncs would mask the profiler's overhead.
  config: memoryNodeConfig,
})
const { pd } = await node.serve()

let pausesMs: number[] = []
const pauses: Histogram = { observe: (seconds) => void pausesMs.push(seconds * 1000) }
const profiler = await startProfiler(
  { fileSystem: createNodeFileSystem(), telemetry: { ...noTelemetry(), histogram: () => pauses } },
  { directory: join(directory, 'profiles'), isEnabled: false, intervalMs: Number(intervalMs) },
)

let cpuAtBegin = process.cpuUsage()

async function handleCommand(command: Command): Promise<unknown> {
  if (command === 'on' || command === 'off') {
    const startedAt = clock.now()
    await profiler.adjust({ isEnabled: command === 'on' })
    return { switchDurationMs: clock.now() - startedAt }
  }
  if (command === 'begin') {
    cpuAtBegin = process.cpuUsage()
    pausesMs = []
    return {}
  }
  if (command === 'end') {
    const { user, system } = process.cpuUsage(cpuAtBegin)
    const usage: Usage = { cpuMs: (user + system) / 1000, pausesMs }
    return usage
  }
  await profiler.adjust({ isEnabled: false })
  const result: StopResult = { profilerCpuFraction: await computeProfilerCpuFraction(profiler.profiles) }
  await profiler.close()
  await node.close()
  return result
}

async function computeProfilerCpuFraction(profiles: Profiles): Promise<number> {
  const stored = await Promise.all(
    (await profiles.list({ kind: 'cpu', thread: 'main' })).map((entry) => profiles.read(entry)),
  )
  const decoded = await Promise.all(stored.filter((data) => data !== undefined).map(decodeProfile))
  const { root } = stackTree(mergeProfiles(decoded), 'cpu')
  return profilerCpuTime(root) / sumOf(root.callees.values(), ({ total }) => total)
}

/** Sums the samples whose stack contains a function of the profiler or of its dependencies. */
function profilerCpuTime({ callees }: StackNode): number {
  const profilerFilePattern = /\/profiler\/|pprof|^node:inspector/
  return sumOf(callees.values(), (callee) =>
    profilerFilePattern.test(callee.file) ? callee.total : profilerCpuTime(callee),
  )
}

function sumOf<T>(values: Iterable<T>, toNumber: (value: T) => number): number {
  let sum = 0
  for (const value of values) sum += toNumber(value)
  return sum
}

process.on('message', async (command: Command) => {
  const response = await handleCommand(command)
  process.send!(response as object)
  if (command === 'stop') process.disconnect!()
})
process.send!({ pd })
