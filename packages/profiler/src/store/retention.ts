/** A directory with the profiles of some time. Directories are deleted as a whole. */
export interface ShelfSize {
  /** `recent`: all profiles of an hour. `merged`: one profile for each hour of a day. */
  readonly tier: 'recent' | 'merged'
  /** Unix milliseconds at which its time ends. */
  readonly endMs: number
  readonly byteCount: number
}

export interface RetentionLimits {
  /** Milliseconds for which the profiles of single intervals are kept. */
  readonly maxRecentMs: number
  /** Milliseconds for which hourly profiles are kept. */
  readonly maxMergedMs: number
  /** Bytes of all profiles together. */
  readonly maxBytes: number
  /** Bytes of the disk that must stay free for others. Profiles are deleted when less is free. */
  readonly minFreeBytes: number
}

/** Hourly profiles may take this part of all bytes. Otherwise they would slowly push out the recent ones. */
const mergedShare = 1 / 3

/**
 * The shelves to delete, so that the others keep to the limits. Pure. The oldest ones go first; recent profiles go before merged ones, which
 * say more for each byte.
 *
 * @param now Unix milliseconds
 * @param availableBytes free space of the disk
 */
export function expiredShelves<S extends ShelfSize>(
  shelves: readonly S[],
  limits: RetentionLimits,
  now: number,
  availableBytes: number,
): S[] {
  const oldestFirst = shelves.toSorted((left, right) => left.endMs - right.endMs)
  const maxAge = { recent: limits.maxRecentMs, merged: limits.maxMergedMs }
  const expired = new Set(oldestFirst.filter(({ tier, endMs }) => endMs <= now - maxAge[tier]))
  const of = (tier: ShelfSize['tier']) => oldestFirst.filter((shelf) => shelf.tier === tier && !expired.has(shelf))
  const bytesOf = (list: readonly S[]) => list.reduce((sum, { byteCount }) => sum + byteCount, 0)

  const expireUntil = (list: readonly S[], isEnough: () => boolean) => {
    for (const shelf of list) {
      if (isEnough()) return
      expired.add(shelf)
    }
  }
  expireUntil(of('merged'), () => bytesOf(of('merged')) <= limits.maxBytes * mergedShare)
  const isWithinLimits = () => {
    const keptBytes = bytesOf(of('recent')) + bytesOf(of('merged'))
    return keptBytes <= limits.maxBytes && availableBytes + bytesOf([...expired]) >= limits.minFreeBytes
  }
  expireUntil([...of('recent'), ...of('merged')], isWithinLimits)
  return oldestFirst.filter((shelf) => expired.has(shelf))
}
