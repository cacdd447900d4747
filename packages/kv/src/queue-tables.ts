import { physicalMs } from '@stratakv/core'
import { jsonCodec } from './codec.ts'
import type { Subspace, Transaction } from './subspace.ts'

/** When a job is due, in Unix ms, and a unique string that orders the jobs of one millisecond. A job keeps its sequence. */
export type ScheduleKey = readonly [dueAtMs: number, sequence: string]

/** The due time of a job with a lease. No backlog can then hide a lease that has ended. */
export const leasedAtMs = Number.MAX_SAFE_INTEGER - 1
/** The due time of a job that waits for the end of another with its ID. See job-ids.ts. */
export const blockedAtMs = Number.MAX_SAFE_INTEGER

/** A job's key in all tables but the schedule. */
export type JobKey = readonly [id: string] | readonly [id: string, sequence: string]

export interface JobState {
  readonly id: string
  /** True if the application has chosen its ID. Other jobs may then have it too, so its `JobKey` has the sequence. */
  readonly sharesId?: true | undefined
  /** The number of attempts that have failed. */
  readonly attempts: number
  /** The number of its leases that have ended without a result. Default: 0. */
  readonly interruptions?: number | undefined
  /** Set while the job has a lease: the version of the transaction that claimed it. */
  readonly lease?: string | undefined
  /** When the lease ends, and when the job is then due. Version 0.2.0 stored neither: both are the time in the key. */
  readonly leaseEndMs?: number
  readonly returnsAtMs?: number
}

/** Version 0.1.0 stored only the number of attempts. */
export type StoredJobState = JobState | number

export interface ScheduledJob {
  readonly key: ScheduleKey
  readonly state: JobState
}

/** The job that has started under an ID, and the one that is blocked by it, as their sequences. */
export interface IdHolder {
  readonly sequence: string
  readonly blocked?: string
}

export type ScheduleTransaction = Transaction<StoredJobState, ScheduleKey>
export type AnyTransaction = Pick<Transaction, 'in' | 'startedAtMs' | 'version'>

export function toScheduledJob({ key, value }: { key: ScheduleKey; value: StoredJobState }): ScheduledJob {
  return { key, state: typeof value === 'number' ? { id: key[1], attempts: value } : value }
}

/**
 * The job as it counts at `nowMs`, whether or not a consumer has seen its lease end. While the lease lasts, the key has
 * its end. After that, the job has been interrupted and waits again.
 */
export function asOf(job: ScheduledJob, nowMs: number): ScheduledJob {
  const [dueAtMs, sequence] = job.key
  const { lease, leaseEndMs = dueAtMs, returnsAtMs = dueAtMs, interruptions = 0, ...rest } = job.state
  if (lease === undefined) return job
  if (leaseEndMs > nowMs) return { key: [leaseEndMs, sequence], state: job.state }
  return { key: [returnsAtMs, sequence], state: { ...rest, interruptions: interruptions + 1 } }
}

export function compareKeys(left: ScheduleKey, right: ScheduleKey): number {
  return left[0] - right[0] || Number(left[1] > right[1]) - Number(left[1] < right[1])
}

export function jobKeyOf({ key, state }: ScheduledJob): JobKey {
  return state.sharesId ? [state.id, key[1]] : [state.id]
}

/** The keys of a queue. See FORMAT.md. A job has a payload, and either an entry in the schedule or a dead letter. */
export class QueueTables<Payload> {
  readonly payloads: Subspace<Payload, JobKey>
  readonly schedule: Subspace<StoredJobState, ScheduleKey>
  /** Where each job without a lease is in the schedule, unless its ID implies that. */
  readonly waiting: Subspace<ScheduleKey, JobKey>
  readonly deadLetters: Subspace<Pick<JobState, 'attempts' | 'interruptions'> & { readonly error: string }, JobKey>
  readonly holders: Subspace<IdHolder, readonly [id: string]>
  /** It never has a value. Transactions delete a key of it in order to conflict with each other. */
  readonly guards: Subspace<never, readonly [id: string]>

  constructor(subspace: Subspace<Payload>) {
    const table = <Value, K extends readonly (string | number)[]>(name: string) =>
      subspace.subspace<Value, K>([name], { codec: jsonCodec, schema: anyValue })
    this.payloads = subspace.subspace(['payloads'])
    this.schedule = table('schedule')
    this.waiting = table('waiting')
    this.deadLetters = table('dead')
    this.holders = table('holders')
    this.guards = table('guards')
  }

  /** Makes a job wait at its key, without a lease. */
  addWaiting(tx: AnyTransaction, job: ScheduledJob): void {
    tx.in(this.schedule).set(job.key, { ...job.state, lease: undefined })
    if (!isImplied(job.key, job.state.id)) tx.in(this.waiting).set(jobKeyOf(job), job.key)
  }

  /** Undoes `addWaiting`. */
  removeWaiting(tx: AnyTransaction, key: ScheduleKey, jobKey: JobKey): void {
    tx.in(this.schedule).delete(key)
    if (!isImplied(key, jobKey[0])) tx.in(this.waiting).delete(jobKey)
  }

  /** Deletes a waiting job with its payload. */
  deleteWaiting(tx: AnyTransaction, key: ScheduleKey, jobKey: JobKey): void {
    this.removeWaiting(tx, key, jobKey)
    tx.in(this.payloads).delete(jobKey)
  }

  moveWaiting(tx: AnyTransaction, job: ScheduledJob, dueAtMs: number): void {
    this.removeWaiting(tx, job.key, jobKeyOf(job))
    this.addWaiting(tx, { key: [dueAtMs, job.key[1]], state: job.state })
  }
}

/**
 * A generated ID is the job's sequence, which begins with the version of its transaction. So it gives the key of a job
 * that was enqueued without a delay, which spares most jobs two of their eight writes.
 */
export function impliedKey(id: string): ScheduleKey | undefined {
  const version = /^([0-9a-f]{16})-[0-9a-f]{10}$/.exec(id)?.[1]
  return version === undefined ? undefined : [physicalMs(BigInt(`0x${version}`)), id]
}

function isImplied([dueAtMs, sequence]: ScheduleKey, id: string): boolean {
  return sequence === id && dueAtMs === impliedKey(id)?.[0]
}

/** Replaces the schema of the payloads, which a subspace would inherit. */
const anyValue = {
  '~standard': { version: 1, vendor: 'stratakv', validate: (value: unknown) => ({ value: value as never }) },
} as const
