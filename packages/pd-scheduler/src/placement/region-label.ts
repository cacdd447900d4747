import type { RegionRange } from '@stratakv/core'

/** A label of the regions in some key ranges. */
export interface RegionLabel {
  readonly key: string
  readonly value: string
  /** The TTL as the user wrote it, such as `1h30m`. Empty if the label never expires. */
  readonly ttl: string
  /** Start of the TTL, in Unix ms. */
  readonly startedAtMs: number
  /** Expiry time in Unix ms; `Infinity` if there is no TTL. */
  readonly expiresAtMs: number
}

/** Assigns labels to the regions in some key ranges. */
export interface RegionLabelRule {
  readonly id: string
  /** If two rules set the same label on a region, the one with the higher index wins. */
  readonly index: number
  readonly labels: readonly RegionLabel[]
  readonly ranges: readonly RegionRange[]
}

/** Read access to the current region labels. */
export interface RegionLabels {
  /**
   * Returns the labels of a region. A region that crosses a label rule boundary has no labels until it is split there.
   */
  forRegion(region: RegionRange): ReadonlyMap<string, string>
  /** The label rule boundaries within a range. Regions are split there, and are not merged across them. */
  boundaries(range: RegionRange): Uint8Array[]
}

const noLabels: ReadonlyMap<string, string> = new Map()

export const noRegionLabels: RegionLabels = { forRegion: () => noLabels, boundaries: () => [] }

/** True for a region with the label `schedule=deny`. Schedulers and checkers skip it. */
export function isSchedulingDenied(region: RegionRange, labels: RegionLabels): boolean {
  return labels.forRegion(region).get('schedule')?.toLowerCase() === 'deny'
}

/** True for a region with the label `merge_option=deny`. It is not merged. */
export function isMergeDenied(region: RegionRange, labels: RegionLabels): boolean {
  return labels.forRegion(region).get('merge_option') === 'deny'
}
