import type { RaftLogEngine } from '@stratakv/core'

/** The first and the last index of a region's entries. */
export function indexRange(log: RaftLogEngine, regionId: number) {
  return { first: log.firstIndex(regionId), last: log.lastIndex(regionId) }
}
