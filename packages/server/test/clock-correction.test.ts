import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { StorageNode } from '../src/index.ts'

const dayMs = 24 * 3600_000
const lifeTimeMs = 60_000

/** A node whose wall clock is a day ahead until `correct` is called. */
async function openAhead() {
  const clock = simulatedClock()
  let offsetMs = dayMs
  const settle = <T>(work: Promise<T>) => clock.settle(work, 60_000)
  const node = await settle(
    StorageNode.open({
      config: {
        'storage.engine': 'memory',
        'storage.api-version': 2,
        'gc.life-time': lifeTimeMs,
        'gc.run-interval': 10_000,
      },
      parts: {
        clock: () => ({ now: clock.now, after: clock.after, unixMs: () => clock.unixMs() + offsetMs }),
        eventLoop: () => ({ schedule: queueMicrotask }),
      },
    }),
  )
  onTestFinished(() => settle(node.close()))
  const correct = () => {
    offsetMs = 0
  }
  return { node, clock, settle, correct }
}

describe('after the wall clock is set back by a day', () => {
  it('expires raw values on time, and none comes back', async () => {
    const { node, clock, settle, correct } = await openAhead()
    const isStored = async (key: string) => (await settle(node.raw.get(key))) !== undefined
    await settle(node.raw.put('expired', 'x', { ttlSeconds: 1 }))
    await settle(node.raw.put('before', 'x', { ttlSeconds: 20 }))
    await clock.advance(2000)
    correct()
    await settle(node.raw.put('after', 'x', { ttlSeconds: 18 }))

    // Both `before` and `after` are due 18 s from now.
    await clock.advance(15_000)
    expect(await isStored('expired')).toBe(false)
    expect(await isStored('before')).toBe(true)
    expect(await isStored('after')).toBe(true)

    await clock.advance(7000)
    expect(await isStored('before')).toBe(false)
    expect(await isStored('after')).toBe(false)
  })

  it('expires the lock of a crashed client', async () => {
    const { node, settle, correct } = await openAhead()
    correct()
    const crashed = node.store.createClient({ keyspace: { id: 0, name: 'DEFAULT' } })
    const txn = await settle(crashed.begin({ mode: 'pessimistic' }))
    await settle(txn.lock(['key']))
    await settle(crashed.close())

    await settle(node.txn((other) => other.put('key', 'value')))
    expect(await settle(node.txn((reader) => reader.get('key')))).toEqual(new TextEncoder().encode('value'))
  })

  it('keeps the GC safe point one life time behind', async () => {
    const { node, clock, settle, correct } = await openAhead()
    correct()
    const { timestamp } = await settle(node.snapshot())
    const safePoint = () => settle(node.store.placementDriver.advanceTxnSafePoint(0n))
    await clock.advance(lifeTimeMs - 5000)
    expect(await safePoint()).toBeLessThan(timestamp)
    await clock.advance(2 * lifeTimeMs + 5000)
    expect(await safePoint()).toBeGreaterThan(timestamp)
  })
})
