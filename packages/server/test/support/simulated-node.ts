import {
  type Clock,
  type KvEngine,
  MiB,
  noTelemetry,
  type PlacementDriver,
  type RaftLogEngine,
  type Random,
  sleep,
} from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import { type ConfigInput, type Parts, StorageNode, type StorageNodeOptions } from '@stratakv/server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'

/** Parts that make a node deterministic: it uses `clock` and `random`, and never waits for the event loop. */
export function simulatedParts(clock: Clock, random: Random): Parts {
  return { clock: () => clock, random: () => random, eventLoop: () => ({ schedule: queueMicrotask }) }
}

/** Opens a deterministic in-memory node. `parts` take precedence over {@link simulatedParts}. */
export function openSimulated(
  { clock, random, config, ...options }: Omit<StorageNodeOptions, 'parts'> & { clock: Clock; random: Random },
  parts: Parts = {},
): Promise<StorageNode> {
  return StorageNode.open({
    defaultApiVersion: 1,
    ...options,
    config: { 'storage.engine': 'memory', ...config },
    parts: { ...simulatedParts(clock, random), ...parts },
  })
}

/**
 * Opens a deterministic node that treats `engine` and `raftLog` as durable. Unlike an in-memory node, it has a data
 * directory and reads through the record cache.
 */
export function openSimulatedOnDisk(
  { clock, random, config = {} }: { clock: Clock; random: Random; config?: ConfigInput },
  {
    engine,
    raftLog = createMemoryRaftLog(),
    placementDriver,
  }: { engine: KvEngine; raftLog?: RaftLogEngine; placementDriver: PlacementDriver },
): Promise<StorageNode> {
  const parts: Parts = {
    ...simulatedParts(clock, random),
    fileSystem: () => createMemoryDisk({ random }, { durable: true }),
    engine: () => overriding(engine, { supports: { ...engine.supports, durable: true } }),
    raftLog: () => overriding(raftLog, { supports: { ...raftLog.supports, durable: true } }),
    placementDriver: () => placementDriver,
  }
  // Allocating a cache of the default size would take longer than most tests.
  const smallCache = { 'storage.record-cache.capacity': MiB(8) }
  return StorageNode.open({ dataDir: '/data', config: { ...smallCache, ...config }, parts, defaultApiVersion: 1 })
}

/** A store and its PD on a simulated clock. `link` controls the store's requests for timestamps and the safe point, and PD's wall clock. */
export async function simulatedNode(config: ConfigInput = {}) {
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
  const node = await openSimulatedOnDisk({ clock, random, config }, { engine, placementDriver })
  const settle = <T>(promise: Promise<T>) => clock.settle(promise, 60_000)
  return {
    clock,
    pd,
    link,
    engine,
    node,
    settle,
    context: { kv: { regionId: node.store.regions[0]!.id } },
    async [Symbol.asyncDispose]() {
      await settle(node.close())
      await settle(pd.close())
    },
  }
}

export function overriding<T extends object>(target: T, overrides: Partial<T>): T {
  return new Proxy(target, {
    get(_, name) {
      const member = Reflect.get(overrides, name) ?? Reflect.get(target, name)
      return typeof member === 'function' ? member.bind(target) : member
    },
  })
}
