import { MiB } from '@stratakv/core'

// LevelDB's compaction constants, from its db/dbformat.h and db/version_set.cc. None of them is configurable.

/** File count and total size of one LSM level. */
export interface LevelSize {
  readonly fileCount: number
  readonly bytes: number
}

export const levelCount = 7

/** Number of level-0 files that triggers a compaction. */
const level0CompactionTrigger = 4

/** Target size of a level, for levels 1 and up. The last level has no limit. */
const maxBytesForLevel = (level: number): number => MiB(10) * 10 ** (level - 1)

/**
 * Estimates the pending compaction bytes: how much LevelDB must write until no level exceeds its target size. Level 0
 * is merged with all of level 1. For deeper levels, only the excess over the target is compacted, together with the
 * overlapping part of the next level. Each compacted byte overlaps about (next level size / current level size) bytes.
 * That ratio grows as the level shrinks, and integrating it gives the logarithmic term. Compacted data can push the
 * next level over its target too.
 */
export function estimatePendingBytes(levels: readonly LevelSize[]): number {
  const [level0, level1] = levels as [LevelSize, LevelSize]
  const needsLevel0Compaction = level0.fileCount >= level0CompactionTrigger
  let pendingBytes = needsLevel0Compaction ? level0.bytes + level1.bytes : 0
  let movedBytes = needsLevel0Compaction ? level0.bytes : 0
  for (let level = 1; level < levelCount - 1; level++) {
    const bytes = levels[level]!.bytes + movedBytes
    const nextBytes = levels[level + 1]!.bytes
    movedBytes = Math.max(0, bytes - maxBytesForLevel(level))
    // A compaction into an empty level is a trivial move and rewrites nothing.
    if (movedBytes > 0 && nextBytes > 0)
      pendingBytes += movedBytes + nextBytes * Math.log(bytes / maxBytesForLevel(level))
  }
  return Math.round(pendingBytes)
}
