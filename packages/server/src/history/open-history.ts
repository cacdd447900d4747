import type { FileSystem, HttpHandler } from '@stratakv/core'
import type { ComposedNode } from '../composed-node.ts'
import { createLoopDelayMonitor } from '../loop-delay.ts'
import type { PrometheusTelemetry } from '../prometheus-telemetry.ts'
import { createHistoryHandler } from './history-http.ts'
import { HistoryPersister } from './history-persister.ts'
import { MetricHistory } from './metric-history.ts'
import { NodeHistory, type ProcessUsage } from './node-history.ts'

/** The history of a node, served over HTTP. */
export interface HistoryService {
  readonly http: HttpHandler
  close(): Promise<void>
}

/** Where a node's metric history is saved. */
export interface HistoryLocation {
  readonly fs: FileSystem
  readonly path: string
}

/**
 * Starts recording a node's metric history. If several nodes run in one process, process-level metrics such as CPU and
 * memory include all of them.
 *
 * @param location if `undefined`, the history is not persisted
 */
export async function openHistory(
  node: ComposedNode,
  telemetry: PrometheusTelemetry,
  location: HistoryLocation | undefined,
): Promise<HistoryService> {
  const { clock, logger } = node
  const metrics = new MetricHistory()
  const persister =
    location && (await HistoryPersister.open({ fs: location.fs, clock, logger }, location.path, metrics))
  const history = new NodeHistory({
    metrics,
    clock,
    telemetry,
    loopDelay: createLoopDelayMonitor(),
    processUsage,
    store: () => ({
      regionCount: node.regions.length,
      leaderCount: node.leaderCount,
      diskSpace: node.diskSpace,
      isThrottled: isThrottled(node),
    }),
  })
  return {
    http: createHistoryHandler(clock, history),
    async close() {
      history.close()
      await persister?.close()
    },
  }
}

const microsecondsPerSecond = 1e6

function processUsage(): ProcessUsage {
  const { user, system } = process.cpuUsage()
  return { cpuSeconds: (user + system) / microsecondsPerSecond, memoryBytes: process.memoryUsage.rss() }
}

function isThrottled({ flowControl }: ComposedNode): boolean {
  if (flowControl === undefined) return false
  const { bytesPerSecond, discardRatio } = flowControl.controller.limits
  return bytesPerSecond !== Number.POSITIVE_INFINITY || discardRatio > 0
}
