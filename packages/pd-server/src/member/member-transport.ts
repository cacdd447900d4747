import { type MethodBinding, type Rpc, RpcStatusError, rpcStatus, unary } from '@stratakv/core'
import type { Message, Snapshot } from '@stratakv/raft'
import { decodeMessage, RaftCodecError } from '@stratakv/raft/wire'
import type { MetadataStore } from '../metadata-store.ts'
import { metadataKeys, PersistedValues } from '../persisted-values.ts'
import { groupKeys } from './group-records.ts'
import { isMemberStore, readApplyState } from './member-directory.ts'
import { addressOfMember, isMemberInfo, type MemberId, type MemberInfo } from './member-info.ts'
import { type MemberRequestHeader, type MemberResponse, memberMethods } from './member-methods.ts'
import type { MemberNode } from './member-node.ts'
import { MemberRaftClient } from './member-raft-client.ts'
import { IncomingSnapshots, type MetadataEntries, sendSnapshot } from './snapshot-transfer.ts'

export interface MemberTransportDeps {
  readonly rpc: Rpc
  readonly self: MemberInfo
  readonly store: MetadataStore
  readonly node: () => MemberNode
  /** Looks up a member in the metadata. */
  readonly findMember: (id: MemberId) => MemberInfo | undefined
  /** Called when another member reports that this one was removed. */
  readonly onRemoved: () => void
}

export interface MemberTransportOptions {
  /** Timeout per request. */
  readonly timeoutMs: number
}

const maxRecentSenders = 16

/** The Raft transport between PD members: batched messages, and chunked snapshots. */
export class MemberTransport {
  readonly #deps: MemberTransportDeps
  readonly #options: MemberTransportOptions
  readonly #raftClient: MemberRaftClient
  readonly #incoming = new IncomingSnapshots()
  /**
   * Member info from recent request headers. It takes precedence over the metadata: a member may have restarted at
   * another address, and a new member receives messages from its leader before it has any metadata.
   */
  readonly #recentSenders = new Map<MemberId, MemberInfo>()
  /** The latest snapshot, kept until all transfers have finished. */
  #cachedSnapshot: { readonly index: number; readonly entries: MetadataEntries } | undefined
  #lastTransferId = 0
  #activeTransferCount = 0
  #isClosed = false

  constructor(deps: MemberTransportDeps, options: MemberTransportOptions) {
    this.#deps = deps
    this.#options = options
    this.#raftClient = new MemberRaftClient(
      {
        rpc: deps.rpc,
        createHeader: (id) => this.#createHeader(id),
        getMemberInfo: (id) => this.#getMemberInfo(id),
        onUnreachable: (id) => deps.node().reportUnreachable(id),
        onRemoved: deps.onRemoved,
      },
      options,
    )
  }

  /** The RPC handlers to serve on the member's address. */
  get methods(): MethodBinding[] {
    return [
      unary(memberMethods.step, (request) => {
        const isSenderRemoved = this.#validateAndCheckRemoved(request)
        let isRejected = false
        for (const record of request.messages) {
          const message = decodeOrReject(record)
          // Reject only the vote requests of a removed member. Its other messages are accepted, because a leader that
          // has removed itself remains the leader until another member takes over.
          if (isSenderRemoved && (message.type === 'vote' || message.type === 'pre-vote')) isRejected = true
          else this.#deps.node().step(message)
        }
        return { isRemoved: isRejected }
      }),
      unary(memberMethods.snapshot, (request): MemberResponse => {
        if (this.#validateAndCheckRemoved(request)) return { isRemoved: true }
        const entries = this.#incoming.addChunk(request)
        if (entries !== undefined) this.#deps.node().step(decodeOrReject(request.message!), entries)
        return { isRemoved: false }
      }),
    ]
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
    const info = this.#getMemberInfo(to)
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
    return { cluster: clusterId, from: this.#deps.self, to }
  }

  get #clusterId(): string | undefined {
    return new PersistedValues(this.#deps.store).text(metadataKeys.clusterId)
  }

  #getMemberInfo(id: MemberId): MemberInfo | undefined {
    return this.#recentSenders.get(id) ?? this.#deps.findMember(id)
  }

  /**
   * Validates a request's sender and receiver. Returns true if the sender was removed from the group.
   * @throws RpcStatusError
   */
  #validateAndCheckRemoved({ cluster, from, to }: MemberRequestHeader): boolean {
    const { self, store } = this.#deps
    const ownClusterId = this.#clusterId
    const violation = isMemberInfo(from)
    if (violation !== undefined)
      throw new RpcStatusError(rpcStatus.invalidArgument, `from${violation.path} ${violation.reason}`)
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
    if (store.get(groupKeys.removed(from.id)) !== undefined) return true
    this.#recentSenders.delete(from.id)
    this.#recentSenders.set(from.id, from)
    const [oldest] = this.#recentSenders.keys()
    if (this.#recentSenders.size > maxRecentSenders) this.#recentSenders.delete(oldest!)
    return false
  }
}

/** @throws RpcStatusError */
function decodeOrReject(record: Uint8Array): Message {
  try {
    return decodeMessage(record)
  } catch (cause) {
    if (!(cause instanceof RaftCodecError)) throw cause
    throw new RpcStatusError(rpcStatus.invalidArgument, cause.message, { cause })
  }
}
