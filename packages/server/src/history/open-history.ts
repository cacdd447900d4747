import type { FileSystem, HttpHandler } from '@stratakv/core'
import type { ComposedNode } from '../composed-node.ts'
import { systemLoopDelay } from '../loop-delay.ts'
import type { PrometheusTelemetry } from '../prometheus-telemetry.ts'
import { FigureHistory } from './figure-history.ts'
import { historyHttp } from './history-http.ts'
import { HistoryKeeper } from './history-keeper.ts'
import { NodeHistory, type ProcessUse } from './node-history.ts'

/** The history of a node, served over HTTP. */
export interface ServedHistory {
  readonly http: HttpHandler
  close(): Promise<void>
}

/** Where a node's metric history is saved. */
export interface HistoryPlace {
  readonly fs: FileSystem
  readonly path: string
}

/**
 * Starts recording a node's metric history. Process metrics cover all nodes in the process.
 *
 * @param location if `undefined`, the history is not persisted
 */
export async function openHistory(
  node: ComposedNode,
  telemetry: PrometheusTelemetry,
  place: HistoryPlace | undefined,
): Promise<ServedHistory> {
  const { clock, logger } = node
  const figures = new FigureHistory()
  const keeper = place && (await HistoryKeeper.open({ fs: place.fs, clock, logger }, place.path, figures))
  const history = new NodeHistory({
    figures,
    clock,
    telemetry,
    loopDelay: systemLoopDelay(),
    processUse,
    store: () => ({
      regionCount: node.regions.length,
      leaderCount: node.leaderCount,
      diskSpace: node.diskSpace,
      isThrottled: isThrottled(node),
    }),
  })
  return {
    http: historyHttp(clock, history),
    async close() {
      history.close()
      await keeper?.close()
    },
  }
}

const microsecondsInSecond = 1e6

function processUse(): ProcessUse {
  const { user, system } = process.cpuUsage()
  return { cpuSeconds: (user + system) / microsecondsInSecond, memoryBytes: process.memoryUsage.rss() }
}

function isThrottled({ flowControl }: ComposedNode): boolean {
  if (flowControl === undefined) return false
  const { bytesPerSecond, refusedShare } = flowControl.controller.limits
  return bytesPerSecond !== Number.POSITIVE_INFINITY || refusedShare > 0
}
