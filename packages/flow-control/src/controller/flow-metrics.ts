import type { CompactionBacklog, Telemetry } from '@stratakv/core'
import type { FlowAction, FlowLimits } from '../flow-policy.ts'

/** TiKV exports some fractional gauges as fixed-point integers: the value multiplied by this scale. */
const fixedPointScale = 1e7

export interface FlowMetrics {
  /** Updates the gauges. `writtenBytesPerSecond` is the client write rate. */
  report(backlogs: readonly CompactionBacklog[], limits: FlowLimits, writtenBytesPerSecond: number): void
  count(action: FlowAction): void
}

/** Metrics with the names and units of TiKV (`src/storage/metrics.rs`), so that its Grafana dashboards show them. */
export function createFlowMetrics(telemetry: Telemetry): FlowMetrics {
  const throttleFlow = telemetry.gauge({
    name: 'tikv_scheduler_throttle_flow',
    help: 'Write rate limit in bytes per second; 0 if unlimited',
  })
  const writeFlow = telemetry.gauge({
    name: 'tikv_scheduler_write_flow',
    help: 'Client write rate in bytes per second',
  })
  const discardRatioGauge = telemetry.gauge({
    name: 'tikv_scheduler_discard_ratio',
    help: 'Fraction of commands rejected at random, times 10^7',
  })

  const level0Files = telemetry.gauge({ name: 'tikv_scheduler_l0', help: 'Files at level 0', labels: ['cf'] })
  const memtables = telemetry.gauge({
    name: 'tikv_scheduler_memtable',
    help: 'Immutable memtables waiting to be flushed',
    labels: ['cf'],
  })
  const pendingBytes = telemetry.gauge({
    name: 'tikv_scheduler_pending_compaction_bytes',
    help: 'Binary logarithm of the bytes that compaction has to rewrite, times 10^7',
    labels: ['type'],
  })

  const actions = telemetry.counter({
    name: 'tikv_scheduler_throttle_action_total',
    help: 'Flow control actions',
    labels: ['cf', 'type'],
  })

  return {
    report(backlogs, { bytesPerSecond, discardRatio }, writtenBytesPerSecond) {
      throttleFlow.set(bytesPerSecond === Number.POSITIVE_INFINITY ? 0 : bytesPerSecond)
      writeFlow.set(writtenBytesPerSecond)
      discardRatioGauge.set(Math.round(discardRatio * fixedPointScale))
      for (const backlog of backlogs) {
        const cf = backlog.columnFamilies[0]!
        level0Files.set(backlog.level0Files, cf)
        memtables.set(backlog.immutableMemtables, cf)
        pendingBytes.set(Math.round(Math.log2(Math.max(1, backlog.pendingCompactionBytes)) * fixedPointScale), cf)
      }
    },
    count: ({ cf, action }) => actions.add(1, cf, action),
  }
}
