import { StrataError } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import {
  booleanOption,
  countOption,
  durationOption,
  enumOption,
  fractionOption,
  ignored,
  labelKeysOption,
  labelListOption,
  numberOption,
  type PdOption,
  stringOption,
  urlOption,
} from './pd-option.ts'

/** Number of replicas that a region should have by default (PD's `max-replicas`). */
const defaultMaxPeerCount = 3

/**
 * PD's config options, with PD's names and defaults. This table is the single source for the configuration file, the
 * HTTP API, `PdConfig` and the documentation.
 */
export const pdOptions = {
  maxReplicas: countOption(
    'replication.max-replicas',
    defaultMaxPeerCount,
    'Number of replicas per region. If there are fewer stores, each store gets one replica.',
    { min: 1, max: 1000 },
  ),
  locationLabels: labelKeysOption(
    'replication.location-labels',
    'Store label keys that describe the topology, from the highest level to the lowest, such as ["zone", "host"]. The replicas of a region are spread over different locations.',
  ),
  isolationLevel: stringOption(
    'replication.isolation-level',
    '',
    'One of location-labels. Two replicas of a region are never placed in the same location at this level, even if the region is then under-replicated. "" = no constraint.',
  ),
  strictlyMatchLabel: booleanOption(
    'replication.strictly-match-label',
    false,
    'Rejects stores that lack one of location-labels, or have a label that is not among them.',
  ),
  enablePlacementRules: booleanOption(
    'replication.enable-placement-rules',
    true,
    'Places replicas according to the placement rules. If disabled, only max-replicas, location-labels and isolation-level apply.',
  ),
  enablePlacementRulesCache: ignored(
    booleanOption('replication.enable-placement-rules-cache', false, 'There is no placement rule cache.'),
  ),

  leaderScheduleLimit: countOption(
    'schedule.leader-schedule-limit',
    4,
    'Maximum number of concurrent leader transfers for balancing. 0 = leaders are not balanced.',
  ),
  leaderBalance: enumOption(
    'schedule.leader-balance',
    'adaptive',
    ['adaptive', 'tikv-6.1'],
    'The leader balancing algorithm. "adaptive" = as many concurrent transfers as the stores can handle without raising client latency; an explicitly set leader-schedule-limit still applies. "tikv-6.1" = fixed batches, as in PD 6.1.',
  ),
  leaderSchedulePolicy: enumOption(
    'schedule.leader-schedule-policy',
    'count',
    ['count', 'size'],
    'Whether leaders are balanced by count or by region size.',
  ),
  regionScheduleLimit: countOption(
    'schedule.region-schedule-limit',
    2048,
    'Maximum number of concurrent replica moves for balancing. 0 = replicas are not balanced.',
  ),
  replicaScheduleLimit: countOption(
    'schedule.replica-schedule-limit',
    64,
    'Maximum number of concurrent repair operators, which add, replace or remove replicas. 0 = no repairs.',
  ),
  mergeScheduleLimit: countOption(
    'schedule.merge-schedule-limit',
    8,
    'Maximum number of concurrent merge operators. Each merge uses two. 0 = no merges.',
  ),
  hotRegionScheduleLimit: countOption(
    'schedule.hot-region-schedule-limit',
    4,
    'Maximum number of concurrent hot region moves. 0 = hot regions are not moved.',
  ),
  hotRegionCacheHitsThreshold: countOption(
    'schedule.hot-region-cache-hits-threshold',
    3,
    'A region counts as hot after its traffic has been high in this many consecutive measurements.',
  ),
  schedulerMaxWaitingOperator: countOption(
    'schedule.scheduler-max-waiting-operator',
    5,
    'Maximum number of waiting operators per scheduler.',
  ),
  maxSnapshotCount: countOption(
    'schedule.max-snapshot-count',
    64,
    'A store with more Raft snapshots in progress than this gets no new replicas.',
  ),
  maxPendingPeerCount: countOption(
    'schedule.max-pending-peer-count',
    64,
    'A store with this many pending peers gets no new replica. 0 = no limit.',
  ),
  maxMergeRegionSizeMiB: countOption(
    'schedule.max-merge-region-size',
    20,
    'Maximum size, in MiB, of a region that is merged into an adjacent region. 0 = no merges.',
  ),
  maxMergeRegionKeys: countOption(
    'schedule.max-merge-region-keys',
    200_000,
    'Maximum number of keys in a region that is merged into an adjacent region.',
  ),
  splitMergeIntervalMs: durationOption(
    'schedule.split-merge-interval',
    '1h',
    '0s',
    'Regions are not merged for this long after a split or after PD starts.',
  ),
  enableOneWayMerge: booleanOption(
    'schedule.enable-one-way-merge',
    false,
    'Merges regions only into the next region, never into the previous one.',
  ),
  enableCrossTableMerge: ignored(
    booleanOption('schedule.enable-cross-table-merge', true, 'Regions of different TiDB tables can always be merged.'),
  ),
  maxStoreDownTimeMs: durationOption(
    'schedule.max-store-down-time',
    '30m',
    '1s',
    'When a store has sent no heartbeat for this long, its replicas are recreated on other stores.',
  ),
  maxStorePreparingTimeMs: ignored(
    durationOption('schedule.max-store-preparing-time', '48h', '0s', 'A new store starts serving immediately.'),
  ),
  patrolRegionIntervalMs: ignored(
    durationOption('schedule.patrol-region-interval', '10ms', '10ms', 'Regions are checked on each heartbeat.'),
  ),
  lowSpaceRatio: fractionOption(
    'schedule.low-space-ratio',
    0.8,
    'A store gets no new replica when more than this fraction of its disk is in use.',
  ),
  highSpaceRatio: fractionOption(
    'schedule.high-space-ratio',
    0.7,
    'Only for region-score-formula-version "v1": while disk usage is below this fraction, the region score depends only on region size. Must be below low-space-ratio.',
  ),
  regionScoreFormulaVersion: enumOption(
    'schedule.region-score-formula-version',
    'v2',
    ['v1', 'v2'],
    'The region score formula, used to choose the store for a new replica during repairs. "v2" always takes free space into account, "v1" only when little is left.',
  ),
  tolerantSizeRatio: numberOption(
    'schedule.tolerant-size-ratio',
    0,
    'Balancing starts only when store loads differ by more than this fraction of the mean load. 0 = 2%. With leader-balance = "tikv-6.1", leader balancing reads it as a number of regions instead, as in PD.',
  ),
  enableJointConsensus: booleanOption(
    'schedule.enable-joint-consensus',
    true,
    'Uses joint consensus to replace a replica in one membership change instead of two.',
  ),
  enableRemoveDownReplica: booleanOption(
    'schedule.enable-remove-down-replica',
    true,
    'Replaces replicas of stores that are down.',
  ),
  enableReplaceOfflineReplica: booleanOption(
    'schedule.enable-replace-offline-replica',
    true,
    'Moves replicas off offline stores.',
  ),
  enableMakeUpReplica: booleanOption('schedule.enable-make-up-replica', true, 'Adds missing replicas.'),
  enableRemoveExtraReplica: booleanOption(
    'schedule.enable-remove-extra-replica',
    true,
    'Removes replicas of regions that have too many.',
  ),
  enableLocationReplacement: booleanOption(
    'schedule.enable-location-replacement',
    true,
    'Moves replicas to other stores if that improves their isolation according to location-labels.',
  ),
  enableDebugMetrics: ignored(booleanOption('schedule.enable-debug-metrics', false, 'There are no debug metrics.')),
  storeLimitMode: ignored(
    enumOption(
      'schedule.store-limit-mode',
      'manual',
      ['manual', 'auto'],
      'Store limits change only when they are set explicitly.',
    ),
  ),
  hotRegionsWriteIntervalMs: ignored(
    durationOption('schedule.hot-regions-write-interval', '10m', '0s', 'No history of hot regions is kept.'),
  ),
  hotRegionsReservedDays: ignored(
    countOption('schedule.hot-regions-reserved-days', 7, 'No history of hot regions is kept.'),
  ),

  addPeerPerMinute: numberOption(
    'schedule.store-limit.add-peer',
    15,
    'Replicas that may be added to a store per minute, unless the store has its own limit. Small regions count as a fraction of a replica.',
  ),
  removePeerPerMinute: numberOption(
    'schedule.store-limit.remove-peer',
    15,
    'Replicas that may be removed from a store per minute, unless the store has its own limit. Small regions count as a fraction of a replica. Offline stores are not limited.',
  ),

  rejectLeaderLabels: labelListOption(
    'label-property.reject-leader',
    'Stores with one of these labels get no leaders, such as [{ key = "zone", value = "far" }].',
  ),

  keyType: enumOption(
    'pd-server.key-type',
    'table',
    ['table', 'raw', 'txn'],
    'Key encoding in placement rules. "raw" = any bytes; otherwise keys must be memcomparable-encoded, like transactional keys.',
  ),
  dashboardAddress: urlOption(
    'pd-server.dashboard-address',
    'auto',
    ['auto', 'none'],
    'The dashboard address. "auto" = served by PD. "none" = disabled on all nodes. Any other URL is only advertised to tools.',
  ),
  maxResetTsGapMs: durationOption(
    'pd-server.max-gap-reset-ts',
    '24h',
    '0s',
    'Maximum amount by which a reset-ts request may advance the TSO. Backup restore tools send such requests; pd-ctl does not.',
  ),
  useRegionStorage: ignored(
    booleanOption('pd-server.use-region-storage', true, 'Region metadata is stored with all other PD metadata.'),
  ),
  flowRoundByDigit: ignored(
    countOption('pd-server.flow-round-by-digit', 3, 'Region traffic is shown as reported, without rounding.', {
      max: 127,
    }),
  ),
  minResolvedTsPersistenceIntervalMs: ignored(
    durationOption(
      'pd-server.min-resolved-ts-persistence-interval',
      '0s',
      '0s',
      'The minimum resolved timestamp is not persisted. After a restart, the stores report it again.',
    ),
  ),
} as const

/** The name of an option of {@link PdConfig}. */
export type PdOptionName = keyof typeof pdOptions

/** The value of each scheduling and replication option. Durations are in milliseconds. */
export type PdConfig = {
  readonly [Name in PdOptionName]: (typeof pdOptions)[Name] extends PdOption<infer T> ? T : never
}

export const pdOptionNames = Object.keys(pdOptions) as readonly PdOptionName[]

/** Rejects unknown options. {@link resolvePdConfig} checks the values. */
export const hasOnlyKnownOptions = is.object<Record<string, unknown>>(
  Object.fromEntries(pdOptionNames.map((name) => [name, () => undefined])),
)

export const defaultPdConfig = Object.fromEntries(
  pdOptionNames.map((name) => [name, pdOptions[name].default]),
) as unknown as PdConfig

/** A PD option has an invalid value. */
export class InvalidPdConfigError extends StrataError {
  readonly code = 'PD_INVALID_PLACEMENT_CONFIG'
  /** PD's name of the option, with its section. */
  readonly option: string
  readonly value: unknown
  constructor(option: string, value: unknown, expected: string) {
    super(
      `${option} must be ${expected}, got ${JSON.stringify(value, (_key, each) => (typeof each === 'bigint' ? `${each}n` : each))}`,
    )
    this.option = option
    this.value = value
  }
}

/** Validates the given options and fills in the defaults. @throws InvalidPdConfigError */
export function resolvePdConfig(options: Partial<PdConfig> = {}): PdConfig {
  const config = { ...defaultPdConfig, ...options }
  for (const name of pdOptionNames) {
    const option = pdOptions[name] as PdOption<unknown>
    if (!option.isValid(config[name])) throw new InvalidPdConfigError(option.key, config[name], option.expected)
  }
  return config
}

/** Validates the constraints between options, as PD does on each config change. @throws InvalidPdConfigError */
export function checkRelatedOptions(config: PdConfig): void {
  const { lowSpaceRatio, highSpaceRatio, isolationLevel, locationLabels } = config
  if (lowSpaceRatio <= highSpaceRatio) {
    const expected = `greater than high-space-ratio, which is ${highSpaceRatio}`
    throw new InvalidPdConfigError(pdOptions.lowSpaceRatio.key, lowSpaceRatio, expected)
  }
  if (isolationLevel !== '' && !locationLabels.includes(isolationLevel)) {
    const expected = `"" or one of location-labels, which are "${locationLabels.join(',')}"`
    throw new InvalidPdConfigError(pdOptions.isolationLevel.key, isolationLevel, expected)
  }
}
