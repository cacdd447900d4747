import { describe, expect, it } from 'vitest'
import { findTimestampViolation, type TimestampAllocation } from '../src/timestamp-order.ts'

const taken = (invokedAt: number, returnedAt: number, last: bigint, count = 1): TimestampAllocation => ({
  invokedAt,
  returnedAt,
  last,
  count,
})

describe('the order of timestamps', () => {
  it('is unconstrained among concurrent requests', () => {
    expect(findTimestampViolation([taken(1, 4, 9n), taken(2, 3, 5n), taken(5, 6, 10n)])).toBeUndefined()
  })

  it('otherwise follows real time, across callers', () => {
    expect(findTimestampViolation([taken(1, 2, 9n), taken(3, 4, 8n)])).toMatch(/timestamp 8 .* after 9/)
    expect(findTimestampViolation([taken(1, 6, 9n), taken(2, 3, 7n), taken(4, 5, 8n, 2)])).toMatch(
      /timestamp 7 .* after 7/,
    )
  })

  it('allows no duplicate timestamps, even for concurrent requests', () => {
    expect(findTimestampViolation([taken(1, 3, 9n, 3), taken(2, 4, 7n)])).toMatch(/allocated twice/)
  })
})
