import { type Clock, maxTimestamp, type Timestamp } from '@stratakv/core'
import type { ProgressListener } from './backup-progress.ts'
import type { BackupSafePoint } from './backup-safe-point.ts'
import type { ChangeLogWriter } from './change-log.ts'
import type { ClusterHistory, HistoryBatch } from './cluster.ts'

export interface CaptureDeps {
  readonly clock: Clock
  readonly history: Pick<ClusterHistory, 'changes'>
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
 * Each commit is preceded by `check`. A store records a range deletion before it deletes anything, so the check sees
 * every deletion that could have removed changes before the feed read them. The safe point advances only to checkpoints
 * that are durable.
 */
export async function captureChanges(deps: CaptureDeps, options: CaptureOptions): Promise<void> {
  const { clock, history, writer, safePoint, check, onProgress } = deps
  const { until = maxTimestamp, flushIntervalMs, maxFileBytes, signal } = options
  if (writer.log.ts >= until) return
  const feed = new AbortController()
  const batches = history.changes(writer.log, writer.log.ts, feed.signal)[Symbol.asyncIterator]()
  const requestBatch = () => {
    const batch = batches.next()
    // The feed may fail while nothing waits for it. The next wait then throws.
    batch.catch(() => {})
    return batch
  }
  let nextBatch = requestBatch()
  let checkpoint = writer.log.ts
  let bytes = 0
  const report = (isDone: boolean) => {
    const { changeCount: count, ts } = writer.log
    onProgress?.({ phase: 'capturing changes', count, bytes, totalBytes: undefined, isDone, checkpoint: ts })
  }
  try {
    report(false)
    while (checkpoint < until && !signal?.aborted) {
      using interval = startInterval(clock, Math.min(flushIntervalMs, safePoint.renewalIntervalMs), signal)
      while (checkpoint < until && writer.uncommittedBytes < maxFileBytes) {
        const batch: HistoryBatch | undefined = (await Promise.race([interval.ended, nextBatch]))?.value
        if (batch === undefined) break
        const isPastEnd = batch.checkpoint > until
        const changes = isPastEnd ? batch.changes.filter((each) => each.timestamp <= until) : batch.changes
        await writer.add(changes)
        for (const { key, value } of changes) bytes += key.length + (value?.length ?? 0)
        checkpoint = isPastEnd ? until : batch.checkpoint
        nextBatch = requestBatch()
      }
      if (checkpoint > writer.log.ts) {
        await check(writer.log.ts)
        await writer.commit(checkpoint)
      }
      await safePoint.renewIfDue(checkpoint)
      report(checkpoint >= until || signal?.aborted === true)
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
