import {
  type Clock,
  type ClusterRecord,
  type ClusterRecords,
  maxTimestamp,
  type StoreId,
  type Timer,
  type Timestamp,
} from '@stratakv/core'

/** Followed by a store ID. The record has a line `END_MS TIMESTAMP` for each {@link Period}. */
const recordPrefix = '/stratakv/gc/snapshots/'
/** Under steady load, a store writes its record about once per period. */
const periodsPerTimeout = 24
const saveDelayMs = 500

/** The oldest timestamp that was used in the period that ends at Unix time `endMs`. */
interface Period {
  readonly endMs: number
  readonly oldestTs: Timestamp
}

export interface SnapshotTrackerDeps {
  readonly storeId: StoreId
  /** Its Unix time must follow PD's. */
  readonly clock: Clock
  readonly records: ClusterRecords
  /** Returns `gc.snapshot-idle-timeout`. 0 turns the tracking off. */
  idleTimeoutMs(): number
  /** Called when the record could not be saved. The tracker retries. */
  onError(error: unknown): void
}

/**
 * Records in PD which snapshots are in use, so that built-in GC keeps them. This is for programs that were written for
 * TiKV, where nothing is collected until they ask for it. The protocol has no call that ends a snapshot, so one counts as
 * in use until it has been idle for a timeout.
 */
export class SnapshotTracker {
  readonly #deps: SnapshotTrackerDeps
  #unsavedTs: Timestamp = maxTimestamp
  #saved: Period | undefined
  /** Set from the first unsaved use until the attempt to save it has ended. */
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: SnapshotTrackerDeps) {
    this.#deps = deps
  }

  /** False if `use` would change nothing, as for nearly all requests. */
  isUncovered(timestamp: Timestamp): boolean {
    if (timestamp >= this.#unsavedTs || this.#deps.idleTimeoutMs() === 0) return false
    const saved = this.#saved
    return saved === undefined || timestamp < saved.oldestTs || this.#deps.clock.unixMs() > saved.endMs
  }

  /** Notes a request at `timestamp`, which must not be below the GC safe point. It is saved in the background. */
  use(timestamp: Timestamp): void {
    if (this.#isClosed || !this.isUncovered(timestamp)) return
    this.#unsavedTs = timestamp
    this.#timer ??= this.#deps.clock.after(saveDelayMs, () => void this.#flush())
  }

  /** The oldest snapshot that is in use on any store, or `maxTimestamp`. @throws if PD fails or a record is malformed */
  async oldestInUse(): Promise<Timestamp> {
    if (this.#deps.idleTimeoutMs() === 0) return maxTimestamp
    const records = await this.#deps.records.read(recordPrefix)
    return oldestOf(records.flatMap((record) => this.#recentPeriods(record)))
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  async #flush(): Promise<void> {
    const timestamp = this.#unsavedTs
    const isSaved = await this.#save(timestamp).catch((error) => this.#deps.onError(error))

    const remainingTs = isSaved && this.#unsavedTs === timestamp ? maxTimestamp : this.#unsavedTs
    this.#timer = undefined
    this.#unsavedTs = maxTimestamp
    this.use(remainingTs)
  }

  async #save(timestamp: Timestamp): Promise<boolean> {
    const { clock, records, storeId } = this.#deps
    const name = `${recordPrefix}${storeId}`
    const record = (await records.read(name)).find((found) => found.name === name)
    const periods = record === undefined ? [] : this.#recentPeriods(record)

    const now = clock.unixMs()
    const open = periods.filter(({ endMs }) => endMs >= now)
    const endMs = open.at(-1)?.endMs ?? Math.ceil(now + this.#deps.idleTimeoutMs() / periodsPerTimeout)
    const current = { endMs, oldestTs: oldestOf([...open, { endMs, oldestTs: timestamp }]) }
    const lines = [...periods.filter((period) => period.endMs < now), current].map(
      (period) => `${period.endMs} ${period.oldestTs}`,
    )

    const isSaved = await records.replace(name, record?.revision ?? 0, lines.join('\n'))
    if (isSaved) this.#saved = current
    return isSaved
  }

  #recentPeriods({ name, text }: ClusterRecord): Period[] {
    const periods = text.split('\n').map((line) => {
      const [, endMs, oldestTs] = /^(\d+) (\d+)$/.exec(line) ?? []
      if (oldestTs === undefined) throw new SyntaxError(`the record ${name} in PD is malformed`)
      return { endMs: Number(endMs), oldestTs: BigInt(oldestTs) }
    })
    return periods.filter(({ endMs }) => endMs + this.#deps.idleTimeoutMs() > this.#deps.clock.unixMs())
  }
}

function oldestOf(periods: readonly Period[]): Timestamp {
  let oldest = maxTimestamp
  for (const { oldestTs } of periods) if (oldestTs < oldest) oldest = oldestTs
  return oldest
}
