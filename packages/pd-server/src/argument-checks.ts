import {
  type Check,
  is,
  type Peer,
  type Region,
  type RegionHeartbeat,
  type StoreLabel,
  type StoreMeta,
  type StoreStats,
} from '@stratakv/core'

export const isId = is.integer(0)
export const isIds = is.arrayOf(isId)
export const isStrings = is.arrayOf(is.string)
/** JSON cannot represent infinity. */
export const isNonNegative = is.number(0, Number.MAX_VALUE)
export const isFiniteNumber = is.number(-Number.MAX_VALUE)
export const isStoreLimitType = is.oneOf('add-peer', 'remove-peer')
export const isLabels = is.arrayOf(is.having<StoreLabel>({ key: is.string, value: is.string }))
export const isKeyRange = is.having({ startKey: is.bytes, endKey: is.bytes })
export const isFileSystem = is.implementing('FileSystem', 'open', 'stat', 'lock', 'rename')
export const isEmbeddedPlacementDriver = is.implementing('EmbeddedPlacementDriver', 'tryTimestamps', 'reportRegion')
export const isPdMember = is.implementing('PlacementDriverMember', 'addMember', 'subscribe')

export const isStoreMeta = is.object<StoreMeta>({
  id: isId,
  address: is.string,
  peerAddress: is.string,
  statusAddress: is.string,
  version: is.string,
  gitHash: is.string,
  state: is.oneOf('up', 'offline', 'tombstone'),
  labels: isLabels,
  startTimestamp: is.integer(Number.MIN_SAFE_INTEGER),
  deployPath: is.string,
})

const isPeer = is.having<Peer>({
  id: isId,
  storeId: isId,
  role: is.oneOf('voter', 'learner', 'incoming-voter', 'demoting-voter'),
})

export const isRegion = is.having<Region>({
  id: isId,
  startKey: is.bytes,
  endKey: is.bytes,
  epoch: is.having({ version: isId, confVer: isId }),
  peers: is.arrayOf(isPeer),
})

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

export const isRegionHeartbeat = is.having<RegionHeartbeat>({
  ...trafficChecks,
  region: isRegion,
  leader: isPeer,
  term: isId,
  intervalStart: is.optional(isFiniteNumber),
  intervalEnd: is.optional(isFiniteNumber),
  approximateSizeBytes: isFiniteNumber,
  approximateKeyCount: isFiniteNumber,
  downPeers: is.optional(is.arrayOf(is.having({ peer: isPeer, downSeconds: isFiniteNumber }))),
  pendingPeers: is.optional(is.arrayOf(isPeer)),
})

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
  commitLatencyMs: optionalNumber,
  loopDelayMs: optionalNumber,
  sendingSnapshotCount: optionalNumber,
  receivingSnapshotCount: optionalNumber,
  applyingSnapshotCount: optionalNumber,
  startTimestamp: optionalNumber,
})

/** Creates a check for an object that has exactly the given properties. */
export const isExactObject = is.object<Record<string, unknown>>

/** Creates a check for a tagged union: the property `tag` selects one of `shapes`. */
function isTaggedUnion(tag: string, shapes: Record<string, Record<string, Check>>): Check {
  const hasTag = is.having({ [tag]: is.oneOf(...Object.keys(shapes)) })
  return (value) =>
    hasTag(value) ?? isExactObject({ [tag]: is.string, ...shapes[(value as Record<string, string>)[tag]!] })(value)
}

export const isEtcdRange = is.having({ key: is.bytes, rangeEnd: is.bytes })
export const isLeaseId = is.satisfying(
  'a signed 64-bit bigint',
  (value) => typeof value === 'bigint' && BigInt.asIntN(64, value) === value,
)
const optionalFlag = is.optional(is.boolean)
const optionalRevision = is.optional(is.integer(Number.MIN_SAFE_INTEGER))
export const isEtcdRangeOptions = isExactObject({
  revision: optionalRevision,
  sortBy: is.optional(is.oneOf('key', 'version', 'createRevision', 'modRevision', 'value')),
  descending: optionalFlag,
  minModRevision: optionalRevision,
  maxModRevision: optionalRevision,
  minCreateRevision: optionalRevision,
  maxCreateRevision: optionalRevision,
})
const isEtcdOperations = is.arrayOf(
  isTaggedUnion('kind', {
    range: { range: isEtcdRange, limit: isFiniteNumber, options: is.optional(isEtcdRangeOptions) },
    put: {
      key: is.bytes,
      value: is.bytes,
      lease: is.optional(isLeaseId),
      ignoreValue: optionalFlag,
      ignoreLease: optionalFlag,
    },
    delete: { range: isEtcdRange },
    transaction: { transaction: (value) => isEtcdTransaction(value) },
  }),
)
const numericTarget = { value: isFiniteNumber }

export const isEtcdTransaction: Check = isExactObject({
  comparisons: is.arrayOf(
    isExactObject({
      key: is.bytes,
      rangeEnd: is.optional(is.bytes),
      result: is.oneOf('equal', 'greater', 'less', 'not-equal'),
      target: isTaggedUnion('field', {
        version: numericTarget,
        createRevision: numericTarget,
        modRevision: numericTarget,
        lease: { value: isLeaseId },
        value: { value: is.bytes },
      }),
    }),
  ),
  success: isEtcdOperations,
  failure: isEtcdOperations,
})
