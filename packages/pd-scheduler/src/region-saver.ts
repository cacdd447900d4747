import type { Clock, Region, RegionId, Timer } from '@stratakv/core'
import type { Metadata, MetadataChange } from './metadata.ts'
import { encodeRegion, metadataKeys } from './persisted-values.ts'

/** Changed regions are saved when there are this many, or this long after the first change, as in PD. */
const batchCount = 100
const batchDelayMs = 3000
/** Limits of one commit. A full commit stays far below the largest record, whatever the keys are. */
const commitCount = 1000
const maxCommitBytes = 4 * 1024 * 1024

/**
 * Saves regions some time after they have changed. Losing the newest changes does no harm, because leaders report every region again. So
 * nobody waits for this. The metadata store reports a failure to those who wait for its other commits.
 */
export class RegionSaver {
  readonly #metadata: Metadata
  readonly #clock: Clock
  /** The newest form of each changed region; `undefined` = the region is gone. At most one entry per region. */
  readonly #changed = new Map<RegionId, Region | undefined>()
  #timer: Timer | undefined
  #saving: Promise<void> | undefined

  constructor(metadata: Metadata, clock: Clock) {
    this.#metadata = metadata
    this.#clock = clock
  }

  save(region: Region): void {
    this.#note(region.id, region)
  }

  remove(id: RegionId): void {
    this.#note(id, undefined)
  }

  /** Resolves when all noted changes are durable. No timer is left then. @throws the errors of the metadata store */
  async flush(): Promise<void> {
    while (this.#changed.size > 0 || this.#saving !== undefined) await (this.#saving ?? this.#saveSome())
    this.#disarm()
  }

  #note(id: RegionId, region: Region | undefined): void {
    this.#changed.set(id, region)
    if (this.#changed.size >= batchCount) this.#start()
    else this.#arm()
  }

  #arm(): void {
    this.#timer ??= this.#clock.after(batchDelayMs, () => this.#start())
  }

  #disarm(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #start(): void {
    this.#disarm()
    if (this.#saving !== undefined || this.#changed.size === 0) return
    // The metadata store remembers a failure and reports it to every later commit, those of this class included.
    this.#saveSome().catch(() => {})
  }

  #saveSome(): Promise<void> {
    const changes: MetadataChange[] = []
    let sizeBytes = 0
    for (const [id, region] of this.#changed) {
      if (changes.length >= commitCount || sizeBytes >= maxCommitBytes) break
      const value = region === undefined ? undefined : encodeRegion(region)
      changes.push({ key: metadataKeys.region(id), value })
      sizeBytes += value?.length ?? 0
      this.#changed.delete(id)
    }
    this.#saving = this.#metadata.commit(changes).then(
      () => {
        this.#saving = undefined
        if (this.#changed.size > 0) this.#arm()
      },
      (error) => {
        // Nothing can be saved any more. The changes are dropped, because keeping them would only fill the memory.
        this.#saving = undefined
        this.#changed.clear()
        throw error
      },
    )
    return this.#saving
  }
}
