import type { Clock, Region, RegionId, Timer } from '@stratakv/core'
import type { Metadata, MetadataChange } from './metadata.ts'
import { encodeRegion, metadataKeys } from './persisted-values.ts'

/**
 * Dirty regions are flushed when their number reaches `flushBatchSize`, or `flushDelayMs` after the first change, as in
 * PD.
 */
const flushBatchSize = 100
const flushDelayMs = 3000
/** Limits of one commit. They keep a commit far below the maximum record size, even if the regions have long keys. */
const maxRegionsPerCommit = 1000
const maxCommitBytes = 4 * 1024 * 1024

/**
 * Persists changed regions in the background. A crash loses the latest changes, which region leaders then report again,
 * so no irreversible decision may rest on a record that no heartbeat has confirmed. If a write fails, later commits to
 * the metadata store report the error.
 */
export class RegionSaver {
  readonly #metadata: Metadata
  readonly #clock: Clock
  /** The latest version of each dirty region; `undefined` if the region was removed. */
  readonly #dirty = new Map<RegionId, Region | undefined>()
  #timer: Timer | undefined
  #saving: Promise<void> | undefined

  constructor(metadata: Metadata, clock: Clock) {
    this.#metadata = metadata
    this.#clock = clock
  }

  save(region: Region): void {
    this.#markDirty(region.id, region)
  }

  remove(id: RegionId): void {
    this.#markDirty(id, undefined)
  }

  /** Resolves when all pending changes are durable, and cancels the timer. @throws errors of the metadata store */
  async flush(): Promise<void> {
    while (this.#dirty.size > 0 || this.#saving !== undefined) await (this.#saving ?? this.#saveBatch())
    this.#cancelTimer()
  }

  #markDirty(id: RegionId, region: Region | undefined): void {
    this.#dirty.set(id, region)
    if (this.#dirty.size >= flushBatchSize) this.#startFlush()
    else this.#scheduleFlush()
  }

  #scheduleFlush(): void {
    this.#timer ??= this.#clock.after(flushDelayMs, () => this.#startFlush())
  }

  #cancelTimer(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #startFlush(): void {
    this.#cancelTimer()
    if (this.#saving !== undefined || this.#dirty.size === 0) return
    // The error can be ignored here: a failed write poisons the metadata store, which then rejects every later commit
    // with that error.
    this.#saveBatch().catch(() => {})
  }

  #saveBatch(): Promise<void> {
    const changes: MetadataChange[] = []
    let sizeBytes = 0
    for (const [id, region] of this.#dirty) {
      if (changes.length >= maxRegionsPerCommit || sizeBytes >= maxCommitBytes) break
      const value = region === undefined ? undefined : encodeRegion(region)
      changes.push({ key: metadataKeys.region(id), value })
      sizeBytes += value?.length ?? 0
      this.#dirty.delete(id)
    }
    this.#saving = this.#metadata.commit(changes).then(
      () => {
        this.#saving = undefined
        if (this.#dirty.size > 0) this.#scheduleFlush()
      },
      (error) => {
        // Writes are no longer possible. Drop the changes, which would only accumulate in memory.
        this.#saving = undefined
        this.#dirty.clear()
        throw error
      },
    )
    return this.#saving
  }
}
