import { type MigrationPhase, type MigrationState, migrationStateName, parseMigrationState } from '@stratakv/api-v2'
import { type ClusterRecords, emptyBytes, type KeyRange } from '@stratakv/core'
import { createMemoryClusterRecords } from '@stratakv/memory'
import { type SimulatedClock, simulatedClock } from '@stratakv/testkit'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { storeMeta } from '../../pd-server/test/sample-driver.ts'
import { initialMigrationState } from '../src/migration-records.ts'
import { type MigratingStore, MigrationRunner } from '../src/migration-runner.ts'
import { enterPhase } from '../src/migration-steps.ts'

const middle = Uint8Array.of(0x6d)
const halves: readonly KeyRange[] = [
  { start: emptyBytes, end: middle },
  { start: middle, end: emptyBytes },
]

/** A store with half of the keys. It records its calls and needs three batches per phase. */
class SampleStore implements MigratingStore {
  readonly log: string[]
  readonly id: number
  #left = 0
  /** Stays pending while an earlier request is in flight. */
  earlierRequests = Promise.resolve()

  constructor(id: number, log: string[]) {
    this.id = id
    this.log = log
  }

  async enter({ phase }: MigrationState): Promise<void> {
    this.log.push(`${this.id} enters ${phase}`)
    await this.earlierRequests
    this.log.push(`${this.id} obeys ${phase}`)
    this.#left = 3
  }

  async runBatch(phase: MigrationPhase): Promise<'worked' | 'idle'> {
    if (this.#left === 3) this.log.push(`${this.id} works at ${phase}`)
    this.#left--
    return this.#left > 0 ? 'worked' : 'idle'
  }

  completedRanges(): readonly KeyRange[] {
    return this.#left > 0 ? [] : [halves[this.id - 1]!]
  }

  report() {
    return { v1Callers: [], watchedSeconds: 60, comparedCount: 0, copiedCount: 0, waitingCount: 0, obstacles: [] }
  }
}

let clock: SimulatedClock
let records: ClusterRecords
let log: string[]
let stores: SampleStore[]
let followers: MigrationRunner[]

async function startRunner(store: SampleStore): Promise<MigrationRunner> {
  const follower = new MigrationRunner({
    ...{ clock, records, store, storeId: store.id, onState() {} },
    placementDriver: { stores: async () => [storeMeta(1), storeMeta(2)] },
    onError(error) {
      throw error
    },
  })
  await follower.start()
  return follower
}

const currentState = async () => {
  const [record] = await records.read(migrationStateName)
  return record === undefined ? initialMigrationState : parseMigrationState(record.text)
}

async function requestPhase(phase: MigrationPhase): Promise<void> {
  const [record] = await records.read(migrationStateName)
  await records.replace(
    migrationStateName,
    record?.revision ?? 0,
    JSON.stringify(enterPhase(await currentState(), phase)),
  )
}

beforeEach(async () => {
  clock = simulatedClock()
  records = createMemoryClusterRecords()
  log = []
  stores = [new SampleStore(1, log), new SampleStore(2, log)]
  followers = await Promise.all(stores.map(startRunner))
})
afterEach(async () => {
  await clock.settle(Promise.all(followers.map((follower) => follower.close())), 10_000)
  clock.assertIdle()
})

it('runs a migration on two stores, and starts no work until both have applied the state', async () => {
  await requestPhase('preparing')
  await clock.advance(10_000)
  expect((await currentState()).phase).toBe('copying')
  await requestPhase('stopping')
  await clock.advance(10_000)
  expect((await currentState()).phase).toBe('finished')
  for (const phase of ['preparing', 'copying', 'stopping', 'committed']) {
    const lines = log.filter((line) => line.endsWith(` ${phase}`)).map((line) => line.slice(2))
    expect(lines.slice(-2)).toEqual([`works at ${phase}`, `works at ${phase}`])
    expect(lines.slice(0, -2).sort()).toEqual(
      [`enters ${phase}`, `enters ${phase}`, `obeys ${phase}`, `obeys ${phase}`].sort(),
    )
  }
})

it('aborts a commit when a store does not respond, and can retry it', async () => {
  await requestPhase('preparing')
  await clock.advance(10_000)
  let endRequest = () => {}
  stores[1]!.earlierRequests = new Promise((resolve) => {
    endRequest = resolve
  })
  await requestPhase('stopping')
  await clock.advance(3000)
  expect((await currentState()).phase).toBe('stopping')
  await clock.advance(3000)
  expect(await currentState()).toMatchObject({
    phase: 'copying',
    note: 'the last commit was aborted: no response from store 2',
  })
  endRequest()
  stores[1]!.earlierRequests = Promise.resolve()
  await clock.advance(1000)
  await requestPhase('stopping')
  await clock.advance(10_000)
  expect((await currentState()).phase).toBe('finished')
})

it('continues when a store restarts in the middle of a commit', async () => {
  await requestPhase('preparing')
  await clock.advance(10_000)
  await clock.settle(followers[1]!.close(), 10_000)
  await requestPhase('stopping')
  await clock.advance(1000)
  expect((await currentState()).phase).toBe('stopping')
  followers[1] = await clock.settle(startRunner(new SampleStore(2, log)), 1000)
  expect(followers[1].state.phase).toBe('stopping')
  await clock.advance(10_000)
  expect((await currentState()).phase).toBe('finished')
})
