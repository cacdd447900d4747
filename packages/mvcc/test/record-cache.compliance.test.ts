// @module-tag slow
import { noTelemetry } from '@stratakv/core'
import { kvEngineCompliance } from '@stratakv/core/compliance'
import { createMemoryEngine, scriptedFlowControlFactors } from '@stratakv/memory'
import { openRecordCache } from '@stratakv/mvcc'
import { describe, expect, it, vi } from 'vitest'

const ascii = (text: string) => new TextEncoder().encode(text)
const put = (key: string) => ({ type: 'put', cf: 'lock', key: ascii(key), value: ascii('lock') }) as const

describe.each([
  { keys: 'without versions of raw keys', options: {} },
  { keys: 'with versions of raw keys', options: { rawVersions: { start: ascii('a'), end: ascii('z') } } },
])('record cache over the memory engine, $keys', ({ options }) => {
  kvEngineCompliance(
    { describe, it, expect },
    {
      async create() {
        const engine = openRecordCache(
          { engine: createMemoryEngine(), telemetry: noTelemetry() },
          { maxBytes: 100_000, ...options },
        )
        return { engine, dispose: () => engine.close() }
      },
    },
  )
})

it("passes through the engine's flow control signals", () => {
  const flowControlFactors = scriptedFlowControlFactors()
  const engine = Object.assign(createMemoryEngine(), { flowControlFactors })
  const cache = openRecordCache({ engine, telemetry: noTelemetry() }, { maxBytes: 100_000 })
  expect(cache.flowControlFactors).toBe(flowControlFactors)
})

it('marks a lock as an insert only if it knows that the key has none', async () => {
  const engine = createMemoryEngine()
  await engine.write([put('unknown')], { sync: false })
  const write = vi.spyOn(engine, 'write')
  const cache = openRecordCache({ engine, telemetry: noTelemetry() }, { maxBytes: 100_000 })
  const snapshot = cache.snapshot()
  await snapshot.get('lock', ascii('read'))
  snapshot.release()
  await cache.write([put('read'), put('unknown'), put('read')], { sync: false })
  expect(write.mock.lastCall![0]).toEqual([{ ...put('read'), isInsert: true }, put('unknown'), put('read')])
})

it.each([
  { oldLocks: [], lookupCount: 0 },
  { oldLocks: ['old'], lookupCount: 3 },
])('looks up $lookupCount locks in an engine that had the locks $oldLocks', async ({ oldLocks, lookupCount }) => {
  const engine = createMemoryEngine()
  await engine.write(oldLocks.map(put), { sync: false })
  const cache = openRecordCache({ engine, telemetry: noTelemetry() }, { maxBytes: 100_000 })
  const before = cache.snapshot()
  await before.get('lock', ascii('first'))
  await cache.write([put('new')], { sync: false })
  const takeSnapshot = vi.spyOn(engine, 'snapshot')
  const after = cache.snapshot()
  const get = vi.spyOn(takeSnapshot.mock.results[0]!.value, 'get')
  for (const key of ['old', 'new', 'other'])
    expect(await after.get('lock', ascii(key))).toEqual([...oldLocks, 'new'].includes(key) ? ascii('lock') : undefined)
  expect(get).toHaveBeenCalledTimes(lookupCount)
  expect(await before.get('lock', ascii('new'))).toBeUndefined()
})
