import type { Clock, Rpc, Timer } from '@stratakv/core'
import type { MemberAddresses } from './member-addresses.ts'
import { addressOfMember, type MemberInfo } from './member-info.ts'
import { type DescribeResponse, describeMember, type MemberResponse, memberMethods } from './member-methods.ts'

export type DiscoveryStep =
  /** Send a join request to this address. */
  | { readonly type: 'join'; readonly address: string }
  /** Create a new group with these members. */
  | { readonly type: 'create'; readonly members: readonly MemberInfo[] }
  /** Both this member and another member in the join list have data, and two clusters cannot be merged. */
  | { readonly type: 'conflict'; readonly reason: string }
  /** Retry later. `reason` completes the sentence "PD is waiting for ...". */
  | { readonly type: 'wait'; readonly reason: string }

/**
 * Decides the next step for a member that has no Raft group yet. If any member in the join list has a group, this
 * member joins it. A new group is created only if all members report that they have none, and only by the first member
 * in the list, so there can never be two groups.
 *
 * A member that has run standalone already has cluster data, so it cannot join another group. It creates the group
 * regardless of its position in the list, but it also waits for all members to respond, because an unreachable member
 * may have a cluster of its own.
 *
 * @param responses the other members' responses by address; unreachable members are missing
 * @param ownClusterId the id of the cluster that this member has served standalone, if any
 * @param ownRebuiltAtMs when that cluster's PD was rebuilt, if ever
 */
function nextDiscoveryStep(
  self: MemberInfo,
  { join: joinList, ownEntry: selfAddress }: GroupDiscoveryOptions,
  responses: ReadonlyMap<string, DescribeResponse>,
  ownClusterId: string | undefined,
  ownRebuiltAtMs: number | undefined,
): DiscoveryStep {
  const all = [...responses.values(), { cluster: ownClusterId, rebuiltAtMs: ownRebuiltAtMs }]
  // The members from before a rebuild of PD do not count.
  const isSuperseded = ({ cluster, rebuiltAtMs = 0 }: DescribeResponse) =>
    all.some((other) => other.cluster === cluster && (other.rebuiltAtMs ?? 0) > rebuiltAtMs)
  const membersWithCluster = [...responses].filter(([, it]) => it.cluster !== undefined && !isSuperseded(it))
  if (membersWithCluster[0] !== undefined) {
    const [address, { cluster, leader }] = membersWithCluster[0]
    const description = membersWithCluster
      .map(([memberAddress, response]) => `${memberAddress} belongs to cluster ${response.cluster}`)
      .join(', ')
    if (ownClusterId !== undefined) {
      const reason = `${description}, and this node has standalone data of cluster ${ownClusterId}. Two clusters cannot be merged: only one node may have existing data, and the others must start with an empty data directory`
      return { type: 'conflict', reason }
    }
    if (membersWithCluster.some(([, response]) => response.cluster !== cluster)) {
      return { type: 'wait', reason: `the join list to contain only one cluster; ${description}` }
    }
    return { type: 'join', address: leader === undefined ? address : addressOfMember(leader) }
  }

  const unresponsive = joinList.filter((address) => address !== selfAddress && !responses.has(address))
  if (unresponsive.length > 0) return { type: 'wait', reason: `${unresponsive.join(', ')} to respond` }
  for (const [address, { join: otherJoinList }] of responses) {
    if (otherJoinList?.join() !== joinList.join()) {
      const list = otherJoinList === undefined ? 'no list' : `the list ${otherJoinList.join(',')}`
      return {
        type: 'wait',
        reason: `${address} to use the join list ${joinList.join(',')}; it was started with ${list}`,
      }
    }
  }

  const members = [self, ...[...responses.values()].map((response) => response.self)]
  const twice = members.find(({ name }, index) => members.findIndex((other) => other.name === name) < index)
  if (twice !== undefined)
    return { type: 'wait', reason: `the members to have different names; two are named ${twice.name}` }

  if (ownClusterId !== undefined) return { type: 'create', members: [self] }
  if (selfAddress !== joinList[0]) return { type: 'wait', reason: `${joinList[0]} to create the cluster` }
  return { type: 'create', members }
}

export interface GroupDiscoveryDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly self: MemberInfo
  /**
   * - `none`: this member belongs to no group.
   * - `outdated`: its group's record of it is missing or has an old name or address.
   * - `known`: its group's record of it is up to date.
   */
  readonly membership: () => 'none' | 'outdated' | 'known'
  readonly leader: () => MemberInfo | undefined
  readonly createGroup: (members: readonly MemberInfo[]) => Promise<void>
  /** Returns the id, as a decimal string, of the cluster whose data this member holds. */
  readonly clusterId: () => string | undefined
  readonly rebuiltAtMs: () => number | undefined
  readonly addresses: MemberAddresses
  /** This member's record in the metadata. */
  readonly ownRecord: () => MemberInfo | undefined
  readonly checkReplacement: ((endpoint: string) => Promise<string | undefined>) | undefined
  readonly onConflict: (reason: string) => void
  /** Called when this member turns out to be superseded by a rebuild, or a copy of a running member. */
  readonly onRejected: (response: MemberResponse) => void
  readonly onChange: () => void
}

export interface GroupDiscoveryOptions {
  /** The sorted addresses of all members, including this one. */
  readonly join: readonly string[]
  /** This member's address in `join`. */
  readonly ownEntry: string
  /** Interval between discovery attempts. */
  readonly intervalMs: number
  /** Timeout of each request. */
  readonly timeoutMs: number
}

/**
 * - `idle`: no attempt is in flight or scheduled. `start` leads to `polling`.
 * - `polling`: exactly one attempt is in flight or scheduled. Leads back to `idle` once the membership is `known`.
 * - `closed`: follows either state, and is final. The result of an attempt in flight is ignored.
 */
type DiscoveryState = 'idle' | 'polling' | 'closed'

/** Polls the other members until this member belongs to a Raft group that has recorded its current address. */
export class GroupDiscovery {
  readonly #deps: GroupDiscoveryDeps
  readonly #options: GroupDiscoveryOptions
  #timer: Timer | undefined
  #waitingFor: string | undefined
  #state: DiscoveryState = 'idle'

  constructor(deps: GroupDiscoveryDeps, options: GroupDiscoveryOptions) {
    this.#deps = deps
    this.#options = options
  }

  /** Human-readable description of what this member is waiting for before it can join a group. */
  get waitingFor(): string | undefined {
    return this.#waitingFor
  }

  /** Starts discovery, or resumes it after a membership change. */
  start(): void {
    if (this.#state !== 'idle') return
    this.#state = 'polling'
    void this.#run()
  }

  async #run(): Promise<void> {
    const membership = this.#deps.membership()
    const reason = membership === 'known' ? undefined : await this.#discover(membership)
    if (this.#isClosed) return
    this.#state = membership === 'known' ? 'idle' : 'polling'
    if (reason !== this.#waitingFor) {
      this.#waitingFor = reason
      this.#deps.onChange()
    }
    if (membership !== 'known') this.#timer = this.#deps.clock.after(this.#options.intervalMs, () => void this.#run())
  }

  close(): void {
    this.#state = 'closed'
    this.#timer?.cancel()
  }

  get #isClosed(): boolean {
    return this.#state === 'closed'
  }

  /** Returns what the member is still waiting for. */
  async #discover(membership: 'none' | 'outdated'): Promise<string> {
    if (membership === 'outdated') return this.#announceAddress()
    const { self, createGroup } = this.#deps
    const { join } = this.#options
    const responses = await queryMembers(this.#deps, join, this.#options)
    if (this.#isClosed || this.#deps.membership() !== 'none') return 'the cluster'
    const step = nextDiscoveryStep(self, this.#options, responses, this.#deps.clusterId(), this.#deps.rebuiltAtMs())
    if (step.type === 'conflict') this.#deps.onConflict(step.reason)
    if (step.type === 'wait' || step.type === 'conflict') return step.reason
    if (step.type === 'join') {
      const isReplacing = [...responses.values()].some((it) => it.memberAddresses.includes(addressOfMember(self)))
      return (isReplacing ? await this.#deps.checkReplacement?.(step.address) : undefined) ?? this.#join(step.address)
    }
    await createGroup(step.members)
    return 'a majority of the new cluster'
  }

  /** Asks the leader to record this member's address. The others may have moved too, so it finds them by the join list. */
  async #announceAddress(): Promise<string> {
    const { self, addresses, ownRecord, clusterId, onRejected } = this.#deps
    const record = ownRecord()
    const oldAddresses = record === undefined ? [] : [addressOfMember(record)]
    const responses = await queryMembers(this.#deps, [...this.#options.join, ...oldAddresses], this.#options)
    if (this.#isClosed) return 'a leader'
    const rebuiltAtMs = this.#deps.rebuiltAtMs() ?? 0
    const sameCluster = [...responses.values()].filter(({ cluster }) => cluster === clusterId())
    const original = sameCluster.find(
      (it) => it.self.id === self.id && addressOfMember(it.self) !== addressOfMember(self),
    )
    const isRemoved = sameCluster.some((it) => (it.rebuiltAtMs ?? 0) > rebuiltAtMs)
    if (isRemoved || original !== undefined) {
      onRejected({ isRemoved, activeAt: original && addressOfMember(original.self) })
      return 'a leader'
    }
    const sameGroup = sameCluster.filter((it) => (it.rebuiltAtMs ?? 0) === rebuiltAtMs)
    // An address that cannot be verified now is tried again in the next round.
    await Promise.allSettled(
      sameGroup.map((it) => addresses.tryAccept(it.self) || addresses.verifyMove(it.self, { mayBeEmpty: false })),
    )
    const leader = this.#deps.leader() ?? sameGroup.find((it) => it.leader !== undefined)?.leader
    return leader === undefined || this.#isClosed ? 'a leader' : this.#join(addressOfMember(leader))
  }

  async #join(address: string): Promise<string> {
    const { rpc, self } = this.#deps
    try {
      const { isRemoved } = await rpc.unary(address, memberMethods.join, self, { timeoutMs: this.#options.timeoutMs })
      if (isRemoved && !this.#isClosed) this.#deps.onRejected({ isRemoved })
      return `a snapshot from ${address}`
    } catch (error) {
      return `${address} to accept this member (${(error as Error).message})`
    }
  }
}

/** Queries all other members in the list, and keeps its order. Members that time out are missing from the result. */
async function queryMembers(
  { rpc, self }: { readonly rpc: Rpc; readonly self: MemberInfo },
  addresses: readonly string[],
  { timeoutMs, ownEntry }: GroupDiscoveryOptions,
): Promise<ReadonlyMap<string, DescribeResponse>> {
  const others = [...new Set(addresses)].filter((address) => address !== addressOfMember(self) && address !== ownEntry)
  const responses = await Promise.all(others.map((address) => describeMember(rpc, address, timeoutMs)))
  return new Map(others.flatMap((address, at) => (responses[at] === undefined ? [] : [[address, responses[at]]])))
}
