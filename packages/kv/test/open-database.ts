import { type Clock, systemClock } from '@stratakv/core'
import { type OpenOptions, open } from '@stratakv/kv'
import { StorageNode } from '@stratakv/server'
import { onTestFinished } from 'vitest'
import { modulesUnderTest, strictApiVersion } from '../../../test/strict/environment.ts'

/** Opens a database in memory, on a node whose wall clock, and with it PD's clock, the test can advance. */
export async function openDatabase(options: OpenOptions = {}) {
  const system = systemClock()
  let offsetMs = 0
  const clock: Clock = {
    now: () => system.now(),
    unixMs: () => system.unixMs() + offsetMs,
    after: (delayMs, callback) => system.after(delayMs, callback),
  }
  const node = await StorageNode.open({
    config: { 'storage.engine': 'memory', 'storage.api-version': strictApiVersion ?? 2, 'gc.enable': false },
    ...modulesUnderTest(),
    parts: { clock: () => clock },
  })
  const db = await open(node, { sweepIntervalMs: Number.POSITIVE_INFINITY, ...options })
  onTestFinished(async () => {
    await db.close()
    await node.close()
  })
  const pdNow = () => db.transaction((tx) => tx.startedAtMs)
  return {
    db,
    node,
    async advance(ms: number) {
      const target = (await pdNow()) + ms
      offsetMs += ms
      while ((await pdNow()) < target) await new Promise(setImmediate)
    },
    storedKeyCount: async () => (await collect((await node.snapshot()).scan({}))).length,
  }
}

export async function collect<T>(items: AsyncIterable<T>, count = Number.POSITIVE_INFINITY): Promise<T[]> {
  const all: T[] = []
  for await (const item of items) if (all.push(item) === count) break
  return all
}

export const keysOf = async (entries: AsyncIterable<{ key: unknown }>) => (await collect(entries)).map(({ key }) => key)
