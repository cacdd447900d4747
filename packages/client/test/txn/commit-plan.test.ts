import { describe, expect, it } from 'vitest'
import { lockTtlMs, maxBatchBytes, planCommit, splitBatches } from '../../src/txn/commit-plan.ts'
import type { Mutation } from '../../src/txn/mem-buffer.ts'

const none = new Uint8Array(0)
const mutation = (name: string, kind: Mutation['kind'] = 'put', value = none): Mutation => ({
  kind,
  key: new TextEncoder().encode(name),
  value,
})
const named = (key: Uint8Array) => new TextDecoder().decode(key)

describe('a commit', () => {
  it('uses the first key that leaves a lock as the primary', () => {
    const plan = planCommit([mutation('a', 'check-not-exists'), mutation('b'), mutation('c', 'lock')])
    expect(named(plan.primary)).toBe('b')
    expect(plan.secondaries.map(named)).toEqual(['c'])
    expect(named(planCommit([mutation('a', 'check-not-exists')]).primary)).toBe('a')
  })

  it.each([
    ['few short keys', [mutation('a'), mutation('b')], true],
    ['256 keys', Array.from({ length: 256 }, (_, index) => mutation(String(index))), true],
    ['257 keys', Array.from({ length: 257 }, (_, index) => mutation(String(index))), false],
    ['keys of 4096 bytes', [mutation('k'.repeat(4096))], true],
    ['keys of 4097 bytes', [mutation('k'.repeat(4096)), mutation('l')], false],
    ['a key that is only checked', [mutation('a', 'check-not-exists'), mutation('b')], false],
  ])('asynchronously, of %s: %s', (_, mutations, fits) => {
    expect(planCommit(mutations).fitsAsyncCommit).toBe(fits)
  })

  it('derives the lock TTL from its size plus the age of the transaction', () => {
    expect(lockTtlMs(0, 0)).toBe(3000)
    expect(lockTtlMs(maxBatchBytes - 1, 0)).toBe(3000)
    expect(lockTtlMs(2 ** 20, 0)).toBe(6000)
    expect(lockTtlMs(4 * 2 ** 20, 250.5)).toBe(12_251)
    expect(lockTtlMs(100 * 2 ** 20, 0)).toBe(20_000)
  })

  it('is split into batches that end with the entry that reaches the size limit', () => {
    const half = new Uint8Array(maxBatchBytes / 2)
    const mutations = [
      mutation('a', 'put', half),
      mutation('b', 'put', half),
      mutation('c'),
      mutation('d', 'put', new Uint8Array(3 * maxBatchBytes)),
      mutation('e'),
    ]
    expect(splitBatches(mutations, [0, 1, 2, 3, 4])).toEqual([[0, 1], [2, 3], [4]])
    expect(splitBatches(mutations, [4, 2])).toEqual([[4, 2]])
    expect(splitBatches(mutations, [])).toEqual([])
  })
})
