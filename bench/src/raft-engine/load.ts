/**
 * The workload for one engine. `conformance/raft-engine-rs/src/bench.rs` runs the same workload on the Rust raft-engine
 * crate, with one thread per writer.
 */
export interface Load {
  readonly regions: number
  /** Number of concurrent writers. Each has its own regions and keeps one write in flight. */
  readonly writers: number
  readonly entryBytes: number
  readonly kind: 'incompressible' | 'json'
  /** Maximum entries per write. A write appends at least one entry to one region and puts its 20-byte Raft state. */
  readonly maxEntries: number
  readonly seed: number
  readonly warmupMs: number
  readonly durationMs: number
  /** Offered operations per second. Default: closed loop. */
  readonly rate?: number
  /**
   * Number of entries that each region retains. Every `compactMs`, the logs of all regions are compacted to this length
   * in a single write.
   */
  readonly keep: number
  readonly compactMs: number
  /** Interval between purges of obsolete log files. */
  readonly purgeMs: number
  readonly targetFileSize: number
  readonly purgeThreshold: number
}

/** The results of a load. The benchmark program for the Rust crate prints the same field names. */
export interface LoadResult {
  readonly operations: number
  readonly seconds: number
  /** Total payload bytes of the entries, keys and values written. */
  readonly userBytes: number
  /**
   * Bytes that this process sent to storage according to the kernel, from the end of the warm-up until the engine was
   * closed.
   */
  readonly writtenBytes: number
  /** User and system time of all threads. */
  readonly cpuSeconds: number
  /** Latency, measured from the scheduled start of each operation. */
  readonly p50Ms: number
  readonly p99Ms: number
  readonly maxMs: number
  readonly purges: number
  /** Maximum latency of the writes that overlapped a purge. */
  readonly purgePauseMs: number
  /** Maximum event loop delay during a purge. Absent for the Rust crate, which has no event loop. */
  readonly purgeLoopDelayMs?: number
}

/** Converts a load to arguments for the Rust crate's benchmark program. */
export function loadArguments(load: Load): readonly string[] {
  const { rate } = load
  return [
    ['regions', load.regions],
    ['writers', load.writers],
    ['entry-bytes', load.entryBytes],
    ['kind', load.kind],
    ['entries-max', load.maxEntries],
    ['seed', load.seed],
    ['warmup-ms', load.warmupMs],
    ['duration-ms', load.durationMs],
    ['keep', load.keep],
    ['compact-ms', load.compactMs],
    ['purge-ms', load.purgeMs],
    ['target-file-size', load.targetFileSize],
    ['purge-threshold', load.purgeThreshold],
    ...(rate === undefined ? [] : [['rate', rate]]),
  ].map(([name, value]) => `${name}=${value}`)
}
