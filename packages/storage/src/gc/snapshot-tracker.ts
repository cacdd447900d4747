import { type SnapshotPeriod, snapshotUseRecords } from '@stratakv/cluster-records'
import {
  type Clock,
  type ClusterRecords,
  composeTimestamp,
  maxTimestamp,
  type StoreId,
  type Timer,
  type Timestamp,
} from '@stratakv/core'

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
  /** Returns `gc.snapshot-max-age`. */
  maxAgeMs(): number
  /** Called when the record could not be saved. The tracker retries. */
  onError(error: unknown): void
}

/**
 * Records in PD which snapshots are in use, so that built-in GC keeps them. This is for programs that were written for
 * TiKV, where nothing is collected until they ask for it. The protocol has no call that ends a snapshot, so one counts as
 * in use until it has been idle for a timeout, or has reached a maximum age.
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

  /** The age up to which a snapshot is kept even if it was used only at its start. An older one has a long-lived reader. */
  get usualAgeMs(): number {
    return this.#deps.idleTimeoutMs() * (1 + 1 / periodsPerTimeout)
  }

  /**
   * The oldest snapshot that is in use on any store, or `maxTimestamp`. One beyond the maximum age counts as having that
   * age, because it hides the other snapshots of its periods.
   * @throws if PD fails or a record is malformed
   */
  async oldestInUse(): Promise<Timestamp> {
    const { clock, records, idleTimeoutMs, maxAgeMs } = this.#deps
    if (idleTimeoutMs() === 0) return maxTimestamp
    const byStore = await snapshotUseRecords.readAll(records)
    const oldestTs = oldestOf(this.#recent([...byStore.values()].flat()))
    const limitTs: bigint = composeTimestamp(Math.max(0, Math.floor(clock.unixMs() - maxAgeMs())), 0)
    return oldestTs > limitTs ? oldestTs : limitTs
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
