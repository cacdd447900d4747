import { type SnapshotPeriod, snapshotUseRecords } from '@stratakv/cluster-records'
import { type Clock, type ClusterRecords, maxTimestamp, type StoreId, type Timer, type Timestamp } from '@stratakv/core'

/** Under steady load, a store writes its record about once per period. */
const periodsPerTimeout = 24
const saveDelayMs = 500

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
  #saved: SnapshotPeriod | undefined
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
    const byStore = await snapshotUseRecords.readAll(this.#deps.records)
    return oldestOf(this.#recent([...byStore.values()].flat()))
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
    const record = snapshotUseRecords.of(storeId)
    const stored = await record.readRaw(records)
    const periods = stored === undefined ? [] : this.#recent(record.decode(stored.text))

    const now = clock.unixMs()
    const open = periods.filter(({ endMs }) => endMs >= now)
    const endMs = open.at(-1)?.endMs ?? Math.ceil(now + this.#deps.idleTimeoutMs() / periodsPerTimeout)
    const current = { endMs, oldestTs: oldestOf([...open, { endMs, oldestTs: timestamp }]) }
    const ended = periods.filter((period) => period.endMs < now)

    const isSaved = await record.replace(records, stored?.revision ?? 0, [...ended, current])
    if (isSaved) this.#saved = current
    return isSaved
  }

  #recent(periods: readonly SnapshotPeriod[]): SnapshotPeriod[] {
    return periods.filter(({ endMs }) => endMs + this.#deps.idleTimeoutMs() > this.#deps.clock.unixMs())
  }
}

function oldestOf(periods: readonly SnapshotPeriod[]): Timestamp {
  let oldest = maxTimestamp
  for (const { oldestTs } of periods) if (oldestTs < oldest) oldest = oldestTs
  return oldest
}
