import { type Clock, maxTimestamp, type Timestamp } from '@stratakv/core'
import type { ProgressListener } from './backup-progress.ts'
import type { BackupSafePoint } from './backup-safe-point.ts'
import type { ChangeLogWriter } from './change-log.ts'
import type { Cluster, ClusterHistory, HistoryBatch } from './cluster.ts'
import { readPdMetadata } from './manifest.ts'
import { rangesOf } from './scope.ts'

export interface CaptureDeps {
  readonly clock: Clock
  readonly cluster: Pick<Cluster, 'keyspaces' | 'records'>
  readonly history: Pick<ClusterHistory, 'changes' | 'mark' | 'disconnectCount'>
  readonly writer: ChangeLogWriter
  readonly safePoint: BackupSafePoint
  /** Throws if the change feed may have missed something after this timestamp. */
  readonly check: (since: Timestamp) => Promise<void>
  readonly onProgress?: ProgressListener | undefined
}

export interface CaptureOptions {
  /** The last checkpoint. Default: none. */
  readonly until?: Timestamp | undefined
  /** Time between two commits of the log. */
  readonly flushIntervalMs: number
  /** The log is committed early once a file has this size. */
  readonly maxFileBytes: number
  /** Ends the capture after a last commit. The call then resolves, with the log short of `until`. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Appends the change feed to a log, from the log's checkpoint on.
 *
 * Each commit is preceded by a mark and by `check`. A store records a range deletion before it deletes anything, so the
 * check sees every deletion that could have removed changes before the feed read them. The safe point advances only to
 * checkpoints that are durable.
 */
export async function captureChanges(deps: CaptureDeps, options: CaptureOptions): Promise<void> {
  const { writer, onProgress } = deps
  const { until = maxTimestamp, signal } = options
  if (writer.log.ts >= until) return
  const isDone = () => writer.log.ts >= until || signal?.aborted === true
  const report = () => {
    const { changeCount: count, ts: checkpoint } = writer.log
    const bytes = writer.committedBytes
    onProgress?.({ phase: 'capturing changes', count, bytes, totalBytes: undefined, isDone: isDone(), checkpoint })
  }
  report()
  while (!isDone()) {
    await captureUntilDisconnect(deps, { ...options, until }, report)
    await writer.discard()
  }
}

/** Reads one subscription. After a disconnect, what it has buffered may belong to a history that was rolled back. */
async function captureUntilDisconnect(
  { clock, cluster, history, writer, safePoint, check }: CaptureDeps,
  { until, flushIntervalMs, maxFileBytes, signal }: CaptureOptions & { readonly until: Timestamp },
  report: () => void,
): Promise<void> {
  const { disconnectCount } = history
  const isConnected = () => history.disconnectCount === disconnectCount
  const feed = new AbortController()
  const ranges = rangesOf(writer.log.apiVersion, writer.log.scope)
  const batches = history.changes(ranges, writer.log.ts, feed.signal)[Symbol.asyncIterator]()
  const requestBatch = () => {
    const batch = batches.next()
    // The feed may fail while nothing waits for it. The next wait then throws.
    batch.catch(() => {})
    return batch
  }
  let nextBatch = requestBatch()
  let checkpoint = writer.log.ts
  try {
    while (checkpoint < until && !signal?.aborted && isConnected()) {
      using interval = startInterval(clock, Math.min(flushIntervalMs, safePoint.renewalIntervalMs), signal)
      while (checkpoint < until && writer.uncommittedBytes < maxFileBytes && isConnected()) {
        const batch: HistoryBatch | undefined = (await Promise.race([interval.ended, nextBatch]))?.value
        if (batch === undefined) break
        await writer.add(batch.changes.filter(({ timestamp }) => timestamp <= until))
        checkpoint = batch.checkpoint > until ? until : batch.checkpoint
        nextBatch = requestBatch()
      }
      if (checkpoint > writer.log.ts) {
        const mark = await history.mark(writer.log)
        await check(writer.log.ts)
        const metadata = await readPdMetadata(cluster, writer.log, checkpoint)
        if (isConnected()) await writer.commit({ ...mark, ...metadata, ts: checkpoint })
      }
      await safePoint.renewIfDue(writer.log.ts)
      report()
    }
  } finally {
    feed.abort()
  }
}

/** `ended` resolves after `durationMs`, or when `signal` is aborted. */
function startInterval(clock: Clock, durationMs: number, signal: AbortSignal | undefined) {
  let end = () => {}
  const ended = new Promise<undefined>((resolve) => {
    end = () => resolve(undefined)
  })
  const timer = clock.after(durationMs, end)
  signal?.addEventListener('abort', end)
  return {
    ended,
    [Symbol.dispose]() {
      timer.cancel()
      signal?.removeEventListener('abort', end)
    },
  }
}
