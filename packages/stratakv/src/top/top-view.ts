import { keyspaceCounts, keyspaceSizeBytes, keyspacesIn } from '../keyspace-usage.ts'
import type { ClusterSample, RegionSample, StoreSample } from './cluster-sample.ts'
import type { Sample } from './metrics-text.ts'

/** Cluster activity between two samples, as printed by `stratakv top --json`. Unknown values are omitted. */
export interface TopView {
  /** Time between the two samples. */
  readonly seconds: number
  /** Rate of gRPC requests. In `top`, a "command" is a gRPC request, not a scheduler or Raft command. */
  readonly commandsPerSecond: number
  /** 99th percentile of command latency. */
  readonly p99Ms?: number
  readonly failuresPerSecond: number
  /** Number of transactions waiting for locks. */
  readonly waitingCount: number
  readonly stores: readonly StoreRow[]
  readonly commands: readonly CommandRow[]
  readonly regions: readonly RegionSample[]
  readonly keyspaces: readonly KeyspaceRow[]
}

export interface KeyspaceRow {
  readonly name: string
  readonly requestsPerSecond: number
  readonly readBytesPerSecond: number
  readonly writtenBytesPerSecond: number
  readonly rejectionsPerSecond: number
  readonly sizeBytes: number
}

export interface StoreRow {
  readonly id: number
  readonly address: string
  readonly state: string
  readonly leaderCount: number
  readonly regionCount: number
  readonly available: string
  readonly commandsPerSecond?: number
  readonly p99Ms?: number
  /** CPU usage of the process, in cores. */
  readonly cpu?: number
  /** Number of transactions waiting for locks. */
  readonly waitingCount?: number
  /**
   * The write rate limit that flow control applies while compaction is falling behind. Omitted if writes are not
   * throttled.
   */
  readonly writeLimitBytesPerSecond?: number
  /** Why the store's metrics are unavailable. */
  readonly metricsError?: string
}

export interface CommandRow {
  /** The gRPC request type: the `type` label of `tikv_grpc_msg_duration_seconds`. */
  readonly type: string
  readonly perSecond: number
  readonly p99Ms?: number
}

const durationMetric = 'tikv_grpc_msg_duration_seconds'

/** Computes the activity between two samples of the same cluster. */
export function computeTopView(before: ClusterSample, after: ClusterSample): TopView {
  const seconds = (after.takenAt - before.takenAt) / 1000
  const previousStores = new Map(before.stores.map((store) => [store.id, store]))
  const deltasByStore = after.stores.map((store) => computeDeltas(previousStores.get(store.id), store))
  const allDeltas = deltasByStore.flatMap((deltas) => deltas ?? [])

  const types = new Set(
    allDeltas.filter(({ name }) => name === `${durationMetric}_count`).map(({ labels }) => labels.type ?? ''),
  )
  const commands = [...types]
    .map((type) => ({
      type,
      ...commandStats(
        allDeltas.filter(({ labels }) => labels.type === type),
        seconds,
      ),
    }))
    .map(({ commandsPerSecond: perSecond, ...rest }) => ({ perSecond, ...rest }))
    .filter(({ perSecond }) => perSecond > 0)

  const stores = after.stores.map((store, index) => storeRow(store, deltasByStore[index], seconds))
  const samples = after.stores.flatMap(({ metrics }) => (typeof metrics === 'string' ? [] : metrics))
  return {
    seconds,
    ...commandStats(allDeltas, seconds),
    failuresPerSecond: sumOf(allDeltas, 'tikv_grpc_msg_fail_total') / seconds,
    waitingCount: stores.reduce((sum, { waitingCount = 0 }) => sum + waitingCount, 0),
    stores,
    commands,
    regions: after.regions,
    keyspaces: keyspacesIn(samples).map((name) => {
      const { requests, readBytes, writtenBytes, rejections } = keyspaceCounts(allDeltas, name)
      return {
        name,
        requestsPerSecond: requests / seconds,
        readBytesPerSecond: readBytes / seconds,
        writtenBytesPerSecond: writtenBytes / seconds,
        rejectionsPerSecond: rejections / seconds,
        sizeBytes: keyspaceSizeBytes(samples, name),
      }
    }),
  }
}

function storeRow(
  { metrics, ...store }: StoreSample,
  deltas: readonly Sample[] | undefined,
  seconds: number,
): StoreRow {
  if (typeof metrics === 'string') return { ...store, metricsError: metrics }
  const waitTableSamples = metrics.filter(({ name }) => name === 'tikv_lock_manager_wait_table_status')
  const writeLimitBytesPerSecond = sumOf(metrics, 'tikv_scheduler_throttle_flow')
  const gauges = {
    ...store,
    waitingCount: waitTableSamples.find(({ labels }) => labels.type === 'txns')?.value ?? 0,
    ...(writeLimitBytesPerSecond > 0 ? { writeLimitBytesPerSecond } : {}),
  }
  if (deltas === undefined) return gauges
  const hasCpu = metrics.some(({ name }) => name === cpuSecondsMetric)
  return {
    ...gauges,
    ...commandStats(deltas, seconds),
    ...(hasCpu ? { cpu: sumOf(deltas, cpuSecondsMetric) / seconds } : {}),
  }
}

const cpuSecondsMetric = 'process_cpu_seconds_total'

function sumOf(samples: readonly Sample[], metric: string): number {
  return samples.reduce((sum, { name, value }) => (name === metric ? sum + value : sum), 0)
}

function commandStats(deltas: readonly Sample[], seconds: number): { commandsPerSecond: number; p99Ms?: number } {
  const p99 = quantile(deltas, 0.99)
  return {
    commandsPerSecond: sumOf(deltas, `${durationMetric}_count`) / seconds,
    ...(p99 === undefined ? {} : { p99Ms: p99 * 1000 }),
  }
}

/** Returns the increase of each metric, or `undefined` if the store returned no metrics or has restarted. */
function computeDeltas(before: StoreSample | undefined, after: StoreSample): readonly Sample[] | undefined {
  if (before === undefined || typeof before.metrics === 'string' || typeof after.metrics === 'string') return undefined
  const previousValues = new Map(before.metrics.map((sample) => [keyOf(sample), sample.value]))
  const deltas = after.metrics.map((sample) => ({
    ...sample,
    value: sample.value - (previousValues.get(keyOf(sample)) ?? 0),
  }))
  // Counters reset to 0 when the process restarts.
  return deltas.some(({ name, value }) => name === `${durationMetric}_count` && value < 0) ? undefined : deltas
}

function keyOf({ name, labels }: Sample): string {
  return `${name} ${JSON.stringify(labels)}`
}

/**
 * Returns a latency quantile in seconds, or `undefined` if there were no commands. As in Prometheus, values are
 * interpolated linearly within a bucket and capped at the highest finite bound.
 */
function quantile(deltas: readonly Sample[], q: number): number | undefined {
  const counts = new Map<number, number>()
  for (const { name, labels, value } of deltas) {
    if (name !== `${durationMetric}_bucket`) continue
    const bound = labels.le === '+Inf' ? Number.POSITIVE_INFINITY : Number(labels.le)
    counts.set(bound, (counts.get(bound) ?? 0) + value)
  }
  const buckets = [...counts].sort(([left], [right]) => left - right)
  const rank = (buckets.at(-1)?.[1] ?? 0) * q
  if (rank === 0) return undefined
  let [lowerBound, lowerCount] = [0, 0]
  for (const [bound, count] of buckets) {
    if (count >= rank) {
      if (bound === Number.POSITIVE_INFINITY) return lowerBound
      return lowerBound + ((bound - lowerBound) * (rank - lowerCount)) / (count - lowerCount)
    }
    ;[lowerBound, lowerCount] = [bound, count]
  }
  return undefined
}
