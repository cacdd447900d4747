import type { HttpRoute } from '@stratakv/core'
import type { ModuleContext, Store } from '@stratakv/server'
import { createLoopDelayMonitor } from '@stratakv/telemetry'
import type { MemoryMonitor } from '../memory/memory-monitor.ts'
import { historyRoute, memoryHistoryRoute } from './history-http.ts'
import { HistoryPersister } from './history-persister.ts'
import { NodeHistory, type ProcessUsage } from './node-history.ts'
import { StoreHistory } from './store-history.ts'

/**
 * Records a node's metric history until the node closes, and returns the routes that serve it. If several nodes run in
 * one process, process-level metrics such as CPU and memory include all of them.
 */
export async function startHistory(
  { clock, logger, telemetry, fileSystem: fs, dataDir, defer }: Omit<ModuleContext, 'config'>,
  store: Store,
  memory: MemoryMonitor,
): Promise<HttpRoute[]> {
  const recorded = new StoreHistory()
  if (dataDir !== undefined) {
    const persister = await HistoryPersister.open({ fs, clock, logger }, `${dataDir}/history`, recorded)
    defer(() => persister.close())
  }

  const history = new NodeHistory({
    clock,
    telemetry,
    processUsage,
    metrics: recorded.metrics,
    onSample: (unixMs) => recorded.addMemory(unixMs, memory.measure()),
    loopDelay: createLoopDelayMonitor(),
    store: () => ({
      regionCount: store.regions.length,
      leaderCount: store.leaderRegions.length,
      diskSpace: store.diskSpace,
    }),
  })
  defer(() => history.close())
  return [historyRoute(clock, history), memoryHistoryRoute(clock, recorded)]
}

const microsecondsPerSecond = 1e6

let residentBytes = 0

export function processUsage(): ProcessUsage {
  try {
    residentBytes = process.memoryUsage.rss()
  } catch {
    // It opens a file. A process without a free descriptor must keep running, so the previous value stands.
  }
  const { user, system } = process.cpuUsage()
  return { cpuSeconds: (user + system) / microsecondsPerSecond, memoryBytes: residentBytes }
}
