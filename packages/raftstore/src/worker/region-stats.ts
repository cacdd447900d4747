import type { QueryCounts, Region, RegionEpoch, RegionHeartbeat } from '@stratakv/core'
import type { TrafficCounters } from '../replica/region-traffic.ts'
import { queriesSince } from './query-counter.ts'

/** The properties of a replica that {@link RegionStats} reads. */
export interface RegionStatsSource {
  readonly region: Region
  readonly traffic: TrafficCounters
  /** Changes when a Raft snapshot replaces the replica's data. */
  readonly snapshotEpoch: RegionEpoch | undefined
}

export interface MeasuredSize {
  readonly sizeBytes: number
  /** The entries of all column families. 0 if they were not counted. */
  readonly entryCount: number
  /** The entries of the write column family, which are what TiKV calls a region's keys. Raw keys are not among them. */
  readonly keyCount: number
}

/** The counters of a replica that show how much it has changed. */
export type WriteCounters = Pick<TrafficCounters, 'bytesAdded' | 'keysAdded' | 'keysDeleted'>

interface Measurement extends MeasuredSize {
  /** The counters when the measurement started. */
  readonly atStart: WriteCounters
  readonly regionVersion: number
  readonly snapshotEpoch: RegionEpoch | undefined
}

interface IntervalBaseline {
  readonly startUnixSeconds: number
  readonly bytesWritten: number
  readonly keysWritten: number
  readonly bytesRead: number
  readonly keysRead: number
  readonly queries: QueryCounts | undefined
}

type ReportedStats = Pick<
  RegionHeartbeat,
  | 'bytesWritten'
  | 'keysWritten'
  | 'bytesRead'
  | 'keysRead'
  | 'queries'
  | 'intervalStart'
  | 'intervalEnd'
  | 'approximateSizeBytes'
  | 'approximateKeyCount'
>

/**
 * Tracks region sizes and read and write flow for region heartbeats. It does no I/O.
 *
 * Stats are keyed by replica, not by region id, so a replica that is removed and added again starts from zero.
 */
export class RegionStats {
  readonly #measurements = new WeakMap<RegionStatsSource, Measurement>()
  readonly #intervals = new WeakMap<RegionStatsSource, IntervalBaseline>()

  /** @param atStart the replica's counters when the measurement started */
  recordSize(replica: RegionStatsSource, size: MeasuredSize, atStart: WriteCounters): void {
    const { sizeBytes, entryCount, keyCount } = size
    const { region, snapshotEpoch } = replica
    this.#measurements.set(replica, {
      sizeBytes,
      entryCount,
      keyCount,
      atStart,
      regionVersion: region.epoch.version,
      snapshotEpoch,
    })
  }

  /**
   * Decides whether a region must be scanned again. A scan reads the whole region, so it is worthwhile only if the region
   * may have to split, is small and may have doubled, or has lost a good part of its keys. Returns `undefined` if there is no valid
   * measurement.
   */
  needsScan(
    replica: RegionStatsSource,
    limits: { readonly diffBytes: number; readonly maxBytes: number; readonly maxKeys: number },
  ): boolean | undefined {
    const measurement = this.#validMeasurement(replica)
    if (measurement === undefined) return undefined
    const { sizeBytes, entryCount, keyCount, atStart } = measurement
    if (replica.traffic.keysDeleted - atStart.keysDeleted > entryCount / 8) return true
    const bytes = replica.traffic.bytesAdded - atStart.bytesAdded
    const keys = replica.traffic.keysAdded - atStart.keysAdded
    // An estimate has no key count, and may be far too low.
    const mayExceed = entryCount === 0 || sizeBytes + bytes >= limits.maxBytes || keyCount + keys >= limits.maxKeys
    // Overwrites count as growth until the next scan, which would keep PD from merging a small region.
    const isSmall = sizeBytes < limits.maxBytes / 8
    return bytes >= limits.diffBytes && (mayExceed || (isSmall && bytes >= sizeBytes))
  }

  /** The estimated size of a region whose keys have not been counted. `undefined` for any other region. */
  uncountedBytes(replica: RegionStatsSource): number | undefined {
    const measurement = this.#validMeasurement(replica)
    return measurement && isEstimate(measurement) ? measurement.sizeBytes : undefined
  }

  /**
   * Restarts the reporting interval, because the previous leader has already reported the writes that this replica
   * applied as a follower.
   */
  onBecomeLeader(replica: RegionStatsSource): void {
    this.#intervals.delete(replica)
  }

  /**
   * Returns the stats since the last call. The first call only starts an interval. The stats of a lost heartbeat are
   * not resent.
   */
  take(replica: RegionStatsSource, nowUnixSeconds: number): ReportedStats {
    const { bytesWritten, keysWritten, bytesRead, keysRead } = replica.traffic
    const queries = replica.traffic.queries?.counts
    const current = { startUnixSeconds: nowUnixSeconds, bytesWritten, keysWritten, bytesRead, keysRead, queries }
    const last = this.#intervals.get(replica) ?? current
    this.#intervals.set(replica, current)

    const measurement = this.#validMeasurement(replica)
    const sizeBytes = measurement
      ? measurement.sizeBytes + replica.traffic.bytesAdded - measurement.atStart.bytesAdded
      : 0
    return {
      bytesWritten: bytesWritten - last.bytesWritten,
      keysWritten: keysWritten - last.keysWritten,
      bytesRead: bytesRead - last.bytesRead,
      keysRead: keysRead - last.keysRead,
      ...(queries && { queries: queriesSince(queries, last.queries) }),
      intervalStart: last.startUnixSeconds,
      intervalEnd: nowUnixSeconds,
      // PD treats a size of zero as unknown and keeps the previous size, so an empty region reports one byte.
      approximateSizeBytes: measurement ? Math.max(1, sizeBytes) : 0,
      // PD recognizes an estimate by its key count of zero, so a scanned region with only raw keys reports one key.
      approximateKeyCount:
        measurement && !isEstimate(measurement)
          ? Math.max(
              Math.min(1, sizeBytes),
              measurement.keyCount + replica.traffic.keysAdded - measurement.atStart.keysAdded,
            )
          : 0,
    }
  }

  /**
   * Returns the last measurement, unless a split, a merge or a Raft snapshot has happened since. Those change the
   * region's size without changing `bytesAdded`.
   */
  #validMeasurement(replica: RegionStatsSource): Measurement | undefined {
    const measurement = this.#measurements.get(replica)
    const isCurrent =
      measurement?.regionVersion === replica.region.epoch.version && measurement.snapshotEpoch === replica.snapshotEpoch
    return isCurrent ? measurement : undefined
  }
}

/** The estimate of an empty region is as good as a scan. */
function isEstimate({ sizeBytes, entryCount }: MeasuredSize): boolean {
  return entryCount === 0 && sizeBytes > 0
}
