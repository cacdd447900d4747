import {
  type Clock,
  type MaybePromise,
  type MethodBinding,
  type Rpc,
  RpcStatusError,
  rpcStatus,
  type Telemetry,
  unary,
} from '@stratakv/core'
import type { Message, Snapshot } from '@stratakv/raft'
import { decodeMessage, RaftError } from '@stratakv/raft/wire'
import type { MetadataStore } from '../metadata-store.ts'
import { metadataKeys, PersistedValues } from '../persisted-values.ts'
import type { MemberAddresses } from './member-addresses.ts'
import { isMemberStore, readApplyState } from './member-directory.ts'
import { addressOfMember, isMemberInfo, type MemberId, type MemberInfo } from './member-info.ts'
import { type MemberRequestHeader, type MemberResponse, memberMethods } from './member-methods.ts'
import type { MemberNode } from './member-node.ts'
import { MemberRaftClient } from './member-raft-client.ts'
import { formerMembership } from './membership-changes.ts'
import { IncomingSnapshots, type MetadataEntries, sendSnapshot } from './snapshot-transfer.ts'

export interface MemberTransportDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly self: MemberInfo
  readonly store: MetadataStore
  readonly node: () => MemberNode
  readonly addresses: MemberAddresses
  /** Called when another member reports that this one was removed or replaced, or is a copy. */
  readonly onRejected: (response: MemberResponse) => void
}

export interface MemberTransportOptions {
  /** Timeout per request. */
  readonly timeoutMs: number
  /** See {@link MemberRequestHeader.leaseMs}. */
  readonly leaseMs: number
}

/** What the last request of a member said, or `unreachable` if a request to it has failed since. */
export type PeerState = 'available' | 'shutting-down' | 'unreachable'

/** The Raft transport between PD members: batched messages, and chunked snapshots. */
export class MemberTransport {
  #isShuttingDown = false
  readonly #deps: MemberTransportDeps
  readonly #options: MemberTransportOptions
  readonly #raftClient: MemberRaftClient
  readonly #incoming = new IncomingSnapshots()
  readonly #peerStates = new Map<MemberId, PeerState>()
  /** The latest snapshot, kept until all transfers have finished. */
  #cachedSnapshot: { readonly index: number; readonly entries: MetadataEntries } | undefined
  #lastTransferId = 0
  #activeTransferCount = 0
  #isClosed = false

  constructor(deps: MemberTransportDeps, options: MemberTransportOptions) {
    this.#deps = deps
    this.#options = options
    const roundTrips = deps.telemetry.histogram({
      name: 'etcd_network_peer_round_trip_time_seconds',
      help: 'Round-trip time of Raft messages to another PD member, by its id in hexadecimal',
      labels: ['To'],
    })
    this.#raftClient = new MemberRaftClient(
      {
        rpc: deps.rpc,
        createHeader: (id) => this.#createHeader(id),
        getMemberInfo: (id) => deps.addresses.get(id),
        timeRequest(id) {
          const sentAt = deps.clock.now()
          return () => roundTrips.observe((deps.clock.now() - sentAt) / 1000, id.toString(16))
        },
        onUnreachable: (id) => {
          this.#peerStates.set(id, 'unreachable')
          deps.node().reportUnreachable(id)
        },
        onRejected: deps.onRejected,
      },
      options,
    )
  }

  get isShuttingDown(): boolean {
    return this.#isShuttingDown
  }

  /** Tells the other members, in every request from now on, that this one is shutting down. */
  announceShutdown(): void {
    this.#isShuttingDown = true
  }

  /** The RPC handlers to serve on the member's address. */
  get methods(): MethodBinding[] {
    return [
      unary(memberMethods.step, (request) =>
        this.#admit(request, (isSenderRemoved) => {
          let isRejected = false
          const { from, leaseMs = 0 } = request
          this.#peerStates.set(from.id, request.isShuttingDown ? 'shutting-down' : 'available')
          if (leaseMs > 0) this.#deps.node().limitLease(from.id, leaseMs)
          for (const record of request.messages) {
            const message = decodeOrReject(record)
            // Reject only the vote requests of a removed member. Its other messages are accepted, because a leader that
            // has removed itself remains the leader until another member takes over.
            if (isSenderRemoved && (message.type === 'vote' || message.type === 'pre-vote')) isRejected = true
            else this.#deps.node().step(message)
          }
          return { isRemoved: isRejected }
        }),
      ),
      unary(memberMethods.snapshot, (request) =>
        this.#admit(request, (isSenderRemoved) => {
          if (isSenderRemoved) return { isRemoved: true }
          const entries = this.#incoming.addChunk(request)
          if (entries !== undefined) this.#deps.node().step(decodeOrReject(request.message!), entries)
          return { isRemoved: false }
        }),
      ),
    ]
  }

  stateOf(id: MemberId): PeerState {
    return this.#peerStates.get(id) ?? 'available'
  }

  /** Takes a snapshot of the metadata. The key-value pairs are cached until sent, and are not in the result. */
  takeSnapshot(): Snapshot {
    const { store } = this.#deps
    const { index, term, confState } = readApplyState(store)
    if (this.#cachedSnapshot?.index !== index) this.#cachedSnapshot = { index, entries: store.copy() }
    return { index, term, confState, data: new Uint8Array(0) }
  }

  send(message: Message): void {
    if (message.type !== 'snapshot') this.#raftClient.send(message)
    else void this.#sendSnapshot(message)
  }

  flush(): void {
    this.#raftClient.flush()
  }

  close(): void {
    this.#isClosed = true
    this.#raftClient.close()
  }

  /** Never rejects: the outcome is reported to Raft, which retries. */
  async #sendSnapshot(message: Message): Promise<void> {
    const { rpc, node } = this.#deps
    const { to } = message
    const cachedSnapshot = this.#cachedSnapshot
    const info = this.#deps.addresses.get(to)
    const header = this.#createHeader(to)
    this.#activeTransferCount++
    let succeeded = false
    try {
      if (cachedSnapshot?.index === message.snapshot?.index && info !== undefined && header !== undefined) {
        const target = { address: addressOfMember(info), header, transfer: ++this.#lastTransferId }
        await sendSnapshot(rpc, target, cachedSnapshot!.entries, message, this.#options)
        succeeded = true
      }
    } catch {
      // The receiver is unreachable, is busy with another snapshot, or no longer needs this snapshot.
    }
    if (--this.#activeTransferCount === 0) this.#cachedSnapshot = undefined
    if (!this.#isClosed) node().reportSnapshot(to, succeeded)
  }

  #createHeader(to: MemberId): MemberRequestHeader | undefined {
    // A new member responds to its leader before it knows the cluster id.
    const clusterId = this.#clusterId ?? ''
    return {
      cluster: clusterId,
      rebuiltAtMs: this.#rebuiltAtMs,
      from: this.#deps.self,
      to,
      leaseMs: this.#options.leaseMs,
      isShuttingDown: this.#isShuttingDown,
    }
  }

  get #clusterId(): string | undefined {
    return new PersistedValues(this.#deps.store).text(metadataKeys.clusterId)
  }

  get #rebuiltAtMs(): number | undefined {
    return new PersistedValues(this.#deps.store).safeInteger(metadataKeys.rebuildTime)
  }

  /**
   * Validates a request's sender and receiver. Calls `handle` unless the sender is superseded or a copy.
   * @throws RpcStatusError
   */
  #admit(
    { cluster, rebuiltAtMs = 0, from, to }: MemberRequestHeader,
    handle: (isSenderRemoved: boolean) => MemberResponse,
  ): MaybePromise<MemberResponse> {
    const { self, store, addresses } = this.#deps
    const ownClusterId = this.#clusterId
    const violation = isMemberInfo(from)
    if (violation !== undefined)
      throw new RpcStatusError(rpcStatus.invalidArgument, `from${violation.path} ${violation.reason}`)

    if (cluster === ownClusterId && rebuiltAtMs < (this.#rebuiltAtMs ?? 0)) return { isRemoved: true }
    if (to !== self.id) {
      throw new RpcStatusError(rpcStatus.notFound, `the request is for member ${to}, but this is member ${self.id}`)
    }
    if (ownClusterId !== undefined && cluster !== '' && cluster !== ownClusterId) {
      throw new RpcStatusError(
        rpcStatus.failedPrecondition,
        `mismatch cluster id, need ${ownClusterId} but got ${cluster}`,
      )
    }
    // Reject the request if the directory is still that of a standalone PD. It may be an old copy from before the group
    // was created, which has the member's cluster id and member id but not its vote or its Raft log.
    if (!isMemberStore(store))
      throw new RpcStatusError(rpcStatus.failedPrecondition, 'this node has not joined a PD group yet')

    const former = formerMembership(store, from)
    if (former === 'removed') return handle(true)
    // Its messages still count, because it may have rejoined in an entry that this member has not applied.
    if (former === 'replaced') return { ...handle(false), isReplaced: true }

    if (addresses.tryAccept(from)) return handle(false)
    return addresses
      .verifyMove(from, { mayBeEmpty: false })
      .then((activeAt) => (activeAt === undefined ? handle(false) : { isRemoved: false, activeAt }))
  }
}

/** @throws RpcStatusError */
function decodeOrReject(record: Uint8Array): Message {
  try {
    return decodeMessage(record)
  } catch (cause) {
    if (!(cause instanceof RaftError && cause.code === 'RAFT_RECORD')) throw cause
    throw new RpcStatusError(rpcStatus.invalidArgument, cause.message, { cause })
  }
}
