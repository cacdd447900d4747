import { isPromise, type Rpc } from '@stratakv/core'
import type { Message } from '@stratakv/raft'
import { encodeMessage } from '@stratakv/raft/wire'
import { addressOfMember, type MemberId, type MemberInfo } from './member-info.ts'
import { type MemberRequestHeader, type MemberResponse, memberMethods } from './member-methods.ts'

export interface MemberRaftClientDeps {
  readonly rpc: Rpc
  /** Returns the header for a request to a member. If it returns `undefined`, the messages are dropped. */
  readonly createHeader: (id: MemberId) => MemberRequestHeader | undefined
  readonly getMemberInfo: (id: MemberId) => MemberInfo | undefined
  /** Starts timing a request to a member, and returns the function to call when it has responded. */
  readonly timeRequest: (id: MemberId) => () => void
  /** Called when messages to a member may have been lost. */
  readonly onUnreachable: (id: MemberId) => void
  /** Called when another member reports that this one was removed or replaced, or is a copy. */
  readonly onRejected: (response: MemberResponse) => void
}

export interface MemberRaftClientOptions {
  /** Timeout per request. Raft retransmits lost messages. */
  readonly timeoutMs: number
}

/**
 * Maximum requests in flight per member. Several are allowed so that an unacknowledged request does not block later
 * heartbeats.
 */
const maxInflightBatches = 8
/** Maximum queued messages per member. Further messages are dropped; Raft retransmits them. */
const maxQueuedMessages = 1024

interface SendQueue {
  messages: Message[]
  inflightCount: number
}

/** Sends Raft messages to the other members. Each flush batches the queued messages for a member into one request. */
export class MemberRaftClient {
  readonly #deps: MemberRaftClientDeps
  readonly #options: MemberRaftClientOptions
  readonly #queues = new Map<MemberId, SendQueue>()
  #isClosed = false

  constructor(deps: MemberRaftClientDeps, options: MemberRaftClientOptions) {
    this.#deps = deps
    this.#options = options
  }

  send(message: Message): void {
    if (this.#isClosed) return
    let queue = this.#queues.get(message.to)
    if (queue === undefined) {
      queue = { messages: [], inflightCount: 0 }
      this.#queues.set(message.to, queue)
    }
    if (queue.messages.length < maxQueuedMessages) queue.messages.push(message)
  }

  /** Sends the messages queued since the last flush. */
  flush(): void {
    for (const [id, queue] of this.#queues) this.#flush(id, queue)
  }

  /** Stops sending. Late responses are ignored. */
  close(): void {
    this.#isClosed = true
    this.#queues.clear()
  }

  #flush(id: MemberId, queue: SendQueue): void {
    if (this.#isClosed || queue.messages.length === 0 || queue.inflightCount >= maxInflightBatches) return
    const messages = queue.messages
    queue.messages = []
    const info = this.#deps.getMemberInfo(id)
    const header = this.#deps.createHeader(id)
    // The target member has just been removed, or is not known to this member yet.
    if (info === undefined || header === undefined) return
    queue.inflightCount++
    void this.#sendBatch(id, addressOfMember(info), { ...header, messages: messages.map(encodeMessage) }).finally(
      () => {
        queue.inflightCount--
        this.#flush(id, queue)
      },
    )
  }

  async #sendBatch(
    id: MemberId,
    address: string,
    request: MemberRequestHeader & { readonly messages: readonly Uint8Array[] },
  ) {
    const { rpc, timeRequest, onUnreachable, onRejected } = this.#deps
    const onResponse = timeRequest(id)
    try {
      // The reconnect backoff is skipped, because it would delay the election after a member has restarted.
      const options = { timeoutMs: this.#options.timeoutMs, skipBackoff: true }
      const call = rpc.unary(address, memberMethods.step, request, options)
      const response: MemberResponse = isPromise(call) ? await call : call
      onResponse()
      if ((response.isRemoved || response.isReplaced || response.activeAt !== undefined) && !this.#isClosed)
        onRejected(response)
    } catch {
      // Any process may be listening at that address, so even a malformed response is treated as an unreachable member
      // rather than as a bug. Raft retransmits lost messages as needed.
      if (!this.#isClosed) onUnreachable(id)
    }
  }
}
