import { KiB, ServerIsBusyError, sleep } from '@stratakv/core'
import { ByteQuota } from '@stratakv/core/internal'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { type ResponseBudget, ResponseMemory } from '../src/response-budget.ts'

const key = new Uint8Array(4)
/** Two such values are more than a small result, which never waits. */
const value = new Uint8Array(KiB(40))
const pairBytes = key.length + value.length + 112

/** The quota has room for 10 pairs, and one result may have 20. */
function open() {
  const [clock, quota] = [simulatedClock(), new ByteQuota(10 * pairBytes)]
  const memory = new ResponseMemory(clock, { maxResultBytes: 20 * pairBytes, quota })
  const pass = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 10) await flushPromises().then(() => clock.advance(10))
  }
  return { clock, quota, memory, pass }
}

const readPairs = (count: number) => (budget: ResponseBudget) => {
  for (let index = 0; index < count; index++) budget.charge(key, value)
  return count
}

describe('the memory of a result', () => {
  it('may exceed the quota up to its own limit, and is released whether the read succeeds or fails', async () => {
    const { memory, quota } = open()
    expect(memory.run({}, readPairs(20))).toBe(20)
    expect(() => memory.run({}, readPairs(21))).toThrow(expect.objectContaining({ code: 'STORAGE_RESPONSE_TOO_LARGE' }))
    await expect(memory.run({}, async (budget) => readPairs(21)(budget))).rejects.toThrow('exceeds')
    expect(quota.usedBytes).toBe(0)
  })

  it('is given to concurrent large reads in turn', async () => {
    const { memory, quota, clock, pass } = open()
    let peakBytes = 0
    const read = async (budget: ResponseBudget) => {
      for (let count = 0; count < 20; count++) {
        budget.charge(key, value)
        peakBytes = Math.max(peakBytes, quota.usedBytes)
        await sleep(clock, 10)
      }
    }
    const reads = Promise.all(Array.from({ length: 8 }, () => memory.run({}, read)))
    await pass(3000)
    await reads
    expect(peakBytes).toBeLessThanOrEqual(25 * pairBytes)
    expect(quota.usedBytes).toBe(0)
  })

  it('is available to medium reads while the largest result is unread', async () => {
    const [clock, quota] = [simulatedClock(), new ByteQuota(320 * pairBytes)]
    const memory = new ResponseMemory(clock, { maxResultBytes: 500 * pairBytes, quota })
    const read = (count: number) => Promise.resolve(memory.run({ maxExecutionDurationMs: 50 }, readPairs(count)))
    quota.acquire(500 * pairBytes)
    expect(await read(10)).toBe(10)
    await expect(clock.settle(read(11), 1000)).rejects.toThrow(ServerIsBusyError)

    quota.acquire(160 * pairBytes)
    await expect(clock.settle(read(10), 1000)).rejects.toThrow(ServerIsBusyError)
  })

  it('is waited for until the deadline while responses are unread, except by small reads', async () => {
    const { memory, quota, pass } = open()
    quota.acquire(quota.limitBytes)
    expect(memory.run({}, readPairs(1))).toBe(1)
    const expired = expect(memory.run({ maxExecutionDurationMs: 50 }, readPairs(2))).rejects.toThrow(ServerIsBusyError)
    const patient = memory.run({}, readPairs(2))
    await pass(100)
    await expired

    quota.release(quota.limitBytes)
    await pass(100)
    expect(await patient).toBe(2)
  })
})
