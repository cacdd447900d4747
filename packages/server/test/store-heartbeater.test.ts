import { MiB, noTelemetry, type PlacementDriver } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it, vi } from 'vitest'
import { openSimulated } from './support/simulated-node.ts'

// Found by the simulator: a store that was partitioned from PD took seven seconds to close.
it('a node closes while PD does not respond to its heartbeat', async () => {
  const [clock, random] = [simulatedClock(), seededRandom(1)]
  const driver = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  let isDown = false
  let unansweredCount = 0
  const placementDriver: PlacementDriver = new Proxy(driver, {
    get(target, name) {
      if (name === 'storeHeartbeat' && isDown) {
        unansweredCount++
        return () => new Promise(() => {})
      }
      const member: unknown = Reflect.get(target, name, target)
      return typeof member === 'function' ? member.bind(target) : member
    },
  })
  const node = await openSimulated({ clock, random }, { placementDriver: () => placementDriver })
  isDown = true
  await clock.advance(node.config['raftstore.pd-store-heartbeat-tick-interval'])
  expect(unansweredCount).toBe(1)
  await node.close()
  await driver.close()
  clock.assertIdle()
})

it('a store reports its address, start time and health to PD', async () => {
  const [clock, random] = [simulatedClock(), seededRandom(1)]
  const placementDriver = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const monitorDelay = () => ({ take: () => ({ p99Ms: 3, maxMs: 4 }), close() {} })
  const config = { 'server.labels': { zone: 'a', host: 'b' }, 'server.advertise-addr': '127.0.0.1:20161' }
  const node = await openSimulated(
    { clock, random, config },
    { placementDriver: () => placementDriver, eventLoop: () => ({ schedule: queueMicrotask, monitorDelay }) },
  )
  await node.raw.put('key', 'value')
  await node.raw.get('key')
  await clock.advance(node.config['raftstore.pd-store-heartbeat-tick-interval'])
  const { meta, stats } = placementDriver.storeRecord(node.store.storeId)!
  expect(meta.address).toBe('127.0.0.1:20161')
  expect(meta.labels).toEqual([
    { key: 'zone', value: 'a' },
    { key: 'host', value: 'b' },
  ])
  expect(stats).toMatchObject({ slowScore: 1, loopDelayMs: 3, isBusy: false, startTimestamp: meta.startTimestamp })
  expect(stats!.commitLatencyMs).toBeGreaterThan(0)
  expect(stats).toMatchObject({ keysWritten: 1, keysRead: 1 })
  await node.close()
  // Otherwise PD would move back the leaders that the store transfers at shutdown.
  expect(placementDriver.storeRecord(node.store.storeId)!.stats!.isBusy).toBe(true)
  await placementDriver.close()
  clock.assertIdle()
})

it('a store whose event loop has stalled for an election timeout reports itself as busy', async () => {
  const [clock, random] = [simulatedClock(), seededRandom(1)]
  const placementDriver = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const monitor = { take: () => ({ p99Ms: 3, maxMs: 12_000 }), close: vi.fn() }
  const eventLoop = () => ({ schedule: queueMicrotask, monitorDelay: () => monitor })
  const node = await openSimulated({ clock, random }, { placementDriver: () => placementDriver, eventLoop })

  expect(placementDriver.storeRecord(node.store.storeId)!.stats).toMatchObject({ isBusy: true, slowScore: 1 })
  await node.close()
  expect(monitor.close).toHaveBeenCalledOnce()
  await placementDriver.close()
})

it('raftstore.capacity limits the space that a store reports and uses', async () => {
  const [clock, random] = [simulatedClock(), seededRandom(1)]
  const config = { 'raftstore.capacity': MiB(2), 'storage.reserve-space': MiB(1) }
  const node = await openSimulated({ clock, random, config })
  expect(node.store.diskSpace.capacityBytes).toBe(MiB(2))
  await clock.settle(node.raw.put('key', new Uint8Array(MiB(1))), 60_000)
  await clock.advance(1000)
  expect(node.store.diskSpace.availableBytes).toBeLessThan(MiB(1))
  await expect(clock.settle(node.raw.put('more', 'value'), 60_000)).rejects.toThrow('storage.reserve-space')
  await clock.settle(node.close(), 60_000)
})
