import type { Counter, Gauge, Histogram, Telemetry } from '@stratakv/core'
import type { LogQueue } from './format/file-name.ts'

const sizeBuckets = Array.from({ length: 22 }, (_, power) => 256 * 2 ** power)

/** TiKV's Raft Engine metrics, under the same names. Durations are passed in milliseconds and exported in seconds. */
export class RaftEngineMetrics {
  readonly #write: Histogram
  readonly #preprocess: Histogram
  readonly #leader: Histogram
  readonly #apply: Histogram
  readonly #writeSize: Histogram
  readonly #compressionRatio: Histogram
  readonly #allocate: Histogram
  readonly #sync: Histogram
  readonly #rotate: Histogram
  readonly #readEntry: Histogram
  readonly #readEntryCount: Histogram
  readonly #readMessage: Histogram
  readonly #purge: Histogram
  readonly #rewriteAppend: Histogram
  readonly #rewriteRewrite: Histogram
  readonly #backgroundBytes: Counter
  readonly #fileCount: Gauge
  readonly #recycledCount: Gauge
  readonly #entryCount: Gauge
  readonly #memory: Gauge

  constructor(telemetry: Telemetry) {
    const histogram = (name: string, help: string) => telemetry.histogram({ name: `raft_engine_${name}`, help })
    this.#write = histogram('write_duration_seconds', 'Total duration of a write')
    this.#preprocess = histogram(
      'write_preprocess_duration_seconds',
      'Time a write is queued before its group is written',
    )
    this.#leader = histogram('write_leader_duration_seconds', 'Duration of writing a write group, including sync')
    this.#apply = histogram('write_apply_duration_seconds', 'Duration of applying a write group to the memtables')
    this.#writeSize = telemetry.histogram({
      name: 'raft_engine_write_size',
      help: 'Size of a write in bytes',
      buckets: sizeBuckets,
    })
    this.#compressionRatio = telemetry.histogram({
      name: 'raft_engine_write_compression_ratio',
      help: 'Ratio of compressed to uncompressed size of an entries block',
      buckets: Array.from({ length: 20 }, (_, step) => (step + 1) / 20),
    })

    this.#allocate = histogram('allocate_log_duration_seconds', 'Duration of preallocating log file space')
    this.#sync = histogram('sync_log_duration_seconds', 'Duration of a log sync')
    this.#rotate = histogram('rotate_log_duration_seconds', 'Duration of a log file rotation')

    this.#readEntry = histogram('read_entry_duration_seconds', 'Duration of reading entries')
    this.#readEntryCount = telemetry.histogram({
      name: 'raft_engine_read_entry_count',
      help: 'Number of entries per read',
      buckets: Array.from({ length: 20 }, (_, power) => 2 ** power),
    })
    this.#readMessage = histogram('read_message_duration_seconds', 'Duration of reading a value')

    this.#purge = histogram('purge_duration_seconds', 'Duration of a purge')
    this.#rewriteAppend = histogram('rewrite_append_duration_seconds', 'Duration of rewriting the append queue')
    this.#rewriteRewrite = histogram('rewrite_rewrite_duration_seconds', 'Duration of rewriting the rewrite queue')
    this.#backgroundBytes = telemetry.counter({
      name: 'raft_engine_background_rewrite_bytes',
      help: 'Bytes rewritten by purge, by source queue',
      labels: ['type'],
    })

    const gauge = (name: string, help: string) =>
      telemetry.gauge({ name: `raft_engine_${name}`, help, labels: ['type'] })
    this.#fileCount = gauge('log_file_count', 'Number of log files per queue')
    this.#recycledCount = gauge('recycled_file_count', 'Number of recycled log files')
    this.#entryCount = gauge('log_entry_count', 'Number of live entries and values per queue')
    this.#memory = telemetry.gauge({ name: 'raft_engine_memory_usage', help: 'Memory used by the memtables in bytes' })
  }

  observeWrite(durationMs: number, writtenBytes: number): void {
    this.#write.observe(durationMs / 1000)
    this.#writeSize.observe(writtenBytes)
  }

  observeWriteWait(waitedMs: number): void {
    this.#preprocess.observe(waitedMs / 1000)
  }

  observeGroupWrite(durationMs: number): void {
    this.#leader.observe(durationMs / 1000)
  }

  observeGroupApply(durationMs: number): void {
    this.#apply.observe(durationMs / 1000)
  }

  observeCompressionRatio(ratio: number): void {
    this.#compressionRatio.observe(ratio)
  }

  observeAllocate(durationMs: number): void {
    this.#allocate.observe(durationMs / 1000)
  }

  observeSync(durationMs: number): void {
    this.#sync.observe(durationMs / 1000)
  }

  observeRotate(durationMs: number): void {
    this.#rotate.observe(durationMs / 1000)
  }

  observeEntriesRead(durationMs: number, entryCount: number): void {
    this.#readEntry.observe(durationMs / 1000)
    this.#readEntryCount.observe(entryCount)
  }

  observeValueRead(durationMs: number): void {
    this.#readMessage.observe(durationMs / 1000)
  }

  observePurge(durationMs: number): void {
    this.#purge.observe(durationMs / 1000)
  }

  /** Records bytes rewritten from `queue`. */
  observeRewrite(queue: LogQueue, durationMs: number, writtenBytes: number): void {
    ;(queue === 'append' ? this.#rewriteAppend : this.#rewriteRewrite).observe(durationMs / 1000)
    this.#backgroundBytes.add(writtenBytes, queue)
  }

  setFileCount(queue: LogQueue, count: number): void {
    this.#fileCount.set(count, queue)
  }

  setRecycledCount(count: number): void {
    this.#recycledCount.set(count, 'append')
  }

  setEntryCount(queue: LogQueue, count: number): void {
    this.#entryCount.set(count, queue)
  }

  setMemoryUsage(bytes: number): void {
    this.#memory.set(bytes)
  }
}
