import {
  type Clock,
  type LogIndex,
  NotLeaderError,
  type RegionId,
  type UnknownOutcomeReason,
  WriteOutcomeUnknownError,
  type WriteStage,
} from '@stratakv/core'
import { type AsyncReadyNode, type ClockReading, type ConfChangeCodec, RaftError } from '@stratakv/raft'
import { putEntryHeader } from '@stratakv/raft/internal'
import { type AppliedEntry, isDataOnlyWrite } from '../apply/apply-entry.ts'
import { confChangeOf } from '../apply/change-peers.ts'
import type { CommandBody, RegionCommand } from '../command/region-command.ts'
import type { LogPosition } from '../region-state.ts'
import { encodeCommand } from '../wire/command-codec.ts'
import { encodeWrite } from '../wire/write-codec.ts'
import type { CommitLatencyHistogram } from './commit-latency-histogram.ts'
import { type Proposal, Proposals } from './proposals.ts'

/** A command that has not been proposed to Raft yet. */
export interface QueuedCommand {
  readonly command: RegionCommand
  readonly onStage?: ((stage: WriteStage) => void) | undefined
  readonly settle: (error?: Error) => void
}

/** The commands proposed in one call: several writes, or one admin command. */
export interface CommandBatch {
  readonly queued: readonly QueuedCommand[]
  /** The encoded commands, in the same order. */
  readonly data: readonly Uint8Array[]
  /** See {@link Proposal.command}. */
  readonly decoded: readonly (RegionCommand | undefined)[]
}

/** Groups commands into batches, preserving their order. A batch of several writes is at most `maxBytes` long. */
function* batchCommands(queued: readonly QueuedCommand[], maxBytes: number): Iterable<CommandBatch> {
  const newBatch = () => ({
    queued: [] as QueuedCommand[],
    data: [] as Uint8Array[],
    decoded: [] as CommandBatch['decoded'][number][],
  })
  let batch = newBatch()
  let bytes = 0
  let isWriteBatch = true

  for (const item of queued) {
    const { epoch, body } = item.command
    const isWrite = body.type === 'write'
    const encoded = isWrite ? encodeWrite(epoch, body.changes) : undefined
    const data = encoded?.data ?? encodeCommand(item.command)

    const fits = isWrite && isWriteBatch && bytes + data.length <= maxBytes
    if (batch.data.length > 0 && !fits) {
      yield batch
      batch = newBatch()
      bytes = 0
    }

    batch.queued.push(item)
    batch.data.push(data)
    batch.decoded.push(encoded?.command)
    bytes += data.length
    isWriteBatch = isWrite
  }
  if (batch.data.length > 0) yield batch
}

/** Flags stored in an entry's context field. (TiKV components/raftstore/src/store/peer.rs, ProposalContext.) */
const proposalContexts: Partial<Record<CommandBody['type'], Uint8Array>> = {
  split: Uint8Array.of(2),
  'prepare-merge': Uint8Array.of(4),
  'commit-merge': Uint8Array.of(8),
}

/**
 * Command types for which the leader does not broadcast the new commit index immediately; followers learn it from the
 * next append or heartbeat. All other commands change the region's metadata. Their commit is broadcast at once, because
 * clients and other regions wait for those changes.
 */
const lazyCommitTypes: ReadonlySet<CommandBody['type']> = new Set([
  'write',
  'compact-log',
  'compute-hash',
  'verify-hash',
])

/** Proposes a batch to Raft. @throws RAFT_PROPOSAL_DROPPED if Raft drops the whole batch */
function proposeBatch(node: AsyncReadyNode, confChangeCodec: ConfChangeCodec, { queued, data }: CommandBatch): void {
  const { body } = queued[0]!.command
  if (body.type === 'write') node.proposeAll(data)
  else if (body.type === 'change-peers') {
    node.proposeConfChange('conf-change-v2', confChangeCodec.encode(confChangeOf(body.changes, data[0]!)))
  } else node.propose(data[0]!, proposalContexts[body.type])
  if (!lazyCommitTypes.has(body.type)) node.expediteCommit(node.lastIndex)
}

export interface ProposerDeps {
  readonly node: AsyncReadyNode
  readonly confChangeCodec: ConfChangeCodec
  readonly clock: Clock
  readonly regionId: RegionId
  /** Shared by all replicas of the store. */
  readonly commitLatencies: CommitLatencyHistogram
  /** Returns an error if the region cannot accept the command now, otherwise `undefined`. */
  readonly checkProposal: (command: RegionCommand) => Error | undefined
}

export interface ProposerOptions {
  /** Maximum total size of the entries in one message. It also limits the size of a `CommandBatch` of writes. */
  readonly maxMessageBytes: number
}

/**
 * Proposes a leader's commands and tracks them until they are applied. All writes that arrived since the last poll
 * round are proposed together.
 */
export class Proposer {
  readonly #deps: ProposerDeps
  readonly #maxMessageBytes: number
  /** Writes waiting for the next poll round. */
  #queued: QueuedCommand[] = []
  readonly #proposals = new Proposals()
  #epochChangeIndex: LogIndex = 0
  #prepareMergeIndex: LogIndex = 0
  #ackedIndex: LogIndex = 0

  constructor(deps: ProposerDeps, { maxMessageBytes }: ProposerOptions) {
    this.#deps = deps
    this.#maxMessageBytes = maxMessageBytes
  }

  /** Number of commands that are not applied yet. */
  get count(): number {
    return this.#queued.length + this.#proposals.count
  }

  /** Index of the newest split, PrepareMerge or conf change that this leader has proposed; 0 when it has proposed none. */
  get epochChangeIndex(): LogIndex {
    return this.#epochChangeIndex
  }

  /** Index of the newest PrepareMerge that this leader has proposed; 0 when it has proposed none. */
  get prepareMergeIndex(): LogIndex {
    return this.#prepareMergeIndex
  }

  /** Index of the newest write that was acknowledged before it was applied; 0 if there was none. */
  get ackedIndex(): LogIndex {
    return this.#ackedIndex
  }

  /**
   * Queues a command. A write is proposed by the next `flush`. An admin command is proposed immediately, after the
   * queued writes.
   */
  add(queued: QueuedCommand): void {
    this.#queued.push(queued)
    if (queued.command.body.type !== 'write') this.flush()
  }

  /**
   * Proposes the queued commands. If this throws, the store stops and rejects the commands that were not passed to
   * Raft.
   */
  flush(): void {
    if (this.#queued.length === 0) return
    const queued = this.#queued
    this.#queued = []
    let submittedCount = 0
    try {
      for (const batch of batchCommands(queued, this.#maxMessageBytes)) {
        submittedCount += batch.queued.length
        this.#propose(batch)
      }
    } catch (error) {
      // Raft may have accepted the last batch before the error was thrown.
      const outcomeUnknownError = this.#outcomeUnknownError('failure', error)
      for (const { settle } of queued.slice(0, submittedCount)) settle(outcomeUnknownError)
      this.#queued = [...queued.slice(submittedCount), ...this.#queued]
      throw error
    }
  }

  /** Proposes a command without waiting for its outcome. A follower forwards it to the leader. */
  proposeOrForward(command: RegionCommand): void {
    const [batch] = batchCommands([{ command, settle() {} }], this.#maxMessageBytes)
    this.#tryPropose(batch!)
  }

  /** See {@link Proposals.markCommitted}. */
  markCommitted(last: LogPosition): ClockReading | undefined {
    // Followers have no proposals and can skip reading the clock.
    if (this.#proposals.count === 0) return undefined
    const { clock, commitLatencies } = this.#deps
    const now = clock.now()
    return this.#proposals.markCommitted(last, (proposedAt) => commitLatencies.add(now - proposedAt.at))
  }

  /**
   * Acknowledges the data-only writes among `entries`, which are staged in the write batch but have not reached the
   * engine. Reads wait until `ackedIndex` is applied, so a client never misses an acknowledged write.
   */
  onStaged(entries: readonly AppliedEntry[]): void {
    for (const entry of entries) {
      if (!isDataOnlyWrite(entry)) continue
      const proposal = this.#proposals.at(entry.stateAfter.progress.applied)
      if (proposal === undefined) continue
      this.#ackedIndex = proposal.index
      proposal.settle()
    }
  }

  /** See {@link Proposal.command}. */
  commandAt(position: LogPosition): RegionCommand | undefined {
    return this.#proposals.at(position)?.command
  }

  /** See {@link Proposals.takeApplied}. */
  takeApplied(position: LogPosition): Proposal | undefined {
    return this.#proposals.takeApplied(position)
  }

  /** The proposals survive a role change, because they may still be committed: see {@link Proposals}. */
  onRoleChange(): void {
    this.#epochChangeIndex = 0
    this.#prepareMergeIndex = 0
  }

  /** See {@link Proposals.onSnapshotApplied}. */
  onSnapshotApplied(position: LogPosition): void {
    this.#proposals.onSnapshotApplied(position, this.#outcomeUnknownError('replica-gone'))
  }

  /**
   * Stops proposing. Queued commands fail with `rejection`. Commands already passed to Raft fail with an unknown
   * outcome, since they may still be committed.
   */
  stop(rejection: Error, reason: UnknownOutcomeReason): void {
    this.#proposals.failAll(this.#outcomeUnknownError(reason, rejection))
    for (const { settle } of this.#queued.splice(0)) settle(rejection)
  }

  #outcomeUnknownError(reason: UnknownOutcomeReason, cause?: unknown): WriteOutcomeUnknownError {
    return new WriteOutcomeUnknownError(this.#deps.regionId, reason, cause === undefined ? undefined : { cause })
  }

  #propose(batch: CommandBatch): void {
    const { node, clock, regionId, checkProposal } = this.#deps
    const { lastIndex: previousLastIndex, term } = node
    const proposedAt = { at: clock.now(), unixMs: clock.unixMs() }
    // Checking the first command is enough: the result applies to the whole batch.
    let rejection = checkProposal(batch.queued[0]!.command)
    // Raft drops proposals during a leader transfer, and the next leader is not known yet.
    if (rejection === undefined && !this.#tryPropose(batch)) rejection = new NotLeaderError(regionId, undefined)
    for (const [offset, { command, onStage, settle }] of batch.queued.entries()) {
      if (rejection !== undefined) {
        settle(rejection)
        continue
      }
      const index = previousLastIndex + 1 + offset
      const { type } = command.body
      if (type === 'split' || type === 'prepare-merge' || type === 'change-peers') this.#epochChangeIndex = index
      if (type === 'prepare-merge') this.#prepareMergeIndex = index
      const decoded = batch.decoded[offset]
      // The entry's term and index are known only now.
      if (decoded !== undefined) putEntryHeader(batch.data[offset]!, term, index)
      this.#proposals.push({ index, term, proposedAt, command: decoded, onStage, settle })
      onStage?.('proposed')
    }
  }

  #tryPropose(batch: CommandBatch): boolean {
    try {
      proposeBatch(this.#deps.node, this.#deps.confChangeCodec, batch)
      return true
    } catch (error) {
      if (!(error instanceof RaftError && error.code === 'RAFT_PROPOSAL_DROPPED')) throw error
      return false
    }
  }
}
