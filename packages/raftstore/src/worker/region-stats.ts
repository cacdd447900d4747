import type { Region, RegionEpoch, RegionHeartbeat } from '@stratakv/core'

/** The properties of a replica that {@link RegionStats} reads. */
export interface RegionStatsSource {
  readonly region: Region
  /** Bytes written since the replica was opened. */
  readonly bytesWritten: number
  readonly keysWritten: number
  /** Bytes read on this store since the replica was opened. */
  readonly bytesRead: number
  readonly keysRead: number
  /** Changes when a Raft snapshot replaces the replica's data. */
  readonly snapshotEpoch: RegionEpoch | undefined
}

export interface MeasuredSize {
  readonly sizeBytes: number
  /** 0 if the keys were not counted. */
  readonly keyCount: number
}

interface Measurement extends MeasuredSize {
  /** The replica's `bytesWritten` when the measurement started. */
  readonly bytesWrittenAtStart: number
  readonly regionVersion: number
  readonly snapshotEpoch: RegionEpoch | undefined
}

interface IntervalBaseline {
  readonly startUnixSeconds: number
  readonly bytesWritten: number
  readonly keysWritten: number
  readonly bytesRead: number
  readonly keysRead: number
}

type ReportedStats = Pick<
  RegionHeartbeat,
  | 'bytesWritten'
  | 'keysWritten'
  | 'bytesRead'
  | 'keysRead'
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

  /** @param bytesWrittenAtStart the replica's `bytesWritten` when the measurement started */
  recordSize(replica: RegionStatsSource, { sizeBytes, keyCount }: MeasuredSize, bytesWrittenAtStart: number): void {
    const { region, snapshotEpoch } = replica
    const regionVersion = region.epoch.version
    this.#measurements.set(replica, { sizeBytes, keyCount, bytesWrittenAtStart, regionVersion, snapshotEpoch })
  }

  /** Bytes written since the size was measured, or `undefined` if there is no valid measurement. */
  bytesSinceMeasurement(replica: RegionStatsSource): number | undefined {
    const measurement = this.#validMeasurement(replica)
    return measurement && replica.bytesWritten - measurement.bytesWrittenAtStart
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
    const { bytesWritten, keysWritten, bytesRead, keysRead } = replica
    const current = { startUnixSeconds: nowUnixSeconds, bytesWritten, keysWritten, bytesRead, keysRead }
    const last = this.#intervals.get(replica) ?? current
    this.#intervals.set(replica, current)
    const measurement = this.#validMeasurement(replica)
    return {
      bytesWritten: bytesWritten - last.bytesWritten,
      keysWritten: keysWritten - last.keysWritten,
      bytesRead: bytesRead - last.bytesRead,
      keysRead: keysRead - last.keysRead,
      intervalStart: last.startUnixSeconds,
      intervalEnd: nowUnixSeconds,
      // PD treats a size of zero as unknown and keeps the previous size, so an empty region reports one byte.
      approximateSizeBytes: measurement
        ? Math.max(1, measurement.sizeBytes + bytesWritten - measurement.bytesWrittenAtStart)
        : 0,
      approximateKeyCount: measurement?.keyCount ?? 0,
    }
  }

  /**
   * Returns the last measurement, unless a split, a merge or a Raft snapshot has happened since. Those change the
   * region's size without changing `bytesWritten`.
   */
  #validMeasurement(replica: RegionStatsSource): Measurement | undefined {
    const measurement = this.#measurements.get(replica)
    const isCurrent =
      measurement?.regionVersion === replica.region.epoch.version && measurement.snapshotEpoch === replica.snapshotEpoch
    return isCurrent ? measurement : undefined
  }
}
