import type { RegionId } from '@stratakv/core'

/** A region with this many entries in old files should compact its log, because copying them would cost much. */
export const heavyEntryCount = 32
/** How often a region is asked to compact before its entries are copied after all. */
const maxReportCount = 9

/** What the plan needs to know of a region. Sequences are those of append files. */
export interface PurgeCandidate {
  readonly regionId: RegionId
  /** The oldest append file with something live of this region. Undefined when there is none. */
  readonly firstSeq: number | undefined
  readonly rewriteCount: number
  /** True when the region's first `count` entries all lie in the rewrite queue or in append files up to `seq`. */
  hasEntriesUpTo(count: number, seq: number): boolean
}

export interface PurgeMarks {
  /** A region with something live in files before this one counts as old. */
  readonly compactSeq: number
  /** The purge tries to empty the files up to this one. */
  readonly rewriteSeq: number
}

export interface PurgePlan {
  readonly rewrite: readonly RegionId[]
  /** Regions that the caller of `purge` should compact. */
  readonly report: readonly RegionId[]
  /** How many purges in a row have reported each region. */
  readonly reportCounts: ReadonlyMap<RegionId, number>
}

/** Marks at two and at seven tenths of the files from `firstSeq` to `activeSeq`. Neither is the active file. */
export function purgeMarks(firstSeq: number, activeSeq: number): PurgeMarks {
  const fileCount = activeSeq - firstSeq + 1
  const mark = (tenths: number) => Math.min(firstSeq + Math.floor((fileCount * tenths) / 10), activeSeq - 1)
  return { compactSeq: mark(2), rewriteSeq: mark(7) }
}

/**
 * Chooses the regions that are copied out of old append files, and those that are asked to compact.
 *
 * A region with few entries there is copied. One with many entries is reported instead: copying would cost much, and its leader
 * will probably compact it soon. That can fail, for example while a follower is down, and the log would then grow without limit.
 * So after nine reports in a row the region is copied too. (raft-engine `src/purge.rs`.)
 */
export function planPurge(
  candidates: Iterable<PurgeCandidate>,
  { compactSeq, rewriteSeq }: PurgeMarks,
  reportCounts: ReadonlyMap<RegionId, number>,
): PurgePlan {
  const rewrite: RegionId[] = []
  const report: RegionId[] = []
  const counts = new Map<RegionId, number>()
  for (const candidate of candidates) {
    const { regionId, firstSeq, rewriteCount } = candidate
    if (firstSeq === undefined || firstSeq > rewriteSeq) continue
    const isOld = firstSeq < compactSeq || rewriteCount > 0
    if (isOld && candidate.hasEntriesUpTo(heavyEntryCount, rewriteSeq)) {
      report.push(regionId)
      const count = (reportCounts.get(regionId) ?? 0) + 1
      if (count > maxReportCount) rewrite.push(regionId)
      else counts.set(regionId, count)
    } else if (!candidate.hasEntriesUpTo(heavyEntryCount + rewriteCount, rewriteSeq)) rewrite.push(regionId)
  }
  return { rewrite, report, reportCounts: counts }
}
