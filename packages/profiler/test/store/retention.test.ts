import { describe, expect, it } from 'vitest'
import { expiredShelves, type RetentionLimits, type ShelfSize } from '../../src/store/retention.ts'

const hour = 3_600_000
const limits: RetentionLimits = { maxRecentMs: 3 * hour, maxMergedMs: 100 * hour, maxBytes: 90, minFreeBytes: 0 }

const shelf = (tier: ShelfSize['tier'], endHour: number, byteCount = 1): ShelfSize => ({
  tier,
  endMs: endHour * hour,
  byteCount,
})
const expiredAt = (
  nowHour: number,
  shelves: readonly ShelfSize[],
  changed: Partial<RetentionLimits> = {},
  free = 100,
) =>
  expiredShelves(shelves, { ...limits, ...changed }, nowHour * hour, free).map(
    ({ tier, endMs }) => `${tier} ${endMs / hour}`,
  )

describe('expiredShelves', () => {
  it('deletes nothing that is within the limits', () => {
    expect(expiredAt(4, [shelf('recent', 2), shelf('recent', 4), shelf('merged', 2)])).toEqual([])
  })

  it('deletes what is too old, and keeps merged profiles for longer', () => {
    expect(expiredAt(10, [shelf('merged', 2), shelf('recent', 8), shelf('recent', 7), shelf('recent', 6)])).toEqual([
      'recent 6',
      'recent 7',
    ])
    expect(expiredAt(102, [shelf('merged', 2)])).toEqual(['merged 2'])
  })

  it('deletes the oldest first when there are too many bytes, and recent ones before merged ones', () => {
    const shelves = [shelf('merged', 1, 20), shelf('recent', 4, 40), shelf('recent', 3, 40), shelf('recent', 2, 40)]
    expect(expiredAt(4, shelves)).toEqual(['recent 2', 'recent 3'])
    expect(expiredAt(4, shelves, { maxBytes: 60 })).toEqual(['recent 2', 'recent 3'])
  })

  it('does not let merged profiles push out recent ones', () => {
    expect(expiredAt(4, [shelf('merged', 1, 20), shelf('merged', 2, 20), shelf('recent', 4, 50)])).toEqual(['merged 1'])
  })

  it('frees space on a full disk, deleting everything if necessary', () => {
    const shelves = [shelf('recent', 3, 10), shelf('recent', 4, 10), shelf('merged', 4, 10)]
    expect(expiredAt(4, shelves, { minFreeBytes: 50 }, 45)).toEqual(['recent 3'])
    expect(expiredAt(4, shelves, { minFreeBytes: 50 }, 0)).toHaveLength(3)
  })
})
