import type { HttpRoute } from '@stratakv/core'
import type { ModuleContext, Store } from '@stratakv/server'
import { createLoopDelayMonitor } from '@stratakv/telemetry'
import { historyRoute } from './history-http.ts'
import { HistoryPersister } from './history-persister.ts'
import { MetricHistory } from './metric-history.ts'
import { NodeHistory, type ProcessUsage } from './node-history.ts'

/**
 * Records a node's metric history until the node closes, and returns the route that serves it. If several nodes run in
 * one process, process-level metrics such as CPU and memory include all of them.
 */
export async function startHistory(
  { clock, logger, telemetry, fileSystem: fs, dataDir, defer }: Omit<ModuleContext, 'config'>,
  store: Store,
): Promise<HttpRoute> {
  const metrics = new MetricHistory()
  if (dataDir !== undefined) {
    const persister = await HistoryPersister.open({ fs, clock, logger }, `${dataDir}/history`, metrics)
    defer(() => persister.close())
  }
  const history = new NodeHistory({
    ...{ metrics, clock, telemetry, processUsage },
    loopDelay: createLoopDelayMonitor(),
    store: () => ({
      regionCount: store.regions.length,
      leaderCount: store.leaderRegions.length,
      diskSpace: store.diskSpace,
      isThrottled: isThrottled(store),
    }),
  })
  defer(() => history.close())
  return historyRoute(clock, history)
}

const microsecondsPerSecond = 1e6

function processUsage(): ProcessUsage {
  const { user, system } = process.cpuUsage()
  return { cpuSeconds: (user + system) / microsecondsPerSecond, memoryBytes: process.memoryUsage.rss() }
}

function isThrottled({ flowController }: Store): boolean {
  if (flowController === undefined) return false
  const { bytesPerSecond, discardRatio } = flowController.limits
  return bytesPerSecond !== Number.POSITIVE_INFINITY || discardRatio > 0
}
