import {
  type Clock,
  ClosedError,
  type ClusterId,
  type Instant,
  type Rpc,
  RpcStatusError,
  rpcStatus,
  type Timer,
} from '@stratakv/core'
import { inBackground } from '@stratakv/core/internal'
import { pdMethods } from '@stratakv/proto'
import { type GetMembersResponse, type Member, RequestHeader } from '@stratakv/proto/pdpb'
import { identifyCluster } from './pd-cluster-id.ts'
import {
  leaderChangedError,
  NoPdLeaderError,
  PdClusterMismatchError,
  PdRejectedError,
  PdUnavailableError,
} from './pd-errors.ts'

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

interface PdMembersOptions {
  readonly endpoints: readonly string[]
  readonly timeoutMs: number
  readonly clusterId?: ClusterId | undefined
  readonly failFast?: boolean | undefined
}

export interface PdMembersDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  /** Called once for each endpoint that is skipped because it belongs to another cluster. */
  readonly onClusterMismatch?: (error: PdClusterMismatchError) => void
  readonly closing?: AbortSignal | undefined
}

/** If a member has not responded within this time, the next one is queried concurrently. */
const hedgeDelayMs = 100
/**
 * Minimum time between a failed leader search and the next one, shared by all callers. This limits a client to 20
 * searches per second during an election.
 */
const minSearchIntervalMs = 50
/** A call without a response checks this often whether its leader was replaced. */
const recheckIntervalMs = 250
/**
 * While a search has waited less than this for a leader that has not failed, it queries the other members only once per
 * `recheckIntervalMs`. Such a leader is usually overloaded, and frequent queries from all clients add to the overload.
 */
const maxSlowResponseMs = 750
/**
 * Interval between refreshes of the member list. Refreshing only after a failure would be too late, because all known
 * members may have been replaced by then.
 */
const refreshIntervalMs = 5000
/** Delay before a failed refresh is retried. It doubles with each failure, up to the refresh interval. */
const refreshRetryMs = 250

/**
 * Tracks the PD leader and rediscovers it by querying the members. The configured endpoints are only seeds: advertised
 * member addresses are tried first.
 */
export class PdMembers {
  readonly #deps: PdMembersDeps
  readonly #seeds: readonly string[]
  readonly #timeoutMs: number
  readonly #failFast: boolean
  readonly #listeners = new Set<(leader: PdLeader) => void>()
  /** Addresses whose last response came from another cluster. */
  readonly #mismatchedAddresses = new Set<string>()
  #clusterId: ClusterId | undefined
  #leader: PdLeader | undefined
  /** Address of the failed leader. Other members keep reporting it as the leader until they notice the failure. */
  #failedLeaderAddress: string | undefined
  #members: readonly PdMember[] = []
  /** The member that responded last. It is queried first. */
  #lastResponder: string | undefined
  #pendingSearch: Promise<PdLeader> | undefined
  #lastFailedSearch: { readonly endedAt: Instant; readonly error: unknown } | undefined
  #recheckedAt: Instant = Number.NEGATIVE_INFINITY
  #refreshTimer: Timer | undefined
  #isClosed = false

  constructor(deps: PdMembersDeps, { endpoints, timeoutMs, clusterId, failFast = false }: PdMembersOptions) {
    this.#failFast = failFast
    this.#deps = deps
    this.#seeds = [...new Set(endpoints.map(toHostPort))]
    this.#clusterId = clusterId
    this.#timeoutMs = timeoutMs
  }

  /** All addresses to query: the advertised member addresses, then the configured endpoints. */
  get addresses(): readonly string[] {
    const known = this.#members.flatMap(({ clientUrls }) => clientUrls.map(toHostPort))
    return [...new Set([...known, ...this.#seeds])]
  }

  /**
   * The last known leader. If there is none, queries the members.
   * @throws NoPdLeaderError when no member knows a leader
   * @throws PdClusterMismatchError when all addresses belong to other clusters, or the endpoints report different
   * cluster IDs without a majority
   */
  leader(): PdLeader | Promise<PdLeader> {
    if (this.#leader !== undefined) return this.#leader
    const last = this.#lastFailedSearch
    if (last !== undefined && this.#deps.clock.now() - last.endedAt < minSearchIntervalMs)
      return Promise.reject(last.error)
    return this.#refresh()
  }

  /** Invalidates a leader after a failed request. The next call searches for the leader again. */
  invalidateLeader(leader: PdLeader): void {
    if (this.#leader !== leader) return
    this.#leader = undefined
    this.#failedLeaderAddress = leader.address
  }

  /** Calls `notify` when the leader changes. Returns a function that unsubscribes. */
  onLeaderChange(notify: (leader: PdLeader) => void): () => void {
    this.#listeners.add(notify)
    return () => this.#listeners.delete(notify)
  }

  /** Checks whether an unresponsive `leader` is still the leader, and notifies the listeners if it has changed. */
  recheckLeader(leader: PdLeader): void {
    const now = this.#deps.clock.now()
    if (this.#isClosed || this.#isReplaced(leader) || now - this.#recheckedAt < hedgeDelayMs) return
    this.#recheckedAt = now
    // If the check fails, the caller keeps waiting for the current leader.
    this.#refresh(leader.address).catch(() => {})
  }

  /**
   * Settles like `call`, a call to `leader`, unless another leader is found first.
   * @throws RpcStatusError UNAVAILABLE in that case. The call may still take effect, as after a timeout
   */
  whileLeader<T>(leader: PdLeader, call: Promise<T>): Promise<T> {
    const { clock } = this.#deps
    return new Promise((resolve, reject) => {
      const end = () => {
        timer.cancel()
        unsubscribe()
      }
      const failIfReplaced = () => {
        if (!this.#isReplaced(leader)) return
        end()
        reject(leaderChangedError(leader.address))
      }
      const recheck = () => {
        timer = clock.after(recheckIntervalMs, recheck)
        failIfReplaced()
        this.recheckLeader(leader)
      }
      let timer = clock.after(recheckIntervalMs, recheck)
      const unsubscribe = this.onLeaderChange(failIfReplaced)
      call.finally(end).then(resolve, reject)
    })
  }

  /**
   * Resolves to true if `leader` itself reports, after this call, that it is the leader. Resolves to false if another
   * member leads, and the listeners are then notified. Costs one request while the leader responds promptly.
   * @throws NoPdLeaderError, PdClusterMismatchError
   */
  async confirmLeader({ address }: PdLeader): Promise<boolean> {
    while (this.#pendingSearch !== undefined) await this.#pendingSearch.catch(() => {})
    return (await this.#refresh(address, address)).address === address
  }

  #isReplaced({ address }: PdLeader): boolean {
    return this.#leader !== undefined && this.#leader.address !== address
  }

  async list(): Promise<readonly PdMember[]> {
    await this.#refresh()
    return this.#members
  }

  close(): void {
    this.#isClosed = true
    this.#refreshTimer?.cancel()
  }

  #scheduleRefresh(failureCount = 0): void {
    if (this.#isClosed) return
    const backoffMs = Math.min(refreshIntervalMs, refreshRetryMs * 2 ** (failureCount - 1))
    this.#refreshTimer ??= this.#deps.clock.after(failureCount === 0 ? refreshIntervalMs : backoffMs, () => {
      this.#refreshTimer = undefined
      // Query the leader first, because a follower's member list may be stale.
      this.#lastResponder = this.#leader?.address ?? this.#lastResponder
      this.#refresh().catch((error) => {
        if (!(error instanceof ClosedError)) this.#scheduleRefresh(failureCount + 1)
      })
    })
  }

  /**
   * Searches for the leader, or joins the search that is in progress.
   * @param failedAddress address of a leader that is suspected to have failed. The search accepts this address as the
   * leader only if the member at that address reports itself as the leader
   * @param firstAddress the member to query first, even if it is suspected
   */
  #refresh(failedAddress = this.#failedLeaderAddress, firstAddress?: string): Promise<PdLeader> {
    this.#pendingSearch ??= this.#search(failedAddress, firstAddress)
      .then(
        (leader) => {
          this.#lastFailedSearch = undefined
          inBackground(() => this.#scheduleRefresh())
          return leader
        },
        (cause) => {
          const isRefused = cause instanceof NoPdLeaderError && cause.isConnectionRefused
          const isHopeless = cause instanceof NoPdLeaderError && cause.isQuorumDown && this.#deps.closing?.aborted
          const isFinal = isHopeless || (isRefused && this.#failFast && this.#members.length === 0)
          const error = isFinal ? new PdUnavailableError(this.#seeds, cause) : cause
          this.#lastFailedSearch = { endedAt: this.#deps.clock.now(), error }
          throw error
        },
      )
      .finally(() => {
        this.#pendingSearch = undefined
      })
    return this.#pendingSearch
  }

  #resolveClusterId(): Promise<ClusterId> {
    return identifyCluster(this.#seeds, async (address) => {
      const { header, members, leader } = await this.#getMembers(address)
      if (!header?.clusterId) return undefined
      const urls = leader === undefined ? [] : members.flatMap(({ clientUrls }) => clientUrls)
      if (leader !== undefined) this.#lastResponder ??= address
      return { clusterId: header.clusterId, members: urls.map(toHostPort) }
    })
  }

  /**
   * Queries the members in order until one reports a leader. An unresponsive member does not block the search: while it
   * is awaited, those that have reported no leader are queried again.
   */
  async #search(failedAddress: string | undefined, firstAddress: string | undefined): Promise<PdLeader> {
    if (this.#seeds.length > 1) this.#clusterId ??= await this.#resolveClusterId()

    return new Promise((resolve, reject) => {
      const { clock } = this.#deps
      const startedAt = clock.now()
      const queried = new Set<string>()
      /** Counts only the first query of each member. */
      let inFlightCount = 0
      let mismatchCount = 0
      const errors: Error[] = []
      let isFinished = false
      let hedgeTimer: Timer | undefined
      const repeatTimers = new Map<string, Timer>()
      const finish = (settle: () => void) => {
        isFinished = true
        hedgeTimer?.cancel()
        for (const timer of repeatTimers.values()) timer.cancel()
        settle()
      }
      const query = (address: string) => this.#queryMember(address, failedAddress, () => isFinished)

      const repeatLater = (address: string) => {
        if (isFinished || this.#isClosed) return
        const onResponse = (leader: PdLeader | undefined) =>
          leader === undefined ? repeatLater(address) : finish(() => resolve(leader))
        // A member that fails now is left to the next search.
        const repeat = () => void query(address).then(onResponse, () => {})
        const isLeaderSlow = this.#leader !== undefined && clock.now() - startedAt < maxSlowResponseMs
        repeatTimers.set(address, clock.after(isLeaderSlow ? recheckIntervalMs : minSearchIntervalMs, repeat))
      }

      const queryNext = () => {
        hedgeTimer?.cancel()
        const address = [firstAddress, ...this.#addressesByPriority(failedAddress)].find(
          (each) => each !== undefined && !queried.has(each),
        )
        if (address === undefined) {
          if (inFlightCount === 0) finish(() => reject(new NoPdLeaderError([...queried], errors)))
          return
        }

        queried.add(address)
        inFlightCount++
        hedgeTimer = clock.after(hedgeDelayMs, queryNext)
        query(address).then(
          (leader) => {
            inFlightCount--
            if (isFinished) return
            if (leader !== undefined) return finish(() => resolve(leader))
            repeatLater(address)
            queryNext()
          },
          (error) => {
            inFlightCount--
            if (isFinished) return

            errors.push(error)
            const isSkipped = error instanceof PdClusterMismatchError && ++mismatchCount < this.addresses.length
            const mayAnotherServe =
              error instanceof RpcStatusError
                ? error.status !== rpcStatus.permissionDenied
                : error instanceof PdRejectedError
            if (isSkipped || mayAnotherServe) queryNext()
            else finish(() => reject(error))
          },
        )
      }

      queryNext()
    })
  }

  /** Orders the addresses: the last responder first, and the failed leader last. */
  #addressesByPriority(failedAddress: string | undefined): readonly string[] {
    const rank = (address: string) => (address === failedAddress ? 2 : address === this.#lastResponder ? 0 : 1)
    return this.addresses.toSorted((left, right) => rank(left) - rank(right))
  }

  async #getMembers(address: string): Promise<GetMembersResponse> {
    const header = RequestHeader.create({ clusterId: this.#clusterId ?? 0n })
    const options = { timeoutMs: this.#timeoutMs, skipBackoff: true }
    return this.#deps.rpc.unary(address, pdMethods.getMembers, { header }, options)
  }

  async #queryMember(
    address: string,
    failedAddress: string | undefined,
    isFinished: () => boolean,
  ): Promise<PdLeader | undefined> {
    const response = await this.#getMembers(address)
    // A late response may name a former leader.
    if (isFinished()) return undefined
    return this.#handleResponse(address, response, failedAddress)
  }

  #handleResponse(
    address: string,
    { header, members, leader }: GetMembersResponse,
    failedAddress: string | undefined,
  ): PdLeader | undefined {
    if (header?.error !== undefined) throw new PdRejectedError(header.error.type, header.error.message)
    const clusterId = header?.clusterId ?? 0n
    // A member that has just started does not know its cluster yet.
    if (clusterId === 0n) return undefined
    if (this.#clusterId !== undefined && clusterId !== this.#clusterId) {
      const error = new PdClusterMismatchError(address, this.#clusterId, clusterId)
      if (!this.#mismatchedAddresses.has(address)) this.#deps.onClusterMismatch?.(error)
      this.#mismatchedAddresses.add(address)
      throw error
    }

    this.#mismatchedAddresses.delete(address)
    this.#lastResponder = address
    this.#clusterId = clusterId
    const leaderUrl = leader?.clientUrls[0]
    // A member that knows no leader, such as a removed member, may have a stale member list. Use its list only if no
    // members are known yet.
    if (leaderUrl !== undefined || this.#members.length === 0)
      this.#members = members.map((member) => toMember(member, leader?.memberId))

    if (leader === undefined || leaderUrl === undefined) return undefined
    const leaderAddress = toHostPort(leaderUrl)
    const isSelfReported = leader.clientUrls.some((url) => toHostPort(url) === address)
    if (leaderAddress === failedAddress && !isSelfReported) return undefined
    return this.#setLeader(leaderAddress, clusterId)
  }

  #setLeader(address: string, clusterId: ClusterId): PdLeader {
    this.#failedLeaderAddress = undefined
    // Keep the same object while the leader is unchanged, because `invalidateLeader` and other callers compare leaders
    // by object identity.
    if (this.#leader?.address === address) return this.#leader
    const leader = { address, clusterId }
    this.#leader = leader
    for (const notify of [...this.#listeners]) notify(leader)
    return leader
  }
}

function toMember({ name, memberId, clientUrls }: Member, leaderId: bigint | undefined): PdMember {
  return { name, memberId, clientUrls: [...clientUrls], isLeader: memberId === leaderId }
}

/** `host:port` of an endpoint that may be a URL. The scheme is dropped: the `Rpc` decides whether calls are encrypted. */
function toHostPort(endpoint: string): string {
  return endpoint.replace(/^[a-z]+:\/\//, '').replace(/\/.*$/, '')
}
