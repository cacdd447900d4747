import { type LogIndex, type Random, randomBelow } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import {
  type ConfChangeSingle,
  type ConfChangeTransition,
  type ConfState,
  type NodeId,
  RaftError,
  type RaftOptions,
  type RawNode,
} from '@stratakv/raft'
import { isJoint, isVoter } from '../../src/quorum/joint.ts'
import { changeData } from '../json-conf-changes.ts'
import type { Image, MachineState } from './disk.ts'
import { Host, type NodeKind } from './host.ts'
import { InvariantChecker } from './invariant-checker.ts'
import { Network } from './network.ts'

/** The group begins after a snapshot, like a region that was split from another. */
const firstIndex = 5

/** A group of one kind of node. Everything that happens to it is drawn from one seed. */
export class Simulation {
  readonly #random: Random
  readonly #network: Network
  readonly #checker: InvariantChecker
  readonly #hosts = new Map<NodeId, Host>()
  readonly #kind: NodeKind
  readonly #options: Omit<RaftOptions, 'id'>
  readonly #reads = new Map<string, LogIndex>()
  #proposalCount = 0
  readCount = 0

  constructor(kind: NodeKind, random: Random) {
    this.#random = random
    this.#kind = kind
    this.#network = new Network(random)
    this.#checker = new InvariantChecker(() => [...this.#hosts.values()].map(({ view }) => view))
    this.#options = randomOptions(random)
    const voterCount = 1 + randomBelow(random, 5)
    const voters = Array.from({ length: voterCount }, (_, at) => at + 1)
    const confState = { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
    const machine = { index: firstIndex, term: 1, confState, digest: 1 }
    this.#checker.initialize(firstIndex, 1, 1)
    for (const id of voters) this.#add(id, machine)
  }

  get maxApplied(): LogIndex {
    return this.#checker.maxApplied
  }

  /** Performs one random action. */
  step(): void {
    const host = this.#randomHost()
    if (this.#oneIn(3)) {
      this.#deliver()
      return
    }
    if (host.hasWork && this.#oneIn(2)) {
      host.work()
      return
    }
    const what = randomBelow(this.#random, 100)
    if (what < 50) {
      if (host.isUp) host.do((node) => node.tick())
    } else if (what < 72) this.#propose(host)
    else if (what < 76) this.#changeMembers(host)
    else if (what < 82) this.#read(host)
    else if (what < 87) this.#store(host)
    else if (what < 90) this.#crash(host)
    else if (what < 94) {
      if (!host.isUp) host.restart()
    } else if (what < 96) this.#disturbLeadership(host)
    else if (what < 97) this.#network.cut(new Set([...this.#hosts.keys()].filter(() => this.#oneIn(2))))
    else if (what < 99) this.#network.heal()
    else this.#network.faultPercent = this.#oneIn(2) ? 0 : randomBelow(this.#random, 40)
  }

  /** Stops all faults. The group must then elect a leader and apply a proposal on all members. */
  settle(): void {
    this.#network.heal()
    this.#network.faultPercent = 0
    for (const host of this.#hosts.values()) if (!host.isUp) host.restart()
    let wanted = 0
    for (let round = 0; round < 400; round++) {
      const members = this.#members()
      for (const host of members) {
        // A node ignores a snapshot whose members do not include it, so snapshots have to be recent.
        host.store()
        host.do((node) => node.tick())
      }
      this.#drain()
      const leader = members.find(({ node }) => node.role === 'leader' && node.status.transferee === 0)
      if (leader === undefined) {
        if (round > 200 && this.#isOrphaned()) return
        continue
      }
      const { membership, applied, term } = leader.node.status
      if (isJoint(membership.voters)) {
        this.#try(leader, (node) => node.proposeConfChange('conf-change-v2', changeData('auto')))
        continue
      }
      if (wanted === 0 && members.every(({ machine }) => machine.index === applied && machine.term === term)) {
        const next = leader.node.lastIndex + 1
        this.#propose(leader)
        if (leader.node.lastIndex >= next) wanted = next
      } else if (wanted > 0 && members.every(({ machine }) => machine.index >= wanted)) return
    }
    const statuses = [...this.#hosts.values()].map(({ node }) =>
      JSON.stringify({ ...node.status, membership: undefined }),
    )
    throw new Error(`the group did not converge:\n${statuses.join('\n')}`)
  }

  /**
   * The members according to the node that has applied most. Removed nodes may never learn of their removal and would
   * campaign forever.
   */
  #members(): Host[] {
    const furthest = [...this.#hosts.values()].reduce((left, right) =>
      right.machine.index > left.machine.index ? right : left,
    )
    const { voters, learners, votersOutgoing } = furthest.machine.confState
    const ids = new Set([...voters, ...learners, ...votersOutgoing])
    for (const id of ids) if (!this.#hosts.has(id)) this.#add(id, undefined)
    return [...ids].map((id) => this.#hosts.get(id)!)
  }

  /**
   * True when the group cannot elect a leader any more: the node with the longest log has applied its own removal, so
   * it may not lead, and the voter that is needed has not learned that the removal is committed, so it asks that node
   * for a vote and is rejected. This can happen when a group of two becomes a group of one, because a membership change
   * takes effect when it is applied.
   */
  #isOrphaned(): boolean {
    const logs = [...this.#hosts.values()].map((host) => {
      const last = host.node.lastIndex
      return { host, last, term: host.disk.term(last) }
    })
    const longest = logs.reduce((left, right) =>
      right.term > left.term || (right.term === left.term && right.last > left.last) ? right : left,
    )
    return !isVoter(longest.host.node.status.membership.voters, longest.host.id)
  }

  #drain(): void {
    for (let rounds = 0; rounds < 2000; rounds++) {
      let isIdle = this.#network.count === 0
      if (!isIdle) this.#deliver()
      for (const host of this.#hosts.values()) {
        if (!host.hasWork) continue
        isIdle = false
        host.work()
      }
      if (isIdle) return
    }
  }

  #add(id: NodeId, machine: MachineState | undefined): void {
    const image: Image =
      machine === undefined
        ? {
            hardState: { term: 0, vote: 0, commit: 0 },
            base: { index: 0, term: 0 },
            entries: [],
            machine: emptyMachine,
          }
        : {
            hardState: { term: machine.term, vote: 0, commit: machine.index },
            base: { index: machine.index, term: machine.term },
            entries: [],
            machine,
          }
    const host = new Host(
      {
        kind: this.#kind,
        random: this.#random,
        checker: this.#checker,
        options: { ...this.#options, id },
        post: (message) => this.#network.post(message),
        onRead: (context, index) => this.#checkRead(context, index),
      },
      image,
    )
    this.#hosts.set(id, host)
  }

  #deliver(): void {
    const next = this.#network.next()
    if (next === undefined) return
    const { message, isLost } = next
    const from = this.#hosts.get(message.from)
    if (message.type === 'snapshot' && from?.isUp === true) {
      // Every snapshot is reported, because a leader sends nothing else to the follower until then.
      from.do((node) => node.reportSnapshot(message.to, !isLost))
    } else if (isLost && from?.isUp === true && this.#oneIn(8)) from.do((node) => node.reportUnreachable(message.to))
    if (isLost) return
    // A new member starts empty when its first message arrives.
    if (!this.#hosts.has(message.to)) this.#add(message.to, undefined)
    const to = this.#hosts.get(message.to)!
    if (to.isUp) this.#try(to, (node) => node.step(message))
  }

  #propose(host: Host): void {
    const size = this.#oneIn(10) ? 200 : randomBelow(this.#random, 20)
    const data = new TextEncoder().encode(`${++this.#proposalCount}:${'x'.repeat(size)}`)
    this.#try(host, (node) => {
      if (this.#oneIn(2)) node.propose(data)
      else node.proposeAll([data, data.subarray(0, -1), data])
    })
  }

  #changeMembers(host: Host): void {
    const id = (): NodeId => 1 + randomBelow(this.#random, 6)
    const types = ['add-node', 'add-node', 'add-learner-node', 'remove-node'] as const
    const single = (): ConfChangeSingle => ({ type: types[randomBelow(this.#random, types.length)]!, nodeId: id() })
    const what = randomBelow(this.#random, 4)
    if (what === 0) {
      this.#try(host, (node) => node.proposeConfChange('conf-change', changeData('auto', single())))
      return
    }
    const transitions: readonly ConfChangeTransition[] = ['auto', 'implicit', 'explicit']
    const transition = transitions[randomBelow(this.#random, 3)]!
    const changes = what === 1 ? [] : Array.from({ length: 1 + randomBelow(this.#random, 3) }, single)
    const data = changeData(what === 1 ? 'auto' : transition, ...changes)
    this.#try(host, (node) => node.proposeConfChange('conf-change-v2', data))
  }

  #read(host: Host): void {
    const key = `read ${++this.readCount}`
    this.#reads.set(key, this.#checker.maxApplied)
    this.#try(host, (node) => node.readIndex(new TextEncoder().encode(key)))
  }

  #checkRead(context: Uint8Array, index: LogIndex): void {
    const key = new TextDecoder().decode(context)
    const before = this.#reads.get(key)
    assert(before !== undefined, `unexpected read state for ${key}`)
    assert(index >= before, `${key}: read index is ${index}, but ${before} was applied before the request`)
  }

  #store(host: Host): void {
    if (!host.isUp) return
    host.store()
    if (this.#oneIn(2)) return
    const { base, machine } = host.disk.durable
    const count = machine.index - base.index
    if (count > 0) host.disk.compact(base.index + 1 + randomBelow(this.#random, count))
  }

  #crash(host: Host): void {
    if (host.isUp) host.crash()
  }

  #disturbLeadership(host: Host): void {
    const to = 1 + randomBelow(this.#random, 6)
    const what = randomBelow(this.#random, 4)
    this.#try(host, (node) => {
      if (what < 2) node.transferLeader(to)
      else if (what === 2) node.campaign()
      else node.forgetLeader()
    })
  }

  #try(host: Host, what: (node: RawNode) => void): void {
    if (!host.isUp) return
    try {
      host.do(what)
    } catch (error) {
      if (
        !(
          (error instanceof RaftError && error.code === 'RAFT_PROPOSAL_DROPPED') ||
          (error instanceof RaftError && error.code === 'RAFT_PEER_NOT_FOUND')
        )
      )
        throw error
    }
  }

  #randomHost(): Host {
    const hosts = [...this.#hosts.values()]
    return hosts[randomBelow(this.#random, hosts.length)]!
  }

  /** True once in `of` calls, on average. */
  #oneIn(of: number): boolean {
    return randomBelow(this.#random, of) === 0
  }
}

const noMembers: ConfState = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
const emptyMachine: MachineState = { index: 0, term: 0, confState: noMembers, digest: 0 }

function randomOptions(random: Random): Omit<RaftOptions, 'id'> {
  const flag = (): boolean => randomBelow(random, 2) === 0
  const heartbeatTicks = 1 + randomBelow(random, 2)
  const limits = [0, 60, 300] as const
  const preVote = flag()
  return {
    heartbeatTicks,
    electionTicks: heartbeatTicks + 2 + randomBelow(random, 6),
    checkQuorum: flag(),
    preVote,
    stepDownOnRemoval: flag(),
    reportCommit: flag(),
    ...(flag() ? { maxMessageBytes: limits[randomBelow(random, 3)]! } : {}),
    ...(flag() ? { maxApplyingBytes: 1 + randomBelow(random, 200) } : {}),
    ...(flag() ? { maxUncommittedBytes: 1 + randomBelow(random, 300) } : {}),
    ...(flag() ? { maxInflightCount: 1 + randomBelow(random, 4) } : {}),
    ...(flag() ? { maxInflightBytes: 1 + randomBelow(random, 300) } : {}),
    skipBroadcastCommit: flag(),
    avoidSplitVotes: preVote && flag(),
  }
}
