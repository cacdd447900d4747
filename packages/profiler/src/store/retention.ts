/** A segment: a directory with the profiles of one period. Segments are deleted as a whole. */
export interface SegmentInfo {
  /** `recent`: the per-interval profiles of one hour. `merged`: the hourly aggregates of one day. */
  readonly tier: 'recent' | 'merged'
  /** End of its period in Unix milliseconds. */
  readonly endMs: number
  readonly byteCount: number
}

/** How long profiles are kept, and how much disk space they may use. */
export interface RetentionLimits {
  /** How long per-interval profiles are kept. */
  readonly recentRetentionMs: number
  /** How long hourly aggregates are kept. */
  readonly mergedRetentionMs: number
  /** Maximum total size of the profiles of one process. */
  readonly maxBytes: number
  /** Disk space that must stay free. Profiles are deleted when less is available. */
  readonly minFreeBytes: number
}

/**
 * Maximum fraction of `maxBytes` that hourly aggregates may use. Without this cap, they would gradually displace recent
 * profiles.
 */
const maxMergedShare = 1 / 3

/**
 * Returns the segments to delete to stay within the limits. The oldest are deleted first, and recent segments are
 * deleted before merged ones, which cover more time per byte.
 *
 * @param now Unix milliseconds
 * @param availableBytes free disk space
 */
export function segmentsToDelete<S extends SegmentInfo>(
  segments: readonly S[],
  limits: RetentionLimits,
  now: number,
  availableBytes: number,
): S[] {
  const oldestFirst = segments.toSorted((left, right) => left.endMs - right.endMs)
  const maxAge = { recent: limits.recentRetentionMs, merged: limits.mergedRetentionMs }
  const expired = new Set(oldestFirst.filter(({ tier, endMs }) => endMs <= now - maxAge[tier]))
  const keptSegments = (tier: SegmentInfo['tier']) =>
    oldestFirst.filter((segment) => segment.tier === tier && !expired.has(segment))
  const totalBytes = (list: readonly S[]) => list.reduce((sum, { byteCount }) => sum + byteCount, 0)

  const expireUntil = (list: readonly S[], isLimitMet: () => boolean) => {
    for (const segment of list) {
      if (isLimitMet()) return
      expired.add(segment)
    }
  }
  expireUntil(keptSegments('merged'), () => totalBytes(keptSegments('merged')) <= limits.maxBytes * maxMergedShare)
  const isWithinLimits = () => {
    const keptBytes = totalBytes(keptSegments('recent')) + totalBytes(keptSegments('merged'))
    return keptBytes <= limits.maxBytes && availableBytes + totalBytes([...expired]) >= limits.minFreeBytes
  }
  expireUntil([...keptSegments('recent'), ...keptSegments('merged')], isWithinLimits)
  return oldestFirst.filter((segment) => expired.has(segment))
}
