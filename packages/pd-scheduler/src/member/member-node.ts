import { assert, type Clock, type LogIndex, type Random, type Term } from '@stratakv/core'
import {
  type ConfChangeSingle,
  type Entry,
  type Message,
  type NumberedReady,
  RaftMembershipError,
  RaftPeerNotFoundError,
  RaftProposalDroppedError,
  type RaftStatus,
  ReadyNumbersNode,
  type Snapshot,
  VoteEmbargo,
} from '@stratakv/raft'
import { eraftConfChanges } from '@stratakv/raft/wire'
import { PdBusyError } from '../errors.ts'
import { decodeRecord, encodeRecord, type MetadataChange } from '../metadata-format.ts'
import type { MetadataStore } from '../metadata-store.ts'
import { validateChanges } from '../metadata-validation.ts'
import { encodeDecimal, metadataKeys } from '../persisted-values.ts'
import type { GroupLog } from './group-log.ts'
import { encodeProgress, type GroupProgress, groupKeys } from './group-records.ts'
import { LeaderLease } from './leader-lease.ts'
import { PdNotLeaderError } from './member-errors.ts'
import type { MemberId } from './member-info.ts'
import { Proposals } from './proposals.ts'
import type { MetadataEntries } from './snapshot-transfer.ts'
import { WriteWatch } from './write-watch.ts'

export interface MemberNodeDeps {
  readonly clock: Clock
  readonly random: Random
  /** The state machine. The file has the member's progress beside what it has applied. */
  readonly store: MetadataStore
  readonly log: GroupLog
  readonly progress: GroupProgress
  readonly send: (message: Message) => void
  /** Called at the end of each turn, when all its messages were passed to `send`. */
  readonly flush: () => void
  /** The role, the leader, the lease or the members may have changed. */
  readonly onChange: () => void
  /** The disk has failed. The node has stopped, and will do nothing any more. */
  readonly onFailed: (error: Error) => void
}

export interface MemberNodeOptions {
  readonly id: MemberId
  /** Ticks without a sign of a leader before a member campaigns: this many, up to twice as many. */
  readonly electionTicks: number
  /** Must be shorter than `electionTicks - 1` ticks, by more than clocks may differ in speed. */
  readonly leaseMs: number
  /**
   * - `new`: this member has not heard from a leader before.
   * - `founder`: it has just made the group, so nobody else can lead yet.
   * - `restored`: it may have heard from a leader before this process began.
   */
  readonly past: 'new' | 'founder' | 'restored'
}

/** Changes that may wait for a majority. Further ones are refused. */
const maxProposalCount = 10_000
/** Data of entries that may wait for a majority, in bytes. */
const maxUncommittedBytes = 64 * 1024 * 1024
/**
 * Committed entries that are being applied, in bytes. An entry has at least 16, so that there are fewer of them than the metadata store lets
 * wait.
 */
const maxApplyingBytes = 1024 * 1024
const heartbeatTicks = 8

interface Work {
  readonly ready: NumberedReady
  isDurable: boolean
}

/**
 * The Raft node of one member with its log, and the metadata as its state machine. Each entry of the log is one commit of the metadata.
 *
 * Nothing here waits: messages, ticks and proposals go in, and a turn soon after gives the log and the metadata what is to be written. The
 * node goes on meanwhile. So a slow disk delays entries, but no heartbeats.
 */
export class MemberNode {
  readonly #deps: MemberNodeDeps
  readonly #options: MemberNodeOptions
  readonly #node: ReadyNumbersNode
  readonly #lease: LeaderLease
  readonly #embargo: VoteEmbargo
  readonly #proposals = new Proposals()
  /** Readies that are not durable yet, or wait for an earlier one. In order. */
  readonly #underWay: Work[] = []
  /** After the last entry that is applied durably. */
  #progress: GroupProgress
  /** After the last entry that was given to the metadata store. */
  #confState: GroupProgress['confState']
  #applyingCount = 0
  readonly #writes: WriteWatch
  #received: { readonly index: LogIndex; readonly entries: MetadataEntries } | undefined
  #isRestoring = false
  /** The last term in which this member has told another one to take over. */
  #offeredTerm: Term = 0
  #isTurnDue = false
  #isStopped = false

  constructor(deps: MemberNodeDeps, options: MemberNodeOptions) {
    const { log, clock, random, progress } = deps
    const { id, electionTicks, leaseMs, past } = options
    this.#deps = deps
    this.#options = options
    this.#progress = progress
    this.#confState = progress.confState
    this.#lease = new LeaderLease(clock, leaseMs)
    this.#writes = new WriteWatch(clock, (error) => this.#failed(error))
    const isAlone = progress.confState.voters.length === 1 && progress.confState.voters[0] === id
    this.#embargo = new VoteEmbargo(past === 'restored' && !isAlone ? electionTicks : 0)
    this.#node = new ReadyNumbersNode(
      { storage: log.storage, confChanges: eraftConfChanges, random },
      {
        id,
        electionTicks,
        heartbeatTicks,
        ...(progress.index > 0 && { applied: progress.index }),
        maxMessageBytes: maxApplyingBytes,
        maxApplyingBytes,
        maxUncommittedBytes,
        maxInflightCount: 64,
        checkQuorum: true,
        preVote: true,
      },
    )
    // There is no leader to wait for.
    if (isAlone || past === 'founder') this.#node.campaign()
    this.#schedule()
  }

  get status(): RaftStatus {
    return this.#node.status
  }

  /** What Raft knows of the other members, while this one leads. */
  get followers(): ReadyNumbersNode['progress'] {
    return this.#node.progress
  }

  get progress(): GroupProgress {
    return this.#progress
  }

  /** 0 when no leader is known. */
  get leader(): MemberId {
    return this.#isStopped ? 0 : this.#node.leader
  }

  /**
   * The term in which this member leads and has applied everything that was committed before; `undefined` otherwise. Only
   * {@link MemberNode.holds} tells whether nobody else leads by now.
   */
  get leadingTerm(): Term | undefined {
    const { role, term } = this.#node
    return !this.#isStopped && role === 'leader' && this.#progress.term === term ? term : undefined
  }

  /** True when this member leads in `term`, and no other one can have been elected. */
  holds(term: Term): boolean {
    return this.leadingTerm === term && this.#lease.isValid(term)
  }

  /** How long the oldest write that is under way has taken so far, in ms. */
  get stalledMs(): number {
    return this.#writes.oldestMs
  }

  tick(): void {
    if (this.#isStopped) return
    this.#embargo.tick()
    this.#node.tick()
    const { role, term } = this.#node
    // The other member has not taken over. Its offer may still arrive, so there is no lease in this term any more.
    const isOfferOver = role === 'leader' && this.#offeredTerm === term && this.#node.status.transferee === 0
    if (isOfferOver) this.#node.stepDown()
    this.#askForLease()
    if (!this.#isRestoring) this.#writes.add(this.#deps.log.trim(this.#progress.index))
    this.#schedule()
    this.#deps.onChange()
  }

  /** Frees disk space of the log. */
  async purge(): Promise<void> {
    if (this.#isStopped) return
    const isInTheWay = await this.#deps.log.purge()
    if (isInTheWay && !this.#isStopped && !this.#isRestoring) await this.#deps.log.compact(this.#progress.index)
  }

  /** @param entries with a snapshot: the metadata that it stands for */
  step(message: Message, entries?: MetadataEntries): void {
    // Only a leader proposes here. Another member's proposal could overwrite what a later leader has saved.
    if (this.#isStopped || message.type === 'propose' || !this.#embargo.lets(message)) return
    // The metadata of a snapshot comes apart from it. Without that it is of no use.
    if (message.type === 'snapshot' && entries === undefined) return
    const isPending = this.#node.pendingSnapshot?.index === message.snapshot?.index
    try {
      this.#node.step(message)
    } catch (error) {
      // The two members have not applied the same changes of the group yet.
      if (!(error instanceof RaftPeerNotFoundError)) throw error
    }
    const pending = this.#node.pendingSnapshot
    if (entries !== undefined && !isPending && pending !== undefined && pending.index === message.snapshot?.index) {
      this.#received = { index: pending.index, entries }
    }
    this.#schedule()
  }

  unreachable(id: MemberId): void {
    if (this.#isStopped) return
    this.#node.reportUnreachable(id)
    this.#schedule()
  }

  snapshotSent(id: MemberId, isTaken: boolean): void {
    if (this.#isStopped) return
    this.#node.reportSnapshot(id, isTaken)
    this.#schedule()
  }

  /**
   * Proposes changes of the metadata. Resolves when a majority has them and this member has applied them, durably.
   * @throws PdNotLeaderError, PdBusyError, PdLimitError, InvalidMetadataError
   */
  propose(changes: readonly MetadataChange[]): Promise<void> {
    return this.#propose('normal', changes, (record) => this.#node.propose(record))
  }

  /**
   * Proposes other members, and changes of the metadata that take effect with them.
   * @throws PdNotLeaderError, PdBusyError, MemberChangeError
   */
  changeMembers(changes: readonly ConfChangeSingle[], metadata: readonly MetadataChange[]): Promise<void> {
    return this.#propose('conf-change-v2', metadata, (context) => {
      this.#node.proposeConfChange('conf-change-v2', eraftConfChanges.encode({ transition: 'auto', changes, context }))
    })
  }

  /** Offers leadership to a voter, as soon as it has the whole log. */
  transferLeader(to: MemberId): void {
    if (this.#isStopped) return
    this.#node.transferLeader(to)
    this.#schedule()
  }

  /** True when this member has nothing from a group and is not about to get it. */
  get isFresh(): boolean {
    return this.#progress.index === 0 && !this.#isRestoring && this.#node.pendingSnapshot === undefined
  }

  /** The node does nothing from this call on. Writes that are under way may still end. */
  stop(): void {
    this.#halt(new PdNotLeaderError(undefined))
  }

  #halt(error: Error): void {
    this.#isStopped = true
    this.#lease.expire()
    this.#proposals.failAll(error)
  }

  #propose(type: Entry['type'], changes: readonly MetadataChange[], give: (record: Uint8Array) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#isStopped || this.#node.role !== 'leader') throw new PdNotLeaderError(undefined)
      if (this.#proposals.count >= maxProposalCount) throw new PdBusyError('changes of the metadata', maxProposalCount)
      validateChanges(changes)
      try {
        give(encodeRecord(0n, changes))
      } catch (error) {
        if (!(error instanceof RaftProposalDroppedError)) throw error
        const isLeaving = this.#node.status.transferee !== 0 || !this.#node.progress.has(this.#options.id)
        if (isLeaving) throw new PdNotLeaderError(undefined, { cause: error })
        throw new PdBusyError('bytes of metadata changes', maxUncommittedBytes)
      }
      this.#proposals.add(this.#node.lastIndex, { term: this.#node.term, type, resolve, reject })
      this.#schedule()
    })
  }

  #askForLease(): void {
    if (this.leadingTerm !== undefined) this.#node.readIndex(this.#lease.ask())
  }

  #schedule(): void {
    if (this.#isTurnDue || this.#isStopped) return
    this.#isTurnDue = true
    // What comes in the same moment is handled together.
    queueMicrotask(() => {
      this.#isTurnDue = false
      this.#turn()
    })
  }

  #turn(): void {
    while (!this.#isStopped && !this.#isRestoring && this.#node.hasReady) {
      // A snapshot replaces everything, so nothing else may be under way.
      const isIdle = this.#underWay.length === 0 && this.#applyingCount === 0
      if (this.#node.pendingSnapshot !== undefined && !isIdle) break
      this.#handle(this.#node.ready())
    }
    if (!this.#isStopped) this.#deps.flush()
  }

  #handle(ready: NumberedReady): void {
    const { softState, readStates, messages, committedEntries, snapshot } = ready
    if (softState !== undefined) this.#roleChanged()
    for (const { context } of readStates) this.#lease.answered(context, this.#node.term)
    if (readStates.length > 0) this.#deps.onChange()
    this.#send(messages)
    if (snapshot !== undefined) {
      this.#isRestoring = true
      this.#writes.add(this.#restore(ready, snapshot))
      return
    }
    const work: Work = { ready, isDurable: false }
    this.#underWay.push(work)
    const written = this.#deps.log.write(ready)
    if (written === undefined) this.#durable(work)
    else this.#writes.add(written.then(() => this.#durable(work)))
    for (const entry of committedEntries) this.#writes.add(this.#apply(entry))
  }

  #roleChanged(): void {
    if (this.#node.role !== 'leader') {
      this.#lease.expire()
      this.#proposals.failAll(new PdNotLeaderError(undefined))
    }
    this.#deps.onChange()
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.type === 'timeout-now') {
        // The receiver campaigns at once, and the others may vote for it although they hear from this leader.
        this.#lease.forfeit(message.term)
        this.#offeredTerm = message.term
        this.#deps.onChange()
      }
      this.#deps.send(message)
    }
  }

  /** Promises are sent in order: only when all earlier work is durable, too. */
  #durable(work: Work): void {
    work.isDurable = true
    if (this.#isStopped) return
    while (this.#underWay[0]?.isDurable) {
      const { ready } = this.#underWay.shift()!
      this.#send(ready.persistedMessages)
      this.#node.persisted(ready.number)
    }
    this.#schedule()
  }

  /** After a crash, entries that the metadata file lacks are applied again. */
  async #apply(entry: Entry): Promise<void> {
    const { index, term } = entry
    const changes = this.#effectOf(entry)
    const progress: GroupProgress = { index, term, confState: this.#confState }
    this.#applyingCount++
    await this.#deps.store.commit([...changes, { key: groupKeys.progress, value: encodeProgress(progress) }])
    this.#applyingCount--
    if (this.#isStopped) return
    const wasLeading = this.leadingTerm !== undefined
    this.#progress = progress
    this.#node.appliedTo(index)
    this.#proposals.applied(entry)
    if (!wasLeading) this.#askForLease()
    if (entry.type !== 'normal') this.#deps.onChange()
    this.#schedule()
  }

  #effectOf({ type, data }: Entry): readonly MetadataChange[] {
    if (type === 'normal') return changesIn(data)
    const change = eraftConfChanges.decode(type, data)
    try {
      this.#confState = this.#node.applyConfChange(change)
    } catch (error) {
      // The change is no longer possible. All members refuse it in the same way.
      if (error instanceof RaftMembershipError) return []
      throw error
    }
    return changesIn(change.context)
  }

  async #restore(ready: NumberedReady, snapshot: Snapshot): Promise<void> {
    const { index, term, confState } = snapshot
    const { store, log } = this.#deps
    assert(this.#received?.index === index, 'the metadata of a snapshot comes before it')
    const state = new Map(this.#received.entries)
    this.#received = undefined
    const progress: GroupProgress = { index, term, confState }
    state.set(metadataKeys.memberId, encodeDecimal(this.#options.id))
    state.set(groupKeys.progress, encodeProgress(progress))
    await log.restore(snapshot, ready.hardState, () => store.replace(state))
    // Entries behind the snapshot may have come with it.
    await log.write(ready)
    if (this.#isStopped) return
    this.#progress = progress
    this.#confState = confState
    this.#isRestoring = false
    this.#send(ready.persistedMessages)
    this.#node.persisted(ready.number)
    this.#deps.onChange()
    this.#schedule()
  }

  /** A member that cannot write may not go on: it could promise what it does not have. */
  #failed(error: Error): void {
    if (this.#isStopped) return
    this.#halt(error)
    this.#deps.onFailed(error)
  }
}

/** Values are copied, so that they do not keep the whole packet in memory in which they came. */
function changesIn(record: Uint8Array): readonly MetadataChange[] {
  if (record.length === 0) return []
  return decodeRecord('an entry of the Raft log', record).map(({ key, value }) => ({ key, value: value?.slice() }))
}
