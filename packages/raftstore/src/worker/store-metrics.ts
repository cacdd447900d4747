import type { ColumnFamily, KvEngine, StoreStats, Telemetry } from '@stratakv/core'
import type { KvFlow } from '../raft-kv.ts'

export interface StoreMetrics {
  /** Records the size of each column family, in bytes. */
  recordSizes(cfSizes: Iterable<readonly [ColumnFamily, number]>): void
  /** Records the stats that the store reports to PD. */
  recordStats(stats: StoreStats, leaderCount: number): void
  /** Records the total bytes written and read since the store was opened. */
  recordFlow(total: Pick<KvFlow, 'bytesWritten' | 'bytesRead'>): void
  /** Records the engine's compaction backlog and statistics. */
  recordEngine(engine: KvEngine): void
}

/**
 * The `db` label. TiKV keeps region data and the Raft log in two databases, and its dashboards filter by this label.
 */
const database = 'kv'

/**
 * Store-level gauges. They are updated at each heartbeat, so they add no cost to reads and writes. Metrics that also
 * exist in TiKV use TiKV's names.
 */
export function createStoreMetrics(telemetry: Telemetry): StoreMetrics {
  const gauge = (name: string, help: string, ...labels: string[]) => telemetry.gauge({ name, help, labels })
  const space = gauge('tikv_store_size_bytes', 'Disk capacity, available space and space used by the store', 'type')
  const engineSize = gauge('tikv_engine_size_bytes', 'Size of a column family', 'db', 'type')
  const regions = gauge('tikv_raftstore_region_count', 'Number of regions and of leaders on this store', 'type')
  const slowScore = gauge('tikv_raftstore_slow_score', 'Slow score of the store, from 1 (healthy) to 100')
  const diskDelay = gauge(
    'stratakv_raftstore_disk_delay_seconds',
    'Sustained delay of writes to the Raft log and the engine, and of applying entries, which PD compares between stores',
    'type',
  )
  const loopDelay = gauge('stratakv_event_loop_delay_seconds', 'p99 event loop delay since the last heartbeat')

  const pendingBytes = gauge('tikv_engine_pending_compaction_bytes', 'Pending compaction bytes', 'db', 'cf')
  const files = gauge('tikv_engine_num_files_at_level', 'Number of files at a level', 'db', 'cf', 'level')
  const immutables = gauge('tikv_engine_num_immutable_mem_table', 'Memtables that wait for a flush', 'db', 'cf')
  const keys = gauge('tikv_engine_estimate_num_keys', 'Estimated number of keys', 'db', 'cf')
  const memory = gauge(
    'tikv_engine_memory_bytes',
    'Memory of memtables, and of indexes and filters',
    'db',
    'cf',
    'type',
  )
  const blockCache = gauge('tikv_engine_block_cache_size_bytes', 'Memory in use by the block cache', 'db', 'cf')
  const tombstones = gauge('stratakv_engine_tombstones', 'Deletes that compaction has not removed yet', 'cf')
  const stalls = gauge('stratakv_engine_write_stalls', 'Write stalls since the engine was opened', 'cf')
  // TiKV has quantiles of the stall duration under this name. RocksDB's binding reports only the number of stalls,
  // which serves TiKV's alert as well, because it fires on any increase.
  const allStalls = gauge('tikv_engine_write_stall', 'Write stalls since the engine was opened', 'db', 'type')

  const tasks = gauge('tikv_worker_pending_task_total', 'Raft snapshots being transferred and being applied', 'name')
  // TiKV's dashboards read write throughput from RocksDB's WAL byte count, so writes are labeled `wal_file_bytes`.
  const flow = telemetry.counter({
    name: 'tikv_engine_flow_bytes',
    help: 'Bytes written to regions and read from them',
    labels: ['db', 'type'],
  })

  let lastTotals = { bytesWritten: 0, bytesRead: 0 }
  return {
    recordFlow({ bytesWritten, bytesRead }) {
      flow.add(bytesWritten - lastTotals.bytesWritten, database, 'wal_file_bytes')
      flow.add(bytesRead - lastTotals.bytesRead, database, 'bytes_read')
      lastTotals = { bytesWritten, bytesRead }
    },

    recordSizes(cfSizes) {
      for (const [cf, bytes] of cfSizes) engineSize.set(bytes, database, cf)
    },

    recordStats(stats, leaderCount) {
      space.set(stats.capacityBytes, 'capacity')
      space.set(stats.availableBytes, 'available')
      space.set(stats.usedBytes, 'used')
      regions.set(stats.regionCount, 'region')
      regions.set(leaderCount, 'leader')
      const { sendingSnapshotCount = 0, receivingSnapshotCount = 0, applyingSnapshotCount = 0 } = stats
      tasks.set(sendingSnapshotCount + receivingSnapshotCount, 'snap-handler')
      tasks.set(applyingSnapshotCount, 'region-worker')
      if (stats.slowScore !== undefined) slowScore.set(stats.slowScore)
      diskDelay.set((stats.logLatencyMs ?? 0) / 1000, 'log')
      diskDelay.set((stats.engineLatencyMs ?? 0) / 1000, 'engine')
      diskDelay.set((stats.loopWaitMs ?? 0) / 1000, 'event_loop')
      diskDelay.set((stats.applyDelayMs ?? 0) / 1000, 'apply')
      if (stats.loopDelayMs !== undefined) loopDelay.set(stats.loopDelayMs / 1000)
    },

    recordEngine(engine) {
      for (const backlog of engine.flowControlFactors?.backlogs() ?? []) {
        const cf = backlog.columnFamilies[0]!
        pendingBytes.set(backlog.pendingCompactionBytes, database, cf)
        immutables.set(backlog.immutableMemtables, database, cf)
        files.set(backlog.level0Files, database, cf, '0')
      }

      const stats = engine.stats?.()
      if (stats === undefined) return
      blockCache.set(stats.blockCacheBytes, database, 'all')
      const stallCount = Object.values(stats.columnFamilies).reduce((sum, tree) => sum + tree.writeStallCount, 0)
      allStalls.set(stallCount, database, 'write_stall_count')
      for (const [cf, tree] of Object.entries(stats.columnFamilies)) {
        for (const [level, count] of tree.fileCounts.entries()) files.set(count, database, cf, String(level))
        // Each tombstone also cancels one earlier entry.
        keys.set(Math.max(0, tree.entryCount - 2 * tree.tombstoneCount), database, cf)
        memory.set(tree.memtableBytes, database, cf, 'mem-tables')
        memory.set(tree.tableReaderBytes, database, cf, 'readers-mem')
        tombstones.set(tree.tombstoneCount, cf)
        stalls.set(tree.writeStallCount, cf)
      }
    },
  }
}
