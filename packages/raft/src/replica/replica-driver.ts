import {
  ClosedError,
  emptyBytes,
  equalBytes,
  type Instant,
  InvalidArgumentError,
  type LogIndex,
  MiB,
  type Term,
  type Timer,
} from '@stratakv/core'
import { checkArgument, checkBytes, is } from '@stratakv/core/internal'
import type { NodeId } from '../conf-state.ts'
import type { Entry } from '../entry.ts'
import type { Message, Snapshot } from '../message.ts'
import { invalidMessageError } from '../node/incoming-message.ts'
import { SyncNode } from '../node/sync-node.ts'
import { RaftError } from '../raft-error.ts'
import { eraftConfChangeCodec } from '../wire/conf-change-codec.ts'
import { AppliedHistory } from './applied-history.ts'
import type { DurableRaftStorage } from './durable-storage.ts'
import { FollowerWatch } from './follower-watch.ts'
import { GroupCodec } from './group-codec.ts'
import { expireCalls, type PendingCall, PendingReads } from './pending-reads.ts'
import type { Replica, ReplicaDeps, ReplicaOptions } from './replica.ts'

const electionTicks = 10
const watchTicks = 50
/** As in TiKV. */
const purgeIntervalMs = 10_000
/** Bounds the memory of the log if the commands are large. */
const maxBytesBetweenSnapshots = MiB(64)
/** A snapshot whose `send` never settles counts as lost after this time. */
const snapshotTimeoutMs = 60_000

/**
 * Drives a {@link SyncNode}. Calls, messages and ticks only change the node; one loop at a time handles its Readies.
 *
 * Proposals are not forwarded to the leader, because a transport that duplicates messages would have them applied twice.
 * A proposal is thus identified by its index and term.
 */
export class ReplicaDriver<Result> implements Replica<Result> {
  readonly #storage: DurableRaftStorage
  readonly #deps: Required<ReplicaDeps<Result>>
  readonly #options: Required<ReplicaOptions>
  readonly #node: SyncNode
  readonly #codec: GroupCodec
  readonly #reads: PendingReads
  /** Commands that are not in the log yet. */
  readonly #queued = new Set<PendingCall<Result> & { readonly command: Uint8Array }>()
  readonly #proposed = new Map<LogIndex, PendingCall<Result> & { readonly term: Term }>()
  readonly #snapshotDeadlines = new Map<NodeId, Instant>()
  readonly #applied = new AppliedHistory()
  readonly #followers = new FollowerWatch()
  #bytesSinceSnapshot = 0
  /** Set when the log engine cannot free its old files before this log is compacted. */
  #needsCompaction = false
  #nextPurgeAt: Instant
  #nextWatchAt: Instant
  /** The latest error of `send` for each replica. */
  readonly #sendErrors = new Map<NodeId, unknown>()
  #timer: Timer
  #polling: Promise<void> | undefined
  #purging: Promise<void> | undefined
  readonly #warnedCodes = new Set<RaftError['code']>()
  #hasReplayed = false
  #isStopped = false
  #stopCause: unknown

  constructor(storage: DurableRaftStorage, deps: Required<ReplicaDeps<Result>>, options: Required<ReplicaOptions>) {
    const { clock, random } = deps
    const { confState } = storage.snapshot()
    this.#storage = storage
    this.#deps = deps
    this.#options = options
    this.#codec = new GroupCodec(options.regionId, confState.voters)
    this.#reads = new PendingReads(random)
    this.#node = new SyncNode(
      { storage, random, confChangeCodec: eraftConfChangeCodec },
      { id: options.id, electionTicks, heartbeatTicks: 1, avoidSplitVotes: true, takeBuffers: true },
    )

    this.#restore(storage.snapshot())
    this.#nextWatchAt = clock.now()
    if (confState.voters.length === 1) this.#node.campaign()
    this.#nextPurgeAt = clock.now() + purgeIntervalMs
    this.#timer = clock.after(0, () => this.#tick())
  }

  /** Applies the stored entries that are known to be committed. */
  async replay(): Promise<void> {
    this.#schedulePoll()
    await this.#polling
    if (this.#isStopped) throw this.#stopCause
    this.#hasReplayed = true
  }

  get leader(): NodeId | undefined {
    return this.#isStopped || this.#node.leader === 0 ? undefined : this.#node.leader
  }

  async propose(command: Uint8Array): Promise<Result> {
    checkBytes('command', command)
    if (command.length === 0) throw new InvalidArgumentError('command', 'must not be empty')
    return this.#call<Result>((call) => this.#queued.add({ ...call, command: new Uint8Array(command) }))
  }

  async read<Value>(query: () => Value): Promise<Value> {
    checkArgument('query', query, is.function)
    await this.#call<void>((call) => this.#reads.add(call))
    return query()
  }

  receive(bytes: Uint8Array): void {
    checkBytes('message', bytes)
    if (this.#isStopped) return
    const { message, sender } = this.#codec.decode(new Uint8Array(bytes))
    if (message.type === 'propose' || !this.#storage.snapshot().confState.voters.includes(message.from))
      throw invalidMessageError('no replica of this group has sent it')
    const { groupId } = this.#applied
    if (groupId !== 0 && sender.groupId !== 0 && sender.groupId !== groupId)
      throw invalidMessageError(
        `the logs of replicas ${message.from} and ${this.#options.id} are from different groups`,
      )

    // A replica that has lost its log looks like one that has never started. Its vote could elect a leader that lacks
    // acknowledged commands.
    if (
      (message.type === 'pre-vote' || message.type === 'vote') &&
      sender.groupId !== 0 &&
      this.#node.lastIndex === 1
    ) {
      this.#warnOnce(
        'RAFT_LOG_REGRESSED',
        'this replica has an empty log, so it does not vote until a leader has filled it',
      )
      return
    }

    try {
      this.#node.step(message)
      this.#followers.onMessage(message.from)
      if (message.from === this.#node.leader) this.#applied.compare(sender)
    } catch (error) {
      if (error instanceof RaftError && error.code === 'RAFT_INVALID_MESSAGE') throw error
      this.#fail(error)
    }
    this.#schedulePoll()
  }

  async close(): Promise<void> {
    this.#stop(undefined)
    await Promise.all([this.#polling, this.#purging])
  }

  #call<Value>(register: (call: PendingCall<Value>) => void): Promise<Value> {
    if (this.#isStopped) throw this.#closedError()
    return new Promise((resolve, reject) => {
      register({ deadline: this.#deps.clock.now() + this.#options.timeoutMs, resolve, reject })
      this.#schedulePoll()
    })
  }

  #tick(): void {
    const { clock } = this.#deps
    const now = clock.now()
    this.#timer = clock.after(this.#options.heartbeatIntervalMs, () => this.#tick())
    this.#node.tick()
    this.#reads.retry()

    const reason = `this replica has not reached a majority or caught up within ${this.#options.timeoutMs} ms`
    const [cause] = this.#sendErrors.values()
    const timeoutError = () => new RaftError('RAFT_TIMEOUT', reason, { cause })
    this.#reads.expire(now, timeoutError)
    expireCalls(this.#queued, now, timeoutError)
    expireCalls(this.#proposed, now, () => outcomeUnknownError(reason, cause))
    for (const [id, deadline] of this.#snapshotDeadlines) if (deadline <= now) this.#reportSnapshot(id, false)

    if (now >= this.#nextPurgeAt) this.#purging = this.#purge().catch((error) => this.#fail(error))
    this.#schedulePoll()
    if (now >= this.#nextWatchAt) this.#watchFollowers(now)
  }

  #watchFollowers(now: Instant): void {
    const intervalMs = watchTicks * this.#options.heartbeatIntervalMs
    this.#nextWatchAt = now + intervalMs
    for (const id of this.#followers.check(this.#node)) {
      const text = `replica ${id} has not responded or made progress for ${intervalMs} ms`
      this.#deps.onWarning(new RaftError('RAFT_TIMEOUT', text, { cause: this.#sendErrors.get(id) }))
    }
  }

  async #purge(): Promise<void> {
    const { log, clock } = this.#deps
    this.#nextPurgeAt = Number.POSITIVE_INFINITY
    this.#needsCompaction = (await log.purge()).includes(this.#options.regionId)
    this.#nextPurgeAt = clock.now() + purgeIntervalMs
  }

  #schedulePoll(): void {
    this.#polling ??= this.#poll()
  }

  async #poll(): Promise<void> {
    // Lets concurrent calls share a Ready.
    await undefined
    try {
      while (!this.#isStopped) {
        this.#submitCalls()
        if (this.#isSnapshotDue) await this.#takeSnapshot()
        else if (this.#node.hasReady) await this.#handleReady()
        else break
      }
    } catch (error) {
      this.#fail(error)
    }
    this.#polling = undefined
  }

  #submitCalls(): void {
    const node = this.#node
    if (node.leader === 0) return
    const context = this.#reads.takeRequest()
    if (context !== undefined) node.readIndex(context)

    if (this.#queued.size === 0) return
    const calls = [...this.#queued]
    this.#queued.clear()
    let index = node.lastIndex
    try {
      if (node.role !== 'leader') throw new RaftError('RAFT_NOT_LEADER', `replica ${node.leader} is the leader`)
      node.proposeAll(calls.map(({ command }) => command))
    } catch (error) {
      for (const { reject } of calls) reject(error)
      return
    }
    for (const call of calls) {
      // Another replica may still have the entry of an earlier term at this index, and commit it.
      this.#takeProposed(++index)?.reject(outcomeUnknownError('the leader has changed'))
      this.#proposed.set(index, { ...call, term: node.term })
    }
  }

  async #handleReady(): Promise<void> {
    const ready = this.#node.ready()
    await this.#storage.persist(ready)
    if (this.#isStopped) return

    for (const message of ready.messages) void this.#send(message)
    if (ready.snapshot !== undefined) this.#restore(ready.snapshot)
    for (const entry of ready.committedEntries) this.#apply(entry)
    this.#reportDivergence()
    for (const state of ready.readStates) this.#reads.confirm(state)
    this.#reads.onApplied(this.#applied.index)
    this.#node.advance()

    // Several leaders may propose an id. The first that is applied counts.
    if (ready.softState?.role === 'leader' && this.#node.role === 'leader' && this.#applied.groupId === 0)
      this.#node.propose(emptyBytes, new TextEncoder().encode(`${this.#deps.random.uint32() || 1}`))
  }

  async #send(message: Message): Promise<void> {
    const { to, type } = message
    if (type === 'snapshot') this.#snapshotDeadlines.set(to, this.#deps.clock.now() + snapshotTimeoutMs)
    let isSent = true
    try {
      await this.#deps.send(to, this.#codec.encode(message, this.#applied))
    } catch (error) {
      isSent = false
      this.#sendErrors.set(to, error)
      this.#node.reportUnreachable(to)
    }
    if (type === 'snapshot') this.#reportSnapshot(to, isSent)
  }

  /** Either way the leader probes the follower next, and sends another snapshot if this one has not arrived. */
  #reportSnapshot(to: NodeId, isSent: boolean): void {
    this.#snapshotDeadlines.delete(to)
    this.#node.reportSnapshot(to, isSent)
  }

  #restore(snapshot: Snapshot): void {
    this.#deps.machine.restore(this.#applied.restore(snapshot))
    this.#bytesSinceSnapshot = 0
    expireCalls(this.#proposed, Number.POSITIVE_INFINITY, () => outcomeUnknownError('the leader has changed'))
  }

  #apply(entry: Entry): void {
    const { index, term, data } = entry
    // Each leader begins its term with an empty entry.
    const result = data.length > 0 ? this.#deps.machine.apply(data) : undefined
    this.#applied.add(entry, result, this.#deps.machine.snapshot)
    this.#bytesSinceSnapshot += data.length

    const call = this.#takeProposed(index)
    if (call?.term === term) call.resolve(result as Result)
    else call?.reject(new RaftError('RAFT_NOT_LEADER', 'a new leader has discarded the command'))
  }

  #takeProposed(index: LogIndex) {
    const call = this.#proposed.get(index)
    this.#proposed.delete(index)
    return call
  }

  get #isSnapshotDue(): boolean {
    const entryCount = this.#applied.index - this.#storage.snapshot().index
    if (entryCount === 0) return false
    return (
      this.#needsCompaction ||
      entryCount >= this.#options.snapshotEntryCount ||
      this.#bytesSinceSnapshot >= maxBytesBetweenSnapshots
    )
  }

  #takeSnapshot(): Promise<void> {
    const state = this.#deps.machine.snapshot()
    const previous = this.#storage.snapshot()
    // As with a stub, or with `JSON.stringify` of a Map. Only the first snapshot is compared, because a state may recur.
    if (
      previous.index === 1 &&
      this.#bytesSinceSnapshot > 0 &&
      equalBytes(AppliedHistory.initialData(state), previous.data)
    )
      this.#deps.onWarning(
        new InvalidArgumentError('deps.machine.snapshot', 'still returns the initial state, so it may omit data'),
      )

    this.#needsCompaction = false
    this.#bytesSinceSnapshot = 0
    return this.#storage.saveSnapshot(
      this.#applied.index,
      this.#storage.snapshot().confState,
      this.#applied.snapshot(state),
    )
  }

  /** Stopping would not help, because the leader may be the one that is wrong. */
  #reportDivergence(): void {
    const { divergedAt } = this.#applied
    if (divergedAt === undefined) return
    this.#warnOnce(
      'RAFT_DIVERGED',
      `this replica and the leader differ at entry ${divergedAt}, and either may be wrong: their initial states or their code differ, apply is not deterministic, or a snapshot omits some state`,
    )
  }

  #warnOnce(code: RaftError['code'], text: string): void {
    if (this.#warnedCodes.has(code)) return
    this.#warnedCodes.add(code)
    this.#deps.onWarning(new RaftError(code, text))
  }

  #closedError(): ClosedError {
    return Object.assign(new ClosedError('the replica'), { cause: this.#stopCause })
  }

  #fail(error: unknown): void {
    if (this.#isStopped) return
    this.#stop(error)
    if (this.#hasReplayed) this.#deps.onError(error)
  }

  #stop(cause: unknown): void {
    this.#isStopped = true
    this.#stopCause ??= cause
    this.#timer.cancel()
    const closedError = () => this.#closedError()
    this.#reads.expire(Number.POSITIVE_INFINITY, closedError)
    expireCalls(this.#queued, Number.POSITIVE_INFINITY, closedError)
    expireCalls(this.#proposed, Number.POSITIVE_INFINITY, () => outcomeUnknownError('the replica has stopped', cause))
  }
}

function outcomeUnknownError(reason: string, cause?: unknown): RaftError {
  return new RaftError('RAFT_OUTCOME_UNKNOWN', `the command may or may not take effect: ${reason}`, { cause })
}
