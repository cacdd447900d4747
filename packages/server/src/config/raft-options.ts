import { type PdConfig, pdOptions } from '@stratakv/pd-server'
import type { RaftEngineOptions } from '@stratakv/raft-engine'
import { defaultRaftStoreOptions, type PdWorkerOptions, type RaftStoreOptions } from '@stratakv/raftstore'
import { raftLogBudgetBytes, raftLogShareBytes } from './disk-budgets.ts'
import { ConfigValueError } from './errors.ts'
import { type Config, configKeys } from './keys.ts'

/** Maps the `raftstore.*` config keys to `RaftStore` options. @throws ConfigValueError for conflicting values */
export function raftStoreOptions(
  config: Config,
  store: Pick<RaftStoreOptions, 'storeId' | 'snapshotDirectory'> & { readonly hasLegacyStores?: boolean },
  logDiskBytes = Number.POSITIVE_INFINITY,
): RaftStoreOptions {
  const baseTickMs = config['raftstore.raft-base-tick-interval']
  const electionTicks = config['raftstore.raft-election-timeout-ticks']
  const heartbeatTicks = config['raftstore.raft-heartbeat-ticks']
  if (heartbeatTicks >= electionTicks) {
    throw new ConfigValueError(
      'raftstore.raft-heartbeat-ticks',
      heartbeatTicks,
      `fewer than raftstore.raft-election-timeout-ticks (${electionTicks})`,
    )
  }

  return {
    ...defaultRaftStoreOptions,
    ...store,
    baseTickMs,
    electionTicks,
    heartbeatTicks,
    leaseMs: config['raftstore.raft-store-max-leader-lease'],
    failureTimeoutMs: config['raftstore.store-failure-timeout'],
    maxMessageBytes: config['raftstore.raft-max-size-per-msg'],
    maxInflightCount: config['raftstore.raft-max-inflight-msgs'],
    hibernation: {
      isEnabled: config['raftstore.hibernate-regions'],
      staleCheckTicks: Math.ceil(config['raftstore.peer-stale-state-check-interval'] / baseTickMs),
    },
    storeIoPoolSize: config['raftstore.store-io-pool-size'],
    consistencyCheckIntervalMs: config['raftstore.consistency-check-interval'],
    logCompactSyncIntervalMs: config['raftstore.raft-log-compact-sync-interval'],
    logPurgeIntervalMs: config['raftstore.raft-engine-purge-interval'],
    logGc: logGcOptions(config, logDiskBytes),
    compaction: {
      checkIntervalMs: config['raftstore.region-compact-check-interval'],
      minTombstones: config['raftstore.region-compact-min-tombstones'],
      tombstonesPercent: config['raftstore.region-compact-tombstones-percent'],
      fullIntervalMs: config['raftstore.lock-cf-compact-interval'],
    },
    merge: {
      checkIntervalMs: config['raftstore.merge-check-tick-interval'],
      maxLogGap: config['raftstore.merge-max-log-gap'],
      maxEntryBytes: config['raftstore.raft-entry-max-size'],
    },
  }
}

/** @param logDiskBytes size of the disk that holds the Raft log */
export function logGcOptions(config: Config, logDiskBytes: number): RaftStoreOptions['logGc'] {
  return {
    intervalMs: config['raftstore.raft-log-gc-tick-interval'],
    threshold: config['raftstore.raft-log-gc-threshold'],
    maxCount: config['raftstore.raft-log-gc-count-limit'],
    maxBytes: config['raftstore.raft-log-gc-size-limit'],
    maxReserveRounds: config['raftstore.raft-log-reserve-max-ticks'],
    // The other half is for entries that are compacted, but whose files have not been purged yet.
    maxStoreBytes: raftLogBudgetBytes(config, logDiskBytes) / 2,
  }
}

/** Maps the heartbeat and split config keys to `PdWorker` options. @throws ConfigValueError for conflicting values */
export function pdWorkerOptions(config: Config): PdWorkerOptions {
  for (const [splitLimit, maxLimit] of [
    ['coprocessor.region-split-size', 'coprocessor.region-max-size'],
    ['coprocessor.region-split-keys', 'coprocessor.region-max-keys'],
  ] as const) {
    if (config[splitLimit] > config[maxLimit])
      throw new ConfigValueError(splitLimit, config[splitLimit], `at most ${maxLimit} (${config[maxLimit]})`)
  }

  return {
    heartbeatIntervalMs: config['raftstore.pd-heartbeat-tick-interval'],
    maxPeerDownMs: config['raftstore.max-peer-down-duration'],
    splitCheckIntervalMs: config['raftstore.split-region-check-tick-interval'],
    // The factor allows for the encoding of the longest raw key.
    maxSplitKeyBytes: 2 * config['storage.max-key-size'],
    splitCheckDiffBytes: config['raftstore.region-split-check-diff'],
    stalePeers: {
      checkIntervalMs: config['raftstore.peer-stale-state-check-interval'],
      maxLeaderMissingMs: config['raftstore.max-leader-missing-duration'],
    },
    split: {
      splitBytes: config['coprocessor.region-split-size'],
      maxBytes: config['coprocessor.region-max-size'],
      splitKeys: config['coprocessor.region-split-keys'],
      maxKeys: config['coprocessor.region-max-keys'],
      maxSplitKeyCount: config['coprocessor.batch-split-limit'],
    },
  }
}

/**
 * Minimum number of log files that fit within the purge threshold, because space is reclaimed one whole file at a time.
 */
const minLogFileCount = 4

/** @param diskBytes size of the disk that holds `directory` */
export function raftEngineOptions(config: Config, directory: string, diskBytes: number): RaftEngineOptions {
  const formatVersion = config['raft-engine.format-version']
  return {
    directory,
    zeroCopy: true,
    recoveryMode: config['raft-engine.recovery-mode'],
    recoveryReadBlockSize: config['raft-engine.recovery-read-block-size'],
    recoveryThreads: config['raft-engine.recovery-threads'],
    batchCompressionThreshold: config['raft-engine.batch-compression-threshold'],
    bytesPerSync: config['raft-engine.bytes-per-sync'],
    targetFileSize: Math.min(
      config['raft-engine.target-file-size'],
      Math.floor(raftLogShareBytes(diskBytes) / minLogFileCount),
    ),
    purgeThreshold: raftLogBudgetBytes(config, diskBytes),
    formatVersion: formatVersion === 1 ? 1 : 2,
    enableLogRecycle: config['raft-engine.enable-log-recycle'] && formatVersion !== 1,
    prefillForRecycle: config['raft-engine.prefill-for-recycle'],
  }
}

/**
 * Returns the embedded PD's options that differ from their defaults. Such options are assumed to have been set
 * explicitly by the user.
 */
export function pdConfigOverrides(config: Config): Partial<PdConfig> {
  const overrides = Object.entries(pdOptions)
    .map(([name, option]) => [name, config[option.key], configKeys[option.key].default] as const)
    .filter(([, value, defaultValue]) => JSON.stringify(value) !== JSON.stringify(defaultValue))
  return Object.fromEntries(overrides.map(([name, value]) => [name, value]))
}
