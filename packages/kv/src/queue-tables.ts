import { jsonCodec } from './codec.ts'
import type { Subspace } from './subspace.ts'

/** When a job is due, in Unix ms, and its ID. A running job is due again when its visibility timeout ends. */
export type ScheduleKey = readonly [dueAtMs: number, id: string]

/** The keys of a queue. See FORMAT.md. A job has a payload, and either an entry in the schedule or a dead letter. */
export interface QueueTables<Payload> {
  readonly payloads: Subspace<Payload, readonly [id: string]>
  /** The value is the number of attempts that have started. */
  readonly schedule: Subspace<number, ScheduleKey>
  readonly deadLetters: Subspace<{ readonly attempts: number; readonly error: string }, readonly [id: string]>
}

/** Replaces the schema of the payloads, which a subspace would inherit. */
const anyValue = {
  '~standard': { version: 1, vendor: 'stratakv', validate: (value: unknown) => ({ value: value as never }) },
} as const

export function queueTables<Payload>(subspace: Subspace<Payload>): QueueTables<Payload> {
  const options = { codec: jsonCodec, schema: anyValue }
  return {
    payloads: subspace.subspace(['payloads']),
    schedule: subspace.subspace<number, ScheduleKey>(['schedule'], options),
    deadLetters: subspace.subspace<{ attempts: number; error: string }, readonly [string]>(['dead'], options),
  }
}
