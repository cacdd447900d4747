import type { RaftLogChange, RaftLogEngine, RegionId } from '@stratakv/core'

export interface LogWriterOptions {
  /**
   * `raftstore.store-io-pool-size`: how many writes may be under way at once. Changes that come in the meantime share the next write. 0:
   * one write, and the store takes no turn until it is done. The event loop goes on.
   */
  readonly poolSize: number
}

export interface LogWriterEvents {
  /** A write is done, and there may be room for the next. */
  readonly onWritten: () => void
  /**
   * The log engine has failed, or a `durable` function has thrown. None of the changes that are under way counts as durable. Must not
   * throw.
   */
  readonly onFailed: (error: Error) => void
}

/** Log engines reject writes above 1 GiB, and that much can pile up behind a slow disk. */
const maxWriteBytes = 256 * 1024 * 1024

interface Batch {
  readonly changes: RaftLogChange[]
  readonly durable: (() => void)[]
  isWritten: boolean
  /** Positions in `changes` at which another write to the engine begins. */
  readonly cuts: number[]
  /** Size of the entries after the last cut. */
  bytes: number
}

/**
 * Writes the log changes of all regions, in one synced write a turn. Calls back when they are durable, in the order in which they came.
 *
 * Raft Engine can group writes as well, for callers that write on their own. This class is still needed: it keeps the number of writes under
 * way within `poolSize`, and regions need one promise a turn, not one each.
 */
export class LogWriter {
  readonly #engine: RaftLogEngine
  readonly #poolSize: number
  readonly #events: LogWriterEvents
  #next: Batch = emptyBatch()
  /** Oldest first. */
  readonly #underWay: Batch[] = []
  #waiting: (() => void)[] = []
  #hasFailed = false

  constructor(engine: RaftLogEngine, { poolSize }: LogWriterOptions, events: LogWriterEvents) {
    this.#engine = engine
    this.#poolSize = poolSize
    this.#events = events
  }

  /** True when the store must not take a turn, because a write is under way. */
  get isStalled(): boolean {
    return this.#poolSize === 0 && this.#underWay.length > 0
  }

  /**
   * Resolves when all changes that were added before this call are durable, of one region or of all; at once after a failure. Later changes
   * are not waited for.
   */
  async drained(regionId?: RegionId): Promise<void> {
    const concerns = ({ changes, durable }: Batch) =>
      regionId === undefined ? durable.length > 0 : changes.some((change) => change.regionId === regionId)
    const last = [...this.#underWay, this.#next].findLast(concerns)
    if (last === undefined) return
    while (!this.#hasFailed && (last === this.#next || this.#underWay.includes(last))) {
      this.flush()
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
    }
  }

  /** Adds changes to the next write. Their buffers belong to the writer until it calls `durable`. */
  add(changes: readonly RaftLogChange[], durable: () => void): void {
    const batch = this.#next
    // Only here can a write be cut: the entries of a region and its Raft state must be written atomically.
    if (batch.bytes >= maxWriteBytes) {
      batch.cuts.push(batch.changes.length)
      batch.bytes = 0
    }
    for (const change of changes) {
      batch.changes.push(change)
      if (change.type === 'append') for (const entry of change.entries) batch.bytes += entry.length
    }
    batch.durable.push(durable)
  }

  /** Starts a write with the changes that were added, if one more may be under way. */
  flush(): void {
    if (this.#next.durable.length === 0 || this.#hasFailed) return
    if (this.#underWay.length >= Math.max(1, this.#poolSize) || this.#dependsOnWriteInFlight()) return
    const batch = this.#next
    this.#next = emptyBatch()
    this.#underWay.push(batch)
    void this.#write(batch)
  }

  /**
   * A log engine goes on with the next write after one has failed. If both were for the same region, its log would have a gap, or a Raft
   * state that describes entries which were never written. So each region has at most one write in flight.
   */
  #dependsOnWriteInFlight(): boolean {
    if (this.#underWay.length === 0) return false
    const regionIds = new Set(this.#next.changes.map(({ regionId }) => regionId))
    return this.#underWay.some(({ changes }) => changes.some(({ regionId }) => regionIds.has(regionId)))
  }

  /** Never rejects, because nobody awaits it. */
  async #write(batch: Batch): Promise<void> {
    try {
      const { changes, cuts } = batch
      if (cuts.length === 0) await this.#engine.write(changes, { sync: true })
      else {
        // One after another, so that no part is written after an earlier one has failed.
        for (const [at, from] of [0, ...cuts].entries())
          await this.#engine.write(changes.slice(from, cuts[at]), { sync: true })
      }
      batch.isWritten = true
      this.#report()
    } catch (error) {
      if (this.#hasFailed) return
      this.#hasFailed = true
      for (const resolve of this.#waiting.splice(0)) resolve()
      this.#events.onFailed(error as Error)
    }
  }

  /** Calls back in the order in which changes were added: a write that is done waits for those before it. */
  #report(): void {
    while (!this.#hasFailed && this.#underWay[0]?.isWritten) {
      for (const durable of this.#underWay.shift()!.durable) durable()
    }
    for (const resolve of this.#waiting.splice(0)) resolve()
    this.#events.onWritten()
  }
}

function emptyBatch(): Batch {
  return { changes: [], durable: [], isWritten: false, cuts: [], bytes: 0 }
}
