import { noTelemetry } from '@stratakv/core'
import { kvEngineCompliance } from '@stratakv/core/compliance'
import { createMemoryEngine, scriptedFlowControlFactors } from '@stratakv/memory'
import { openRecordCache } from '@stratakv/mvcc'
import { describe, expect, it } from 'vitest'

const ascii = (text: string) => new TextEncoder().encode(text)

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
