import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Timestamp } from '@stratakv/core'
import { logicalBits } from '@stratakv/core/internal'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { afterEach, describe, expect, it } from 'vitest'
import { tikvMethods } from './support/rpc-client.ts'
import { bytes, type ServedTestNode, serveTestNode } from './support/test-node.ts'

// Async commit and one-phase commit, message by message over a socket, with timestamps of the node's embedded PD.

const directories: string[] = []
afterEach(async () => {
  for (const directory of directories.splice(0)) await rm(directory, { recursive: true })
})

const asyncCommitFields = (...secondaries: string[]) => ({ useAsyncCommit: true, secondaries: secondaries.map(bytes) })

/** A minimal client. Each of its functions sends one message. */
function clientOf({ node, store, route: { context } }: ServedTestNode) {
  const timestamp = () => node.placementDriver.timestamps(1)
  return {
    timestamp,
    async prewrite(startVersion: Timestamp, keys: string[], fields: Partial<kvrpcpb.PrewriteRequest> = {}) {
      const mutations = keys.map((key) =>
        kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key: bytes(key), value: bytes(`${key} by ${startVersion}`) }),
      )
      const primaryLock = bytes(keys[0]!)
      const response = await store.call(
        tikvMethods.kvPrewrite,
        kvrpcpb.PrewriteRequest.create({ context, mutations, primaryLock, startVersion, lockTtl: 0, ...fields }),
      )
      expect(response).toMatchObject({ errors: [], regionError: undefined })
      return response
    },
    get: (key: string, version: Timestamp) =>
      store.call(tikvMethods.kvGet, kvrpcpb.GetRequest.create({ context, key: bytes(key), version })),
    async status(primary: string, lockTs: Timestamp) {
      const now = (await timestamp()) + (1000n << logicalBits)
      return store.call(
        tikvMethods.kvCheckTxnStatus,
        kvrpcpb.CheckTxnStatusRequest.create({
          context,
          primaryKey: bytes(primary),
          lockTs,
          callerStartTs: now,
          currentTs: now,
          rollbackIfNotExist: true,
        }),
      )
    },
    secondaries: (startVersion: Timestamp, ...keys: string[]) =>
      store.call(
        tikvMethods.kvCheckSecondaryLocks,
        kvrpcpb.CheckSecondaryLocksRequest.create({ context, keys: keys.map(bytes), startVersion }),
      ),
    resolve: (startVersion: Timestamp, commitVersion: Timestamp) =>
      store.call(
        tikvMethods.kvResolveLock,
        kvrpcpb.ResolveLockRequest.create({ context, startVersion, commitVersion }),
      ),
  }
}

describe('a one-phase commit', () => {
  it('commits in a single request, above every earlier read', async () => {
    await using served = await serveTestNode()
    const client = clientOf(served)
    const startTs = await client.timestamp()
    const readTs = await client.timestamp()
    expect(await client.get('a', readTs)).toMatchObject({ notFound: true })
    const { onePcCommitTs, minCommitTs } = await client.prewrite(startTs, ['a', 'b'], { tryOnePc: true })
    expect(minCommitTs).toBe(0n)
    // The store may have raised max_ts to a newer timestamp from PD since the read.
    expect(onePcCommitTs).toBeGreaterThan(readTs)
    expect(onePcCommitTs).toBeLessThanOrEqual(await client.timestamp())
    expect(await client.get('b', onePcCommitTs - 1n)).toMatchObject({ notFound: true })
    expect(await client.get('a', readTs)).toMatchObject({ notFound: true })
    expect(await client.get('b', onePcCommitTs)).toMatchObject({ value: bytes(`b by ${startTs}`) })
  })
})

describe('an async commit', () => {
  it('is not rolled back by a status check of its primary; its locks determine the commit timestamp', async () => {
    await using served = await serveTestNode()
    const client = clientOf(served)
    const startTs = await client.timestamp()
    const { minCommitTs } = await client.prewrite(startTs, ['a', 'b', 'c'], asyncCommitFields('b', 'c'))
    expect(minCommitTs).toBeGreaterThan(startTs)
    const { lockInfo, action, lockTtl } = await client.status('a', startTs)
    expect(action).toBe(kvrpcpb.Action.NoAction)
    expect(lockTtl, 'the lock has expired').toBe(0)
    expect(lockInfo).toMatchObject({ useAsyncCommit: true, secondaries: [bytes('b'), bytes('c')] })
    const { locks, commitTs } = await client.secondaries(startTs, 'b', 'c')
    expect(locks).toHaveLength(2)
    expect(commitTs, 'no secondary is committed').toBe(0n)
    for (const lock of locks) {
      expect(lock.useAsyncCommit).toBe(true)
      expect(lock.minCommitTs).toBeGreaterThan(startTs)
    }
  })

  it('that was interrupted is rolled back permanently once a secondary is found missing', async () => {
    await using served = await serveTestNode()
    const client = clientOf(served)
    const startTs = await client.timestamp()
    await client.prewrite(startTs, ['a'], asyncCommitFields('b'))
    expect(await client.secondaries(startTs, 'b')).toMatchObject({ locks: [], commitTs: 0n })
    await client.resolve(startTs, 0n)
    const late = kvrpcpb.PrewriteRequest.create({
      context: served.route.context,
      mutations: [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key: bytes('b') })],
      primaryLock: bytes('a'),
      startVersion: startTs,
      ...asyncCommitFields(),
    })
    const { errors } = await served.store.call(tikvMethods.kvPrewrite, late)
    expect(errors[0]!.conflict).toBeDefined()
    expect(await client.get('a', await client.timestamp())).toMatchObject({ notFound: true, error: undefined })
  })

  it('survives a restart: its locks are intact, and new commits are above earlier reads', async () => {
    const dataDir = await mkdtemp(join(tmpdir(), 'strata-async-'))
    directories.push(dataDir)
    let startTs: Timestamp
    let minCommitTs: Timestamp
    let readTs: Timestamp
    {
      await using served = await serveTestNode({}, { dataDir })
      const client = clientOf(served)
      startTs = await client.timestamp()
      ;({ minCommitTs } = await client.prewrite(startTs, ['a', 'b'], asyncCommitFields('b')))
      readTs = await client.timestamp()
      expect(await client.get('z', readTs)).toMatchObject({ notFound: true })
    }
    await using served = await serveTestNode({}, { dataDir })
    const client = clientOf(served)
    const { error } = await client.get('b', readTs)
    expect(error!.locked).toMatchObject({ useAsyncCommit: true, primaryLock: bytes('a'), minCommitTs })
    expect((await client.status('a', startTs)).lockInfo).toMatchObject({ secondaries: [bytes('b')] })
    const { locks } = await client.secondaries(startTs, 'b')
    expect(locks).toHaveLength(1)
    const commitTs = locks[0]!.minCommitTs > minCommitTs ? locks[0]!.minCommitTs : minCommitTs
    await client.resolve(startTs, commitTs)
    for (const key of ['a', 'b']) {
      expect(await client.get(key, readTs)).toMatchObject({ value: bytes(`${key} by ${startTs}`) })
      expect(await client.get(key, commitTs - 1n)).toMatchObject({ notFound: true })
    }
    // It started before the restart, and earlier reads of its key must stay repeatable.
    const { onePcCommitTs } = await client.prewrite(startTs + 1n, ['z'], { tryOnePc: true })
    expect(onePcCommitTs).toBeGreaterThan(readTs)
    expect(await client.get('z', readTs)).toMatchObject({ notFound: true })
  })
})
