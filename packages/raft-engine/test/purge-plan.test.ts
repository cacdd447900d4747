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

const inFile = (seq: number, { count }: { count: number }) => new Array<number>(count).fill(seq)
const watermarks = { compactSeq: 3, rewriteSeq: 8 }

describe('planPurge', () => {
  it('puts the watermarks at 20% and 70%, and never at the active file', () => {
    expect(purgeWatermarks(1, 10)).toEqual({ compactSeq: 3, rewriteSeq: 8 })
    expect(purgeWatermarks(11, 20)).toEqual({ compactSeq: 13, rewriteSeq: 18 })
    expect(purgeWatermarks(1, 2)).toEqual({ compactSeq: 1, rewriteSeq: 1 })
  })

  // Only files up to `rewriteSeq` count. A region is old if it starts before `compactSeq` or was rewritten before. With
  // 32 or more entries, an old region is reported for log compaction. With fewer, any region is rewritten.
  const cases: readonly (readonly [string, PurgeCandidate, 'rewrite' | 'report' | 'skip'])[] = [
    ['few entries in an old file', region(1, inFile(1, { count: 5 })), 'rewrite'],
    ['few entries in a file up to the watermark', region(1, inFile(8, { count: 5 })), 'rewrite'],
    ['few entries after the watermark', region(1, inFile(9, { count: 5 })), 'skip'],
    ['nothing in the append queue', region(1, [], 4), 'skip'],
    ['31 entries in old files', region(1, inFile(1, { count: 31 })), 'rewrite'],
    ['32 entries in old files', region(1, inFile(1, { count: 32 })), 'report'],
    ['32 entries, the first in a file that is not old', region(1, inFile(4, { count: 32 })), 'skip'],
    ['32 entries, the last of them after the watermark', region(1, [...inFile(1, { count: 31 }), 9]), 'rewrite'],
    ['rewritten ones, and many after them', region(1, inFile(5, { count: 32 }), 3), 'report'],
    ['31 rewritten ones, and one after them', region(1, inFile(5, { count: 1 }), 31), 'report'],
    ['a few rewritten ones, and few after them', region(1, inFile(5, { count: 4 }), 3), 'rewrite'],
  ]
  for (const [name, candidate, expected] of cases) {
    it(`${name}: ${expected}`, () => {
      const { regionsToRewrite, regionsToCompact } = planPurge([candidate], watermarks, new Map())
      expect(regionsToRewrite).toEqual(expected === 'rewrite' ? [1] : [])
      expect(regionsToCompact).toEqual(expected === 'report' ? [1] : [])
    })
  }

  it('reports a region nine times in a row and rewrites it the tenth time; compaction resets the count', () => {
    const heavy = region(1, inFile(1, { count: 40 }))
    let counts: ReadonlyMap<number, number> = new Map()
    for (let round = 1; round <= 10; round++) {
      const plan = planPurge([heavy], watermarks, counts)
      expect(plan.regionsToCompact, `round ${round}`).toEqual([1])
      expect(plan.regionsToRewrite, `round ${round}`).toEqual(round === 10 ? [1] : [])
      counts = plan.forceCompactCounts
    }
    expect(counts.size, 'counts after the rewrite').toBe(0)

    counts = planPurge([heavy], watermarks, new Map([[heavy.regionId, 5]])).forceCompactCounts
    expect(counts.get(heavy.regionId)).toBe(6)
    const compacted = region(1, inFile(9, { count: 5 }))
    expect(planPurge([compacted], watermarks, counts).forceCompactCounts.size, 'counts after a compaction').toBe(0)
  })
})
