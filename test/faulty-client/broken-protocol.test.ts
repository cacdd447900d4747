import { backupSource } from '@stratakv/cluster-records'
import type { Timestamp } from '@stratakv/core'
import { Mutation, Op } from '@stratakv/proto/kvrpcpb'
import { internalsOf } from '@stratakv/server/internal'
import { describe, expect, it } from 'vitest'
import { writesInFlight } from '../../packages/tikv-service/src/writes-in-flight.ts'
import { type Fields, type WireNode, wireNode } from './wire-node.ts'

const bytes = (text: string) => Buffer.from(text)

function prewriteFields(key: string, primary: string, startVersion: Timestamp): Fields<'kvPrewrite'> {
  const mutations = [Mutation.create({ op: Op.Put, key: bytes(key), value: bytes('v') })]
  return { mutations, primaryLock: bytes(primary), startVersion, lockTtl: 1000 }
}
const prewrite = (world: WireNode, key: string, primary: string, ts: Timestamp, more: Fields<'kvPrewrite'> = {}) =>
  world.send('kvPrewrite', { ...prewriteFields(key, primary, ts), ...more })
const commit = (world: WireNode, key: string, startVersion: Timestamp, commitVersion: Timestamp) =>
  world.send('kvCommit', { keys: [bytes(key)], startVersion, commitVersion })

async function stateOf(world: WireNode, key: string) {
  const { lock, writes } = await world.history(bytes(key))
  return lock === undefined ? writes[0]?.write.kind : 'locked'
}

describe('locks whose primary names another primary', () => {
  /** `links` such as `ab` lock key `a` with the primary `b`. */
  async function lockAll(world: WireNode, links: string, more: Fields<'kvPrewrite'> = {}) {
    const startTs = await world.now()
    for (const [key, primary] of links.split(' ')) await prewrite(world, key!, primary!, startTs, more)
    return startTs
  }

  it.each([
    ['a cycle of two', 'ab ba', {}],
    ['a chain into a cycle of three', 'ab bc cd db', {}],
    ['a chain to a primary', 'ab bc cc', {}],
    ['a chain to a missing primary', 'ab bc', {}],
    ['a cycle of async commit locks', 'ab ba', { useAsyncCommit: true }],
  ])('are rolled back by the store once expired: %s', async (_, links, more) => {
    await using world = await wireNode()
    await lockAll(world, links, more)

    await world.clock.advance(10_000)
    for (const [key] of links.split(' ')) expect(await stateOf(world, key!), key).toBe('rollback')
  })

  it.each([
    ['a chain', 'ab bc cc'],
    ['a cycle', 'ab bc ca'],
  ])('follow a key that has committed: %s', async (_, links) => {
    await using world = await wireNode()
    await commit(world, 'c', await lockAll(world, links), await world.now())

    await world.clock.advance(10_000)
    expect(await stateOf(world, 'a')).toBe('put')
    expect(await stateOf(world, 'b')).toBe('put')
  })

  it('stay while one lock of the cycle is alive', async () => {
    await using world = await wireNode()
    await prewrite(world, 'c', 'a', await lockAll(world, 'ab bc'), { lockTtl: 60_000 })

    await world.clock.advance(10_000)
    for (const key of 'abc') expect(await stateOf(world, key), key).toBe('locked')
  })
})

describe('a commit timestamp that was fetched before the prewrite', () => {
  const backupScan = (world: WireNode, version: Timestamp) =>
    ['kvScan', { context: { ...world.wireContext, requestSource: backupSource }, version, limit: 10 }] as const
  const backUp = async (world: WireNode) => world.settle(world.start(backupScan(world, await world.now())))

  it.each([
    ['a backup', backUp],
    ['the resolved timestamp', (world: WireNode) => world.clock.advance(6000)],
  ])('is rejected after %s has passed it, and the transaction is rolled back', async (_, pass) => {
    await using world = await wireNode()
    const [startTs, commitTs] = [await world.now(), await world.now()]
    await pass(world)
    for (const key of 'ab') await prewrite(world, key, 'a', startTs, { lockTtl: 3_600_000 })

    const fields = { keys: [bytes('b'), bytes('a')], startVersion: startTs, commitVersion: commitTs }
    expect((await world.send('kvCommit', fields)).error?.abort).toContain('older than the prewrite')
    await world.clock.advance(10_000)
    for (const key of 'ab') expect(await stateOf(world, key), key).toBe('rollback')
  })

  it('commits a late secondary of a committed transaction above the backup', async () => {
    await using world = await wireNode()
    const startTs = await world.now()
    await prewrite(world, 'a', 'a', startTs)
    const commitTs = await world.now()
    await commit(world, 'a', startTs, commitTs)
    const backupTs = await world.now()
    await world.settle(world.start(backupScan(world, backupTs)))
    await prewrite(world, 'b', 'a', startTs)

    expect((await commit(world, 'b', startTs, commitTs)).error).toBeUndefined()
    expect((await world.history(bytes('b'))).writes[0]!.commitTs).toBeGreaterThan(backupTs)
  })

  it('is passed by neither a backup nor a watch while the prewrite is in flight', async () => {
    await using world = await wireNode()
    const { storage, regions } = internalsOf(world.node.store)
    const [startTs, commitTs, backupTs] = [await world.now(), await world.now(), await world.now()]
    const inFlight = writesInFlight(storage)

    let turns = 0
    const prewritten = world.start(['kvPrewrite', prewriteFields('a', 'a', startTs)])
    while (inFlight.minLockTs(regions[0]!) === undefined && turns++ < 1000) await undefined
    inFlight.updateMaxTs(backupTs)
    const scanned = world.start(backupScan(world, backupTs))
    expect(inFlight.minLockTs(regions[0]!)).toBeLessThan(commitTs)
    expect(await world.settle(scanned)).toMatchObject({ pairs: [{ error: { locked: { lockVersion: startTs } } }] })

    await world.settle(prewritten)
    await world.settle(storage.awaitWritesInFlight())
    expect(inFlight.minLockTs(regions[0]!)).toBeUndefined()
  })
})

it('accepts a commit timestamp that was fetched after the prewrite, whatever has been read since or before', async () => {
  await using world = await wireNode()
  const startTs = await world.now()
  await world.send('kvGet', { key: bytes('other'), version: startTs + 100_000_000n })
  await prewrite(world, 'a', 'a', startTs, { lockTtl: 60_000 })
  const commitTs = await world.now()
  await world.clock.advance(6000)
  await prewrite(world, 'a', 'a', startTs, { lockTtl: 60_000 })

  expect((await commit(world, 'a', startTs, commitTs)).error).toBeUndefined()
  expect((await world.history(bytes('a'))).writes[0]!.commitTs).toBe(commitTs)
})
