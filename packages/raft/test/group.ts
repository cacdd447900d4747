import { seededRandom } from '@stratakv/core'
import {
  type ConfChangeCodec,
  type Entry,
  MemoryRaftStorage,
  type Message,
  type RaftOptions,
  SyncNode,
} from '@stratakv/raft'
import { newMessage } from '../src/message.ts'

const noBytes = new Uint8Array(0)
const noConfChanges: ConfChangeCodec = {
  encode: () => noBytes,
  decode: () => ({ transition: 'auto', changes: [], context: noBytes }),
}

export const electionTicks = 10
export const text = (word: string) => new TextEncoder().encode(word)

/** A message whose other fields are empty. In an append or a vote, `index` and `logTerm` name the sender's preceding entry. */
export function messageOf(
  type: Message['type'],
  fields: Pick<Message, 'from' | 'to' | 'term'> & Partial<Message>,
): Message {
  return newMessage(type, fields.to, fields.from, fields.term, fields)
}

interface Member {
  readonly node: SyncNode
  readonly storage: MemoryRaftStorage
  readonly applied: string[]
}

/**
 * Nodes 1 to `size`, by default as in the Raft paper, and their network. Each starts with entry 1 of term 1. Everything
 * that a node writes is durable immediately.
 */
export class Group {
  readonly members = new Map<number, Member>()
  readonly sent: Message[] = []
  /** Messages from and to these nodes are lost. */
  readonly isolated = new Set<number>()
  /** Messages to these nodes wait in `held` until the test delivers them. */
  readonly slow = new Set<number>()
  readonly held: Message[] = []
  readonly #options: Partial<RaftOptions>

  constructor(size: number, options: Partial<RaftOptions> = {}) {
    this.#options = options
    const voters = Array.from({ length: size }, (_, at) => at + 1)
    const confState = { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
    for (const id of voters) {
      const storage = new MemoryRaftStorage({ index: 1, term: 1, confState, data: noBytes })
      this.members.set(id, { storage, node: this.#open(id, storage), applied: [] })
    }
  }

  #open(id: number, storage: MemoryRaftStorage): SyncNode {
    return new SyncNode(
      { storage, confChangeCodec: noConfChanges, random: seededRandom(id) },
      {
        id,
        electionTicks,
        heartbeatTicks: 1,
        preVote: false,
        checkQuorum: false,
        stepDownOnRemoval: false,
        ...this.#options,
      },
    )
  }

  /** Starts the node again with what it had stored. */
  restart(id: number): void {
    const member = this.members.get(id)!
    this.members.set(id, { ...member, node: this.#open(id, member.storage) })
  }

  node(id: number): SyncNode {
    return this.members.get(id)!.node
  }

  /** Delivers messages until no node has anything left to do. */
  run(): void {
    for (let madeProgress = true; madeProgress;) {
      madeProgress = false
      for (const [id, { node, storage, applied }] of this.members) {
        while (node.hasReady) {
          madeProgress = true
          const ready = node.ready()
          if (ready.hardState !== undefined) storage.setHardState(ready.hardState)
          storage.append(ready.entries)
          for (const { data } of ready.committedEntries)
            if (data.length > 0) applied.push(new TextDecoder().decode(data))
          for (const message of ready.messages) {
            this.sent.push(message)
            if (this.slow.has(message.to)) this.held.push(message)
            else if (!this.isolated.has(id) && !this.isolated.has(message.to))
              this.members.get(message.to)!.node.step(message)
          }
          node.advance()
        }
      }
    }
  }

  /** Ticks only this node, and delivers all messages after each tick. */
  tick(id: number, { times = 1 } = {}): void {
    for (let tick = 0; tick < times; tick++) {
      this.node(id).tick()
      this.run()
    }
  }

  /** Makes the node campaign, and delivers all messages. It need not win. */
  elect(id: number): void {
    this.node(id).campaign()
    this.run()
  }

  log(id: number): readonly Entry[] {
    const { storage } = this.members.get(id)!
    return storage.entries(storage.firstIndex(), storage.lastIndex() + 1, Number.POSITIVE_INFINITY)
  }
}
