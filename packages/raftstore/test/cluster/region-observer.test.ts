import { NotLeaderError, type RegionId, seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import type { CommandBody } from '../../src/index.ts'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const electionMs = 2 * electionTicks * baseTickMs
const text = (word: string) => new TextEncoder().encode(word)
const put = (key: string) => ({ type: 'put', cf: 'default', key: text(key), value: text('1') }) as const

async function startWithLeader(storeCount = 3) {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount })
  await cluster.clock.advance(electionMs)
  return { cluster, ...cluster.leaderOf(1)! }
}

async function change(cluster: SimulatedCluster, regionId: RegionId, body: CommandBody): Promise<void> {
  const { replica } = cluster.leaderOf(regionId)!
  await cluster.clock.settle(replica.propose({ epoch: replica.region.epoch, body }), electionMs)
}

describe('an observer of a store', () => {
  it('is notified that leadership ended when the leader removes itself', async () => {
    const { cluster, store, replica } = await startWithLeader()
    const events: string[] = []
    store.store.observe({
      onBecomeLeader: ({ id }) => events.push(`begin ${id}`),
      onLoseLeadership: ({ id }) => events.push(`end ${id}`),
    })
    await change(cluster, 1, { type: 'change-peers', changes: [{ type: 'remove-node', peer: replica.meta }] })
    await cluster.clock.advance(electionMs)
    expect(store.store.view(1)).toBeUndefined()
    expect(events).toEqual(['begin 1', 'end 1'])
    await cluster.close()
  })

  it('that is still busy when the leader is deposed blocks nothing, and no transfer starts', async () => {
    const { cluster, store, replica } = await startWithLeader()
    let ready = () => {}
    const busy = new Promise<void>((resolve) => {
      ready = resolve
    })
    const abortedHandovers: RegionId[] = []
    store.store.observe({ beforeHandover: () => busy, onHandoverAborted: ({ id }) => abortedHandovers.push(id) })
    const others = cluster.stores.map(({ id }) => id).filter((id) => id !== store.id)
    const target = replica.region.peers.find(({ storeId }) => storeId === others[0])!
    const outcome = replica.transferLeader(target.id).catch((error: unknown) => error)
    cluster.network.cut([store.id], others)
    await cluster.clock.advance(2 * electionMs)
    expect(replica.isLeader).toBe(false)
    ready()
    expect(await outcome).toBeInstanceOf(NotLeaderError)
    expect(abortedHandovers).toEqual([])
    await cluster.close()
  })

  it('is called once before a store transfers its leaders, and the store waits for it', async () => {
    const { cluster, store } = await startWithLeader()
    let callCount = 0
    const observerMs = 200
    store.store.observe({
      async beforeHandover(_, write) {
        callCount++
        await write([put('a')])
        await new Promise<void>((resolve) => cluster.clock.after(observerMs, resolve))
        await write([put('b')])
      },
    })
    const startedAt = cluster.clock.now()
    await cluster.clock.settle(store.store.evictLeaders(5000), 5000)
    expect(cluster.clock.now() - startedAt).toBeGreaterThanOrEqual(observerMs)
    const next = cluster.leaderOf(1)!.store
    expect(callCount).toBe(1)
    expect(next.id).not.toBe(store.id)
    await cluster.clock.advance(electionMs)
    const snapshot = await cluster.clock.settle(Promise.resolve(next.kv.snapshot({ regionId: 1 })), electionMs)
    expect(await snapshot.getMany('default', [text('a'), text('b')])).toEqual([text('1'), text('1')])
    snapshot.release()
    await cluster.close()
  })

  it('is notified of the writes that its store catches up on during a merge', async () => {
    const { cluster, store, replica } = await startWithLeader()
    const requests = [{ splitKey: text('m'), regionId: 2, peerIds: [201, 202, 203] }]
    await change(cluster, 1, { type: 'split', requests, rightDerive: true })
    await cluster.clock.advance(electionMs)
    const away = cluster.stores.find(({ id }) => id !== store.id)!
    const events: string[] = []
    away.store.observe({
      onWrite: ({ id }, { changes }) =>
        events.push(
          ...changes.map((each) => `put ${each.type === 'put' && new TextDecoder().decode(each.key)} in ${id}`),
        ),
      onRegionChange: ({ type, region }) => events.push(`${type} ${region.id}`),
    })
    const here = cluster.stores.map(({ id }) => id).filter((id) => id !== away.id)
    cluster.network.cut(here, [away.id])
    for (const key of ['a', 'b']) {
      await cluster.clock.settle(store.kv.write({ regionId: 2 }, [put(key)]), electionMs)
    }
    await cluster.clock.settle(store.store.mergeInto(2, replica.region), electionMs)
    await cluster.clock.advance(electionMs)
    expect(events).toEqual([])
    cluster.network.heal()
    await cluster.clock.advance(2 * electionMs)
    expect(events).toEqual(['put a in 2', 'put b in 2', 'merge 1'])
    await cluster.close()
  })
})
