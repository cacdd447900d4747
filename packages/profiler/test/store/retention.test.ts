import { describe, expect, it } from 'vitest'
import { type RetentionLimits, type SegmentInfo, segmentsToDelete } from '../../src/store/retention.ts'

const hour = 3_600_000
const limits: RetentionLimits = {
  recentRetentionMs: 3 * hour,
  mergedRetentionMs: 100 * hour,
  maxBytes: 90,
  minFreeBytes: 0,
}

const segment = (tier: SegmentInfo['tier'], endHour: number, byteCount = 1): SegmentInfo => ({
  tier,
  endMs: endHour * hour,
  byteCount,
})
const expiredAt = (
  nowHour: number,
  segments: readonly SegmentInfo[],
  changed: Partial<RetentionLimits> = {},
  free = 100,
) =>
  segmentsToDelete(segments, { ...limits, ...changed }, nowHour * hour, free).map(
    ({ tier, endMs }) => `${tier} ${endMs / hour}`,
  )

describe('segmentsToDelete', () => {
  it('deletes nothing that is within the limits', () => {
    expect(expiredAt(4, [segment('recent', 2), segment('recent', 4), segment('merged', 2)])).toEqual([])
  })

  it('deletes what is too old, and keeps merged profiles for longer', () => {
    expect(
      expiredAt(10, [segment('merged', 2), segment('recent', 8), segment('recent', 7), segment('recent', 6)]),
    ).toEqual(['recent 6', 'recent 7'])
    expect(expiredAt(102, [segment('merged', 2)])).toEqual(['merged 2'])
  })

  it('deletes the oldest first when there are too many bytes, and recent ones before merged ones', () => {
    const segments = [
      segment('merged', 1, 20),
      segment('recent', 4, 40),
      segment('recent', 3, 40),
      segment('recent', 2, 40),
    ]
    expect(expiredAt(4, segments)).toEqual(['recent 2', 'recent 3'])
    expect(expiredAt(4, segments, { maxBytes: 60 })).toEqual(['recent 2', 'recent 3'])
  })

  it('does not let merged profiles push out recent ones', () => {
    expect(expiredAt(4, [segment('merged', 1, 20), segment('merged', 2, 20), segment('recent', 4, 50)])).toEqual([
      'merged 1',
    ])
  })

  it('frees space on a full disk, deleting everything if necessary', () => {
    const segments = [segment('recent', 3, 10), segment('recent', 4, 10), segment('merged', 4, 10)]
    expect(expiredAt(4, segments, { minFreeBytes: 50 }, 45)).toEqual(['recent 3'])
    expect(expiredAt(4, segments, { minFreeBytes: 50 }, 0)).toHaveLength(3)
  })
})
