/** Config keys and their values. */
type Settings = Readonly<Record<string, string | number | boolean>>

/**
 * The settings that turn each feature off. Leader balancing is missing, because it does nothing under a steady load: see
 * `bench leader-return`.
 */
const offSettings = {
  'flow-control': { 'storage.flow-control.enable': false },
  'async-io': { 'raftstore.store-io-pool-size': 0 },
  'raft-engine': { 'raft-engine.enable': false },
  profiling: { 'continuous-profiling.enable': false },
  'in-memory-locks': { 'pessimistic-txn.in-memory': false },
  'api-v2': { 'storage.api-version': 1, 'storage.enable-ttl': false },
} as const satisfies Record<string, Settings>

/** A feature of TiKV 6.1, or `all` of them. */
export type Feature = keyof typeof offSettings | 'all'

export const features = [...Object.keys(offSettings), 'all'] as readonly Feature[]

/** A cluster with one feature off, or with all features on. `control` is a second cluster like `on`. */
export type Variant = Feature | 'on' | 'control'

/** What every cluster has, unless its feature changes it. */
export const commonSettings: Settings = {
  'storage.api-version': 2,
  'storage.enable-ttl': true,
  // All leaders stay on the first store, because their placement would otherwise differ between clusters.
  'schedule.leader-schedule-limit': 0,
  'schedule.hot-region-schedule-limit': 0,
  // With the default sizes, a run would end before the first flush, compaction and purge. With these, the log files are
  // recycled from the warm-up on, and the measured slices include about one compaction.
  'rocksdb.defaultcf.write-buffer-size': '2MiB',
  'raft-engine.target-file-size': '2MiB',
  'raft-engine.purge-threshold': '8MiB',
}

export function settingsOf(variant: Variant): Settings {
  if (variant === 'on' || variant === 'control') return commonSettings
  const changes = variant === 'all' ? Object.values(offSettings) : [offSettings[variant]]
  return Object.assign({}, commonSettings, ...changes)
}

export function toToml(settings: Settings): string {
  return Object.entries(settings)
    .map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`)
    .join('')
}
