import type { Counter, Gauge, Histogram, Telemetry } from '@stratakv/core'

/** A command's progress: the `stage` label of tikv_scheduler_stage_total. */
export type SchedulerStage = 'new' | 'snapshot_ok' | 'snapshot_err' | 'process' | 'write' | 'write_finish' | 'error'

/** The scheduler's metrics. They have TiKV's names, so that dashboards find them; `contex` is TiKV's own spelling. */
export interface SchedulerMetrics {
  readonly stages: Counter
  readonly priorities: Counter
  readonly tooBusy: Counter
  readonly commandSeconds: Histogram
  readonly latchWaitSeconds: Histogram
  readonly throttleSeconds: Histogram
  readonly commandCount: Gauge
  readonly writingBytes: Gauge
  readonly keysWritten: Histogram
}

export function schedulerMetrics(telemetry: Telemetry): SchedulerMetrics {
  return {
    stages: telemetry.counter({
      name: 'tikv_scheduler_stage_total',
      help: 'Commands by the stage they reached',
      labels: ['type', 'stage'],
    }),
    priorities: telemetry.counter({
      name: 'tikv_scheduler_commands_pri_total',
      help: 'Commands by priority',
      labels: ['priority'],
    }),
    tooBusy: telemetry.counter({
      name: 'tikv_scheduler_too_busy_total',
      help: 'Commands rejected because the scheduler was busy',
      labels: ['type'],
    }),
    commandSeconds: telemetry.histogram({
      name: 'tikv_scheduler_command_duration_seconds',
      help: 'Command duration, from admission to response',
      labels: ['type'],
    }),
    latchWaitSeconds: telemetry.histogram({
      name: 'tikv_scheduler_latch_wait_duration_seconds',
      help: 'Time spent waiting for latches',
      labels: ['type'],
    }),
    throttleSeconds: telemetry.histogram({
      name: 'tikv_scheduler_throttle_duration_seconds',
      help: 'Time that writes were throttled by flow control; unthrottled writes are excluded',
    }),
    commandCount: telemetry.gauge({ name: 'tikv_scheduler_contex_total', help: 'Commands in flight' }),
    writingBytes: telemetry.gauge({
      name: 'tikv_scheduler_writing_bytes',
      help: 'Estimated bytes of the commands in flight',
    }),
    keysWritten: telemetry.histogram({
      name: 'tikv_scheduler_kv_command_key_write',
      help: 'Number of key changes per write',
      labels: ['type'],
      // These are counts, not seconds: powers of two up to a very large transaction.
      buckets: Array.from({ length: 21 }, (_, exponent) => 2 ** exponent),
    }),
  }
}
