import { MiB } from '@stratakv/core'

// How LevelDB compacts, with the numbers of its db/dbformat.h and db/version_set.cc. None of them can be set.

/** One level of LevelDB. */
export interface LevelSize {
  readonly fileCount: number
  readonly bytes: number
}

export const levelCount = 7

/** LevelDB compacts level 0 when it has this many tables. */
const maxLevel0Files = 4

/** LevelDB compacts a level, from 1 on, when it has more bytes than this. The last level has no limit. */
const bytesMaxOf = (level: number): number => MiB(10) * 10 ** (level - 1)

/**
 * Estimates how many bytes LevelDB will write until no level is too large. Level 0 is merged with all of level 1. Of a deeper level only the
 * excess moves, and is merged with its share of the next level. That share grows as the level shrinks, hence the logarithm. What moves can make
 * the next level too large in turn.
 */
export function estimatePendingBytes(levels: readonly LevelSize[]): number {
  const [level0, level1] = levels as [LevelSize, LevelSize]
  const isLevel0Due = level0.fileCount >= maxLevel0Files
  let pendingBytes = isLevel0Due ? level0.bytes + level1.bytes : 0
  let movedBytes = isLevel0Due ? level0.bytes : 0
  for (let level = 1; level < levelCount - 1; level++) {
    const bytes = levels[level]!.bytes + movedBytes
    const nextBytes = levels[level + 1]!.bytes
    movedBytes = Math.max(0, bytes - bytesMaxOf(level))
    // LevelDB moves tables to an empty level without writing them anew.
    if (movedBytes > 0 && nextBytes > 0) pendingBytes += movedBytes + nextBytes * Math.log(bytes / bytesMaxOf(level))
  }
  return Math.round(pendingBytes)
}
