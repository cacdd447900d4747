// @module-tag slow
import { randomBelow, type Timestamp } from '@stratakv/core'
import { type SeededRandom, seededRandom } from '@stratakv/testkit'
import { findTimestampViolation, type TimestampAllocation } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { type GroupMachine, MemberGroup } from './member-group.ts'
import { storeMeta } from './sample-driver.ts'

/** Clients that continuously send requests to any member that claims to be the leader. */
class Clients {
  readonly taken: TimestampAllocation[] = []
  readonly ids: number[] = []
  rejectedCount = 0
  #moment = 0
  #isOver = false
  readonly #running: Promise<void>[]

  constructor(group: MemberGroup, random: SeededRandom) {
    this.#running = Array.from({ length: 4 }, (_, id) => this.#run(group, random.fork(`client ${id}`)))
  }

  async end(): Promise<void> {
    this.#isOver = true
    await Promise.all(this.#running)
  }

  async #run(group: MemberGroup, random: SeededRandom): Promise<void> {
    while (!this.#isOver) {
      await new Promise<void>((resolve) => group.clock.after(1 + randomBelow(random, 20), resolve))
      const machine = group.machines[randomBelow(random, group.machines.length)]!
      const count = 1 + randomBelow(random, 3)
      const invokedAt = ++this.#moment
      const response = await this.#send(group, machine, count, randomBelow(random, 10) === 0)
      if (response !== undefined) this.taken.push({ invokedAt, returnedAt: ++this.#moment, last: response, count })
      else this.rejectedCount++
    }
  }

  /** Requests have latency in both directions, and a paused process responds when it resumes. Clients time out. */
  #send(group: MemberGroup, machine: GroupMachine, count: number, isIds: boolean): Promise<Timestamp | undefined> {
    return new Promise((resolve) => {
      group.clock.after(2000, () => resolve(undefined))
      const { clock } = machine
      clock.after(0.2, () => {
        const pd = machine.member?.current
        if (pd === undefined) resolve(undefined)
        else if (isIds) {
          const noted = pd.allocateIds(count).then((first) => {
            for (let id = first; id < first + count; id++) this.ids.push(id)
          })
          noted.then(
            () => resolve(undefined),
            () => resolve(undefined),
          )
        } else {
          pd.timestamps(count).then(
            (last) => clock.after(0.2, () => resolve(last)),
            () => resolve(undefined),
          )
        }
      })
    })
  }
}

/** Injects one random fault into the group, or heals all faults. */
function injectFault(group: MemberGroup, random: SeededRandom): void {
  const machine =
    group.serving[0] !== undefined && randomBelow(random, 2) === 0 ? group.serving[0] : anyOf(group, random)
  const restart = () => {
    if (machine.clock.isKilled) void machine.start().catch(() => {})
  }
  switch (randomBelow(random, 9)) {
    case 0:
    case 1:
      group.isolate(machine)
      break
    case 2: {
      const other = anyOf(group, random)
      group.cut.add(`${machine.address}>${other.address}`)
      break
    }
    case 3:
      if (machine.clock.isKilled) break
      machine.crash(randomBelow(random, 2) === 0 ? 'power' : 'process')
      group.clock.after(randomBelow(random, 4000), restart)
      break
    case 4: {
      const { clock } = machine
      clock.pause()
      group.clock.after(300 + randomBelow(random, 5000), () => clock.resume())
      break
    }
    case 5:
      machine.clock.wallOffsetMs += randomBelow(random, 20_000) - 10_000
      break
    case 6:
      machine.syncMs = randomBelow(random, 300)
      break
    case 7:
      group.dropping = randomBelow(random, 40) / 100
      break
    case 8:
      machine.member?.resign().catch(() => {})
  }
}

function anyOf(group: MemberGroup, random: SeededRandom): GroupMachine {
  return group.machines[randomBelow(random, group.machines.length)]!
}

/** Heals all faults. */
async function healAll(group: MemberGroup): Promise<void> {
  group.heal()
  for (const machine of group.machines) {
    machine.syncMs = 0
    machine.clock.resume()
    if (machine.clock.isKilled) await group.clock.settle(machine.start(), 10_000)
  }
}

async function chaos(seed: number, roundCount: number): Promise<Clients> {
  const group = new MemberGroup(seed)
  const random = seededRandom(seed).fork('chaos')
  // Clocks that run up to 3% fast or slow, and differ by seconds.
  for (const { clock } of group.machines) {
    clock.rate = 0.97 + randomBelow(random, 61) / 1000
    clock.wallOffsetMs = randomBelow(random, 6000) - 3000
  }
  await group.start()
  const leader = await group.leader()
  const first = leader.member!.current!
  await group.clock.settle(first.allocateIds(1), 1000)
  const clients = new Clients(group, random)
  for (let round = 0; round < roundCount; round++) {
    injectFault(group, random)
    await group.clock.advance(randomBelow(random, 3000))
    if (randomBelow(random, 3) === 0) await healAll(group)
  }
  await healAll(group)
  await group.clock.advance(1000)
  await group.leader()
  await group.clock.settle(clients.end(), 10_000)
  const last = (await group.leader()).member!.current!
  expect(last.id, `seed ${seed}`).toBe(first.id)
  // The group still works, and all members converge to the same state.
  const { bootstrap } = await import('./sample-driver.ts')
  await group.clock.settle(bootstrap(last), 5000)
  await group.clock.settle(last.putStore(storeMeta(9)), 5000)
  await group.stop()
  return clients
}

describe('timestamps and ids of a group under random faults', () => {
  for (let seed = 1; seed <= 8; seed++) {
    it(`never repeat and never decrease (seed ${seed})`, { tags: seed > 2 ? 'long' : [] }, async () => {
      const { taken, ids, rejectedCount } = await chaos(seed, 20)
      expect(findTimestampViolation(taken)).toBeUndefined()
      expect(new Set(ids).size).toBe(ids.length)
      expect(taken.length).toBeGreaterThan(200)
      expect(rejectedCount).toBeGreaterThan(0)
    })
  }
})
