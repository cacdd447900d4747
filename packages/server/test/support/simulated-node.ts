import { noTelemetry, type PlacementDriver, sleep } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine } from '@stratakv/memory'
import { etcdRecords, openPlacementDriver } from '@stratakv/pd-scheduler'
import { type Config, completeConfig, composeNode } from '@stratakv/server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'

/** A store and its PD on a simulated clock. `link` controls the store's requests for timestamps and the safe point, and PD's wall clock. */
export async function simulatedNode(config: Partial<Config> = {}) {
  const clock = simulatedClock({ unixMs: 1_700_000_000_000 })
  const random = seededRandom(1)
  const link = { isDown: false, responseDelayMs: 0, requestCount: 0, pdClockOffsetMs: 0 }
  const pdClock = overriding(clock, { unixMs: () => clock.unixMs() + link.pdClockOffsetMs })
  const pd = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock: pdClock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const overLink = async <T>(call: () => Promise<T>) => {
    link.requestCount++
    if (link.isDown) throw new Error('PD is unreachable')
    const response = await call()
    if (link.responseDelayMs > 0) await sleep(clock, link.responseDelayMs)
    return response
  }
  const placementDriver = overriding<PlacementDriver>(pd, {
    timestamps: (count) => overLink(() => pd.timestamps(count)),
    gcSafePoint: () => overLink(() => pd.gcSafePoint()),
  })
  const engine = createMemoryEngine()
  const records = etcdRecords(pd.etcd)
  const node = await composeNode({ engine, placementDriver, records, clock, random }, completeConfig(config))
  const settle = <T>(promise: Promise<T>) => clock.settle(promise, 60_000)
  return {
    ...{ clock, pd, link, engine, node, settle },
    context: { kv: { regionId: node.regions[0]!.id } },
    async [Symbol.asyncDispose]() {
      await settle(node.close())
      await settle(pd.close())
    },
  }
}

function overriding<T extends object>(target: T, overrides: Partial<T>): T {
  return new Proxy(target, {
    get(_, name) {
      const member = Reflect.get(overrides, name) ?? Reflect.get(target, name)
      return typeof member === 'function' ? member.bind(target) : member
    },
  })
}
