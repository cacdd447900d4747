import { ClosedError } from '@stratakv/core'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-server'
import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { key, sampleDriver } from './sample-driver.ts'

function attach(pd: EmbeddedPlacementDriver, lease: bigint, ...names: string[]) {
  const success = names.map((name) => ({ kind: 'put' as const, key: key(name), value: key(''), lease }))
  return pd.etcd.transact({ comparisons: [], success, failure: [] })
}

describe('etcd leases', () => {
  it('expire one TTL after the last renewal, and delete their keys in one revision', async () => {
    const { pd, clock } = await sampleDriver()
    const { id } = await pd.etcd.leases.grant(5)
    await attach(pd, id, 'b', 'a', 'detached')
    await attach(pd, 0n, 'detached')
    await clock.advance(4000)
    expect(pd.etcd.leases.renew(id)).toEqual({ id, ttlSeconds: 5 })
    await clock.advance(4999)
    expect(pd.etcd.leases.get(id)?.remainingMs).toBe(1)
    expect(pd.etcd.attachedTo(id)).toHaveLength(2)
    await clock.advance(251)
    expect(pd.etcd.leases.ids()).toEqual([])
    expect(pd.etcd.eventsAt(4).map((event) => [event.key, event.current])).toEqual([
      [key('a'), undefined],
      [key('b'), undefined],
    ])
    expect(pd.etcd.get(key('detached'))).toBeDefined()
    await pd.close()
  })

  it('cannot be renewed between their expiry and their revocation', async () => {
    const { pd, clock } = await sampleDriver()
    await pd.etcd.leases.grant(60)
    await clock.advance(100)
    const { id, ttlSeconds } = await pd.etcd.leases.grant(0)
    await clock.advance(ttlSeconds * 1000)
    expect(pd.etcd.leases.get(id)).toEqual({ id, ttlSeconds: 2, remainingMs: 0 })
    expect(pd.etcd.leases.renew(id)).toBeUndefined()
    await pd.close()
    expect(() => pd.etcd.leases.renew(id)).toThrow(ClosedError)
    clock.assertIdle()
  })

  it('get their full TTL again after a restart, and then expire', async () => {
    const sample = await sampleDriver()
    const id = -(2n ** 63n)
    await sample.pd.etcd.leases.grant(5, id)
    await attach(sample.pd, id, 'a')
    await sample.clock.advance(4000)
    await sample.reopen()
    await sample.clock.advance(5000)
    expect(sample.pd.etcd.attachedTo(id)).toHaveLength(1)
    await sample.clock.advance(1250)
    await sample.reopen()
    expect([sample.pd.etcd.leases.ids(), sample.pd.etcd.get(key('a'))]).toEqual([[], undefined])
    await sample.pd.close()
  })

  it('are revoked atomically with their keys and events, whenever the power fails', async () => {
    const { pd, disk } = await sampleDriver()
    await pd.etcd.leases.grant(5, 7n)
    await attach(pd, 7n, 'a', 'b')
    let isDone = false
    void pd.etcd.leases.revoke(7n).then(() => {
      isDone = true
    })
    const cuts = []
    for (; !isDone; await Promise.resolve()) cuts.push(disk.cloneAfterPowerFailure(seededRandom(cuts.length)))
    const states = new Set<string>()
    for (const cut of [...cuts, disk.cloneAfterPowerFailure(seededRandom(0))]) {
      const survivor = (await sampleDriver({ disk: cut })).pd
      const { etcd } = survivor
      states.add(
        `${etcd.leases.ids().length} lease, ${etcd.attachedTo(7n).length} keys, ${etcd.eventsAt(3).length} events`,
      )
      await survivor.close()
    }
    expect(states).toEqual(new Set(['1 lease, 2 keys, 0 events', '0 lease, 0 keys, 2 events']))
    await pd.close()
  })

  it('can be revoked when their keys fill the quota', { tags: 'long' }, async () => {
    const { pd } = await sampleDriver()
    const { id } = await pd.etcd.leases.grant(5)
    const names = (batch: number) => Array.from({ length: 100 }, (_, index) => `${batch}/${index}/`.padEnd(157, 'x'))
    for (let batch = 0; batch < 100; batch++) await attach(pd, id, ...names(batch))
    await expect(attach(pd, id, 'one more')).rejects.toThrow('etcdserver: mvcc: database space exceeded')
    await expect(attach(pd, id, '/stratakv/leased')).rejects.toThrow('database space exceeded')
    await attach(pd, 0n, '/stratakv/own-record')
    expect(pd.etcd.eventsAt(await pd.etcd.leases.revoke(id))).toHaveLength(10_000)
    await attach(pd, 0n, 'one more')
    await pd.close()
  })
})
