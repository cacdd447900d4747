import { startCountRecords } from '@stratakv/cluster-records'
import {
  type ClusterId,
  InvalidArgumentError,
  type MethodBinding,
  NoSpaceError,
  type RaftLogEngine,
  type Rpc,
  RpcStatusError,
  rpcStatus,
  StrataError,
  type Term,
  type Timer,
  unary,
} from '@stratakv/core'
import { assert, checkArgument, queueMicrotask, releaseAll, toHex } from '@stratakv/core/internal'
import { resolvePdConfig } from '@stratakv/pd-scheduler/internal'
import { defaultVersion } from '../cluster-version.ts'
import { decodeEntry, type EntryJson } from '../etcd-entry.ts'
import { metadataKeys, PersistedValues } from '../persisted-values.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { defaultRewriteAfterBytes } from '../placement-driver.ts'
import type { PlacementDriverDeps, PlacementDriverOptions } from '../placement-driver-options.ts'
import { GroupDiscovery } from './group-discovery.ts'
import { groupKeys } from './group-records.ts'
import { createMemberInfo, ownJoinEntry, sortedJoinList } from './join-list.ts'
import { LeaderTerm, type LeaseLapse, rethrowUnexpected } from './leader-term.ts'
import { LeaderTransfer } from './leader-transfer.ts'
import { MemberAddresses } from './member-addresses.ts'
import {
  createGroup,
  type MemberDirectory,
  markOutdated,
  openMemberDirectory,
  readApplyState,
  readMembers,
} from './member-directory.ts'
import { MemberError } from './member-error.ts'
import { duplicateMemberError, joinListError, memberRemovedError } from './member-errors.ts'
import {
  addressOfMember,
  type GroupMember,
  isMemberInfo,
  isSameMemberInfo,
  type MemberId,
  type MemberInfo,
} from './member-info.ts'
import { type DescribeResponse, describeMember, type MemberResponse, memberMethods } from './member-methods.ts'
import { MemberNode, type MemberNodeOptions } from './member-node.ts'
import { MemberRaftLog } from './member-raft-log.ts'
import { type MemberTiming, type MemberTimingOptions, memberTiming } from './member-timing.ts'
import { MemberTransport } from './member-transport.ts'
import { formerMembership, MembershipChanges } from './membership-changes.ts'
import { ReplicatedMetadata } from './replicated-metadata.ts'

export interface PlacementDriverMemberDeps extends PlacementDriverDeps {
  /** Transport to the other members. Owned by the caller. */
  readonly rpc: Rpc
  /** Stores the member's Raft log, and nothing else. Owned by the caller, who closes it after the member. */
  readonly logEngine: RaftLogEngine
  /**
   * Called before a member with an empty directory replaces the one at its address. `endpoint` is the address of another
   * member. Resolves to what it must wait for first, as in {@link PlacementDriverMember.waitingFor}, or to `undefined`.
   */
  readonly checkReplacement?: ((endpoint: string) => Promise<string | undefined>) | undefined
}

export interface PlacementDriverMemberOptions extends PlacementDriverOptions, MemberTimingOptions {
  /**
   * Addresses (`host:port`) of all members of a new cluster, including this one, in any order. All members must get the
   * same list. A member that belongs to a cluster uses it only after its own address has changed, to find the others.
   * Default: only this member's address.
   */
  readonly join?: readonly string[]
  /**
   * A second address (`host:port`) at which the caller serves {@link PlacementDriverMember.methods}. `join` may list it
   * instead of the client address, as PD's `initial-cluster` does.
   */
  readonly peerAddress?: string
}

/** Interval between group discovery attempts. */
const discoveryIntervalMs = 300
const purgeIntervalMs = 10_000

/**
 * - `running`: the only state in which a leader term can begin. `close` leads to `closing`, and a failure to `stopped`.
 * - `closing`: the leader term is ending. Raft still runs, so that the term's last commits settle. Leads to `stopped`.
 * - `stopped`: Raft, discovery and the transport have stopped for good. The directory stays locked until `close`.
 */
type MemberLifecycle = 'running' | 'closing' | 'stopped'

/**
 * One member of a Raft-replicated PD. Every change is durable on a majority before it is acknowledged, so any minority
 * may fail. The leader exposes the PD instance as {@link PlacementDriverMember.current}; followers only know who the
 * leader is.
 *
 * Region leaders, store stats and operators are not replicated. A new leader rebuilds its view from heartbeats, as a
 * restarted PD does.
 */
export class PlacementDriverMember {
  readonly self: MemberInfo
  /** The advertised version, without a leading `v`. */
  readonly version: string
  /**
   * Resolves with the cause when this member has stopped permanently: its disk failed, it was removed from the group,
   * it is a copy of a running member, or the join list includes a member of another cluster.
   */
  readonly failed: Promise<Error>
  readonly #deps: PlacementDriverMemberDeps
  readonly #options: PlacementDriverMemberOptions
  readonly #directory: MemberDirectory
  readonly #joinList: readonly string[]
  readonly #timing: MemberTiming
  readonly #electionTimeoutMs: number
  readonly #addresses: MemberAddresses
  readonly #transport: MemberTransport
  readonly #discovery: GroupDiscovery
  readonly #listeners = new Set<() => void>()
  #resolveFailed: (error: Error) => void = () => {}
  /** `#start` sets this and the next two fields together: on opening, and again if this member creates the group. */
  #node!: MemberNode
  #membershipChanges!: MembershipChanges
  #leaderTransfer!: LeaderTransfer
  #members: readonly GroupMember[] = []
  /** It follows Raft only at the next refresh, so check the lease before serving from it. */
  #leaderTerm: LeaderTerm | undefined
  /** True once any member has led during this run, which makes every later term a failover. Never reset. */
  #hasSeenLeader = false
  /** True from when another member reports that this one was replaced, until it hears from a leader. */
  #isReplaced = false
  #ticker: Timer | undefined
  #tickCount = 0
  #isRefreshScheduled = false
  #lastNotifiedState = ''
  #state: MemberLifecycle = 'running'
  #closing: Promise<void> | undefined

  private constructor(
    deps: PlacementDriverMemberDeps,
    options: PlacementDriverMemberOptions,
    directory: MemberDirectory,
    join: readonly string[],
  ) {
    this.#deps = deps
    this.#options = options
    this.#directory = directory
    this.#joinList = join
    this.#timing = memberTiming(options)
    this.#electionTimeoutMs = this.#timing.electionTicks * this.#timing.tickMs
    this.self = createMemberInfo(directory.id, options)
    this.version = options.version ?? defaultVersion
    this.failed = new Promise((resolve) => {
      this.#resolveFailed = resolve
    })

    const timeoutMs = this.#electionTimeoutMs
    const clusterId = () => this.clusterId?.toString()
    const onRejected = ({ activeAt, isReplaced }: MemberResponse) => {
      if (isReplaced) return this.#rejoin()
      this.#fail(
        activeAt === undefined ? memberRemovedError(this.self.id) : duplicateMemberError(this.self.id, activeAt),
      )
    }

    this.#addresses = new MemberAddresses(
      { rpc: deps.rpc, self: this.self, findMember: (id) => this.#findMember(id), clusterId },
      { timeoutMs },
    )
    this.#transport = new MemberTransport(
      {
        clock: deps.clock,
        telemetry: deps.telemetry,
        rpc: deps.rpc,
        self: this.self,
        store: directory.store,
        node: () => this.#node,
        addresses: this.#addresses,
        onRejected,
      },
      { timeoutMs, leaseMs: this.#timing.leaseMs },
    )

    this.#discovery = new GroupDiscovery(
      {
        rpc: deps.rpc,
        clock: deps.clock,
        self: this.self,
        membership: () => this.#membership,
        leader: () => this.leader,
        createGroup: (members) => this.#createGroup(members),
        clusterId,
        rebuiltAtMs: () => this.#rebuiltAtMs,
        addresses: this.#addresses,
        ownRecord: () => this.#findMember(this.self.id),
        onRejected,
        checkReplacement: deps.checkReplacement,
        onConflict: (reason) => this.#fail(joinListError(reason)),
        onChange: () => this.#notify(),
      },
      { join, ownEntry: ownJoinEntry(options), intervalMs: discoveryIntervalMs, timeoutMs },
    )
  }

  /**
   * Opens the member in `options.directory`. Resolves before there is a leader: the other members must reach this one
   * first, so serve {@link PlacementDriverMember.methods} immediately.
   *
   * - A new directory: see `options.join`.
   * - A standalone PD's directory: once all other members have confirmed that they have no data, this member creates
   *   the group from its existing data, and the others join. If any other member has data, `failed` resolves with a
   *   PD_JOIN_LIST.
   * - A member's directory: it resumes as that member, even at another address. If a new member has replaced it at its
   *   address meanwhile, it replaces that one in turn.
   *
   * @throws PD_JOIN_LIST, PD_MEMBER_LOG, FileLockedError
   * @throws PD_METADATA_CORRUPTION, PD_METADATA_VALUE, PD_METADATA_VERSION when the metadata file is corrupted,
   * invalid or from a newer version
   */
  static async open(
    deps: PlacementDriverMemberDeps,
    options: PlacementDriverMemberOptions,
  ): Promise<PlacementDriverMember> {
    resolvePdConfig(options.placement)
    const { directory, rewriteAfterBytes = defaultRewriteAfterBytes } = options
    const join = sortedJoinList(options)
    const memberDirectory = await openMemberDirectory(deps, { directory, rewriteAfterBytes })
    try {
      const member = new PlacementDriverMember(deps, options, memberDirectory, join)
      await member.#start(memberDirectory.kind === 'new' ? 'new' : 'restored')
      member.#scheduleTick()
      member.#discovery.start()
      return member
    } catch (error) {
      await releaseAll([memberDirectory.store, memberDirectory.lock])
      throw error
    }
  }

  /**
   * The PD instance, while this member is the leader and holds its lease. Do not cache it: each leader term has a new
   * instance, and an old one no longer issues timestamps.
   */
  get current(): EmbeddedPlacementDriver | undefined {
    const leaderTerm = this.#leaderTerm
    return leaderTerm !== undefined && this.#node.holdsLease(leaderTerm.term) ? leaderTerm.driver : undefined
  }

  /**
   * Defined while `current` is `undefined` only because a renewal of the lease is late. Requests should wait for it:
   * `not leader` would make all clients reconnect, only to find the same leader. @internal
   */
  get leaseLapse(): LeaseLapse | undefined {
    return this.#expectsLeaseRenewal ? this.#leaderTerm?.beginLapse() : undefined
  }

  /** The cluster's id; `undefined` until this member belongs to one. */
  get clusterId(): ClusterId | undefined {
    return new PersistedValues(this.#directory.store).decimal(metadataKeys.clusterId)
  }

  /** The members of the group, as known to this member. Empty until it has joined a cluster. */
  get members(): readonly GroupMember[] {
    return this.#members
  }

  /** The last known leader. It may not be serving yet, or may already have stepped down. */
  get leader(): GroupMember | undefined {
    const record = this.#findMember(this.#node.leader)
    // A leader that has moved may not have recorded its address yet.
    return record && { ...record, ...this.#addresses.get(record.id) }
  }

  /**
   * Human-readable description of what this member is waiting for before it can join a cluster; `undefined` once it has
   * joined.
   */
  get waitingFor(): string | undefined {
    return this.#discovery.waitingFor
  }

  /** The internal member-to-member RPCs. Serve them at the first of `clientUrls`. */
  get methods(): MethodBinding[] {
    return [
      ...this.#transport.methods,
      unary(memberMethods.describe, (request): DescribeResponse => {
        const cluster = this.clusterId?.toString()
        const memberAddresses = this.#members.map(addressOfMember)
        return {
          self: this.self,
          cluster,
          memberAddresses,
          startCount: this.#appliedStartCount(request?.startCountName),
          rebuiltAtMs: this.#rebuiltAtMs,
          leader: this.leader,
          join: this.#joinList,
        }
      }),
      unary(memberMethods.join, async (info) => {
        try {
          await this.#checkIdentity(info)
          if (await this.#hasLostAddress(info)) return { isRemoved: true }
          await this.addMember(info)
          return {}
        } catch (error) {
          if (!(error instanceof StrataError)) throw error
          const status = error instanceof InvalidArgumentError ? rpcStatus.invalidArgument : rpcStatus.unavailable
          throw new RpcStatusError(status, error.message, { cause: error })
        }
      }),
    ]
  }

  /**
   * Calls `listener` after each change of the members, the leader, the state of its lease, `current` or `waitingFor`.
   * @returns an unsubscribe function
   */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /**
   * Adds a member as a learner, which is promoted once it has caught up. If it has the same address as an existing
   * member, the promotion also removes that member. For an existing member, updates its name and URLs. Resolves when
   * the change is applied.
   * @throws PdNotLeaderError, PD_MEMBER_CHANGE, PD_BUSY
   */
  addMember(info: MemberInfo): Promise<void> {
    return this.#membershipChanges.add(info)
  }

  /**
   * Removes a member. Resolves when the change is committed. The leader can remove itself, and another member then
   * takes over.
   * @throws PD_MEMBER_NOT_FOUND
   * @throws PD_MEMBER_CHANGE if the remaining members would have no active quorum
   * @throws PdNotLeaderError, PD_BUSY
   */
  async removeMember(id: MemberId): Promise<void> {
    return this.#membershipChanges.remove(id)
  }

  /**
   * Transfers leadership to another member. Resolves when that member is the leader.
   * @throws PD_MEMBER_NOT_FOUND, PdNotLeaderError
   * @throws PD_MEMBER_CHANGE if the member is still a learner, or does not take over within two election timeouts
   */
  async transferLeader(id: MemberId): Promise<void> {
    return this.#leaderTransfer.transferTo(id)
  }

  /**
   * Transfers leadership to the most up-to-date active voter. Call it before shutdown, so that clients need not wait
   * for an election.
   * @throws PdNotLeaderError, PD_MEMBER_CHANGE if no other member can become the leader
   */
  resign(): Promise<void> {
    return this.#leaderTransfer.resign()
  }

  /**
   * Announces that this member is about to close. It keeps serving, but no leader picks it as a successor, and it no
   * longer waits for members that are shutting down or unreachable. Call it as the first step of a shutdown.
   */
  beginShutdown(): void {
    this.#transport.announceShutdown()
  }

  /**
   * Waits for calls in flight, persists pending changes if this member is the leader, and stops. Does not transfer
   * leadership: see `resign`.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    if (this.#state === 'running') this.#state = 'closing'
    this.beginShutdown()
    this.#discovery.close()
    // Keep ticking while the PD instance closes. If there is no quorum, the ticks make the leader step down, which
    // rejects pending commits that would otherwise hang forever.
    await this.#endLeaderTerm()
    assert(this.#leaderTerm === undefined, 'no leader term begins while a member closes')

    this.#stop()
    await releaseAll([this.#directory.store, this.#directory.lock])
  }

  #stop(): void {
    this.#state = 'stopped'
    this.#ticker?.cancel()
    this.#discovery.close()
    this.#node.stop()
    this.#transport.close()
  }

  #fail(error: Error): void {
    if (this.#isStopped) return
    this.#stop()
    void this.#endLeaderTerm()
    const report = () => this.#resolveFailed(error)
    if (error instanceof MemberError && error.code === 'PD_MEMBER_OUTDATED')
      markOutdated(this.#deps.fs, this.#options.directory).then(report, report)
    else report()
    this.#notify()
  }

  async #start(startup: MemberNodeOptions['startup']): Promise<void> {
    const { clock, random, logEngine } = this.#deps
    const { store } = this.#directory
    const applyState = readApplyState(store)
    const log = await MemberRaftLog.open(logEngine, applyState, () => this.#transport.takeSnapshot())

    const syncs = this.#deps.telemetry.histogram({
      name: 'etcd_disk_wal_fsync_duration_seconds',
      help: "Duration of a synced write to the PD member's Raft log",
    })
    this.#node = new MemberNode(
      {
        clock,
        random,
        store,
        log,
        applyState,
        send: (message) => this.#transport.send(message),
        flush: () => this.#transport.flush(),
        onLogSynced: (durationMs) => syncs.observe(durationMs / 1000),
        onChange: () => this.#scheduleRefresh(),
        onFailed: (error) => this.#fail(error),
      },
      { id: this.self.id, ...this.#timing, startup },
    )

    this.#membershipChanges = new MembershipChanges({
      node: this.#node,
      self: this.self.id,
      members: () => this.#members,
      isRemoved: (info) => formerMembership(store, info) === 'removed',
      isAvailable: (id) => this.#transport.stateOf(id) === 'available',
    })
    this.#leaderTransfer = new LeaderTransfer(
      {
        clock,
        node: this.#node,
        self: this.self.id,
        findMember: (id) => this.#findMember(id),
        pickTransferee: () => this.#membershipChanges.pickTransferee(),
        isHopeless: (id) => this.#transport.isShuttingDown && this.#transport.stateOf(id) !== 'available',
      },
      { timeoutMs: 2 * this.#electionTimeoutMs },
    )

    this.#refresh()
  }

  /** Creates a new group, if this member still belongs to none. */
  async #createGroup(members: readonly MemberInfo[]): Promise<void> {
    const { clock, random, logEngine } = this.#deps
    if (!this.#node.isUninitialized || this.#isStopped) return
    this.#node.stop()
    try {
      await createGroup({ store: this.#directory.store, logEngine, random }, members, clock.unixMs())
      if (!this.#isStopped) await this.#start('creator')
    } catch (error) {
      this.#fail(error as Error)
    }
  }

  #rejoin(): void {
    if (this.#isReplaced || this.#node.leader !== 0) return
    this.#isReplaced = true
    this.#discovery.start()
  }

  /** Keeps a copy of a running member from recording its own address. @throws PD_DUPLICATE_MEMBER, RpcStatusError */
  async #checkIdentity(info: MemberInfo): Promise<void> {
    checkArgument('member', info, isMemberInfo)
    const progress = this.#node.activeLeaderTerm === undefined ? undefined : this.#node.progress.get(info.id)
    if (progress === undefined || this.#addresses.tryAccept(info)) return
    const activeAt = await this.#addresses.verifyMove(info, { mayBeEmpty: progress.match === 0 })
    if (activeAt !== undefined) throw duplicateMemberError(info.id, activeAt)
  }

  /**
   * True for a replaced member whose address still leads to its successor, as when a DNS name was moved to a new machine.
   * @throws RpcStatusError UNAVAILABLE if nobody responds there; the sender retries
   */
  async #hasLostAddress(info: MemberInfo): Promise<boolean> {
    if (formerMembership(this.#directory.store, info) !== 'replaced') return false
    const address = addressOfMember(info)
    const response = await describeMember(this.#deps.rpc, address, this.#electionTimeoutMs)
    if (response === undefined)
      throw new RpcStatusError(rpcStatus.unavailable, `cannot confirm that member ${info.id} is at ${address}`)
    return response.self.id !== info.id
  }

  #appliedStartCount(name: unknown): string | undefined {
    if (typeof name !== 'string' || !name.startsWith(startCountRecords.prefix)) return undefined
    const hexKey = toHex(new TextEncoder().encode(name))
    const json = new PersistedValues(this.#directory.store).json<EntryJson>(metadataKeys.etcd(hexKey))
    return json && new TextDecoder().decode(decodeEntry(json, hexKey).value)
  }

  get #rebuiltAtMs(): number | undefined {
    return new PersistedValues(this.#directory.store).safeInteger(metadataKeys.rebuildTime)
  }

  get #membership(): 'none' | 'outdated' | 'known' {
    if (this.#node.isUninitialized) return 'none'
    if (this.#isReplaced) return 'outdated'
    const known = this.#findMember(this.self.id)
    return known !== undefined && isSameMemberInfo(known, this.self) ? 'known' : 'outdated'
  }

  get #isQuorumReachable(): boolean {
    const voters = this.#members.filter(({ isVoter }) => isVoter)
    return 2 * voters.filter(({ id }) => this.#transport.stateOf(id) !== 'unreachable').length > voters.length
  }

  get #expectsLeaseRenewal(): boolean {
    return this.#leaderTerm !== undefined && this.#node.expectsLeaseRenewal(this.#leaderTerm.term)
  }

  get #isStopped(): boolean {
    return this.#state === 'stopped'
  }

  get #isRemoved(): boolean {
    return this.#directory.store.get(groupKeys.removed(this.self.id)) !== undefined
  }

  #findMember(id: MemberId): GroupMember | undefined {
    return this.#members.find((member) => member.id === id)
  }

  #scheduleTick(): void {
    this.#ticker = this.#deps.clock.after(this.#timing.tickMs, () => {
      if (this.#isStopped) return
      this.#scheduleTick()
      this.#node.tick()
      // Stepping down fails the pending commits, which would otherwise delay the shutdown until Raft's quorum check.
      if (this.#transport.isShuttingDown && !this.#isQuorumReachable) this.#node.stepDown()
      const isSlow = this.#node.disk.shouldResign(() => this.current?.hasEvictedSlowStore() === true)
      // A leader that has removed itself transfers leadership on a tick rather than immediately: the other members
      // cannot take over until they have applied the removal.
      if (this.#isRemoved || this.#node.isDiskStalled || isSlow) this.#leaderTransfer.tryStart()
      // Failures are retried on the next tick.
      this.#membershipChanges.promote().catch(rethrowUnexpected)
      if (++this.#tickCount % Math.ceil(purgeIntervalMs / this.#timing.tickMs) === 0)
        this.#node.purge().catch((error: Error) => this.#onPurgeFailed(error))
    })
  }

  #onPurgeFailed(error: Error): void {
    // A purge needs some free space itself, so it can fail on a full disk. It is retried later.
    if (!(error instanceof NoSpaceError)) this.#fail(error)
  }

  /**
   * Schedules `#refresh` in a microtask. It cannot run immediately, because the Raft node may be in the middle of a
   * poll round.
   */
  #scheduleRefresh(): void {
    if (this.#isRefreshScheduled) return
    this.#isRefreshScheduled = true
    queueMicrotask(() => {
      this.#isRefreshScheduled = false
      if (!this.#isStopped) this.#refresh()
    })
  }

  #refresh(): void {
    const { store } = this.#directory
    const node = this.#node
    this.#members = readMembers(store, node.applyState.confState)
    if (node.leader !== 0) this.#isReplaced = false
    const term = node.activeLeaderTerm
    if (this.#leaderTerm !== undefined && this.#leaderTerm.term !== term) void this.#endLeaderTerm()
    if (this.#leaderTerm === undefined && this.#state === 'running' && term !== undefined && node.holdsLease(term)) {
      this.#beginLeaderTerm(term)
    }
    this.#hasSeenLeader ||= this.#leaderTerm !== undefined || (node.leader !== 0 && node.leader !== this.self.id)
    if (this.#isRemoved && node.status.role !== 'leader') this.#fail(memberRemovedError(this.self.id))
    this.#leaderTransfer.onChange()
    this.#notify()
  }

  #beginLeaderTerm(term: Term): void {
    const deps = { store: this.#directory.store, node: this.#node, leader: () => this.leader }
    const options = { ...this.#options, name: this.self.name }
    try {
      this.#leaderTerm = new LeaderTerm(this.#deps, options, new ReplicatedMetadata(deps, term), {
        term,
        isFailover: this.#hasSeenLeader,
        holdsLease: () => this.#node.holdsLease(term),
        memberHealth: () =>
          this.#members.map(({ clientUrls, ...member }) => ({
            ...member,
            address: addressOfMember({ clientUrls }),
            state: member.id === this.self.id ? 'up' : this.#node.followers.stateOf(member.id),
          })),
      })
    } catch (error) {
      this.#fail(error as Error)
    }
  }

  async #endLeaderTerm(): Promise<void> {
    const leaderTerm = this.#leaderTerm
    this.#leaderTerm = undefined
    await leaderTerm?.close()
  }

  #notify(): void {
    this.#leaderTerm?.driver.servingTime.update()
    const { leader, current, members, waitingFor } = this
    const expectsLeaseRenewal = this.#expectsLeaseRenewal
    if (!expectsLeaseRenewal) this.#leaderTerm?.endLapse()
    const state = JSON.stringify([
      leader?.id,
      this.#leaderTerm?.term,
      current !== undefined,
      expectsLeaseRenewal,
      members,
      waitingFor,
      this.#isStopped,
    ])
    if (state === this.#lastNotifiedState) return
    this.#lastNotifiedState = state
    for (const listener of [...this.#listeners]) listener()
  }
}
