// @module-tag low-risk
import { KiB, noTelemetry } from '@stratakv/core'
import { pdServices } from '@stratakv/pd-server/service'
import { etcdWatchMethods } from '@stratakv/proto'
import { WatchCreateRequest, type WatchRequest, type WatchResponse } from '@stratakv/proto/etcdserverpb'
import { describe, expect, it } from 'vitest'
import { openStream } from './loopback.ts'
import { key, sampleDriver } from './sample-driver.ts'

const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) }
const create = (fields: Partial<WatchCreateRequest> = {}): WatchRequest => ({
  requestUnion: { case: 'createRequest', value: WatchCreateRequest.create({ ...all, ...fields }) },
})
const progress: WatchRequest = { requestUnion: { case: 'progressRequest', value: {} } }
const revisionsOf = (responses: readonly WatchResponse[]) =>
  responses.flatMap(({ events }) => events.map(({ kv }) => kv!.modRevision))

async function sample() {
  const { pd, clock } = await sampleDriver()
  const bindings = pdServices(pd, { clock, telemetry: noTelemetry() })
  const open = () => openStream(bindings, etcdWatchMethods.watch)
  return { pd, clock, open, stream: open() }
}

describe('an etcd watch stream', () => {
  it('sends nothing to a client that does not read, and then continues where it stopped', async () => {
    const { pd, stream } = await sample()
    stream.capacity = 2
    stream.send(create())
    for (let count = 0; count < 5; count++) await pd.etcd.put(key('a'), new Uint8Array(KiB(40)))
    stream.send(progress)
    expect([revisionsOf(stream.received), stream.paused]).toEqual([[2], true])
    stream.drain(1)
    expect(revisionsOf(stream.received)).toEqual([2, 3, 4])
    stream.drain(10)
    expect([revisionsOf(stream.received), stream.paused]).toEqual([[2, 3, 4, 5, 6], false])
    // The progress response comes after the events that it covers.
    expect(stream.received.at(-1)).toMatchObject({ watchId: -1, header: { revision: 6 } })
    await pd.close()
  })

  it('cancels a watcher that has fallen behind the history', async () => {
    const { pd, stream } = await sample()
    stream.capacity = 1
    stream.send(create())
    for (const name of ['a', 'b']) await pd.etcd.put(key(name), key(''))
    await pd.etcd.compact(3)
    stream.drain(10)
    await pd.etcd.put(key('c'), key(''))
    expect(stream.received.slice(1)).toMatchObject([{ watchId: 0, canceled: true, compactRevision: 3, events: [] }])
    await pd.close()
  })

  it('lets its watchers take turns while they catch up', async () => {
    const { pd, stream } = await sample()
    stream.capacity = 2
    stream.send(create(), create())
    for (let count = 0; count < 2; count++) await pd.etcd.put(key('a'), new Uint8Array(KiB(64)))
    for (let count = 0; count < 4; count++) stream.drain(1)
    expect(stream.received.slice(2).map(({ watchId }) => watchId)).toEqual([1, 0, 1, 0])
    await pd.close()
  })

  it('waits for a future start revision, and reports no progress before it', async () => {
    const { pd, stream } = await sample()
    stream.send(create({ startRevision: 3 }), progress)
    for (const name of ['a', 'b']) await pd.etcd.put(key(name), key(''))
    expect([stream.received.length, revisionsOf(stream.received)]).toEqual([2, [3]])
    await pd.close()
  })

  it('notifies idle watchers of the revision every ten minutes, until the client leaves', async () => {
    const { pd, clock, stream } = await sample()
    stream.send(
      create({ progressNotify: true }),
      create({ key: key('z'), progressNotify: true }),
      create({ key: key('z') }),
    )
    await pd.etcd.put(key('a'), key(''))
    await clock.advance(600_000)
    expect(stream.received.slice(4)).toMatchObject([{ watchId: 1, events: [], header: { revision: 2 } }])
    stream.cancel()
    await pd.close()
    clock.assertIdle()
  })

  it('splits a large revision only for a watcher that accepts fragments', async () => {
    const { pd, stream } = await sample()
    for (const name of ['a', 'b']) await pd.etcd.put(key(name), new Uint8Array(KiB(800)))
    stream.send(create({ prevKv: true, fragment: true }), create({ prevKv: true }))
    await pd.etcd.delete(all)
    expect(stream.received.slice(2).map(({ watchId, fragment, events }) => [watchId, fragment, events.length])).toEqual(
      [
        [0, true, 1],
        [0, false, 1],
        [1, false, 2],
      ],
    )
    await pd.close()
  })

  it('reports the entry of the previous revision if a transaction puts and deletes a key', async () => {
    const { pd, stream } = await sample()
    await pd.etcd.put(key('a'), key('old'))
    stream.send(create({ prevKv: true }))
    const put = { kind: 'put', key: key('a'), value: key('new') } as const
    await pd.etcd.transact({ comparisons: [], success: [put, { kind: 'delete', range: all }], failure: [] })
    expect(stream.received[1]!.events.map(({ prevKv }) => prevKv?.value)).toEqual([key('old'), key('old')])
    await pd.close()
  })

  it('rejects invalid watchers', async () => {
    const { pd, stream } = await sample()
    stream.send(create({ filters: [9 as never] }), create({ watchId: -1 }), create({ key: new Uint8Array(KiB(9)) }))
    expect(stream.received).toMatchObject(Array(3).fill({ watchId: -1, created: true, canceled: true }))
    await pd.close()
  })

  it('shares a limit of 10,000 watchers with the other streams', { tags: 'long' }, async () => {
    const { pd, stream, open } = await sample()
    for (let count = 0; count < 10_000; count++) stream.send(create())
    const other = open()
    other.send(create())
    stream.cancel()
    other.send(create())
    expect(other.received.map(({ cancelReason }) => cancelReason)).toEqual(['PD already has 10000 watchers', ''])
    await pd.close()
  })
})
