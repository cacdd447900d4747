import {
  interruptedAtMs,
  type JobState,
  type QueueTables,
  type ScheduleKey,
  type ScheduleTransaction,
  toJobState,
} from './queue-tables.ts'

export const maxBackoffMs = 3_600_000

/** A job that a consumer has claimed. It is the consumer's own as long as one of `keys` has this `state.lease`. */
export interface Lease {
  readonly state: JobState
  /** Where the job waited, and goes if it is handed back. */
  readonly origin: ScheduleKey
  /** Where it is in the schedule. There are several candidates until a renewal is known to have committed. */
  keys: readonly ScheduleKey[]
}

export type Outcome =
  | { readonly type: 'completed' }
  | { readonly type: 'failed'; readonly error: string }
  | { readonly type: 'handed-back' }

export interface Claimed {
  readonly leases: readonly Lease[]
  /** Where the next scan of the schedule starts. */
  readonly next: ScheduleKey
  readonly hasMore: boolean
}

export interface LeaseOptions {
  readonly visibilityTimeoutMs: number
  readonly maxAttempts: number
  readonly backoffMs: number
}

export const firstKey: ScheduleKey = [interruptedAtMs + 1, '']

/** The steps of a consumer's transactions. Each may run again after a conflict. */
export class Leases {
  readonly #tables: QueueTables<unknown>
  readonly #options: LeaseOptions

  constructor(tables: QueueTables<unknown>, options: LeaseOptions) {
    this.#tables = tables
    this.#options = options
  }

  /** Ends the leases that are still the consumer's own, so recording an outcome twice is harmless. */
  async record(tx: ScheduleTransaction, ended: readonly (readonly [Lease, Outcome])[]): Promise<void> {
    const tables = this.#tables
    const owned = await this.#deleteOwned(
      tx,
      ended.map(([lease]) => lease),
    )
    for (const [lease, outcome] of ended) {
      if (!owned.has(lease)) continue
      const { state, origin } = lease
      if (outcome.type === 'completed') tx.in(tables.payloads).delete([state.id])
      else if (outcome.type === 'handed-back') tables.addWaiting(tx, origin, state)
      else {
        const delayMs = Math.min(this.#options.backoffMs * 2 ** Math.min(state.attempts, 32), maxBackoffMs)
        this.#charge(tx, [tx.startedAtMs + delayMs, origin[1]], state, outcome.error)
      }
    }
  }

  /** Returns the new key of each lease that is still the consumer's own. */
  async renew(tx: ScheduleTransaction, leases: readonly Lease[]): Promise<Map<Lease, ScheduleKey>> {
    const renewed = new Map<Lease, ScheduleKey>()
    for (const lease of await this.#deleteOwned(tx, leases)) {
      const key = this.#leaseKey(tx, lease.origin)
      tx.set(key, lease.state)
      lease.keys = [...lease.keys, key]
      renewed.set(lease, key)
    }
    return renewed
  }

  /** Claims the due jobs from `start` on. Those whose lease has ended are set aside as interrupted, unless it `isOwn`. */
  async claimDue(
    tx: ScheduleTransaction,
    start: ScheduleKey,
    limit: number,
    isOwn: (state: JobState) => boolean,
  ): Promise<Claimed> {
    const end: ScheduleKey = [tx.startedAtMs + 1, '']
    const due = []
    for await (const entry of tx.list([], { start, end, limit })) due.push(entry)
    const leases: Lease[] = []
    for (const { key, value } of due) {
      const state = toJobState(key, value)
      if (state.lease !== undefined && isOwn(state)) continue
      if (state.lease === undefined) {
        leases.push(this.#claim(tx, key, state))
        continue
      }
      tx.delete(key)
      const interruptedKey: ScheduleKey = [interruptedAtMs, key[1]]
      if (state.isAlone) this.#charge(tx, interruptedKey, state, interruptedMessage)
      // Another job may have caused the crash, even before this one had started.
      else this.#tables.addWaiting(tx, interruptedKey, state)
    }
    const hasMore = due.length === limit
    return { leases, next: hasMore ? due.at(-1)!.key : end, hasMore }
  }

  async hasInterrupted(tx: ScheduleTransaction): Promise<boolean> {
    return (await tx.count([interruptedAtMs], { limit: 1, checkConflicts: false })) > 0
  }

  /** Claims the oldest interrupted job, which the caller must run alone. */
  async claimInterrupted(tx: ScheduleTransaction): Promise<Lease[]> {
    for await (const { key, value } of tx.list([interruptedAtMs], { limit: 1 }))
      return [this.#claim(tx, key, { ...toJobState(key, value), isAlone: true })]
    return []
  }

  #claim(tx: ScheduleTransaction, origin: ScheduleKey, waiting: JobState): Lease {
    const state = { ...waiting, lease: tx.version }
    const key = this.#leaseKey(tx, origin)
    this.#tables.removeWaiting(tx, origin, state.id)
    tx.set(key, state)
    return { state, origin, keys: [key] }
  }

  #leaseKey(tx: ScheduleTransaction, [, sequence]: ScheduleKey): ScheduleKey {
    return [tx.startedAtMs + this.#options.visibilityTimeoutMs, sequence]
  }

  /** Counts a failed attempt. The job then waits at `retryKey`, or becomes a dead letter. */
  #charge(tx: ScheduleTransaction, retryKey: ScheduleKey, { id, attempts: before }: JobState, error: string): void {
    const attempts = before + 1
    if (attempts < this.#options.maxAttempts) this.#tables.addWaiting(tx, retryKey, { id, attempts })
    else tx.in(this.#tables.deadLetters).set([id], { attempts, error })
  }

  async #deleteOwned(tx: ScheduleTransaction, leases: readonly Lease[]): Promise<Set<Lease>> {
    const owned = new Set<Lease>()
    if (leases.length === 0) return owned
    const candidates = leases.flatMap((lease) => lease.keys.map((key) => ({ lease, key })))
    // Deleting a key checks it for conflicts, and a lease that is lost never comes back.
    const states = await tx.getMany(
      candidates.map(({ key }) => key),
      { checkConflicts: false },
    )
    for (const [index, { lease, key }] of candidates.entries()) {
      const stored = states[index]
      if (stored === undefined || toJobState(key, stored).lease !== lease.state.lease) continue
      tx.delete(key)
      owned.add(lease)
    }
    return owned
  }
}

const interruptedMessage =
  'the lease ended while the job ran alone: its process crashed, was blocked for the visibility timeout, or could not reach the database'
