import { type LogIndex, type Random, randomBelow, type Term } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import {
  AsyncReadyNode,
  AsyncStorageNode,
  appendThread,
  applyThread,
  type Entry,
  type Message,
  type NodeId,
  type NumberedReady,
  type RaftDeps,
  RaftError,
  type RaftOptions,
  type RawNode,
  type Ready,
  SyncNode,
} from '@stratakv/raft'
import { jsonConfChanges } from '../json-conf-changes.ts'
import { Disk, type Image, lastIndexOf, type MachineState, machineOf, termAt, type Write, written } from './disk.ts'
import type { InvariantChecker, NodeView } from './invariant-checker.ts'

/** Which node the host embeds. `sync`: {@link SyncNode}. `messages`: {@link AsyncStorageNode}. `numbers`: {@link AsyncReadyNode}. */
export type NodeKind = 'sync' | 'messages' | 'numbers'

export interface HostDeps {
  readonly kind: NodeKind
  readonly random: Random
  readonly checker: InvariantChecker
  readonly options: RaftOptions
  /** Sends a message to another node. */
  readonly post: (message: Message) => void
  readonly onRead: (context: Uint8Array, index: LogIndex) => void
}

/** A node with its disk and state machine, and the work that the node has requested. */
export class Host {
  readonly id: NodeId
  readonly disk: Disk
  readonly #deps: HostDeps
  #driver: Driver
  /** The log as it will be when all pending writes are done. */
  #log: Pick<Image, 'base' | 'entries'>
  machine: MachineState
  isUp = true

  constructor(deps: HostDeps, image: Image) {
    this.#deps = deps
    this.id = deps.options.id
    this.disk = new Disk(image, deps.random)
    this.#log = image
    this.machine = image.machine
    this.#driver = this.#start()
  }

  get node(): RawNode {
    return this.#driver.node
  }

  get view(): NodeView {
    return { status: this.node.status, durable: this.disk.durable, log: this.#log }
  }

  /** Calls the node, then lets the checker verify it. */
  do(what: (node: RawNode) => void): void {
    assert(this.isUp, 'a node that is down does nothing')
    what(this.node)
    this.#deps.checker.changed(this.view)
  }

  get hasWork(): boolean {
    return this.isUp && (this.node.hasReady || this.#driver.hasWork)
  }

  /** Does one piece of work, drawn at random: takes a Ready, writes, or applies entries. */
  work(): void {
    const { random, checker } = this.#deps
    if (this.node.hasReady && (!this.#driver.hasWork || randomBelow(random, 2) === 0)) this.#driver.takeReady()
    else if (this.#driver.hasWork) this.#driver.work()
    checker.changed(this.view)
  }

  crash(): void {
    this.isUp = false
    this.disk.crash(this.#driver.pendingWrites)
    this.#deps.checker.crashed(this.id)
  }

  restart(): void {
    assert(!this.isUp, 'only a node that is down is restarted')
    this.isUp = true
    this.#log = this.disk.image
    this.machine = this.disk.image.machine
    this.#driver = this.#start()
    this.#deps.checker.changed(this.view)
  }

  /** Makes the state machine durable, so that the log can be compacted up to it. */
  store(): void {
    // The disk can be ahead: a received snapshot is durable as soon as the log is.
    if (this.machine.index > this.disk.durable.machine.index) this.disk.storeMachine(this.machine)
  }

  #start(): Driver {
    const { kind, random, options } = this.#deps
    const deps = { storage: this.disk, confChangeCodec: jsonConfChanges, random }
    const { index } = this.machine
    return new drivers[kind](deps, index > 0 ? { ...options, applied: index } : options, this)
  }

  // For drivers.

  get random(): Random {
    return this.#deps.random
  }

  /** Notes the contents of a new Ready and returns the write that it requires. */
  recordReady({ entries, snapshot, hardState, readStates }: Ready): Write {
    const { checker, onRead } = this.#deps
    if (entries.length > 0) {
      const { index } = entries[0]!
      // The entry before the first new one may be the last of the snapshot. Otherwise it is in the log.
      const before = snapshot?.index === index - 1 ? snapshot.term : this.#termBefore(index)
      checker.appended(entries, before)
    }
    const write = { entries, snapshot, hardState }
    const { base, entries: log } = this.#log
    this.#log = written(
      { ...this.disk.image, machine: { ...this.machine, index: base.index }, base, entries: log },
      write,
    )
    if (hardState !== undefined) checker.checkCommit(this.view, hardState.commit)
    for (const { index, context } of readStates) onRead(context, index)
    return write
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) {
      this.#deps.checker.sent(message, this.disk.durable)
      this.#deps.post(message)
    }
  }

  /** The write is durable. If it has a snapshot, the state machine becomes that snapshot. */
  installed(write: Write): void {
    const { snapshot } = write
    if (snapshot === undefined) return
    assert(snapshot.index > this.machine.index, 'a snapshot is newer than what it replaces')
    this.machine = machineOf(snapshot)
    this.#deps.checker.applied(this.id, this.machine.index, this.machine.digest)
  }

  /** Applies committed entries, which must be durable here. Entries that a snapshot has brought in the meantime are skipped. */
  apply(entries: readonly Entry[]): void {
    for (const { index, term, type, data } of entries) {
      if (index <= this.machine.index) continue
      assert(index === this.machine.index + 1, `node ${this.id}: applies ${index} after ${this.machine.index}`)
      assert(termAt(this.disk.durable, index) === term, `node ${this.id}: applies ${index}, which is not durable`)
      let { confState } = this.machine
      if (type !== 'normal') {
        try {
          confState = this.node.applyConfChange(jsonConfChanges.decode(type, data))
        } catch (error) {
          // The change is no longer possible. All nodes reject it in the same way.
          if (!(error instanceof RaftError && error.code === 'RAFT_MEMBERSHIP')) throw error
        }
      }
      this.machine = { index, term, confState, digest: digestOf(this.machine.digest, data) }
      this.#deps.checker.applied(this.id, index, this.machine.digest)
      this.#deps.checker.changed(this.view)
    }
  }

  #termBefore(index: LogIndex): Term {
    const before = termAt(this.#log, index - 1)
    assert(before !== undefined, `node ${this.id}: gap before ${index}, the log ends at ${lastIndexOf(this.#log)}`)
    return before
  }
}

function digestOf(before: number, data: Uint8Array): number {
  let digest = before
  for (const byte of data) digest = (Math.imul(digest, 31) + byte + 1) >>> 0
  return (Math.imul(digest, 31) + 7) >>> 0
}

/** Does the work of a host, in the way that one kind of node requires. */
interface Driver {
  readonly node: RawNode
  readonly hasWork: boolean
  /** Writes that the node has requested and that have not reached the disk. */
  readonly pendingWrites: readonly Write[]
  takeReady(): void
  work(): void
}

class SyncDriver implements Driver {
  readonly node: SyncNode
  readonly hasWork = false
  readonly pendingWrites: readonly Write[] = []
  readonly #host: Host

  constructor(deps: RaftDeps, options: RaftOptions, host: Host) {
    this.node = new SyncNode(deps, options)
    this.#host = host
  }

  takeReady(): void {
    const host = this.#host
    let ready: Ready
    try {
      ready = this.node.ready()
    } catch (error) {
      if (!(error instanceof RaftError && error.code === 'RAFT_STORAGE_MISMATCH')) throw error
      host.store()
      return
    }
    const write = host.recordReady(ready)
    host.disk.write(write)
    if (ready.mustSync || ready.snapshot !== undefined) host.disk.sync()
    host.installed(write)
    host.send(ready.messages)
    host.apply(ready.committedEntries)
    this.node.advance()
  }

  work(): void {}
}

class MessagesDriver implements Driver {
  readonly node: AsyncStorageNode
  readonly #host: Host
  readonly #appends: Message[] = []
  readonly #applies: Message[] = []

  constructor(deps: RaftDeps, options: RaftOptions, host: Host) {
    this.node = new AsyncStorageNode(deps, options)
    this.#host = host
  }

  get hasWork(): boolean {
    return this.#appends.length + this.#applies.length > 0
  }

  get pendingWrites(): readonly Write[] {
    return this.#appends.map(writeOf)
  }

  takeReady(): void {
    const ready = this.node.ready()
    this.#host.recordReady(ready)
    for (const message of ready.messages) {
      if (message.to === appendThread) this.#appends.push(message)
      else if (message.to === applyThread) this.#applies.push(message)
      else this.#host.send([message])
    }
  }

  work(): void {
    const isAppend = this.#applies.length === 0 || (this.#appends.length > 0 && randomBelow(this.#host.random, 2) === 0)
    if (isAppend) {
      const work = this.#appends.shift()!
      const write = writeOf(work)
      this.#host.disk.write(write)
      if (work.responses.length > 0) this.#host.disk.sync()
      this.#host.installed(write)
      this.#respond(work)
    } else {
      const work = this.#applies.shift()!
      this.#host.apply(work.entries)
      this.#respond(work)
    }
  }

  #respond({ responses }: Message): void {
    for (const response of responses) {
      if (response.to === this.#host.id) this.#stepOwn(response)
      else this.#host.send([response])
    }
  }

  #stepOwn(response: Message): void {
    try {
      this.node.step(response)
    } catch (error) {
      // The sender has left the group in the meantime.
      if (!(error instanceof RaftError && error.code === 'RAFT_PEER_NOT_FOUND')) throw error
    }
  }
}

function writeOf({ term, vote, commit, entries, snapshot }: Message): Write {
  return { hardState: term > 0 ? { term, vote, commit } : undefined, entries, snapshot }
}

class NumbersDriver implements Driver {
  readonly node: AsyncReadyNode
  readonly #host: Host
  readonly #writes: { readonly ready: NumberedReady; readonly write: Write }[] = []
  readonly #applies: Entry[] = []

  constructor(deps: RaftDeps, options: RaftOptions, host: Host) {
    this.node = new AsyncReadyNode(deps, options)
    this.#host = host
  }

  get hasWork(): boolean {
    return this.#writes.length + this.#applies.length > 0
  }

  get pendingWrites(): readonly Write[] {
    return this.#writes.map(({ write }) => write)
  }

  takeReady(): void {
    const ready = this.node.ready()
    this.#writes.push({ ready, write: this.#host.recordReady(ready) })
    this.#host.send(ready.messages)
    this.#applies.push(...ready.committedEntries)
  }

  work(): void {
    const isWrite = this.#applies.length === 0 || (this.#writes.length > 0 && randomBelow(this.#host.random, 2) === 0)
    if (isWrite) this.#persist(1 + randomBelow(this.#host.random, this.#writes.length))
    else {
      // Applies any number of entries, not only whole Readies.
      const entries = this.#applies.splice(0, 1 + randomBelow(this.#host.random, this.#applies.length))
      this.#host.apply(entries)
      this.node.appliedTo(entries.at(-1)!.index)
    }
  }

  #persist(count: number): void {
    const host = this.#host
    const done = this.#writes.splice(0, count)
    for (const { write } of done) host.disk.write(write)
    host.disk.sync()
    for (const { ready, write } of done) {
      host.installed(write)
      host.send(ready.persistedMessages)
    }
    this.node.persisted(done.at(-1)!.ready.number)
  }
}

const drivers = { sync: SyncDriver, messages: MessagesDriver, numbers: NumbersDriver } as const
