import {
  ClosedError,
  concatBytes,
  InvalidArgumentError,
  KiB,
  type Random,
  randomBelow,
  seededRandom,
  sleep,
} from '@stratakv/core'
import { createMemoryDisk, createMemoryRaftLog, type MemoryDisk } from '@stratakv/memory'
import { openRaftEngine } from '@stratakv/raft-engine'
import { forSeeds, simulatedClock } from '@stratakv/testkit'
import { InterceptedFileSystem } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import {
  type Replica,
  type ReplicaDeps,
  type ReplicaOptions,
  type StateMachine,
  startReplica,
} from '../src/replica/index.ts'
import { text } from './group.ts'

const voters = [1, 2, 3]
const nextId = (id: number) => (id % voters.length) + 1

/** A list of the applied commands. Each result is the command's position. */
class History implements StateMachine<number> {
  commands: string[] = []
  restoreCount = 0

  apply(command: Uint8Array): number {
    const position = this.commands.push(Buffer.from(command).toString()) - 1
    command.fill(0)
    return position
  }

  snapshot(): Uint8Array {
    return text(JSON.stringify(this.commands))
  }

  restore(data: Uint8Array): void {
    this.commands = JSON.parse(Buffer.from(data).toString())
    this.restoreCount++
  }
}

/** Replicas on Raft Engine and slow disks, with a network that loses, duplicates and reorders messages. */
class Cluster {
  readonly clock = simulatedClock()
  readonly members = new Map<number, { replica: Replica<number>; machine: History; disk: MemoryDisk }>()
  readonly machines: History[] = []
  readonly errors: unknown[] = []
  readonly warnings: Error[] = []
  /** The id of the replica that is cut off. Any other number isolates none. */
  isolated = 0
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
  }

  /** Starts a replica, after a power failure if it is running. */
  async start(id: number, newDisk?: MemoryDisk): Promise<void> {
    const { clock } = this
    const random = this.#random
    const old = this.members.get(id)
    const disk = newDisk ?? old?.disk.cloneAfterPowerFailure(random) ?? createMemoryDisk({ random })
    void old?.replica.close()

    const fileSystem = new InterceptedFileSystem(disk, async ({ operation }, run) => {
      if (operation === 'sync') await sleep(clock, randomBelow(random, 20))
      return run()
    })
    const send = (to: number, message: Uint8Array) => {
      if (this.isolated === id || this.isolated === to) throw new Error('unreachable')
      // One message in twenty is lost, and one is duplicated with a long delay.
      for (let copies = [0, 2][randomBelow(random, 20)] ?? 1; copies > 0; copies--)
        clock.after(randomBelow(random, copies === 2 ? 3000 : 20), () => this.members.get(to)?.replica.receive(message))
    }
    const machine = new History()
    const log = await clock.settle(
      openRaftEngine({ fileSystem, clock }, { directory: '/log', targetFileSize: KiB(8), purgeThreshold: KiB(16) }),
      1000,
    )
    const deps = {
      log,
      machine,
      send,
      clock,
      random,
      onWarning: (warning: Error) => this.warnings.push(warning),
      onError: (error: unknown) => this.errors.push(error),
    }
    const replica = await clock.settle(startReplica(deps, { id, voters, snapshotEntryCount: 5 }), 1000)
    this.members.set(id, { replica, machine, disk })
    this.machines.push(machine)
  }

  read(id: number): Promise<string[]> {
    const { replica, machine } = this.members.get(id)!
    return replica.read(() => [...machine.commands])
  }
}

it('commands and reads are linearizable under power failures and partitions', { tags: 'slow' }, async () => {
  let installedCount = 0
  await forSeeds(40, async (_seed, random) => {
    const cluster = new Cluster(random)
    const anyId = () => 1 + randomBelow(random, 3)
    for (const id of voters) await cluster.start(id)
    const positions = new Map<string, number>()
    const rejected: string[] = []
    const reads: { minLength: number; seen: string[] }[] = []
    // The length of the history that clients have seen. A read that starts later must return at least as much.
    let knownLength = 0

    for (let step = 0; step < 1000; step++) {
      const command = `${step}`
      const minLength = knownLength
      cluster.members
        .get(anyId())!
        .replica.propose(text(command))
        .then(
          (position) => {
            positions.set(command, position)
            knownLength = Math.max(knownLength, position + 1)
          },
          ({ code }) => code === 'RAFT_OUTCOME_UNKNOWN' || rejected.push(command),
        )
      cluster.read(anyId()).then(
        (seen) => {
          reads.push({ minLength, seen })
          knownLength = Math.max(knownLength, seen.length)
        },
        ({ code }) => expect(['RAFT_TIMEOUT', 'CORE_CLOSED']).toContain(code),
      )
      await cluster.clock.advance(randomBelow(random, 100))
      if (randomBelow(random, 50) === 0) cluster.isolated = randomBelow(random, 5)
      if (randomBelow(random, 50) === 0) await cluster.start(anyId())
    }

    cluster.isolated = 0
    await cluster.clock.advance(10_000)
    const [final, ...others] = await cluster.clock.settle(Promise.all(voters.map((id) => cluster.read(id))), 5000)
    expect(cluster.errors).toEqual([])
    expect(others, 'the histories of the other replicas').toEqual([final, final])
    expect(cluster.warnings).not.toContainEqual(expect.objectContaining({ code: 'RAFT_DIVERGED' }))
    expect(new Set(final).size, 'no command is applied twice').toBe(final!.length)

    const misplaced = [...positions].filter(([command, position]) => final![position] !== command)
    expect(misplaced, 'acknowledged commands that are not at their position').toEqual([])
    const appliedAnyway = rejected.filter((command) => final!.includes(command))
    expect(appliedAnyway, 'rejected commands that were applied').toEqual([])
    const stale = reads.filter(({ minLength, seen }) => seen.length < minLength)
    expect(stale, 'stale reads').toEqual([])
    const divergent = reads.filter(({ seen }) => seen.some((each, at) => each !== final![at]))
    expect(divergent, 'reads that are not a prefix of the history').toEqual([])

    expect(positions.size, 'acknowledged commands').toBeGreaterThan(50)
    expect(reads.length, 'successful reads').toBeGreaterThan(50)
    installedCount += cluster.machines.filter(({ restoreCount }) => restoreCount > 1).length
  })
  expect(installedCount, 'replicas that have installed a snapshot from a leader').toBeGreaterThan(0)
})

it('a follower that has lost its directory stops', async () => {
  const random = seededRandom(1)
  const cluster = new Cluster(random)
  for (const id of voters) await cluster.start(id)
  await cluster.clock.advance(5000)

  const followerId = nextId(cluster.members.get(1)!.replica.leader!)
  await cluster.start(followerId, createMemoryDisk({ random }))
  await cluster.clock.advance(1000)
  expect(cluster.errors).toMatchObject([{ code: 'RAFT_LOG_REGRESSED' }])
  await expect(cluster.read(followerId)).rejects.toThrow(ClosedError)
})

async function runningCluster(seed = 1) {
  const cluster = new Cluster(seededRandom(seed))
  for (const id of voters) await cluster.start(id)
  await cluster.clock.advance(5000)
  const leaderId = cluster.members.get(1)!.replica.leader!
  return { cluster, leader: cluster.members.get(leaderId)!.replica, followerId: nextId(leaderId) }
}

it.each([
  ['results', (machine: History) => machine.commands.push('written directly')],
  ['state', (machine: History) => machine.commands.fill('overwritten')],
])('a follower warns before it serves a read if it differs in its %s', async (_name, tamper) => {
  const { cluster, leader, followerId } = await runningCluster()
  await cluster.clock.settle(
    leader.propose(text('a')).then(() => cluster.read(followerId)),
    5000,
  )
  tamper(cluster.members.get(followerId)!.machine)
  // Enough commands for a snapshot, at which the states are compared.
  for (const command of 'bcde') await cluster.clock.settle(leader.propose(text(command)), 5000)
  await cluster.clock.settle(cluster.read(followerId), 5000)
  expect(cluster.warnings).toMatchObject([{ code: 'RAFT_DIVERGED' }])
})

it('a replica that has lost its directory does not elect one that lacks an acknowledged command', async () => {
  const { cluster, leader, followerId } = await runningCluster()
  const leaderId = leader.leader!
  const thirdId = nextId(followerId)
  // Only the leader and the third replica get the command. Then the leader stops, and the third loses its directory.
  cluster.isolated = followerId
  await cluster.clock.settle(leader.propose(text('a')), 5000)
  await leader.close()
  await cluster.clock.advance(5000)
  await cluster.start(thirdId, createMemoryDisk({ random: seededRandom(1) }))

  // The two that run are a majority, but neither has the command.
  cluster.isolated = 0
  await expect(cluster.clock.settle(cluster.read(followerId), 6000)).rejects.toHaveProperty('code', 'RAFT_TIMEOUT')
  expect(cluster.warnings).toMatchObject([{ code: 'RAFT_LOG_REGRESSED' }])

  await cluster.start(leaderId)
  await cluster.clock.advance(5000)
  expect(await cluster.clock.settle(cluster.read(followerId), 5000)).toEqual(['a'])
})

it('a replica on the directory of another group with the same voters is rejected', async () => {
  const [{ cluster, followerId }, other] = [await runningCluster(1), await runningCluster(2)]
  await other.cluster.clock.settle(other.leader.propose(text('a')), 5000)
  await other.cluster.clock.advance(1000)
  await cluster.start(followerId, other.cluster.members.get(followerId)!.disk.cloneAfterPowerFailure())
  await expect(cluster.clock.advance(1000)).rejects.toThrow('are from different groups')
})

it('the leader warns of an unreachable follower, and of no other', async () => {
  const { cluster, followerId } = await runningCluster()
  await cluster.clock.advance(20_000)
  expect(cluster.warnings).toEqual([])
  cluster.isolated = followerId
  await cluster.clock.advance(15_000)
  expect(cluster.warnings).not.toEqual([])
  expect(cluster.warnings[0]).toMatchObject({
    message: expect.stringContaining(`replica ${followerId} `),
    cause: { message: 'unreachable' },
  })
  const aboutThird = cluster.warnings.filter(({ message }) => message.includes(`replica ${nextId(followerId)} `))
  expect(aboutThird).toEqual([])
})

describe('a mistake', () => {
  async function start(deps: Partial<ReplicaDeps<unknown>> = {}, options: Partial<ReplicaOptions> = {}) {
    const clock = simulatedClock()
    const errors: unknown[] = []
    const sent = new Map<number, Uint8Array>()
    const replica = await startReplica(
      {
        log: createMemoryRaftLog(),
        machine: new History(),
        clock,
        send: (to, message) => sent.set(to, message),
        onError: (error) => errors.push(error),
        onWarning() {},
        ...deps,
      },
      { id: 1, voters: [1], ...options },
    )
    return { replica, clock, errors, sent }
  }

  it.each([{ id: 2, voters }, { voters: [1] }])('with the log of another replica is rejected: %o', async (options) => {
    const log = createMemoryRaftLog()
    await (await start({ log }, { voters })).replica.close()
    await expect(start({ log }, options)).rejects.toHaveProperty('code', 'RAFT_STORAGE_MISMATCH')
  })

  it.each([{ voters: [] }, { voters: [2, 3] }, { voters: [1, 1, 2] }, { id: 0 }])(
    'in the options is rejected: %o',
    async (options) => {
      await expect(start({}, options)).rejects.toThrow(InvalidArgumentError)
    },
  )

  it('of two replicas on one log stops the first', async () => {
    const log = createMemoryRaftLog()
    const [first] = [await start({ log }), await start({ log })]
    await expect(first.replica.propose(text('a'))).rejects.toMatchObject({ cause: { code: 'RAFT_STORAGE_MISMATCH' } })
  })

  it('in the transport is rejected', async () => {
    const { clock, sent } = await start({}, { voters })
    await clock.advance(3000)
    const message = sent.get(2)!
    const { replica } = await start({}, { id: 2, voters })
    replica.receive(message)

    const invalid = expect.objectContaining({ code: 'RAFT_INVALID_MESSAGE' })
    const forAnotherReplica = sent.get(3)!
    const truncated = message.subarray(0, -2)
    const twoInOne = concatBytes(message, message)
    const decodedAsText = text(Buffer.from(message).toString())
    for (const wrong of [forAnotherReplica, truncated, twoInOne, decodedAsText])
      expect(() => replica.receive(wrong)).toThrow(invalid)
    const { replica: ofOtherVoters } = await start({}, { id: 2, voters: [1, 2] })
    expect(() => ofOtherVoters.receive(message)).toThrow(invalid)
  })

  it('in send is the cause of the timeout', async () => {
    const cause = new TypeError('a typo')
    const { replica, clock } = await start({ send: () => Promise.reject(cause) }, { voters })
    await expect(clock.settle(replica.propose(text('a')), 6000)).rejects.toMatchObject({ code: 'RAFT_TIMEOUT', cause })
  })

  it('in apply stops the replica', async () => {
    // `apply` must not return a promise.
    const { replica, clock, errors } = await start({ machine: Object.assign(new History(), { apply: async () => {} }) })
    await expect(replica.propose(text('a'))).rejects.toHaveProperty('code', 'RAFT_OUTCOME_UNKNOWN')
    await expect(replica.read(() => {})).rejects.toThrow(ClosedError)
    expect(errors).toEqual([expect.any(InvalidArgumentError)])
    clock.assertIdle()
  })

  it('in apply of a stored command fails the start', async () => {
    const log = createMemoryRaftLog()
    const { replica } = await start({ log })
    await replica.propose(text('a'))
    await replica.close()
    await expect(start({ log, machine: Object.assign(new History(), { apply: async () => {} }) })).rejects.toThrow(
      'promise',
    )
  })

  it('in snapshot causes a warning', async () => {
    const warnings: Error[] = []
    const machine = Object.assign(new History(), { snapshot: () => text('[]') })
    const { replica } = await start(
      { machine, onWarning: (warning) => warnings.push(warning) },
      { snapshotEntryCount: 4 },
    )
    for (const command of 'abc') await replica.propose(text(command))
    expect(`${warnings}`).toContain('may omit data')
  })

  it('in restore is noticed', async () => {
    const log = createMemoryRaftLog()
    const { replica } = await start({ log }, { snapshotEntryCount: 1 })
    for (const command of 'ab') await replica.propose(text(command))
    await replica.close()
    await expect(start({ log, machine: Object.assign(new History(), { restore() {} }) })).rejects.toThrow(/whole state/)
  })
})
