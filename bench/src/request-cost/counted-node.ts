// A child process that runs a node and counts the function calls and promises of its requests. `request-cost.ts`
// starts it and controls it over IPC.
import { createHook } from 'node:async_hooks'
import { Session } from 'node:inspector/promises'
import { sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { GCProfiler, getHeapStatistics } from 'node:v8'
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
  const files: [string, number][] = []
  for (const { url, functions } of result) {
    if (!url.startsWith('file:')) continue
    const path = fileURLToPath(url)
    if (!path.startsWith(repository) || path.includes(nodeModulesSegment) || path === thisFile) continue
    const callCount = functions.reduce((sum, { ranges }) => sum + (ranges[0]?.count ?? 0), 0)
    if (callCount > 0) files.push([path.slice(repository.length), callCount])
  }
  return { callCount: files.reduce((sum, [, count]) => sum + count, 0), files, promiseCount, allocatedBytes }
}

const anyPort = '127.0.0.1:0'
const node = await StorageNode.open({
  dataDir: process.argv[2]!,
  config: { 'server.addr': anyPort, 'embedded-pd.addr': anyPort },
})
const { pd } = await node.serve()

process.on('message', async (message: 'begin' | 'end' | 'stop') => {
  if (message === 'begin') {
    await begin()
    process.send!({})
  } else if (message === 'end') process.send!(await end())
  else {
    await node.close()
    process.disconnect()
  }
})
process.send!({ pd })
