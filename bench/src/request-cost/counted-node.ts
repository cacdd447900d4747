// A child process that runs a node and counts the function calls and promises of its requests. `request-cost.ts`
// starts it and controls it over IPC.
import { createHook } from 'node:async_hooks'
import { existsSync, readFileSync } from 'node:fs'
import { Session } from 'node:inspector/promises'
import { SourceMap } from 'node:module'
import { dirname, join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { GCProfiler, getHeapStatistics } from 'node:v8'
import { type Clock, systemClock } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'

/** The counters accumulated since the `begin` message. */
export interface Counts {
  /** Number of calls to functions in this repository, excluding Node built-ins and dependencies. */
  readonly callCount: number
  /** The call count of each file in this repository that was executed. */
  readonly files: readonly (readonly [path: string, callCount: number])[]
  /** Promises created by any code. */
  readonly promiseCount: number
  /** Bytes allocated on the JavaScript heap by any code. */
  readonly allocatedBytes: number
}

const repository = fileURLToPath(new URL('../../../', import.meta.url))
const nodeModulesSegment = `${sep}node_modules${sep}`
/** Excluded from the counts, because the promise hook in this file runs for every promise. */
const thisFile = fileURLToPath(import.meta.url)

const session = new Session()
session.connect()
await session.post('Profiler.enable')

let promiseCount = 0
const promiseHook = createHook({
  init(_id, type) {
    if (type === 'PROMISE') promiseCount++
  },
})

const gcProfiler = new GCProfiler()
let heapBytesAtBegin = 0

async function begin(): Promise<void> {
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false })
  promiseCount = 0
  promiseHook.enable()
  gcProfiler.start()
  heapBytesAtBegin = getHeapStatistics().used_heap_size
}

async function end(): Promise<Counts> {
  let allocatedBytes = getHeapStatistics().used_heap_size - heapBytesAtBegin
  for (const { beforeGC, afterGC } of gcProfiler.stop().statistics)
    allocatedBytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize
  promiseHook.disable()
  const { result } = await session.post('Profiler.takePreciseCoverage')
  await session.post('Profiler.stopPreciseCoverage')
  const files = new Map<string, number>()
  for (const { url, functions } of result) {
    if (!url.startsWith('file:')) continue
    const path = fileURLToPath(url)
    if (!path.startsWith(repository) || path.includes(nodeModulesSegment) || path === thisFile) continue
    for (const { ranges } of functions) {
      if (!ranges[0]?.count) continue
      const source = sourceOf(path, ranges[0].startOffset).slice(repository.length)
      files.set(source, (files.get(source) ?? 0) + ranges[0].count)
    }
  }
  const callCount = [...files.values()].reduce((sum, count) => sum + count, 0)
  return { callCount, files: [...files], promiseCount, allocatedBytes }
}

const builtFiles = new Map<string, { readonly map: SourceMap; readonly lineStarts: readonly number[] }>()

/** The source file of the code at `offset` in a built file. */
function sourceOf(path: string, offset: number): string {
  if (!builtFiles.has(path)) {
    if (!existsSync(`${path}.map`)) return path
    const lineStarts = [...readFileSync(path, 'utf8').matchAll(/^/gm)].map(({ index }) => index)
    builtFiles.set(path, { map: new SourceMap(JSON.parse(readFileSync(`${path}.map`, 'utf8'))), lineStarts })
  }
  const { map, lineStarts } = builtFiles.get(path)!
  const line = lineStarts.findLastIndex((start) => start <= offset)
  const entry = map.findEntry(line, offset - lineStarts[line]!)
  return 'originalSource' in entry ? join(dirname(path), entry.originalSource) : path
}

/** While it is defined, timers run on this time, in ms, which the parent advances with its requests. */
let requestTime: number | undefined
/** The timers that were started in request time, with their due times. */
const pacedTimers = new Map<() => void, number>()
/** The timers whose real time is up. They fire when counting ends, or after `maxHoldMs` in case a request needs them. */
const heldTimers = new Set<() => void>()
const maxHoldMs = 10_000

/**
 * Timers decide how many writes share an apply batch and a write-back batch. In real time, a request would cost more on a
 * slower machine.
 */
function pacedClock(): Clock {
  const system = systemClock()
  return {
    now: () => system.now(),
    unixMs: () => system.unixMs(),
    after(delayMs, callback) {
      if (delayMs === 0) return system.after(0, callback)
      const cancel = () => {
        pacedTimers.delete(fire)
        heldTimers.delete(fire)
        timer.cancel()
      }
      const fire = () => {
        cancel()
        callback()
      }
      let timer = system.after(delayMs, () => {
        if (requestTime === undefined) return fire()
        heldTimers.add(fire)
        timer = system.after(maxHoldMs, fire)
      })
      if (requestTime !== undefined) pacedTimers.set(fire, requestTime + delayMs)
      return { cancel }
    },
  }
}

const anyPort = '127.0.0.1:0'
const node = await StorageNode.open({
  dataDir: process.argv[2]!,
  parts: { clock: pacedClock },
  config: { 'storage.api-version': 1, 'server.addr': anyPort, 'embedded-pd.addr': anyPort },
})
const { pd } = await node.serve()

// This listener is separate because it must not create a promise.
process.on('message', (message: unknown) => {
  if (typeof message !== 'number') return
  requestTime = message
  for (const [fire, dueAt] of pacedTimers) if (dueAt <= message) fire()
})
process.on('message', (message: unknown) => typeof message === 'string' && void onCommand(message))

async function onCommand(message: string): Promise<void> {
  if (message === 'begin') {
    await begin()
    process.send!({})
  } else if (message === 'end') {
    const counts = await end()
    requestTime = undefined
    pacedTimers.clear()
    for (const fire of heldTimers) fire()
    process.send!(counts)
  } else {
    await node.close()
    process.disconnect!()
  }
}
process.send!({ pd })
