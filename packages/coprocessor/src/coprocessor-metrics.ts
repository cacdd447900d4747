import { RegionError, ServerIsBusyError, StrataError, type Telemetry } from '@stratakv/core'
import type { TaskPlan } from './executor/scan-loop.ts'

/** What one request has cost. */
export interface RequestCost {
  /** Until the snapshot was ready. */
  readonly waitMs: number
  readonly totalMs: number
  readonly keyCount: number
  readonly responseBytes: number
}

const exponential = (first: number, count: number) => Array.from({ length: count }, (_, power) => first * 2 ** power)

/** The metrics of TiKV's `coprocessor/metrics.rs`, under the same names. */
export function coprocessorMetrics(telemetry: Telemetry) {
  const seconds = (name: string, help: string, labels = ['req']) =>
    telemetry.histogram({ name: `tikv_coprocessor_${name}`, help, labels, buckets: exponential(0.0005, 20) })
  const counter = (name: string, help: string, labels: string[] = []) =>
    telemetry.counter({ name: `tikv_coprocessor_${name}`, help, labels })

  const duration = seconds('request_duration_seconds', 'Duration of coprocessor requests.')
  const handling = seconds('request_handle_seconds', 'Duration of coprocessor requests after their snapshot was ready.')
  const waiting = seconds('request_wait_seconds', 'Time that coprocessor requests waited for a snapshot.', [
    'req',
    'type',
  ])
  const scannedKeys = telemetry.histogram({
    name: 'tikv_coprocessor_scan_keys',
    help: 'Keys read by one coprocessor request.',
    labels: ['req'],
    buckets: exponential(1, 22),
  })

  const responseBytes = counter('response_bytes', 'Total size of coprocessor responses.')
  const executors = counter('executor_count', 'Executors of coprocessor requests, by type.', ['type'])
  const errors = counter('request_error', 'Failed coprocessor requests, by reason.', ['reason'])
  const cacheHits = telemetry.counter({
    name: 'stratakv_coprocessor_cache_hits_total',
    help: 'Coprocessor requests whose result the client had cached.',
    labels: [],
  })
  const workerRequests = telemetry.counter({
    name: 'stratakv_coprocessor_worker_requests_total',
    help: 'Coprocessor requests that were too large for the event loop, and went to a worker process.',
    labels: [],
  })

  return {
    recordWorkerRequest: (): void => workerRequests.add(1),
    recordCacheHit: (): void => cacheHits.add(1),
    recordSuccess({ kind, executors: names = [] }: TaskPlan, cost: RequestCost): void {
      duration.observe(cost.totalMs / 1000, kind)
      handling.observe((cost.totalMs - cost.waitMs) / 1000, kind)
      waiting.observe(cost.waitMs / 1000, kind, 'all')
      scannedKeys.observe(cost.keyCount, kind)
      responseBytes.add(cost.responseBytes)
      for (const name of names) executors.add(1, `batch_${name}`)
    },
    recordFailure: (error: unknown): void => errors.add(1, reasonOf(error)),
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof ServerIsBusyError) return 'server_is_busy'
  if (error instanceof RegionError) return 'region'
  if (error instanceof StrataError && error.code === 'COPROCESSOR_LIMIT_EXCEEDED') return 'limit_exceeded'
  return error instanceof StrataError && error.code === 'MVCC_KEY_IS_LOCKED' ? 'meet_lock' : 'other'
}
