import { type Clock, is, type Rpc, type Timer } from '@stratakv/core'
import { addressOfMember, isMemberInfo, type MemberInfo } from './member-info.ts'
import { type MemberAnswer, memberMethods } from './member-methods.ts'

export type SearchStep =
  /** Ask the group at this address to add this member. */
  | { readonly type: 'join'; readonly address: string }
  /** Make a new group of these members. */
  | { readonly type: 'found'; readonly members: readonly MemberInfo[] }
  /** Another member of the list has data too, and two clusters cannot be merged. */
  | { readonly type: 'conflict'; readonly reason: string }
  | { readonly type: 'wait'; readonly reason: string }

/**
 * Decides what a member does that belongs to no group yet. It joins the group of any member in its list. Only if all of them say that they
 * belong to none either, a new group is made, and only the first in the list may do so. So there are never two.
 *
 * A member that has run standalone cannot join anybody. It makes the group wherever it is in the list, under the same condition: a member that
 * does not respond may have a cluster of its own.
 *
 * @param join the addresses of all members, sorted, with the member's own
 * @param answers what the others have said, by address; those that did not answer are missing
 * @param ownCluster the id of the cluster that this member has served standalone, if any
 */
export function nextSearchStep(
  self: MemberInfo,
  join: readonly string[],
  answers: ReadonlyMap<string, MemberAnswer>,
  ownCluster: string | undefined,
): SearchStep {
  const own = addressOfMember(self)
  const owners = [...answers].filter(([, { cluster }]) => cluster !== undefined)
  if (owners[0] !== undefined) {
    const [address, { cluster, leader }] = owners[0]
    const described = owners.map(([at, response]) => `${at} belongs to cluster ${response.cluster}`).join(', ')
    if (ownCluster !== undefined) {
      const reason = `${described}, and this node has standalone data of cluster ${ownCluster}. Start all nodes but one with an empty data directory`
      return { type: 'conflict', reason }
    }
    if (owners.some(([, response]) => response.cluster !== cluster)) {
      return { type: 'wait', reason: `the list to name only one cluster; ${described}` }
    }
    return { type: 'join', address: leader === undefined ? address : addressOfMember(leader) }
  }
  const silent = join.filter((address) => address !== own && !answers.has(address))
  if (silent.length > 0) return { type: 'wait', reason: `${silent.join(', ')} to answer` }
  for (const [address, { join: theirs }] of answers) {
    if (theirs?.join() !== join.join()) {
      const list = theirs === undefined ? 'no list' : `the list ${theirs.join(',')}`
      return { type: 'wait', reason: `${address} to have the list ${join.join(',')}; it was started with ${list}` }
    }
  }
  if (ownCluster !== undefined) return { type: 'found', members: [self] }
  if (own !== join[0]) return { type: 'wait', reason: `${join[0]} to begin the cluster` }
  return { type: 'found', members: [self, ...[...answers.values()].map((answer) => answer.self)] }
}

export interface GroupSearchDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly self: MemberInfo
  /**
   * - `none`: this member belongs to no group.
   * - `outdated`: it belongs to one that knows another name or address of it.
   * - `known`: nothing is to be done.
   */
  readonly standing: () => 'none' | 'outdated' | 'known'
  readonly leader: () => MemberInfo | undefined
  readonly found: (members: readonly MemberInfo[]) => Promise<void>
  /** The id of the cluster whose data this member has, decimal. */
  readonly cluster: () => string | undefined
  readonly onConflict: (reason: string) => void
  readonly onChange: () => void
}

export interface GroupSearchOptions {
  /** Addresses of all members, sorted, with the member's own. */
  readonly join: readonly string[]
  /** Time between two attempts. */
  readonly intervalMs: number
  /** Longest wait for one answer. */
  readonly timeoutMs: number
}

/** Asks other members until this one belongs to a group that knows its address. */
export class GroupSearch {
  readonly #deps: GroupSearchDeps
  readonly #options: GroupSearchOptions
  #timer: Timer | undefined
  #waitsFor: string | undefined
  #isClosed = false

  constructor(deps: GroupSearchDeps, options: GroupSearchOptions) {
    this.#deps = deps
    this.#options = options
  }

  /** What has to happen before this member belongs to a group, for people. */
  get waitsFor(): string | undefined {
    return this.#waitsFor
  }

  /** Begins, or goes on after the member's standing has changed. */
  async run(): Promise<void> {
    this.#timer?.cancel()
    this.#timer = undefined
    const standing = this.#deps.standing()
    const reason = standing === 'known' ? undefined : await this.#search(standing)
    if (this.#isClosed) return
    if (reason !== this.#waitsFor) {
      this.#waitsFor = reason
      this.#deps.onChange()
    }
    if (standing !== 'known') this.#timer = this.#deps.clock.after(this.#options.intervalMs, () => void this.run())
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  /** Returns what is still to be waited for. */
  async #search(standing: 'none' | 'outdated'): Promise<string> {
    const { self, leader, found } = this.#deps
    if (standing === 'outdated') {
      const known = leader()
      return known === undefined ? 'a leader' : this.#join(addressOfMember(known))
    }
    const { join } = this.#options
    const answers = await askMembers(this.#deps, join, this.#options)
    if (this.#isClosed || this.#deps.standing() !== 'none') return 'the cluster'
    const step = nextSearchStep(self, join, answers, this.#deps.cluster())
    if (step.type === 'conflict') this.#deps.onConflict(step.reason)
    if (step.type === 'wait' || step.type === 'conflict') return step.reason
    if (step.type === 'join') return this.#join(step.address)
    await found(step.members)
    return 'a majority of the new cluster'
  }

  async #join(address: string): Promise<string> {
    const { rpc, self } = this.#deps
    try {
      await rpc.unary(address, memberMethods.join, self, { timeoutMs: this.#options.timeoutMs })
      return `the data of the cluster from ${address}`
    } catch (error) {
      return `${address} to take this member in (${(error as Error).message})`
    }
  }
}

const isLookResponse = is.having<MemberAnswer>({
  self: isMemberInfo,
  cluster: is.optional(is.string),
  leader: is.optional(isMemberInfo),
  join: is.optional(is.arrayOf(is.string)),
})

/** Asks all members of a list but the asking one who they are. Those that do not answer in time are missing in the result. */
async function askMembers(
  { rpc, self }: { readonly rpc: Rpc; readonly self: MemberInfo },
  addresses: readonly string[],
  { timeoutMs }: { readonly timeoutMs: number },
): Promise<ReadonlyMap<string, MemberAnswer>> {
  const others = addresses.filter((address) => address !== addressOfMember(self))
  const answers = new Map<string, MemberAnswer>()
  const ask = async (address: string) => {
    const response = await rpc.unary(address, memberMethods.look, {}, { timeoutMs })
    if (isLookResponse(response) === undefined) answers.set(address, response)
  }
  await Promise.allSettled(others.map(ask))
  // In the order of the list, so that the decision does not depend on who answers first.
  return new Map(others.flatMap((address) => (answers.has(address) ? [[address, answers.get(address)!]] : [])))
}
