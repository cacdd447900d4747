import { isPromise, type Rpc } from '@stratakv/core'
import type { Message } from '@stratakv/raft'
import { encodeMessage } from '@stratakv/raft/wire'
import { addressOfMember, type MemberId, type MemberInfo } from './member-info.ts'
import { memberMethods, type PacketAnswer, type PacketHeader } from './member-methods.ts'

export interface MemberLinksDeps {
  readonly rpc: Rpc
  /** The header for a packet to a member; `undefined` while this member has no cluster. */
  readonly headerTo: (id: MemberId) => PacketHeader | undefined
  readonly infoOf: (id: MemberId) => MemberInfo | undefined
  /** Messages to this member may be lost. */
  readonly onUnreachable: (id: MemberId) => void
  /** A member says that the group has removed this one. */
  readonly onRemoved: () => void
}

export interface MemberLinksOptions {
  /** A packet that is not answered for so long is given up. Raft repeats what was in it. */
  readonly timeoutMs: number
}

/**
 * Packets to one member that may be under way at once. A packet whose answer does not come must not hold up the next heartbeats.
 */
const maxPacketCount = 8
/** Messages that may wait for a free packet. Further ones are dropped; Raft repeats them. */
const maxWaitingCount = 1024

interface Link {
  waiting: Message[]
  underWayCount: number
}

/** Sends Raft messages to the other members. Those for one member that come in the same turn share a packet. */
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
      link = { waiting: [], underWayCount: 0 }
      this.#links.set(message.to, link)
    }
    if (link.waiting.length < maxWaitingCount) link.waiting.push(message)
  }

  /** Sends what was added since the last call. */
  flush(): void {
    for (const [id, link] of this.#links) this.#flush(id, link)
  }

  /** Ends all traffic. Answers that still come are ignored. */
  close(): void {
    this.#isClosed = true
    this.#links.clear()
  }

  #flush(id: MemberId, link: Link): void {
    if (this.#isClosed || link.waiting.length === 0 || link.underWayCount >= maxPacketCount) return
    const messages = link.waiting
    link.waiting = []
    const info = this.#deps.infoOf(id)
    const header = this.#deps.headerTo(id)
    // The member was removed just now, or this one does not know it yet.
    if (info === undefined || header === undefined) return
    link.underWayCount++
    void this.#post(id, addressOfMember(info), { ...header, messages: messages.map(encodeMessage) }).finally(() => {
      link.underWayCount--
      this.#flush(id, link)
    })
  }

  async #post(id: MemberId, address: string, packet: PacketHeader & { readonly messages: readonly Uint8Array[] }) {
    const { rpc, onUnreachable, onRemoved } = this.#deps
    try {
      const call = rpc.unary(address, memberMethods.step, packet, { timeoutMs: this.#options.timeoutMs })
      const answer: PacketAnswer = isPromise(call) ? await call : call
      if (answer.isRemoved && !this.#isClosed) onRemoved()
    } catch {
      // Any program may be listening at that address, so a malformed response is no bug here. Raft retransmits what matters.
      if (!this.#isClosed) onUnreachable(id)
    }
  }
}
