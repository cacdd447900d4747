import { describe, expect, it } from 'vitest'
import { findLinearizabilityViolation, type RegisterOperation } from '../src/check/linearizability.ts'

const read = (invokedAt: number, returnedAt: number, value: string): RegisterOperation => ({
  type: 'read',
  invokedAt,
  returnedAt,
  value,
})
const swap = (
  invokedAt: number,
  returnedAt: number | undefined,
  previous: string,
  value: string,
): RegisterOperation => ({
  type: 'swap',
  invokedAt,
  returnedAt,
  previous,
  value,
})

describe('linearizability of a register', () => {
  it('accepts calls that overlap in either order', () => {
    expect(findLinearizabilityViolation('a', [swap(0, 3, 'a', 'b'), read(1, 2, 'a')])).toBeUndefined()
    expect(findLinearizabilityViolation('a', [swap(0, 3, 'a', 'b'), read(1, 2, 'b')])).toBeUndefined()
  })

  it('finds a stale read after an acknowledged swap', () => {
    expect(findLinearizabilityViolation('a', [swap(0, 1, 'a', 'b'), read(2, 3, 'a')])).toMatch(
      /1 of 2 operations can be linearized, leaving the value b/,
    )
  })

  it('finds a value that reverts between two reads', () => {
    expect(
      findLinearizabilityViolation('a', [swap(0, undefined, 'a', 'b'), read(1, 2, 'b'), read(3, 4, 'a')]),
    ).toBeDefined()
  })

  it('lets a swap whose response was lost happen late, or never', () => {
    expect(
      findLinearizabilityViolation('a', [swap(0, undefined, 'a', 'b'), read(1, 2, 'a'), read(3, 4, 'b')]),
    ).toBeUndefined()
    expect(findLinearizabilityViolation('a', [swap(0, undefined, 'a', 'b'), read(1, 2, 'a')])).toBeUndefined()
  })

  it('finds two acknowledged swaps from one value', () => {
    expect(findLinearizabilityViolation('a', [swap(0, 3, 'a', 'b'), swap(1, 2, 'a', 'c')])).toBeDefined()
  })
})
