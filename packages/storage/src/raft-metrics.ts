import {
  type Clock,
  type Counter,
  type Histogram,
  type Instant,
  isPromise,
  type Kv,
  type KvContext,
  type KvSnapshot,
  type MaybePromise,
  RegionError,
  RegionNotFoundError,
  type ReplicaRead,
  type Telemetry,
  type WriteStage,
} from '@stratakv/core'

interface RaftMetricsDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
}

/**
 * Raft latency metrics of commands. The names are TiKV's (components/raftstore/src/store/metrics.rs,
 * src/storage/metrics.rs).
 */
interface RaftMetrics {
  readonly durationSeconds: Histogram
  readonly failures: Counter
  /** How long each stage of a write took, counted from the end of the previous stage. */
  readonly stageSeconds: Readonly<Record<WriteStage, Histogram>>
}

function createRaftMetrics(telemetry: Telemetry): RaftMetrics {
  return {
    durationSeconds: telemetry.histogram({
      name: 'tikv_storage_engine_async_request_duration_seconds',
      help: 'Duration of Raft writes and snapshot requests',
      labels: ['type'],
    }),
    failures: telemetry.counter({
      name: 'tikv_storage_engine_async_request_total',
      help: 'Failed Raft writes and snapshot requests, by status',
      labels: ['type', 'status'],
    }),
    stageSeconds: {
      proposed: telemetry.histogram({
        name: 'tikv_raftstore_request_wait_time_duration_secs',
        help: 'Time until a write is appended to the leader log',
      }),
      committed: telemetry.histogram({
        name: 'tikv_raftstore_commit_log_duration_seconds',
        help: 'Time from proposal until a quorum has persisted the write',
      }),
      applied: telemetry.histogram({
        name: 'tikv_raftstore_apply_log_duration_seconds',
        help: 'Time from commit until the leader has applied the write',
      }),
    },
  }
}

/** Times one `Kv.write` call. */
export interface WriteTimer {
  recordStage(stage: WriteStage): void
  /** Records the end of the write, successful or not, and returns its duration in ms. */
  end(error?: unknown): number
}

/** Returns a function that starts timing a write. */
export function createWriteTimerFactory({ clock, telemetry }: RaftMetricsDeps): () => WriteTimer {
  const { durationSeconds, failures, stageSeconds } = createRaftMetrics(telemetry)
  return () => {
    const startedAt: Instant = clock.now()
    let stageStartedAt = startedAt
    return {
      recordStage(stage) {
        const now = clock.now()
        stageSeconds[stage].observe((now - stageStartedAt) / 1000)
        stageStartedAt = now
      },
      end(error) {
        const durationMs = clock.now() - startedAt
        if (error === undefined) durationSeconds.observe(durationMs / 1000, 'write')
        else failures.add(1, 'write', statusOf(error))
        return durationMs
      },
    }
  }
}

/** Wraps a Kv to measure how long reads wait for their snapshots. */
export function withSnapshotMetrics(kv: Kv, { clock, telemetry }: RaftMetricsDeps): Kv {
  const { durationSeconds, failures } = createRaftMetrics(telemetry)
  const countFailure = (error: unknown) => {
    failures.add(1, 'snapshot', statusOf(error))
    return error
  }

  const awaitSnapshot = async (snapshot: Promise<KvSnapshot>) => {
    const startedAt = clock.now()
    try {
      const resolvedSnapshot = await snapshot
      durationSeconds.observe((clock.now() - startedAt) / 1000, 'snapshot')
      return resolvedSnapshot
    } catch (error) {
      throw countFailure(error)
    }
  }

  return {
    snapshot(context: KvContext, read?: ReplicaRead): MaybePromise<KvSnapshot> {
      let snapshot: MaybePromise<KvSnapshot>
      try {
        snapshot = kv.snapshot(context, read)
      } catch (error) {
        throw countFailure(error)
      }

      // Nearly every snapshot is available synchronously. Record 0 for those without reading the clock.
      if (isPromise(snapshot)) return awaitSnapshot(snapshot)
      durationSeconds.observe(0, 'snapshot')
      return snapshot
    },
    write: (context, changes, onStage) => kv.write(context, changes, onStage),
  }
}

/** TiKV's `status` label for an error, such as `err_not_leader`. */
function statusOf(error: unknown): string {
  if (error instanceof RegionNotFoundError) return 'err_region_not_found'
  return error instanceof RegionError ? error.code.replace('REGION', 'err').toLowerCase() : 'err_other'
}
