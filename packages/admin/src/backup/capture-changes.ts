import { tenantRanges } from '@stratakv/api-v2'
import { type Clock, type KeyRange, maxTimestamp, RpcStatusError, rpcStatus, type Timestamp } from '@stratakv/core'
import { BackupError } from './backup-error.ts'
import type { ProgressListener } from './backup-progress.ts'
import type { BackupSafePoint } from './backup-safe-point.ts'
import type { ChangeLogWriter } from './change-log.ts'
import type { Cluster, ClusterHistory, HistoryBatch } from './cluster.ts'
import { clip } from './key-ranges.ts'
import { type MissingKeyspace, readPdMetadata } from './manifest.ts'
import { liveRangesOf, mayOmitKeyspaces } from './missing-keyspaces.ts'

export interface CaptureDeps {
  readonly clock: Clock
  readonly cluster: Pick<Cluster, 'keyspaces' | 'records'>
  readonly history: Pick<ClusterHistory, 'changes' | 'mark' | 'disconnectCount' | 'isLocked'>
  readonly writer: ChangeLogWriter
  readonly safePoint: BackupSafePoint
  /** Throws if the change feed may have missed something after this timestamp. */
  readonly check: (since: Timestamp) => Promise<void>
  readonly onProgress?: ProgressListener | undefined
  /** Called at each flush, whether or not the checkpoint has advanced. */
  readonly onFlush?: (() => Promise<void>) | undefined
}

export interface CaptureOptions {
  /** The last checkpoint. Default: none. */
  readonly until?: Timestamp | undefined
  /** Time between two commits of the log. */
  readonly flushIntervalMs: number
  /** The log is committed early once a file has this size. */
  readonly maxFileBytes: number
  /** A keyspace whose locks hold back the checkpoint for this long is given up. Default: 60,000. */
  readonly lockTimeoutMs?: number | undefined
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
    const missing = await captureUntilDisconnect(deps, { ...options, until }, report).catch(async (error) => {
      // The feed reports a destroyed range like a safe point. This throws the more precise error.
      if (error instanceof BackupError && error.code === 'BACKUP_SNAPSHOT_LOST') await deps.check(writer.log.ts)
      const blockers = isDataLoss(error) ? await findBlockers(deps, 'unreadable') : []
      if (blockers.length === 0) throw error
      return blockers
    })
    await writer.discard()
    if (missing.length > 0) await writer.omit(missing)
  }
}

/** A change feed that is not blocked passes a timestamp well within this time. */
const probeTimeoutMs = 10_000

/** Finds the keyspaces that keep the feed from passing the log's checkpoint, by subscribing to each on its own. */
async function findBlockers(
  { clock, cluster, history, writer: { log } }: CaptureDeps,
  reason: MissingKeyspace['reason'],
): Promise<MissingKeyspace[]> {
  if (!mayOmitKeyspaces(log)) return []

  const probe = async (ranges: readonly KeyRange[]) => {
    const feed = new AbortController()
    const timer = clock.after(probeTimeoutMs, () => feed.abort())
    try {
      for await (const { checkpoint } of history.changes(ranges, log.ts, feed.signal))
        if (checkpoint > log.ts + 1n) break
      return undefined
    } catch (error) {
      return feed.signal.aborted ? 'locked' : isDataLoss(error) ? 'unreadable' : undefined
    } finally {
      timer.cancel()
      feed.abort()
    }
  }

  const blockers: MissingKeyspace[] = []
  for (const { id: owner } of await cluster.keyspaces()) {
    const ranges = tenantRanges(owner).flatMap((range) => clip(liveRangesOf(log), range))
    // A feed also stalls while a region is unavailable, for which the backup waits.
    const isSuspect = ranges.length > 0 && (reason === 'unreadable' || (await history.isLocked(ranges, log.ts + 2n)))
    if (isSuspect && (await probe(ranges)) === reason) blockers.push({ owner, since: log.ts, reason })
  }
  return blockers
}

function isDataLoss(error: unknown): boolean {
  if (error instanceof RpcStatusError) return error.status === rpcStatus.dataLoss
  return error instanceof Error && isDataLoss(error.cause)
}

/**
 * Reads one subscription. After a disconnect, what it has buffered may belong to a history that was rolled back.
 * @returns the keyspaces that must be given up
 */
async function captureUntilDisconnect(
  deps: CaptureDeps,
  {
    until,
    flushIntervalMs,
    maxFileBytes,
    lockTimeoutMs = 60_000,
    signal,
  }: CaptureOptions & { readonly until: Timestamp },
  report: () => void,
): Promise<readonly MissingKeyspace[]> {
  const { clock, cluster, history, writer, safePoint, check } = deps
  const { disconnectCount } = history
  const isConnected = () => history.disconnectCount === disconnectCount

  const feed = new AbortController()
  const ranges = liveRangesOf(writer.log)
  const batches = history.changes(ranges, writer.log.ts, feed.signal)[Symbol.asyncIterator]()
  const requestBatch = () => {
    const batch = batches.next()
    // The feed may fail while nothing waits for it. The next wait then throws.
    batch.catch(() => {})
    return batch
  }

  let nextBatch = requestBatch()
  let checkpoint = writer.log.ts
  let advancedAt = clock.now()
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
        advancedAt = clock.now()
      }

      await safePoint.renewIfDue(writer.log.ts)
      report()
      await deps.onFlush?.()

      if (clock.now() - advancedAt < lockTimeoutMs) continue
      const blockers = await findBlockers(deps, 'locked')
      if (blockers.length > 0) return blockers
      advancedAt = clock.now()
    }
    return []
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
