import { describe, expect, it } from 'vitest'
import { type PurgeCandidate, planPurge, purgeWatermarks } from '../src/purge-plan.ts'

/** A region with `rewriteCount` entries in the rewrite queue and one entry in each of the append files `seqs` after them. */
const region = (regionId: number, seqs: readonly number[], rewriteCount = 0): PurgeCandidate => ({
  regionId,
  firstSeq: seqs[0],
  rewriteCount,
  hasEntriesUpTo: (count, seq) => {
    if (count > rewriteCount + seqs.length) return false
    return count <= rewriteCount || seqs[count - rewriteCount - 1]! <= seq
  },
})

const times = (count: number, seq: number) => new Array<number>(count).fill(seq)
const watermarks = { compactSeq: 3, rewriteSeq: 8 }

describe('planPurge', () => {
  it('puts the watermarks at 20% and 70%, and never at the active file', () => {
    expect(purgeWatermarks(1, 10)).toEqual({ compactSeq: 3, rewriteSeq: 8 })
    expect(purgeWatermarks(11, 20)).toEqual({ compactSeq: 13, rewriteSeq: 18 })
    expect(purgeWatermarks(1, 2)).toEqual({ compactSeq: 1, rewriteSeq: 1 })
  })

  const cases: readonly (readonly [string, PurgeCandidate, 'rewrite' | 'report' | 'skip'])[] = [
    ['few entries in an old file', region(1, times(5, 1)), 'rewrite'],
    ['few entries in a file up to the watermark', region(1, times(5, 8)), 'rewrite'],
    ['few entries after the watermark', region(1, times(5, 9)), 'skip'],
    ['nothing in the append queue', region(1, [], 4), 'skip'],
    ['31 entries in old files', region(1, times(31, 1)), 'rewrite'],
    ['32 entries in old files', region(1, times(32, 1)), 'report'],
    ['32 entries, the first in a file that is not old', region(1, times(32, 4)), 'skip'],
    ['32 entries, the last of them after the watermark', region(1, [...times(31, 1), 9]), 'rewrite'],
    ['rewritten ones, and many after them', region(1, times(32, 5), 3), 'report'],
    ['31 rewritten ones, and one after them', region(1, times(1, 5), 31), 'report'],
    ['a few rewritten ones, and few after them', region(1, times(4, 5), 3), 'rewrite'],
  ]
  for (const [name, candidate, expected] of cases) {
    it(`${name}: ${expected}`, () => {
      const { regionsToRewrite, regionsToCompact } = planPurge([candidate], watermarks, new Map())
      expect({ rewrite: regionsToRewrite, report: regionsToCompact }).toEqual({
        rewrite: expected === 'rewrite' ? [1] : [],
        report: expected === 'report' ? [1] : [],
      })
    })
  }

  it('reports a region nine times in a row and rewrites it the tenth time; compaction resets the count', () => {
    const heavy = region(1, times(40, 1))
    let counts: ReadonlyMap<number, number> = new Map()
    for (let round = 1; round <= 10; round++) {
      const plan = planPurge([heavy], watermarks, counts)
      expect([round, plan.regionsToCompact, plan.regionsToRewrite]).toEqual([round, [1], round === 10 ? [1] : []])
      counts = plan.forceCompactCounts
    }
    expect(counts.size).toBe(0)
    counts = planPurge([heavy], watermarks, new Map([[1, 5]])).forceCompactCounts
    expect(counts.get(1)).toBe(6)
    expect(planPurge([region(1, times(5, 9))], watermarks, counts).forceCompactCounts.size).toBe(0)
  })
})
