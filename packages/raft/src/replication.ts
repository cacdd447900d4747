import type { LogIndex } from '@stratakv/core'
import type { NodeId } from './conf-state.ts'
import { formatId, formatProgress } from './describe.ts'
import { payloadBytes } from './entry-bytes.ts'
import type { Snapshot } from './message.ts'
import type { Progress } from './progress/progress.ts'
import type { RaftCore } from './raft-core.ts'
import { RaftError } from './raft-error.ts'

/**
 * Sends a follower the entries that it lacks, or a snapshot if the log no longer has them. Sends nothing while the follower's
 * progress is paused. An append without entries is sent only if `sendIfEmpty`. Returns whether a message was sent.
 */
export function sendAppend(core: RaftCore, to: NodeId, sendIfEmpty: boolean): boolean {
  const progress = core.progress(to)
  if (progress === undefined || progress.isPaused) return false
  const index = progress.next - 1
  const { log } = core
  try {
    const logTerm = log.term(index)
    const { sendableBytes } = progress
    const entries =
      sendableBytes === 0 ? [] : log.entriesFrom(progress.next, Math.min(sendableBytes, core.options.maxMessageBytes))
    if (entries.length === 0 && !sendIfEmpty) return false
    const commit = log.committed
    core.send('append', to, { index, logTerm, entries, commit })
    progress.recordSentEntries(entries.length, payloadBytes(entries))
    progress.recordSentCommit(commit)
    return true
  } catch (error) {
    if (error instanceof RaftError && error.code === 'RAFT_COMPACTED') return sendSnapshot(core, to, progress)
    // The storage does not have the entries in memory yet. The follower's next response triggers a retry.
    if (error instanceof RaftError && error.code === 'RAFT_UNAVAILABLE') return false
    throw error
  }
}

export function broadcastAppend(core: RaftCore): void {
  for (const id of core.memberIds) if (id !== core.id) sendAppend(core, id, true)
}

/** Sends the new commit index to all members, except those that will receive it with a later append. */
export function broadcastCommit(core: RaftCore): void {
  for (const id of core.memberIds) {
    if (id !== core.id && !canDeferCommit(core, core.progress(id)!)) sendAppend(core, id, true)
  }
}

/**
 * True if the leader need not send the follower a separate message for a new commit index. With `skipBroadcastCommit`,
 * this holds in two cases: the follower still has entries to acknowledge, so its acknowledgement will trigger this
 * check again; or the follower has already been sent a commit index of at least `expeditedIndex`.
 */
export function canDeferCommit({ options, log, expeditedIndex }: RaftCore, progress: Progress): boolean {
  if (!options.skipBroadcastCommit || progress.state !== 'replicate') return false
  return progress.match < log.lastIndex || progress.sentCommit >= expeditedIndex
}

/** Broadcasts the commit index as soon as the entry at `index` is committed, or now if it already is. */
export function expediteCommit(core: RaftCore, index: LogIndex): void {
  if (!core.options.skipBroadcastCommit || index <= core.expeditedIndex) return
  core.expeditedIndex = index
  if (core.log.committed >= index) broadcastCommit(core)
}

export function broadcastHeartbeat(core: RaftCore): void {
  for (const id of core.memberIds) if (id !== core.id) sendHeartbeat(core, id)
}

export function sendHeartbeat(core: RaftCore, to: NodeId): void {
  const progress = core.progress(to)
  if (progress === undefined) return
  // Beyond `match` the follower may lack entries, or have different ones that must not be committed.
  const commit = Math.min(progress.match, core.log.committed)
  core.send('heartbeat', to, { commit, context: core.reads.context })
  progress.recordSentCommit(commit)
}

/** Returns whether a snapshot was sent. */
export function sendSnapshot(core: RaftCore, to: NodeId, progress: Progress): boolean {
  if (!progress.allowsSnapshot) {
    // Otherwise every proposal would try again.
    progress.isFlowPaused = true
    return false
  }
  if (!progress.isRecentlyActive) {
    core.debug(() => `ignore sending snapshot to ${formatId(to)} since it is not recently active`)
    return false
  }

  const { log } = core
  let snapshot: Snapshot
  try {
    snapshot = log.snapshot()
  } catch (error) {
    if (!(error instanceof RaftError && error.code === 'RAFT_SNAPSHOT_UNAVAILABLE')) throw error
    core.debug(() => {
      return `${core.name} failed to send snapshot to ${formatId(to)} because snapshot is temporarily unavailable`
    })
    return false
  }

  const { index, term } = snapshot
  core.debug(() => {
    return `${core.name} [firstindex: ${log.firstIndex}, commit: ${log.committed}] sent snapshot[index: ${index}, term: ${term}] to ${formatId(to)} [${formatProgress(progress)}]`
  })
  progress.becomeSnapshot(index)
  core.debug(() => `${core.name} paused sending replication messages to ${formatId(to)} [${formatProgress(progress)}]`)
  core.send('snapshot', to, { snapshot })
  return true
}
