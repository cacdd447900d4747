import { MiB } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { estimatePendingBytes } from '../../src/signals/level-sizes.ts'

/**
 * Levels with these sizes in MiB. Level 0 has tables of 8 MiB, so it is compacted from 32 MiB on. The limit of level 1
 * is 10 MiB, and that of each further level ten times more.
 */
const levels = (...sizes: number[]) =>
  Array.from({ length: 7 }, (_, level) => ({
    fileCount: Math.ceil((sizes[level] ?? 0) / 8),
    bytes: MiB(sizes[level] ?? 0),
  }))

describe('the estimate of pending bytes', () => {
  // A level above its limit costs its excess, plus the size of the next level times ln(size / limit).
  const cases: [title: string, levelMiB: number[], pendingMiB: number][] = [
    ['of an empty database is 0', [], 0],
    ['is 0 when every level is at its limit', [24, 10, 100, 1_000, 10_000, 100_000, 5_000_000], 0],
    ['includes level 0 and all of level 1', [32, 10], 32 + 10],
    ['accounts for the data that level 0 moves to level 1', [40, 10, 100], 40 + 10 + 40 + 100 * Math.log(50 / 10)],
    ['is 0 for a trivial move to an empty level', [0, 30], 0],
    ['includes the excess of level 1 and its share of level 2', [0, 20, 40], 10 + 40 * Math.log(20 / 10)],
    ['includes the excess of level 2 and its share of level 3', [0, 0, 150, 300], 50 + 300 * Math.log(150 / 100)],
  ]
  for (const [name, sizes, expected] of cases) {
    it(name, () => expect(estimatePendingBytes(levels(...sizes))).toBe(Math.round(MiB(expected))))
  }
})
