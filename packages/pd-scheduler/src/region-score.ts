/** A store's disk usage and total region size. */
export interface StoreUsage {
  readonly capacityBytes: number
  readonly availableBytes: number
  readonly regionSizeMiB: number
}

/** The scheduling options that the score depends on. */
export interface RegionScoreOptions {
  readonly regionScoreFormulaVersion: 'v1' | 'v2'
  readonly lowSpaceRatio: number
  readonly highSpaceRatio: number
}

/**
 * Minimum free space to reserve. A store with less free space is filled only as a last resort. The effective reserve is
 * the larger of this value and the fraction of the capacity that `low-space-ratio` leaves free.
 */
const minReservedGiB = 50
const sizeWeight = 1
const spaceWeight = 256
const lowSpacePenalty = 1e10
/** Score of a full disk in formula v1. */
const maxScore = 2 ** 30

/**
 * PD's region score (pd v6.1.0, server/core/store.go), without operator influence. It grows with the amount of data,
 * and steeply when little space is left.
 */
export function regionScore(store: StoreUsage, options: RegionScoreOptions): number {
  return options.regionScoreFormulaVersion === 'v1' ? regionScoreV1(store, options) : regionScoreV2(store, options)
}

/**
 * Formula v2: the score is the total region size times a factor that grows as free space shrinks. A large penalty is
 * added once free space falls below the reserve.
 */
function regionScoreV2(store: StoreUsage, { lowSpaceRatio }: RegionScoreOptions): number {
  const capacity = store.capacityBytes / 2 ** 30
  const available = store.availableBytes / 2 ** 30
  const size = store.regionSizeMiB
  if (available >= capacity || capacity < 1) return size
  const reserved = Math.max(minReservedGiB, capacity * (1 - lowSpaceRatio))
  if (available > reserved) {
    const used = capacity - available + reserved - 1
    return (sizeWeight + (spaceWeight * (Math.log(capacity) - Math.log(available - reserved + 1))) / used) * size
  }
  return (
    (sizeWeight + (spaceWeight * Math.log(capacity)) / capacity) * size +
    (lowSpacePenalty * (reserved - available)) / reserved
  )
}

/**
 * Formula v1: the score is the total region size until disk usage reaches `high-space-ratio`. Above `low-space-ratio`,
 * it depends only on free space. Between the two, it is interpolated linearly.
 */
function regionScoreV1(store: StoreUsage, { lowSpaceRatio, highSpaceRatio }: RegionScoreOptions): number {
  const [capacity, available] = [store.capacityBytes / 2 ** 20, store.availableBytes / 2 ** 20]
  const size = store.regionSizeMiB
  const [highSpaceBound, lowSpaceBound] = [(1 - highSpaceRatio) * capacity, (1 - lowSpaceRatio) * capacity]
  if (capacity === 0 || available >= highSpaceBound) return size
  if (available <= lowSpaceBound) return maxScore - available
  // Regions are compressed on disk, so their total size exceeds the used disk space.
  const amplification = size / (capacity - available)
  const sizeAtHighSpace = (capacity - highSpaceBound) * amplification
  return (
    sizeAtHighSpace +
    ((maxScore - lowSpaceBound - sizeAtHighSpace) * (highSpaceBound - available)) / (highSpaceBound - lowSpaceBound)
  )
}
