import type { StoreStats } from '@stratakv/core'
import { is } from '@stratakv/core/internal'

export const isId = is.integer(0)
export const isIds = is.arrayOf(isId)
export const isStrings = is.arrayOf(is.string)
/** JSON cannot represent infinity. */
export const isNonNegative = is.number(0, Number.MAX_VALUE)
export const isFiniteNumber = is.number(-Number.MAX_VALUE)
export const isStoreLimitType = is.oneOf('add-peer', 'remove-peer')
export const isKeyRange = is.having({ startKey: is.bytes, endKey: is.bytes })

const optionalNumber = is.optional(is.numeric)
const trafficChecks = {
  bytesWritten: isFiniteNumber,
  keysWritten: isFiniteNumber,
  bytesRead: isFiniteNumber,
  keysRead: isFiniteNumber,
  queries: is.optional(
    is.satisfying(
      'an object of counts',
      (value) => is.record(value) === undefined && Object.values(value as object).every(Number.isFinite),
    ),
  ),
}

export const isStoreStats = is.having<StoreStats>({
  ...trafficChecks,
  storeId: isId,
  capacityBytes: isFiniteNumber,
  availableBytes: isFiniteNumber,
  usedBytes: isFiniteNumber,
  regionCount: isId,
  isBusy: is.boolean,
  intervalStart: isFiniteNumber,
  intervalEnd: isFiniteNumber,
  hotReads: is.optional(is.arrayOf(is.having({ regionId: isId }))),
  slowScore: optionalNumber,
  heartbeatIntervalMs: is.optional(isFiniteNumber),
  resolvedTsStalledMs: is.optional(isFiniteNumber),
  gcBlockedMs: is.optional(isFiniteNumber),
  restartCount: optionalNumber,
  crashCount: optionalNumber,
  reserveBytes: optionalNumber,
  hasFailed: is.optional(is.boolean),
  failureCode: is.optional(is.string),
  diskErrno: is.optional(is.string),
  lostDirectory: is.optional(is.string),
  isThrottled: is.optional(is.boolean),
  unixMs: optionalNumber,
  release: is.optional(is.string),
  pdMemberId: optionalNumber,
  probes: is.optional(is.record),
  slowProbes: is.optional(is.arrayOf(isId)),
  logLatencyMs: optionalNumber,
  applyDelayMs: optionalNumber,
  compactionMs: optionalNumber,
  engineLatencyMs: optionalNumber,
  loopWaitMs: optionalNumber,
  commitLatencyMs: optionalNumber,
  loopDelayMs: optionalNumber,
  sendingSnapshotCount: optionalNumber,
  receivingSnapshotCount: optionalNumber,
  applyingSnapshotCount: optionalNumber,
  startTimestamp: optionalNumber,
})

/** Creates a check for an object that has exactly the given properties. */
export const isExactObject = is.object<Record<string, unknown>>
