import { is, StrataError } from '@stratakv/core'
import { defaultMaxPeerCount } from '../cluster.ts'
import {
  choice,
  count,
  duration,
  flag,
  idle,
  labels,
  names,
  type PlacementOption,
  ratio,
  share,
  text,
  url,
} from './placement-option.ts'

/**
 * The options of the placement driver, with PD's names and defaults. This table is the only place that describes them: the configuration
 * file, the HTTP paths, `PlacementConfig` and the documentation follow from it.
 */
export const placementOptions = {
  maxReplicas: count(
    'replication.max-replicas',
    defaultMaxPeerCount,
    'Number of replicas of each region. With fewer stores there is one replica on each.',
    { min: 1, max: 1000 },
  ),
  locationLabels: names(
    'replication.location-labels',
    'Names of store labels that say where a store is, from the largest place to the smallest, such as ["zone", "host"]. The replicas of a region are kept in different places.',
  ),
  isolationLevel: text(
    'replication.isolation-level',
    '',
    'One of the location-labels. No two replicas of a region are placed in the same place of this size, even if one is missing then. "" = there is no such limit.',
  ),
  strictlyMatchLabel: flag(
    'replication.strictly-match-label',
    false,
    'Refuses stores that lack one of the location-labels, or have a label that is none of them.',
  ),
  enablePlacementRules: flag(
    'replication.enable-placement-rules',
    true,
    'Places replicas by the placement rules. Without them, only max-replicas, location-labels and isolation-level count.',
  ),
  enablePlacementRulesCache: idle(
    flag('replication.enable-placement-rules-cache', false, 'There is no cache that could be switched off.'),
  ),

  leaderScheduleLimit: count(
    'schedule.leader-schedule-limit',
    4,
    'Largest number of leaders that are moved at the same time to balance the stores. 0 = leaders are not balanced.',
  ),
  leaderBalance: choice(
    'schedule.leader-balance',
    'adaptive',
    ['adaptive', 'tikv-6.1'],
    'How leaders are balanced. "adaptive" = as many transfers at a time as the stores can take without slowing down their clients; a leader-schedule-limit that was set still holds. "tikv-6.1" = in batches, as PD 6.1 does.',
  ),
  leaderSchedulePolicy: choice(
    'schedule.leader-schedule-policy',
    'count',
    ['count', 'size'],
    'Whether leaders are balanced by their number or by the size of their regions.',
  ),
  regionScheduleLimit: count(
    'schedule.region-schedule-limit',
    2048,
    'Largest number of replicas that are moved at the same time to balance the stores. 0 = replicas are not balanced.',
  ),
  replicaScheduleLimit: count(
    'schedule.replica-schedule-limit',
    64,
    'Largest number of repairs that run at the same time: adding, replacing and removing replicas. 0 = no repairs.',
  ),
  mergeScheduleLimit: count(
    'schedule.merge-schedule-limit',
    8,
    'Largest number of merge operators that run at the same time. Each merge has two. 0 = no merges.',
  ),
  hotRegionScheduleLimit: count(
    'schedule.hot-region-schedule-limit',
    4,
    'Largest number of regions with much traffic that are moved at the same time. 0 = none are moved.',
  ),
  hotRegionCacheHitsThreshold: count(
    'schedule.hot-region-cache-hits-threshold',
    3,
    'A region counts as hot when it had much traffic in this many reports one after the other.',
  ),
  schedulerMaxWaitingOperator: count(
    'schedule.scheduler-max-waiting-operator',
    5,
    'Largest number of moves that one scheduler may have waiting.',
  ),
  maxSnapshotCount: count(
    'schedule.max-snapshot-count',
    64,
    'A store that handles more Raft snapshots than this gets no new replica.',
  ),
  maxPendingPeerCount: count(
    'schedule.max-pending-peer-count',
    64,
    'A store with this many replicas that wait for data gets no new replica. 0 = no limit.',
  ),
  maxMergeRegionSizeMiB: count(
    'schedule.max-merge-region-size',
    20,
    'Largest size, in MiB, of a region that is merged into its neighbour. 0 = no merges.',
  ),
  maxMergeRegionKeys: count(
    'schedule.max-merge-region-keys',
    200_000,
    'Largest number of keys of a region that is merged into its neighbour.',
  ),
  splitMergeIntervalMs: duration(
    'schedule.split-merge-interval',
    '1h',
    '0s',
    'Regions are not merged for this long after a split, and after a start of the placement driver.',
  ),
  enableOneWayMerge: flag(
    'schedule.enable-one-way-merge',
    false,
    'Merges regions only into the next region, never into the previous one.',
  ),
  enableCrossTableMerge: idle(
    flag('schedule.enable-cross-table-merge', true, 'Regions of different TiDB tables are merged in any case.'),
  ),
  maxStoreDownTimeMs: duration(
    'schedule.max-store-down-time',
    '30m',
    '1s',
    'When a store has not been heard from for this long, its replicas are made again on other stores.',
  ),
  maxStorePreparingTimeMs: idle(
    duration('schedule.max-store-preparing-time', '48h', '0s', 'A new store takes part in everything at once.'),
  ),
  patrolRegionIntervalMs: idle(
    duration('schedule.patrol-region-interval', '10ms', '10ms', 'Regions are checked when they report.'),
  ),
  lowSpaceRatio: share(
    'schedule.low-space-ratio',
    0.8,
    'A store gets no new replica when more than this share of its disk is in use.',
  ),
  highSpaceRatio: share(
    'schedule.high-space-ratio',
    0.7,
    'Only for the formula v1: up to this share of a disk in use, only the size of the regions counts. It must be below low-space-ratio.',
  ),
  regionScoreFormulaVersion: choice(
    'schedule.region-score-formula-version',
    'v2',
    ['v1', 'v2'],
    'The formula that tells how full a store is, to balance replicas. "v2" takes free space into account from the start, "v1" only when little is left.',
  ),
  tolerantSizeRatio: ratio(
    'schedule.tolerant-size-ratio',
    0,
    'Stores are balanced only when they differ by more than this share of their mean load. 0 = 2%.',
  ),
  enableJointConsensus: flag(
    'schedule.enable-joint-consensus',
    true,
    'Replaces a replica in one change of membership instead of two.',
  ),
  enableRemoveDownReplica: flag(
    'schedule.enable-remove-down-replica',
    true,
    'Replaces replicas of stores that are down.',
  ),
  enableReplaceOfflineReplica: flag(
    'schedule.enable-replace-offline-replica',
    true,
    'Moves replicas away from a store that is being removed.',
  ),
  enableMakeUpReplica: flag('schedule.enable-make-up-replica', true, 'Adds missing replicas.'),
  enableRemoveExtraReplica: flag(
    'schedule.enable-remove-extra-replica',
    true,
    'Removes replicas of regions that have too many.',
  ),
  enableLocationReplacement: flag(
    'schedule.enable-location-replacement',
    true,
    'Moves replicas when other stores would keep them further apart, according to location-labels.',
  ),
  enableDebugMetrics: idle(flag('schedule.enable-debug-metrics', false, 'There are no further metrics to show.')),
  storeLimitMode: idle(
    choice(
      'schedule.store-limit-mode',
      'manual',
      ['manual', 'auto'],
      'Store limits change only when somebody sets them.',
    ),
  ),
  hotRegionsWriteIntervalMs: idle(
    duration('schedule.hot-regions-write-interval', '10m', '0s', 'No history of hot regions is kept.'),
  ),
  hotRegionsReservedDays: idle(count('schedule.hot-regions-reserved-days', 7, 'No history of hot regions is kept.')),

  addPeerPerMinute: ratio(
    'schedule.store-limit.add-peer',
    15,
    'Large replicas that may be added to a store per minute, unless the store has a limit of its own.',
  ),
  removePeerPerMinute: ratio(
    'schedule.store-limit.remove-peer',
    15,
    'Large replicas that may be removed from a store per minute, unless the store has a limit of its own. A store that is taken out of service has no limit.',
  ),

  rejectLeaderLabels: labels(
    'label-property.reject-leader',
    'Stores with one of these labels get no leaders, such as [{ key = "zone", value = "far" }].',
  ),

  keyType: choice(
    'pd-server.key-type',
    'table',
    ['table', 'raw', 'txn'],
    'Form of the keys in placement rules. "raw" = any bytes; otherwise they must be encoded as transactional keys are.',
  ),
  dashboardAddress: url(
    'pd-server.dashboard-address',
    'auto',
    ['auto', 'none'],
    'Where tools find the pages of the cluster. "auto" = at the placement driver. "none" = no node serves them. Another URL is only told to tools.',
  ),
  maxResetTsGapMs: duration(
    'pd-server.max-gap-reset-ts',
    '24h',
    '0s',
    'Timestamps can be moved forward by at most this much when somebody asks for it (pd-ctl cannot, but tools that restore backups do).',
  ),
  useRegionStorage: idle(flag('pd-server.use-region-storage', true, 'Regions are saved with all other metadata.')),
  flowRoundByDigit: idle(
    count('pd-server.flow-round-by-digit', 3, 'The traffic of regions is shown as the stores report it.', { max: 127 }),
  ),
  minResolvedTsPersistenceIntervalMs: idle(
    duration(
      'pd-server.min-resolved-ts-persistence-interval',
      '0s',
      '0s',
      'The resolved timestamp of the cluster is not saved. After a restart the stores report it again.',
    ),
  ),
} as const

export type PlacementOptionName = keyof typeof placementOptions

/** The value of each option of {@link placementOptions}. Durations are in milliseconds. */
export type PlacementConfig = {
  readonly [Name in PlacementOptionName]: (typeof placementOptions)[Name] extends PlacementOption<infer T> ? T : never
}

export const placementOptionNames = Object.keys(placementOptions) as readonly PlacementOptionName[]

/** Rejects unknown options. {@link placementConfig} checks the values. */
export const hasPlacementOptionNames = is.object<Record<string, unknown>>(
  Object.fromEntries(placementOptionNames.map((name) => [name, () => undefined])),
)

export const defaultPlacementConfig = Object.fromEntries(
  placementOptionNames.map((name) => [name, placementOptions[name].default]),
) as unknown as PlacementConfig

/** An option of the placement driver has a value that it does not take. */
export class InvalidPlacementConfigError extends StrataError {
  readonly code = 'PD_INVALID_PLACEMENT_CONFIG'
  /** PD's name of the option, with its section. */
  readonly option: string
  readonly value: unknown
  constructor(option: string, value: unknown, takes: string) {
    super(
      `${option} takes ${takes}, got ${JSON.stringify(value, (_key, each) => (typeof each === 'bigint' ? `${each}n` : each))}`,
    )
    this.option = option
    this.value = value
  }
}

/** Checks the given options, and fills in the defaults. @throws InvalidPlacementConfigError */
export function placementConfig(given: Partial<PlacementConfig> = {}): PlacementConfig {
  const config = { ...defaultPlacementConfig, ...given }
  for (const name of placementOptionNames) {
    const option = placementOptions[name] as PlacementOption<unknown>
    if (!option.allows(config[name])) throw new InvalidPlacementConfigError(option.key, config[name], option.takes)
  }
  return config
}

/** Checks options against each other, as PD does when one is changed. @throws InvalidPlacementConfigError */
export function checkRelatedOptions(config: PlacementConfig): void {
  const { lowSpaceRatio, highSpaceRatio, isolationLevel, locationLabels } = config
  if (lowSpaceRatio <= highSpaceRatio) {
    const takes = `more than high-space-ratio, which is ${highSpaceRatio}`
    throw new InvalidPlacementConfigError(placementOptions.lowSpaceRatio.key, lowSpaceRatio, takes)
  }
  if (isolationLevel !== '' && !locationLabels.includes(isolationLevel)) {
    const takes = `"" or one of location-labels, which are "${locationLabels.join(',')}"`
    throw new InvalidPlacementConfigError(placementOptions.isolationLevel.key, isolationLevel, takes)
  }
}
