import type { RegionId } from '@stratakv/core'

/**
 * Number of entries in old files at which a region is asked to compact its log instead of being rewritten, because
 * rewriting would be expensive.
 */
export const rewriteMaxEntriesPerRegion = 32
/** How many times a region is reported for compaction before its entries are rewritten anyway. */
const maxReportCount = 9

/** The region state that purge planning needs. Sequences refer to append files. */
export interface PurgeCandidate {
  readonly regionId: RegionId
  /** The oldest append file with live data of this region, or undefined if there is none. */
  readonly firstSeq: number | undefined
  readonly rewriteCount: number
  /** True when the region's first `count` entries are all in the rewrite queue or in append files up to `seq`. */
  hasEntriesUpTo(count: number, seq: number): boolean
}

export interface PurgeWatermarks {
  /** Regions with live data in files below this sequence are candidates for forced log compaction. */
  readonly compactSeq: number
  /** Live data in files up to this sequence is rewritten, so that those files can be purged. */
  readonly rewriteSeq: number
}

export interface PurgePlan {
  readonly rewrite: readonly RegionId[]
  /** Regions that the caller of `purge` should compact. */
  readonly report: readonly RegionId[]
  /** Number of consecutive purges that have reported each region. */
  readonly reportCounts: ReadonlyMap<RegionId, number>
}

/** Watermarks at 20% and 70% of the files from `firstSeq` to `activeSeq`. Neither is the active file. */
export function purgeWatermarks(firstSeq: number, activeSeq: number): PurgeWatermarks {
  const fileCount = activeSeq - firstSeq + 1
  const watermark = (tenths: number) => Math.min(firstSeq + Math.floor((fileCount * tenths) / 10), activeSeq - 1)
  return { compactSeq: watermark(2), rewriteSeq: watermark(7) }
}

/**
 * Chooses the regions to rewrite out of old append files, and those to report for compaction.
 *
 * A region with few old entries is rewritten. One with many is reported instead: rewriting would be expensive, and its
 * leader will probably compact it soon. That can fail, for example while a follower is down, and the log would then
 * grow without bound. So after nine consecutive reports the region is rewritten too. (raft-engine `src/purge.rs`.)
 */
export function planPurge(
  candidates: Iterable<PurgeCandidate>,
  { compactSeq, rewriteSeq }: PurgeWatermarks,
  reportCounts: ReadonlyMap<RegionId, number>,
): PurgePlan {
  const rewrite: RegionId[] = []
  const report: RegionId[] = []
  const counts = new Map<RegionId, number>()
  for (const candidate of candidates) {
    const { regionId, firstSeq, rewriteCount } = candidate
    if (firstSeq === undefined || firstSeq > rewriteSeq) continue
    const isOld = firstSeq < compactSeq || rewriteCount > 0
    if (isOld && candidate.hasEntriesUpTo(rewriteMaxEntriesPerRegion, rewriteSeq)) {
      report.push(regionId)
      const count = (reportCounts.get(regionId) ?? 0) + 1
      if (count > maxReportCount) rewrite.push(regionId)
      else counts.set(regionId, count)
    } else if (!candidate.hasEntriesUpTo(rewriteMaxEntriesPerRegion + rewriteCount, rewriteSeq)) rewrite.push(regionId)
  }
  return { rewrite, report, reportCounts: counts }
}
