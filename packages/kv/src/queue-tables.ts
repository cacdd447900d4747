import { physicalMs } from '@stratakv/core'
import { jsonCodec } from './codec.ts'
import type { Subspace, Transaction } from './subspace.ts'

/**
 * When a job is due, in Unix ms, and a unique string that orders the jobs of one millisecond. A running job is due again when
 * its lease ends.
 */
export type ScheduleKey = readonly [dueAtMs: number, sequence: string]

/** The due time of a job that was interrupted, probably by a crash. Such jobs are retried one at a time. */
export const interruptedAtMs = 0

export interface JobState {
  readonly id: string
  /** The number of attempts that have failed. */
  readonly attempts: number
  /** Set while the job is running: the version of the transaction that claimed it. */
  readonly lease?: string
  /** True if it is running alone, and so is to blame for a crash. */
  readonly isAlone?: boolean
}

/** Version 0.1.0 stored only the number of attempts. */
export type StoredJobState = JobState | number

export function toJobState([, sequence]: ScheduleKey, stored: StoredJobState): JobState {
  return typeof stored === 'number' ? { id: sequence, attempts: stored } : stored
}

export type ScheduleTransaction = Transaction<StoredJobState, ScheduleKey>

/** The keys of a queue. See FORMAT.md. A job has a payload, and either an entry in the schedule or a dead letter. */
export class QueueTables<Payload> {
  readonly payloads: Subspace<Payload, readonly [id: string]>
  readonly schedule: Subspace<StoredJobState, ScheduleKey>
  /** Where each job that is not running is in the schedule, unless its ID implies that. */
  readonly waiting: Subspace<ScheduleKey, readonly [id: string]>
  readonly deadLetters: Subspace<{ readonly attempts: number; readonly error: string }, readonly [id: string]>

  constructor(subspace: Subspace<Payload>) {
    const options = { codec: jsonCodec, schema: anyValue }
    this.payloads = subspace.subspace(['payloads'])
    this.schedule = subspace.subspace<StoredJobState, ScheduleKey>(['schedule'], options)
    this.waiting = subspace.subspace<ScheduleKey, readonly [string]>(['waiting'], options)
    this.deadLetters = subspace.subspace<{ attempts: number; error: string }, readonly [string]>(['dead'], options)
  }

  /** Makes a job wait at `key`. */
  addWaiting(tx: Pick<Transaction, 'in'>, key: ScheduleKey, { id, attempts }: JobState): void {
    tx.in(this.schedule).set(key, { id, attempts })
    if (!isImplied(key, id)) tx.in(this.waiting).set([id], key)
  }

  /** Undoes `addWaiting`. */
  removeWaiting(tx: Pick<Transaction, 'in'>, key: ScheduleKey, id: string): void {
    tx.in(this.schedule).delete(key)
    if (!isImplied(key, id)) tx.in(this.waiting).delete([id])
  }

  /** Returns where a job waits. `undefined` if it is running, is a dead letter or does not exist. */
  async findWaiting(tx: Pick<Transaction, 'in'>, id: string): Promise<ScheduleKey | undefined> {
    const key = (await tx.in(this.waiting).get([id])) ?? impliedKey(id)
    if (key === undefined) return undefined
    const stored = await tx.in(this.schedule).get(key)
    if (stored === undefined) return undefined
    const state = toJobState(key, stored)
    return state.id === id && state.lease === undefined ? key : undefined
  }
}

/**
 * A generated ID is the job's sequence, which begins with the version of its transaction. So it gives the key of a job
 * that was enqueued without a delay, which spares most jobs two of their eight writes.
 */
function impliedKey(id: string): ScheduleKey | undefined {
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
