import { type MethodBinding, type Rpc, RpcStatusError, rpcStatus, unary } from '@stratakv/core'
import type { Message, Snapshot } from '@stratakv/raft'
import { decodeMessage, RaftRecordError } from '@stratakv/raft/wire'
import type { MetadataStore } from '../metadata-store.ts'
import { metadataKeys, PersistedValues } from '../persisted-values.ts'
import { groupKeys } from './group-records.ts'
import { isMemberStore, progressOf } from './member-directory.ts'
import { addressOfMember, isMemberInfo, type MemberId, type MemberInfo } from './member-info.ts'
import { MemberLinks } from './member-links.ts'
import { memberMethods, type PacketHeader, type PacketResponse } from './member-methods.ts'
import type { MemberNode } from './member-node.ts'
import { IncomingSnapshots, type MetadataEntries, sendSnapshot } from './snapshot-transfer.ts'

export interface MemberTransportDeps {
  readonly rpc: Rpc
  readonly self: MemberInfo
  readonly store: MetadataStore
  readonly node: () => MemberNode
  /** Looks up a member in the metadata. */
  readonly memberOf: (id: MemberId) => MemberInfo | undefined
  /** Called when another member reports that this one was removed. */
  readonly onRemoved: () => void
}

export interface MemberTransportOptions {
  /** Timeout per packet. */
  readonly timeoutMs: number
}

const maxRecentSenders = 16

/** The Raft transport between PD members: batched messages, and chunked snapshots. */
export class MemberTransport {
  readonly #deps: MemberTransportDeps
  readonly #options: MemberTransportOptions
  readonly #links: MemberLinks
  readonly #incoming = new IncomingSnapshots()
  /**
   * Member info from recent packet headers. It is newer than the metadata: a member may have restarted at another
   * address, and a new member receives messages from its leader before it has any metadata.
   */
  readonly #recentSenders = new Map<MemberId, MemberInfo>()
  /** The latest snapshot, kept until all transfers have finished. */
  #captured: { readonly index: number; readonly entries: MetadataEntries } | undefined
  #transferCount = 0
  #runningCount = 0
  #isClosed = false

  constructor(deps: MemberTransportDeps, options: MemberTransportOptions) {
    this.#deps = deps
    this.#options = options
    this.#links = new MemberLinks(
      {
        rpc: deps.rpc,
        headerTo: (id) => this.#headerTo(id),
        infoOf: (id) => this.#infoOf(id),
        onUnreachable: (id) => deps.node().unreachable(id),
        onRemoved: deps.onRemoved,
      },
      options,
    )
  }

  /** The RPC handlers to serve on the member's address. */
  get methods(): MethodBinding[] {
    return [
      unary(memberMethods.step, (packet) => {
        const isFromRemoved = this.#isFromRemoved(packet)
        let isRejected = false
        for (const record of packet.messages) {
          const message = decodeOrReject(record)
          // A leader that has removed itself stays the leader until another takes over, but a removed member may not
          // campaign.
          if (isFromRemoved && (message.type === 'vote' || message.type === 'pre-vote')) isRejected = true
          else this.#deps.node().step(message)
        }
        return { isRemoved: isRejected }
      }),
      unary(memberMethods.snapshot, (packet): PacketResponse => {
        if (this.#isFromRemoved(packet)) return { isRemoved: true }
        const entries = this.#incoming.addPart(packet)
        if (entries !== undefined) this.#deps.node().step(decodeOrReject(packet.message!), entries)
        return { isRemoved: false }
      }),
    ]
  }

  /** Takes a snapshot of the current metadata. Its entries are kept until they are sent. */
  capture(): Snapshot {
    const { store } = this.#deps
    const { index, term, confState } = progressOf(store)
    if (this.#captured?.index !== index) this.#captured = { index, entries: store.copy() }
    return { index, term, confState, data: new Uint8Array(0) }
  }

  send(message: Message): void {
    if (message.type !== 'snapshot') this.#links.send(message)
    else void this.#sendSnapshot(message)
  }

  flush(): void {
    this.#links.flush()
  }

  close(): void {
    this.#isClosed = true
    this.#links.close()
  }

  /** Never rejects: the outcome is reported to Raft, which retries. */
  async #sendSnapshot(message: Message): Promise<void> {
    const { rpc, node } = this.#deps
    const { to } = message
    const captured = this.#captured
    const info = this.#infoOf(to)
    const header = this.#headerTo(to)
    this.#runningCount++
    let succeeded = false
    try {
      if (captured?.index === message.snapshot?.index && info !== undefined && header !== undefined) {
        const target = { address: addressOfMember(info), header, transfer: ++this.#transferCount }
        await sendSnapshot(rpc, target, captured!.entries, message, this.#options)
        succeeded = true
      }
    } catch {
      // The receiver is unreachable, is busy with another snapshot, or no longer needs this snapshot.
    }
    if (--this.#runningCount === 0) this.#captured = undefined
    if (!this.#isClosed) node().snapshotSent(to, succeeded)
  }

  #headerTo(to: MemberId): PacketHeader | undefined {
    // A new member responds to its leader before it knows the cluster id.
    const cluster = this.#cluster ?? ''
    return { cluster, from: this.#deps.self, to }
  }

  get #cluster(): string | undefined {
    return new PersistedValues(this.#deps.store).text(metadataKeys.clusterId)
  }

  #infoOf(id: MemberId): MemberInfo | undefined {
    return this.#recentSenders.get(id) ?? this.#deps.memberOf(id)
  }

  /**
   * Validates a packet's sender and receiver. Returns true if the sender was removed from the group.
   * @throws RpcStatusError
   */
  #isFromRemoved({ cluster, from, to }: PacketHeader): boolean {
    const { self, store } = this.#deps
    const own = this.#cluster
    const invalid = isMemberInfo(from)
    if (invalid !== undefined)
      throw new RpcStatusError(rpcStatus.invalidArgument, `from${invalid.path} ${invalid.reason}`)
    if (to !== self.id) {
      throw new RpcStatusError(rpcStatus.notFound, `the packet is for member ${to}, but this is member ${self.id}`)
    }
    if (own !== undefined && cluster !== '' && cluster !== own) {
      throw new RpcStatusError(rpcStatus.failedPrecondition, `mismatch cluster id, need ${own} but got ${cluster}`)
    }
    // Reject the packet if this directory is an old standalone copy of a member's directory: it has the member's ids,
    // but not its votes or its log.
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
    if (!(cause instanceof RaftRecordError)) throw cause
    throw new RpcStatusError(rpcStatus.invalidArgument, cause.message, { cause })
  }
}
