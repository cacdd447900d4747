import {
  type Clock,
  type Instant,
  type LogIndex,
  NotLeaderError,
  type RegionId,
  type UnknownOutcomeReason,
  WriteOutcomeUnknownError,
  type WriteStage,
} from '@stratakv/core'
import { type ConfChangeCodec, RaftProposalDroppedError, type ReadyNumbersNode } from '@stratakv/raft'
import { putEntryHead } from '@stratakv/raft/wire'
import { type AppliedEntry, isPlainWrite } from '../apply/apply-entry.ts'
import { confChangeOf } from '../apply/change-peers.ts'
import type { CommandBody, RegionCommand } from '../command/region-command.ts'
import type { LogPosition } from '../region-state.ts'
import { encodeCommand } from '../wire/command-record.ts'
import { encodeWrite } from '../wire/write-record.ts'
import { type Proposal, Proposals } from './proposals.ts'
import type { ProposeWaits } from './propose-waits.ts'

/** A command that was not given to Raft yet. */
export interface WaitingCommand {
  readonly command: RegionCommand
  readonly onStage?: ((stage: WriteStage) => void) | undefined
  readonly settle: (error?: Error) => void
}

/** What is given to Raft in one call: several writes, or one command of another kind. */
export interface CommandRun {
  readonly waiting: readonly WaitingCommand[]
  /** The commands as bytes, in the same order. */
  readonly data: readonly Uint8Array[]
  /** See {@link Proposal.command}. */
  readonly known: readonly (RegionCommand | undefined)[]
}

/** Groups commands into runs, in their order. A run of several writes has no more than `maxBytes` bytes. */
export function* runsOf(waiting: readonly WaitingCommand[], maxBytes: number): Iterable<CommandRun> {
  const newRun = () => ({
    waiting: [] as WaitingCommand[],
    data: [] as Uint8Array[],
    known: [] as CommandRun['known'][number][],
  })
  let run = newRun()
  let bytes = 0
  let isWrites = true
  for (const one of waiting) {
    const { epoch, body } = one.command
    const isWrite = body.type === 'write'
    const encoded = isWrite ? encodeWrite(epoch, body.changes) : undefined
    const data = encoded?.data ?? encodeCommand(one.command)
    const fits = isWrite && isWrites && bytes + data.length <= maxBytes
    if (run.data.length > 0 && !fits) {
      yield run
      run = newRun()
      bytes = 0
    }
    run.waiting.push(one)
    run.data.push(data)
    run.known.push(encoded?.command)
    bytes += data.length
    isWrites = isWrite
  }
  if (run.data.length > 0) yield run
}

/** Flags that travel with an entry. (TiKV components/raftstore/src/store/peer.rs, ProposalContext.) */
const contexts: Partial<Record<CommandBody['type'], Uint8Array>> = {
  split: Uint8Array.of(2),
  'prepare-merge': Uint8Array.of(4),
  'commit-merge': Uint8Array.of(8),
}

/** Followers may apply these with the next write or heartbeat. All other commands change the region, and clients and other regions wait for that. */
const unhurried: ReadonlySet<CommandBody['type']> = new Set(['write', 'compact-log', 'compute-hash', 'verify-hash'])

/** Gives a run to Raft. @throws RaftProposalDroppedError when Raft takes none of it */
export function proposeRun(node: ReadyNumbersNode, confChanges: ConfChangeCodec, { waiting, data }: CommandRun): void {
  const { body } = waiting[0]!.command
  if (body.type === 'write') node.proposeAll(data)
  else if (body.type === 'change-peers') {
    node.proposeConfChange('conf-change-v2', confChanges.encode(confChangeOf(body.changes, data[0]!)))
  } else node.propose(data[0]!, contexts[body.type])
  if (!unhurried.has(body.type)) node.tellCommitOf(node.lastIndex)
}

export interface ProposerDeps {
  readonly node: ReadyNumbersNode
  readonly confChanges: ConfChangeCodec
  readonly clock: Clock
  readonly regionId: RegionId
  /** Of the whole store. */
  readonly waits: ProposeWaits
  /** Why the region cannot take the command now; `undefined` when it can. */
  readonly refusalOf: (command: RegionCommand) => Error | undefined
}

export interface ProposerOptions {
  /** Size limit of the entries in one message, and so of the writes that are proposed together. */
  readonly maxMessageBytes: number
}

/**
 * The commands of a leader, from the request until they are applied. All writes that came in since the last turn are given to Raft
 * together.
 */
export class Proposer {
  readonly #deps: ProposerDeps
  readonly #maxMessageBytes: number
  /** Writes that wait for the next turn. */
  #waiting: WaitingCommand[] = []
  readonly #proposals = new Proposals()
  #reshapeIndex: LogIndex = 0
  #prepareMergeIndex: LogIndex = 0
  #answeredIndex: LogIndex = 0

  constructor(deps: ProposerDeps, { maxMessageBytes }: ProposerOptions) {
    this.#deps = deps
    this.#maxMessageBytes = maxMessageBytes
  }

  /** Number of commands that are not applied yet. */
  get count(): number {
    return this.#waiting.length + this.#proposals.count
  }

  /** Index of the newest split or merge that this leader has proposed; 0 when it has proposed none. */
  get reshapeIndex(): LogIndex {
    return this.#reshapeIndex
  }

  /** Index of the newest merge that this leader has proposed; 0 when it has proposed none. */
  get prepareMergeIndex(): LogIndex {
    return this.#prepareMergeIndex
  }

  /** Index of the newest write that was answered before it was applied; 0 when there was none. */
  get answeredIndex(): LogIndex {
    return this.#answeredIndex
  }

  /** Adds a command. A write waits for `flush`. Any other command is given to Raft now, after the writes that wait. */
  add(waiting: WaitingCommand): void {
    this.#waiting.push(waiting)
    if (waiting.command.body.type !== 'write') this.flush()
  }

  /** Gives the waiting commands to Raft. An exception stops the store, which then refuses the commands that Raft has not seen. */
  flush(): void {
    if (this.#waiting.length === 0) return
    const waiting = this.#waiting
    this.#waiting = []
    let goneCount = 0
    try {
      for (const run of runsOf(waiting, this.#maxMessageBytes)) {
        goneCount += run.waiting.length
        this.#propose(run)
      }
    } catch (error) {
      // Raft may have taken the last run before it failed.
      const unknown = this.#unknown('failure', error)
      for (const { settle } of waiting.slice(0, goneCount)) settle(unknown)
      this.#waiting = [...waiting.slice(goneCount), ...this.#waiting]
      throw error
    }
  }

  /** Proposes a command whose outcome nobody waits for. The Raft of a follower forwards it to the leader. */
  suggest(command: RegionCommand): void {
    const [run] = runsOf([{ command, settle() {} }], this.#maxMessageBytes)
    this.#isTaken(run!)
  }

  /** See {@link Proposals.committed}. */
  committed(last: LogPosition): Instant | undefined {
    // Followers have no proposals, and need not look at the clock.
    if (this.#proposals.count === 0) return undefined
    const { clock, waits } = this.#deps
    const now = clock.now()
    return this.#proposals.committed(last, (proposedAt) => waits.add(now - proposedAt))
  }

  /**
   * To be called when committed entries are decided. Answers their plain writes, although the engine does not have them yet. Reads wait
   * until `answeredIndex` is applied, so that nobody can see the difference.
   */
  decided(entries: readonly AppliedEntry[]): void {
    for (const entry of entries) {
      if (!isPlainWrite(entry)) continue
      const proposal = this.#proposals.at(entry.after.progress.applied)
      if (proposal === undefined) continue
      this.#answeredIndex = proposal.index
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

  /** To be called when the replica gets another role. The proposals stay, because they may still be committed: see {@link Proposals}. */
  roleChanged(): void {
    this.#reshapeIndex = 0
    this.#prepareMergeIndex = 0
  }

  /** See {@link Proposals.restored}. */
  restored(position: LogPosition): void {
    this.#proposals.restored(position, this.#unknown('replica-gone'))
  }

  /**
   * The replica stops. Commands that Raft has not seen get `refusal`. The outcome of the others is unknown: they may still be committed.
   */
  stop(refusal: Error, reason: UnknownOutcomeReason): void {
    this.#proposals.failAll(this.#unknown(reason, refusal))
    for (const { settle } of this.#waiting.splice(0)) settle(refusal)
  }

  #unknown(reason: UnknownOutcomeReason, cause?: unknown): WriteOutcomeUnknownError {
    return new WriteOutcomeUnknownError(this.#deps.regionId, reason, cause === undefined ? undefined : { cause })
  }

  #propose(run: CommandRun): void {
    const { node, clock, regionId, refusalOf } = this.#deps
    const { lastIndex: before, term } = node
    const proposedAt = clock.now()
    // All commands of a run are refused, or none.
    let refusal = refusalOf(run.waiting[0]!.command)
    // Raft takes no commands while leadership is being transferred, and the next leader is not known yet.
    if (refusal === undefined && !this.#isTaken(run)) refusal = new NotLeaderError(regionId, undefined)
    for (const [at, { command, onStage, settle }] of run.waiting.entries()) {
      if (refusal !== undefined) {
        settle(refusal)
        continue
      }
      const index = before + 1 + at
      const { type } = command.body
      if (type === 'split' || type === 'prepare-merge') this.#reshapeIndex = index
      if (type === 'prepare-merge') this.#prepareMergeIndex = index
      const known = run.known[at]
      // Only now is it known where the command stands in the log.
      if (known !== undefined) putEntryHead(run.data[at]!, term, index)
      this.#proposals.push({ index, term, proposedAt, command: known, onStage, settle })
      onStage?.('proposed')
    }
  }

  #isTaken(run: CommandRun): boolean {
    try {
      proposeRun(this.#deps.node, this.#deps.confChanges, run)
      return true
    } catch (error) {
      if (!(error instanceof RaftProposalDroppedError)) throw error
      return false
    }
  }
}
