import { isPromise, type Rpc } from '@stratakv/core'
import type { Message } from '@stratakv/raft'
import { encodeMessage } from '@stratakv/raft/wire'
import { addressOfMember, type MemberId, type MemberInfo } from './member-info.ts'
import { memberMethods, type PacketHeader, type PacketResponse } from './member-methods.ts'

export interface MemberLinksDeps {
  readonly rpc: Rpc
  /** The header for a packet to a member; `undefined` while this member has no cluster. */
  readonly headerTo: (id: MemberId) => PacketHeader | undefined
  readonly infoOf: (id: MemberId) => MemberInfo | undefined
  /** Called when messages to a member may have been lost. */
  readonly onUnreachable: (id: MemberId) => void
  /** Called when another member reports that this one was removed. */
  readonly onRemoved: () => void
}

export interface MemberLinksOptions {
  /** Timeout per packet. Raft retransmits lost messages. */
  readonly timeoutMs: number
}

/**
 * Maximum packets in flight per member. Several are allowed so that an unacknowledged packet does not block subsequent
 * heartbeats.
 */
const maxInflightPackets = 8
/** Maximum queued messages per member. Further messages are dropped; Raft retransmits them. */
const maxQueuedMessages = 1024

interface Link {
  waiting: Message[]
  inflightCount: number
}

/** Sends Raft messages to the other members. Each flush batches the queued messages for a member into one packet. */
export class MemberLinks {
  readonly #deps: MemberLinksDeps
  readonly #options: MemberLinksOptions
  readonly #links = new Map<MemberId, Link>()
  #isClosed = false

  constructor(deps: MemberLinksDeps, options: MemberLinksOptions) {
    this.#deps = deps
    this.#options = options
  }

  send(message: Message): void {
    if (this.#isClosed) return
    let link = this.#links.get(message.to)
    if (link === undefined) {
      link = { waiting: [], inflightCount: 0 }
      this.#links.set(message.to, link)
    }
    if (link.waiting.length < maxQueuedMessages) link.waiting.push(message)
  }

  /** Sends the messages queued since the last flush. */
  flush(): void {
    for (const [id, link] of this.#links) this.#flush(id, link)
  }

  /** Stops sending. Late responses are ignored. */
  close(): void {
    this.#isClosed = true
    this.#links.clear()
  }

  #flush(id: MemberId, link: Link): void {
    if (this.#isClosed || link.waiting.length === 0 || link.inflightCount >= maxInflightPackets) return
    const messages = link.waiting
    link.waiting = []
    const info = this.#deps.infoOf(id)
    const header = this.#deps.headerTo(id)
    // The target member has just been removed, or is not known to this member yet.
    if (info === undefined || header === undefined) return
    link.inflightCount++
    void this.#post(id, addressOfMember(info), { ...header, messages: messages.map(encodeMessage) }).finally(() => {
      link.inflightCount--
      this.#flush(id, link)
    })
  }

  async #post(id: MemberId, address: string, packet: PacketHeader & { readonly messages: readonly Uint8Array[] }) {
    const { rpc, onUnreachable, onRemoved } = this.#deps
    try {
      const call = rpc.unary(address, memberMethods.step, packet, { timeoutMs: this.#options.timeoutMs })
      const response: PacketResponse = isPromise(call) ? await call : call
      if (response.isRemoved && !this.#isClosed) onRemoved()
    } catch {
      // Any process may be listening at that address, so a malformed response is not a bug here. Raft retransmits lost
      // messages as needed.
      if (!this.#isClosed) onUnreachable(id)
    }
  }
}
