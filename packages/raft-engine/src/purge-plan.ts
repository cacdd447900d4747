import type { RegionId } from '@stratakv/core'

/**
 * A region with at least this many entries in old files is selected for forced log compaction, because rewriting that
 * many entries would be expensive.
 */
export const rewriteMaxEntriesPerRegion = 32
/** Number of consecutive purges that may request a region's log compaction before its entries are rewritten anyway. */
const maxForceCompactCount = 9

/** The region state that purge planning needs. Sequence numbers are those of append files. */
export interface PurgeCandidate {
  readonly regionId: RegionId
  /** Sequence number of the oldest append file with live data of this region, or undefined if there is none. */
  readonly firstSeq: number | undefined
  /** Number of the region's entries that are in the rewrite queue. */
  readonly rewriteCount: number
  /**
   * True if the region has at least `count` entries, and the first `count` are all in the rewrite queue or in append
   * files up to `seq`.
   */
  hasEntriesUpTo(count: number, seq: number): boolean
}

export interface PurgeWatermarks {
  /** Regions with live data in files below this sequence number are candidates for forced log compaction. */
  readonly compactSeq: number
  /** Live data in files up to this sequence number is rewritten, so that those files can be purged. */
  readonly rewriteSeq: number
}

export interface PurgePlan {
  readonly regionsToRewrite: readonly RegionId[]
  /** Regions whose logs the caller of `purge` should compact. */
  readonly regionsToCompact: readonly RegionId[]
  /** For each region, the number of consecutive purges that have requested its log compaction. */
  readonly forceCompactCounts: ReadonlyMap<RegionId, number>
}

/**
 * Returns the watermarks at 20% and 70% of the file range from `firstSeq` to `activeSeq`. Both are below `activeSeq`.
 */
export function purgeWatermarks(firstSeq: number, activeSeq: number): PurgeWatermarks {
  const fileCount = activeSeq - firstSeq + 1
  const watermark = (tenths: number) => Math.min(firstSeq + Math.floor((fileCount * tenths) / 10), activeSeq - 1)
  return { compactSeq: watermark(2), rewriteSeq: watermark(7) }
}

/**
 * Chooses the regions to rewrite out of old append files, and the regions that should compact their logs.
 *
 * A region with few old entries is rewritten. A region with many is selected for log compaction: rewriting would
 * be expensive, and its leader will probably compact the log soon. Compaction may not happen, for example while a
 * follower is down, and old files could then never be purged. So after nine consecutive compaction requests, the region
 * is rewritten anyway. (See raft-engine's `src/purge.rs`.)
 */
export function planPurge(
  candidates: Iterable<PurgeCandidate>,
  { compactSeq, rewriteSeq }: PurgeWatermarks,
  forceCompactCounts: ReadonlyMap<RegionId, number>,
): PurgePlan {
  const regionsToRewrite: RegionId[] = []
  const regionsToCompact: RegionId[] = []
  const newCounts = new Map<RegionId, number>()
  for (const candidate of candidates) {
    const { regionId, firstSeq, rewriteCount } = candidate
    if (firstSeq === undefined || firstSeq > rewriteSeq) continue
    const isOld = firstSeq < compactSeq || rewriteCount > 0
    if (isOld && candidate.hasEntriesUpTo(rewriteMaxEntriesPerRegion, rewriteSeq)) {
      regionsToCompact.push(regionId)
      const count = (forceCompactCounts.get(regionId) ?? 0) + 1
      if (count > maxForceCompactCount) regionsToRewrite.push(regionId)
      else newCounts.set(regionId, count)
    } else if (!candidate.hasEntriesUpTo(rewriteMaxEntriesPerRegion + rewriteCount, rewriteSeq))
      regionsToRewrite.push(regionId)
  }
  return { regionsToRewrite, regionsToCompact, forceCompactCounts: newCounts }
}
