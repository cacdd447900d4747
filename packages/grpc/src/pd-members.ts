import {
  type Clock,
  ClosedError,
  type ClusterId,
  type Instant,
  type Rpc,
  RpcStatusError,
  type Timer,
} from '@stratakv/core'
import { pdMethods } from '@stratakv/proto'
import { type GetMembersResponse, type Member, RequestHeader } from '@stratakv/proto/pdpb'
import { identifyCluster } from './pd-cluster-id.ts'
import { NoPdLeaderError, PdClusterMismatchError, PdRefusedError } from './pd-errors.ts'

/** A member of the PD cluster. */
export interface PdMember {
  readonly name: string
  readonly memberId: bigint
  /** The member's advertised client URLs, including the scheme. */
  readonly clientUrls: readonly string[]
  readonly isLeader: boolean
}

/** The PD leader and its cluster ID. */
export interface PdLeader {
  readonly address: string
  readonly clusterId: ClusterId
}

export interface PdMembersDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  /** Called once for each endpoint that is skipped because it belongs to another cluster. */
  readonly onForeignEndpoint?: (error: PdClusterMismatchError) => void
}

/** If a member has not responded within this time, the next one is queried concurrently. */
const patienceMs = 100
/**
 * After a failed leader search, no new one starts for this long, however many callers there are. This limits a client
 * to 20 searches per second during an election.
 */
const askAgainMs = 50
/** Interval of member list refreshes. Waiting for a failure is too late: by then all known members may have been replaced. */
const refreshIntervalMs = 5000

/**
 * Tracks the PD leader and rediscovers it by querying the members. The configured endpoints are only seeds: advertised
 * member addresses are tried first.
 */
export class PdMembers {
  readonly #deps: PdMembersDeps
  readonly #seeds: readonly string[]
  readonly #timeoutMs: number
  readonly #followers = new Set<(leader: PdLeader) => void>()
  /** Addresses whose last response came from another cluster. */
  readonly #foreign = new Set<string>()
  #clusterId: ClusterId | undefined
  #leader: PdLeader | undefined
  /** Address of the failed leader. Other members keep reporting it until they notice the failure. */
  #failed: string | undefined
  #members: readonly PdMember[] = []
  /** The member that responded last. It is queried first. */
  #answering: string | undefined
  #asking: Promise<PdLeader> | undefined
  #lastSearch: { readonly endedAt: Instant; readonly error: unknown } | undefined
  #refreshTimer: Timer | undefined
  #isClosed = false

  constructor(deps: PdMembersDeps, endpoints: readonly string[], timeoutMs: number, clusterId?: ClusterId) {
    this.#deps = deps
    this.#seeds = [...new Set(endpoints.map(addressOf))]
    this.#clusterId = clusterId
    this.#timeoutMs = timeoutMs
  }

  /** All addresses to query: the advertised member addresses, then the configured endpoints. */
  get addresses(): readonly string[] {
    const known = this.#members.flatMap(({ clientUrls }) => clientUrls.map(addressOf))
    return [...new Set([...known, ...this.#seeds])]
  }

  /**
   * The last known leader. If there is none, queries the members.
   * @throws NoPdLeaderError when no member knows a leader
   * @throws PdClusterMismatchError when all addresses belong to other clusters, or the endpoints do not agree on one
   */
  leader(): PdLeader | Promise<PdLeader> {
    if (this.#leader !== undefined) return this.#leader
    const last = this.#lastSearch
    if (last !== undefined && this.#deps.clock.now() - last.endedAt < askAgainMs) return Promise.reject(last.error)
    return this.#ask()
  }

  /** Invalidates a leader after a failed request. The next call searches for the leader again. */
  forget(leader: PdLeader): void {
    if (this.#leader !== leader) return
    this.#leader = undefined
    this.#failed = leader.address
  }

  /** Calls `notify` when the leader changes. Returns a function that unsubscribes. */
  follow(notify: (leader: PdLeader) => void): () => void {
    this.#followers.add(notify)
    return () => this.#followers.delete(notify)
  }

  /** Checks whether an unresponsive `leader` is still the leader, and notifies the listeners if it has changed. */
  doubt(leader: PdLeader): void {
    if (this.#leader !== leader || this.#asking !== undefined) return
    // If the check fails, the caller keeps waiting for the current leader.
    this.#ask(leader.address).catch(() => {})
  }

  async list(): Promise<readonly PdMember[]> {
    await this.#ask()
    return this.#members
  }

  close(): void {
    this.#isClosed = true
    this.#refreshTimer?.cancel()
  }

  #scheduleRefresh(): void {
    if (this.#isClosed) return
    this.#refreshTimer ??= this.#deps.clock.after(refreshIntervalMs, () => {
      this.#refreshTimer = undefined
      // A follower's list may lag.
      this.#answering = this.#leader?.address ?? this.#answering
      this.#ask().catch((error) => {
        if (!(error instanceof ClosedError)) this.#scheduleRefresh()
      })
    })
  }

  /** @param failed a suspect leader, accepted only if it reports itself as the leader */
  #ask(failed = this.#failed): Promise<PdLeader> {
    this.#asking ??= this.#search(failed)
      .then(
        (leader) => {
          this.#lastSearch = undefined
          this.#scheduleRefresh()
          return leader
        },
        (error) => {
          this.#lastSearch = { endedAt: this.#deps.clock.now(), error }
          throw error
        },
      )
      .finally(() => {
        this.#asking = undefined
      })
    return this.#asking
  }

  #identify(): Promise<ClusterId> {
    return identifyCluster(this.#seeds, async (address) => {
      const { header, members, leader } = await this.#getMembers(address)
      if (!header?.clusterId) return undefined
      const urls = leader === undefined ? [] : members.flatMap(({ clientUrls }) => clientUrls)
      if (leader !== undefined) this.#answering ??= address
      return { clusterId: header.clusterId, members: urls.map(addressOf) }
    })
  }

  /** Queries the members in order until one reports a leader. An unresponsive member does not block the search. */
  async #search(failed: string | undefined): Promise<PdLeader> {
    if (this.#seeds.length > 1) this.#clusterId ??= await this.#identify()
    return new Promise((resolve, reject) => {
      const asked = new Set<string>()
      let openCount = 0
      let foreignCount = 0
      let lastError: unknown
      let isOver = false
      let patience: Timer | undefined
      const end = (tell: () => void) => {
        isOver = true
        patience?.cancel()
        tell()
      }
      const askNext = () => {
        patience?.cancel()
        const address = this.#inOrder(failed).find((each) => !asked.has(each))
        if (address === undefined) {
          if (openCount === 0) end(() => reject(new NoPdLeaderError({ cause: lastError })))
          return
        }
        asked.add(address)
        openCount++
        patience = this.#deps.clock.after(patienceMs, askNext)
        this.#askMember(address, failed, () => isOver).then(
          (leader) => {
            openCount--
            if (isOver) return
            if (leader === undefined) askNext()
            else end(() => resolve(leader))
          },
          (error) => {
            openCount--
            if (isOver) return
            lastError = error
            const isSkipped = error instanceof PdClusterMismatchError && ++foreignCount < this.addresses.length
            if (isSkipped || error instanceof RpcStatusError || error instanceof PdRefusedError) askNext()
            else end(() => reject(error))
          },
        )
      }
      askNext()
    })
  }

  /** Orders the addresses: the last responder first, and the failed leader last. */
  #inOrder(failed: string | undefined): readonly string[] {
    const rank = (address: string) => (address === failed ? 2 : address === this.#answering ? 0 : 1)
    return this.addresses.toSorted((left, right) => rank(left) - rank(right))
  }

  async #getMembers(address: string): Promise<GetMembersResponse> {
    const header = RequestHeader.create({ clusterId: this.#clusterId ?? 0n })
    const options = { timeoutMs: this.#timeoutMs, skipsBackoff: true }
    return this.#deps.rpc.unary(address, pdMethods.getMembers, { header }, options)
  }

  async #askMember(address: string, failed: string | undefined, isOver: () => boolean): Promise<PdLeader | undefined> {
    const reply = await this.#getMembers(address)
    // A late response may name a former leader.
    if (isOver()) return undefined
    return this.#learn(address, reply, failed)
  }

  #learn(
    address: string,
    { header, members, leader }: GetMembersResponse,
    failed: string | undefined,
  ): PdLeader | undefined {
    if (header?.error !== undefined) throw new PdRefusedError(header.error.type, header.error.message)
    const clusterId = header?.clusterId ?? 0n
    // A member that has just started does not know its cluster yet.
    if (clusterId === 0n) return undefined
    if (this.#clusterId !== undefined && clusterId !== this.#clusterId) {
      const error = new PdClusterMismatchError(address, this.#clusterId, clusterId)
      if (!this.#foreign.has(address)) this.#deps.onForeignEndpoint?.(error)
      this.#foreign.add(address)
      throw error
    }
    this.#foreign.delete(address)
    this.#answering = address
    this.#clusterId = clusterId
    const leaderUrl = leader?.clientUrls[0]
    // Without a leader the list may be stale, as on a removed member. It is still better than none.
    if (leaderUrl !== undefined || this.#members.length === 0)
      this.#members = members.map((member) => toMember(member, leader?.memberId))
    if (leader === undefined || leaderUrl === undefined) return undefined
    const found = addressOf(leaderUrl)
    const saysItself = leader.clientUrls.some((url) => addressOf(url) === address)
    if (found === failed && !saysItself) return undefined
    return this.#adopt(found, clusterId)
  }

  #adopt(address: string, clusterId: ClusterId): PdLeader {
    this.#failed = undefined
    // Keep the same object while the leader is unchanged, because callers use its identity to invalidate it.
    if (this.#leader?.address === address) return this.#leader
    const leader = { address, clusterId }
    this.#leader = leader
    for (const notify of [...this.#followers]) notify(leader)
    return leader
  }
}

function toMember({ name, memberId, clientUrls }: Member, leaderId: bigint | undefined): PdMember {
  return { name, memberId, clientUrls: [...clientUrls], isLeader: memberId === leaderId }
}

/** `host:port` of an endpoint that may be a URL. The scheme is dropped: the `Rpc` decides whether calls are encrypted. */
export function addressOf(endpoint: string): string {
  return endpoint.replace(/^[a-z]+:\/\//, '').replace(/\/.*$/, '')
}
