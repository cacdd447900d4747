import { type Clock, type Histogram, type Instant, MiB, noTelemetry, type Telemetry } from '@stratakv/core'
import type { ElectionCause } from '../replica/replica-options.ts'

/** Metrics of the poll loop, with the names in TiKV's components/raftstore/src/store/metrics.rs. */
export interface RaftStoreMetrics {
  /** The clock of `recordPoll`. */
  now(): Instant
  /** Records a synced write to the Raft log that has just finished. */
  recordAppend(durationMs: number): void
  /** Records a phase of a poll round that has just finished. */
  recordPoll(phase: 'tick' | 'ready', startedAt: Instant): void
  readonly recordElection: (cause: ElectionCause) => void
  /** Entries by which a region's slowest peer is behind its leader. */
  readonly logLag: Histogram
}

const doubling = (first: number, count: number) => Array.from({ length: count }, (_, index) => first * 2 ** index)

export function createRaftStoreMetrics(clock: Clock, telemetry: Telemetry = noTelemetry()): RaftStoreMetrics {
  const append = telemetry.histogram({
    name: 'tikv_raftstore_append_log_duration_seconds',
    help: 'Duration of a synced write to the Raft log',
    buckets: doubling(0.000_01, 26),
  })
  const poll = telemetry.histogram({
    name: 'tikv_raftstore_raft_process_duration_secs',
    help: 'Time that a poll round spends on ticks and on Ready states',
    labels: ['type'],
  })
  const elections = telemetry.counter({
    name: 'stratakv_raftstore_elections_total',
    help: 'Elections that replicas on this store have won, by what started them',
    labels: ['type'],
  })
  // Prometheus sees an increase only in a series that existed before.
  for (const cause of ['failover', 'timeout', 'transfer', 'split'] satisfies ElectionCause[]) elections.add(0, cause)
  return {
    recordElection: (cause) => elections.add(1, cause),
    now: () => clock.now(),
    recordAppend: (durationMs) => append.observe(durationMs / 1000),
    recordPoll: (phase, startedAt) => poll.observe((clock.now() - startedAt) / 1000, phase),
    logLag: telemetry.histogram({
      name: 'tikv_raftstore_log_lag',
      help: 'Entries by which the slowest peer of a region is behind the leader',
      buckets: [...doubling(2, 10), 5120, 10_240],
    }),
  }
}

export function createRegionSizeHistogram(telemetry: Telemetry = noTelemetry()): Histogram {
  return telemetry.histogram({
    name: 'tikv_raftstore_region_size',
    help: 'Approximate size in bytes that region heartbeats report',
    buckets: doubling(MiB(1), 20),
  })
}
