import { GiB, KiB, MiB } from '@stratakv/core'

// Timers keep their production values, which makes simulated hours cheap and the deadlines below meaningful. Sizes are
// scaled down instead, so that a light load outgrows every limit within minutes, and the disk within half an hour.

export const minuteMs = 60_000
export const diskBytes = MiB(8)
export const reserveBytes = MiB(1)
export const maxRegionLogBytes = KiB(192)
export const logPurgeThresholdBytes = MiB(1)

export const storeConfig = {
  'storage.engine': 'auto',
  // The default depends on the host, which would make seeds irreproducible.
  'memory-usage-limit': GiB(1),
  'storage.scheduler-concurrency': 4096,
  'storage.reserve-space': reserveBytes,
  'raftstore.raft-log-gc-size-limit': maxRegionLogBytes,
  'raft-engine.purge-threshold': logPurgeThresholdBytes,
  'raft-engine.target-file-size': KiB(64),
  // The simulated clients send no user agent, so GC would keep their snapshots for a day.
  'gc.snapshot-idle-timeout': 0,
  'gc.life-time': 2 * minuteMs,
  'gc.run-interval': 2 * minuteMs,
  'gc.blocked-threshold': 3 * minuteMs,
} as const

/** A client that can reach a quorum completes an operation in this time. It covers two elections and their backoff. */
export const maxStallMs = 90_000
/** The health report names a fault after this long. Region heartbeats are a minute apart. */
export const maxDetectionMs = 4 * minuteMs
/** The health report is clean this long after a fault has ended. */
export const maxRecoveryMs = 10 * minuteMs
/** A node that kept restarting is reported until it has been up for this long. */
export const stableUptimeMs = 10 * minuteMs
/** A replica whose backlog takes longer than this to apply must get no leader, and does not count as caught up. */
export const maxBacklogMs = 5000
