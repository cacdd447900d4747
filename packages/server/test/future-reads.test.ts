import { composeTimestamp, emptyBytes, type Timestamp, WriteOutcomeUnknownError } from '@stratakv/core'
import { internalsOf } from '@stratakv/server/internal'
import { checkTxnStatusCommand, commitCommand, type PrewriteRequest, prewriteCommand } from '@stratakv/storage'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { simulatedNode } from './support/simulated-node.ts'

const key = Uint8Array.of(1)
const hourMs = 3_600_000

let world: Awaited<ReturnType<typeof simulatedNode>>
beforeEach(async () => {
  world = await simulatedNode()
})
afterEach(() => world[Symbol.asyncDispose]())

const now = () => world.settle(world.pd.timestamps(1))
const ahead = async (ms: number) => (await now()) + composeTimestamp(ms, 0)
const get = (version: Timestamp) => internalsOf(world.node.store).storage.get({ context: world.context, key, version })

function prewrite(startTs: Timestamp, fields: Partial<PrewriteRequest> = { tryOnePhase: true }) {
  const { node, context, settle } = world
  const mutations = [{ kind: 'put' as const, key, value: key }]
  const request = { context, mutations, primary: key, startTs, lockTtlMs: 3000, ...fields }
  return settle(internalsOf(node.store).storage.execute(prewriteCommand(request)))
}

function commit(startTs: Timestamp, commitTs: Timestamp) {
  const { node, context, settle } = world
  return settle(internalsOf(node.store).storage.execute(commitCommand({ context, keys: [key], startTs, commitTs })))
}

const readers: Record<string, (version: Timestamp) => unknown> = {
  get,
  'lock scan': (maxVersion) =>
    internalsOf(world.node.store).storage.scanLock({
      context: world.context,
      maxVersion,
      startKey: key,
      endKey: emptyBytes,
      limit: 1,
    }),
  'replica read': (readTs) => internalsOf(world.node.store).storage.replicaReadGuard.check({ readTs, ranges: [] }),
}

describe.each(Object.entries(readers))('a %s in the future', (_, read) => {
  describe.each([{ tryOnePhase: true }, { asyncCommitSecondaries: [] }])('and a prewrite with %j', (commitMode) => {
    it.each([1, 400, hourMs])(
      'a read with a future timestamp does not make a later async or one-phase commit invisible: %i ms ahead',
      async (aheadMs) => {
        world.link.responseDelayMs = 5
        const startTs = await now()
        await read(await ahead(aheadMs))
        const { onePhaseCommitTs, minCommitTs } = await prewrite(startTs, commitMode)
        if (onePhaseCommitTs === 0n) await commit(startTs, minCommitTs || (await now()))
        expect(await get(await now())).toEqual(key)
      },
    )
  })
})

it('commits in one phase again when PD has responded, above the reads that arrived meanwhile', async () => {
  world.link.responseDelayMs = 5
  const startTs = await now()
  await get(await ahead(hourMs))
  const readTs = await world.pd.timestamps(10)
  await get(readTs)
  await world.clock.advance(5)
  expect((await prewrite(startTs)).onePhaseCommitTs).toBeGreaterThan(readTs)
  expect(await get(await now())).toEqual(key)
})

it.each([hourMs, -hourMs])(
  'reads at valid timestamps are accepted and stay repeatable after the PD clock jumps by %i ms',
  async (offsetMs) => {
    const startTs = await now()
    world.link.pdClockOffsetMs = offsetMs
    await world.clock.advance(100)
    const readTs = await now()
    expect(await get(readTs)).toBeUndefined()
    await world.clock.advance(1)
    expect((await prewrite(startTs)).onePhaseCommitTs).toBeGreaterThan(readTs)
    expect(await get(await now())).toEqual(key)
  },
)

it('serves reads and falls back to two phases while the store cannot reach PD', async () => {
  world.link.isDown = true
  await world.clock.advance(30_000)
  const startTs = await now()
  expect(await get(await now())).toBeUndefined()
  expect(await prewrite(startTs)).toEqual({ locked: [], minCommitTs: 0n, onePhaseCommitTs: 0n })
})

it('does not acknowledge a commit timestamp that PD cannot confirm', async () => {
  world.link.isDown = true
  await get(await ahead(100))
  await expect(prewrite(await now())).rejects.toThrow(WriteOutcomeUnknownError)
})

it('can commit a secondary that was locked above a future read before its request fell back to two phases', async () => {
  const startTs = await now()
  const primary = Uint8Array.of(0)
  const mutations = [key, Uint8Array.of(2)].map((key) => ({ kind: 'put' as const, key, value: key }))
  // An earlier attempt has left an ordinary lock on the second key.
  await prewrite(startTs, { primary, mutations: mutations.slice(1) })
  world.link.responseDelayMs = 5
  await get(await ahead(400))
  expect((await prewrite(startTs, { primary, mutations, asyncCommitSecondaries: [] })).minCommitTs).toBe(0n)
  await commit(startTs, await now())
  expect(await get(await now())).toEqual(key)
})

it('does not push the commit of a locked transaction into the future', async () => {
  const { node, context, settle } = world
  const lockTs = await now()
  await prewrite(lockTs, { minCommitTs: lockTs + 1n })
  const flags = { rollbackIfNotExist: false, forceSyncCommit: false, resolvingPessimisticLock: false }
  const check = async (callerStartTs: Timestamp) => {
    const request = { context, primary: key, lockTs, callerStartTs, currentTs: await now(), ...flags }
    return settle(internalsOf(node.store).storage.execute(checkTxnStatusCommand(request)))
  }
  await world.clock.advance(900)
  expect(await check(await now())).toMatchObject({ minCommitTs: 'pushed' })
  expect(await check(await ahead(hourMs))).toMatchObject({ minCommitTs: 'unchanged' })
  await commit(lockTs, await now())
})

it('sends PD a few requests a second, however many reads there are', async () => {
  world.link.requestCount = 0
  for (let count = 0; count < 200; count++) {
    await get(await now())
    await world.clock.advance(5)
  }
  expect(world.link.requestCount).toBeLessThanOrEqual(5)
})

it('writes no lock above a future read when a one-phase commit falls back, because a retry would not wait for PD', async () => {
  const startTs = await now()
  const primary = Uint8Array.of(0)
  const mutations = [key, Uint8Array.of(2)].map((key) => ({ kind: 'put' as const, key, value: key }))
  await prewrite(startTs, { primary, mutations: mutations.slice(1) })
  world.link.responseDelayMs = 5
  await get(await ahead(400))
  const request = { context: world.context, mutations, primary, startTs, lockTtlMs: 3000, tryOnePhase: true }
  const lostResponse = internalsOf(world.node.store).storage.execute(prewriteCommand(request))
  await prewrite(startTs, { primary })
  await commit(startTs, await now())
  expect(await get(await now())).toEqual(key)
  await world.settle(lostResponse)
})
