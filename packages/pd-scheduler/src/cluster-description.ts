import type { RegionHeartbeat } from '@stratakv/core'
import { type Check, is } from '@stratakv/core/internal'
import type { StoreView, StoreWeights } from './cluster-view.ts'
import { type OperatorPlan, operatorPlanCheck } from './operator-plan.ts'
import { hasOnlyKnownOptions, type PdConfig } from './pd-config.ts'
import type { LabelConstraint, PlacementRule } from './placement/placement-rule.ts'

/** The stores and regions of a cluster, as the input of `createClusterView`. */
export interface ClusterDescription {
  /**
   * Omitted fields are those of a healthy store with 512 GiB free. The load is computed from `regions`. A store that
   * has peers but is not listed counts as removed, like one in the state `Tombstone`.
   */
  readonly stores: readonly (Pick<StoreView, 'id'> & Partial<Omit<StoreView, 'load'>>)[]
  /**
   * The last heartbeat of each region. Their key ranges must not overlap. Omitted statistics are 0. Traffic needs
   * `intervalStart` and `intervalEnd`, and is taken to be steady: one heartbeat is enough to make a region hot.
   */
  readonly regions: readonly (Pick<RegionHeartbeat, 'region' | 'leader'> & Partial<RegionHeartbeat>)[]
  /** Omitted options have PD's defaults. */
  readonly config?: Partial<PdConfig>
  /**
   * Placement rules, which together must cover all keys. They replace the default rule, `config.maxReplicas` voters for
   * all keys, and take omitted fields from it.
   */
  readonly rules?: readonly (Pick<PlacementRule, 'id'> & Partial<PlacementRule>)[]
  /**
   * Plans that have been started but not finished, at most one per region. Their regions get no further plans, and their
   * remaining changes count toward the load of the stores. Default: none.
   */
  readonly running?: readonly OperatorPlan[]
}

/** An object with all properties of `required`, any of `optional`, and no others. */
function objectWith(required: Record<string, Check>, optional: Record<string, Check>): Check {
  const optionalChecks = Object.entries(optional).map(([name, check]) => [name, is.optional(check)])
  return is.object<Record<string, unknown>>({ ...required, ...Object.fromEntries(optionalChecks) })
}

const isId = is.integer(1)
const isStrings = is.arrayOf(is.string)
const isPeer = is.having({
  id: isId,
  storeId: isId,
  role: is.oneOf('voter', 'learner', 'incoming-voter', 'demoting-voter'),
})
const isRegion = is.having({
  id: isId,
  startKey: is.bytes,
  endKey: is.bytes,
  epoch: is.having({ version: is.unsigned, confVer: is.unsigned }),
  peers: is.arrayOf(isPeer),
})

const storeFields: Record<Exclude<keyof StoreView, 'id' | 'load'>, Check> = {
  labels: is.arrayOf(is.having({ key: is.string, value: is.string })),
  state: is.oneOf('Up', 'Disconnected', 'Down', 'Offline', 'Tombstone'),
  hasReported: is.boolean,
  isBusy: is.boolean,
  capacityBytes: is.nonNegative,
  availableBytes: is.nonNegative,
  snapshotCount: is.unsigned,
  weights: is.object<StoreWeights>({ leader: is.nonNegative, region: is.nonNegative }),
  isStable: is.boolean,
  isLeaderRejected: is.boolean,
  isLeaderTransferPaused: is.boolean,
  isLeaderAvoided: is.boolean,
  reportedAtMs: is.nonNegative,
  slowScore: is.number(0, 100),
  commitLatencyMs: is.nonNegative,
  loopDelayMs: is.nonNegative,
}

const heartbeatFields: Record<Exclude<keyof RegionHeartbeat, 'region' | 'leader'>, Check> = {
  term: is.unsigned,
  bytesWritten: is.nonNegative,
  keysWritten: is.nonNegative,
  bytesRead: is.nonNegative,
  keysRead: is.nonNegative,
  queries: is.record,
  intervalStart: is.nonNegative,
  intervalEnd: is.nonNegative,
  approximateSizeBytes: is.nonNegative,
  approximateKeyCount: is.nonNegative,
  downPeers: is.arrayOf(is.having({ peer: isPeer })),
  pendingPeers: is.arrayOf(isPeer),
}

const ruleFields: Record<Exclude<keyof PlacementRule, 'id'>, Check> = {
  groupId: is.nonEmptyString,
  index: is.anyNumber,
  override: is.boolean,
  startKey: is.bytes,
  endKey: is.bytes,
  role: is.oneOf('leader', 'voter', 'follower', 'learner'),
  count: is.integer(1),
  constraints: is.arrayOf(
    is.object<LabelConstraint>({
      key: is.string,
      op: is.oneOf('in', 'notIn', 'exists', 'notExists'),
      values: isStrings,
    }),
  ),
  locationLabels: isStrings,
  isolationLevel: is.string,
  version: is.unsigned,
  createdAt: is.unsigned,
}

export const clusterDescriptionCheck = is.object<ClusterDescription>({
  stores: is.arrayOf(objectWith({ id: isId }, storeFields)),
  regions: is.arrayOf(objectWith({ region: isRegion, leader: isPeer }, heartbeatFields)),
  config: is.optional(hasOnlyKnownOptions),
  rules: is.optional(is.arrayOf(objectWith({ id: is.nonEmptyString }, ruleFields))),
  running: is.optional(is.arrayOf(operatorPlanCheck)),
})
