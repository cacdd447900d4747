import { getEventListeners } from 'node:events'
import { ClosedError, RpcStatusError, rpcStatus } from '@stratakv/core'
import { PdClusterMismatchError, PdRejectedError, PdUnavailableError } from '@stratakv/grpc/pd-client'
import { flushPromises } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { stats } from '../../pd-server/test/sample-driver.ts'
import { addresses, scriptedPds, timestampAt } from './scripted-pd.ts'

const failureOf = (call: Promise<unknown>) => call.then(() => undefined).catch((error) => error)

describe('PD client', () => {
  it('finds the leader from any member, and follows it', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    expect(await pd.clusterId()).toBe(7n)
    expect((await pd.members()).map(({ name, isLeader }) => [name, isLeader])).toEqual([
      ['pd1:2379', true],
      ['pd2:2379', false],
      ['pd3:2379', false],
    ])
    expect(await pd.allocateIds(1)).toBe(101)
    pds.leader = addresses[2]
    expect(await pd.allocateIds(1)).toBe(102)
    // This also works when the first leader and the seed member are both down.
    pds.stop(addresses[0])
    pds.stop(addresses[1])
    expect(await pd.allocateIds(1)).toBe(103)
    pd.close()
    pds.clock.assertIdle()
  })

  it('waits for an election, but no longer than its budget', async () => {
    const pds = scriptedPds()
    const pd = pds.client({ maxBackoffMs: 5000 })
    await pd.clusterId()
    for (const address of addresses) pds.stop(address)
    const first = pd.allocateIds(1)
    await pds.clock.advance(2000)
    pds.start(addresses[1])
    pds.leader = addresses[1]
    expect(await pds.clock.settle(first, 3000)).toBe(101)
    pds.stop(addresses[1])
    const error = await pds.clock.settle(failureOf(pd.allocateIds(1)), 5000)
    expect(error).toBeInstanceOf(PdUnavailableError)
    expect((error as PdUnavailableError).endpoints).toEqual(addresses)
    expect((error as PdUnavailableError).cause).toBeInstanceOf(RpcStatusError)
    pd.close()
    pds.clock.assertIdle()
  })

  it('retries a failed refresh of the member list before the next interval', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await pd.clusterId()
    for (const address of addresses) pds.stop(address)
    await pds.clock.advance(5100)
    for (const address of addresses) pds.start(address)
    const { memberCalls } = pds
    await pds.clock.advance(500)
    expect(pds.memberCalls).toBeGreaterThan(memberCalls)
    pd.close()
  })

  it('reports why the members could not be reached', async () => {
    const pds = scriptedPds()
    const pd = pds.client({ maxBackoffMs: 1000 })
    for (const address of addresses) pds.stop(address)
    const error = await pds.clock.settle(failureOf(pd.clusterId()), 5000)
    expect(error.message).toContain(error.cause.cause.message)
    pd.close()
  })

  it('aborts a call when the caller does, even between attempts', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    for (const address of addresses) pds.stop(address)
    const abort = new AbortController()
    const call = failureOf(pd.clusterId({ signal: abort.signal }))
    await pds.clock.advance(300)
    abort.abort()
    expect(await call).toMatchObject({ status: rpcStatus.cancelled })
    pd.close()
    pds.clock.assertIdle()
  })

  it('knows the default keyspace even if PD predates keyspaces', async () => {
    const pd = scriptedPds().client()
    expect(await pd.keyspace('DEFAULT')).toEqual({ id: 0, name: 'DEFAULT', state: 'enabled' })
    expect(await pd.keyspace('other')).toBe(undefined)
  })

  it('rejects a different cluster', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await pd.clusterId()
    pds.clusterId = 8n
    const error = await failureOf(pd.allocateIds(1))
    expect(error).toBeInstanceOf(PdClusterMismatchError)
    expect(error).toMatchObject({ endpoint: addresses[0], expected: 7n, got: 8n })
    expect(await failureOf(pd.members())).toBeInstanceOf(PdClusterMismatchError)
  })

  it('allocates consecutive IDs one by one from a PD without batch allocation', async () => {
    const pds = scriptedPds()
    pds.allocatesSingleIds = true
    const pd = pds.client()
    const mine = pd.allocateIds(5)
    // Another client allocates one in between, so the run starts over.
    const theirs = pds.client().allocateIds(1)
    const first = await mine
    expect(await theirs).not.toBe(first)
    expect(pds.nextId).toBe(first + 4)
    expect(pds.idCalls).toBeGreaterThan(5)
  })

  it('the PD client rejects an allocated ID of 0', async () => {
    const pds = scriptedPds()
    pds.nextId = -1
    await expect(pds.client().allocateIds(1)).rejects.toHaveProperty('code', 'PD_CLIENT_PROTOCOL')
  })

  it('the PD client recognizes an unknown-store error in the response header', async () => {
    expect(await scriptedPds().client().store(9)).toBeUndefined()
  })

  it('the PD client does not look for a new leader after an application error in the response header', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await expect(pd.storeHeartbeat(stats(9))).rejects.toThrow(PdRejectedError)
    await failureOf(pd.store(9))
    await pd.allocateIds(1)
    expect(pds.memberCalls).toBe(1)
  })

  it('the PD client keeps retrying while PD members report cluster ID 0', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await pd.clusterId()
    pds.clusterId = 0n
    const members = pd.members()
    await pds.clock.advance(500)
    pds.clusterId = 7n
    expect(await pds.clock.settle(members, 500)).toHaveLength(3)
  })

  it('rejects invalid counts', async () => {
    const pd = scriptedPds().client()
    expect(await failureOf(pd.timestamps(2 ** 18))).toHaveProperty('code', 'PD_CLIENT_COUNT')
    expect(await failureOf(pd.allocateIds(2 ** 32))).toHaveProperty('code', 'PD_CLIENT_COUNT')
  })
})

describe('PD client timestamps', () => {
  it('are fetched in one request for concurrent callers, and are unique', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    const lasts = await Promise.all([1, 2, 3].map((count) => pd.timestamps(count)))
    expect(lasts).toEqual([timestampAt(1), timestampAt(3), timestampAt(6)])
    expect(pds.tsoRequests).toEqual([{ address: addresses[0], count: 6 }])
    pd.close()
    pds.clock.assertIdle()
  })

  it('are split into several requests when too many, with few in flight', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await pd.timestamps(1)
    pds.onTso = () => true
    for (let index = 0; index < 10; index++) pd.timestamps(6000).catch(() => {})
    await flushPromises()
    expect(pds.tsoRequests.slice(1).map(({ count }) => count)).toEqual([6000, 6000, 6000, 6000])
    pd.close()
  })

  it('continue in order on a new stream when the leader changes or a stream ends', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await pd.timestamps(1)
    pds.onTso = () => true
    const waiting = [pd.timestamps(1), pd.timestamps(1)]
    await flushPromises()
    pds.onTso = undefined
    pds.leader = addresses[1]
    pds.stop(addresses[0])
    expect(await Promise.all(waiting)).toEqual([timestampAt(2), timestampAt(3)])
    let endings = 3
    pds.onTso = (_address, _request, end) => {
      if (endings-- > 0) end()
      return endings >= 0
    }
    expect(await pds.clock.settle(pd.timestamps(1), 5000)).toBe(timestampAt(4))
    pd.close()
    pds.clock.assertIdle()
  })

  it('abandon an unresponsive stream, and fail when the budget is exhausted', async () => {
    const pds = scriptedPds()
    const pd = pds.client({ timeoutMs: 1000, maxBackoffMs: 4000 })
    await pd.timestamps(1)
    pds.onTso = () => true
    const error = await pds.clock.settle(failureOf(pd.timestamps(1)), 6000)
    expect(error).toBeInstanceOf(PdUnavailableError)
    expect(pds.tsoRequests.length).toBeGreaterThan(2)
    pds.onTso = undefined
    expect(await pds.clock.settle(pd.timestamps(1), 3000)).toBeGreaterThan(0n)
    pd.close()
    pds.clock.assertIdle()
  })

  it('are not returned when they go backward', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await pd.timestamps(10)
    pds.logical = 5
    expect(await failureOf(pd.timestamps(1))).toHaveProperty('code', 'PD_CLIENT_PROTOCOL')
    pds.logical = 20
    expect(await pds.clock.settle(pd.timestamps(1), 1000)).toBe(timestampAt(21))
    pd.close()
  })

  it('leave no listeners on a long-lived signal', async () => {
    const pd = scriptedPds().client()
    const { signal } = new AbortController()
    for (let index = 0; index < 3; index++) await pd.timestamps(1, { signal })
    expect(getEventListeners(signal, 'abort')).toEqual([])
    pd.close()
  })

  it('are canceled by an abort and by close', async () => {
    const pds = scriptedPds()
    const pd = pds.client()
    await pd.timestamps(1)
    pds.onTso = () => true
    const abort = new AbortController()
    const first = failureOf(pd.timestamps(1, { signal: abort.signal }))
    const second = failureOf(pd.timestamps(1))
    await flushPromises()
    abort.abort()
    expect(await first).toMatchObject({ status: rpcStatus.cancelled })
    pd.close()
    expect(await second).toBeInstanceOf(ClosedError)
    expect(await failureOf(pd.timestamps(1))).toBeInstanceOf(ClosedError)
    expect(await failureOf(pd.clusterId())).toBeInstanceOf(ClosedError)
    pds.clock.assertIdle()
  })
})
