import { formatDuration } from '../ui/time-format.ts'

/** The time that a write spent in each stage, in milliseconds. */
export interface StageDurations {
  readonly latches_ms: number
  readonly snapshot_ms: number
  readonly read_ms: number
  readonly flow_control_ms: number
  /** Raft replication. */
  readonly log_ms: number
}

/** The response to `GET /slow`. */
export interface SlowLogResponse {
  readonly command_threshold_ms: number
  readonly stall_threshold_ms: number
  readonly commands: readonly {
    readonly unix_ms: number
    readonly command: string
    readonly region_id: number
    readonly keyspace?: string
    readonly duration_ms: number
    /** The duration by stage, if it was recorded. */
    readonly waits: StageDurations | null
  }[]
  readonly stalls: readonly { readonly unix_ms: number; readonly duration_ms: number }[]
}

/** A slow command or an event loop stall. */
export interface SlowLogEntry {
  readonly kind: 'command' | 'stall'
  /** Start time in Unix milliseconds. */
  readonly unixMs: number
  readonly durationMs: number
  /** The command name, such as `raw_put`. Empty for a stall. */
  readonly command: string
  readonly regionId: number | undefined
  readonly keyspace?: string | undefined
  /** A readable breakdown of the duration. */
  readonly breakdown: string
}

/** Returns all slow log entries of a store. */
export function slowLogEntries({ commands, stalls }: SlowLogResponse): readonly SlowLogEntry[] {
  return [
    ...commands.map(
      ({ unix_ms, command, region_id, keyspace, duration_ms, waits }): SlowLogEntry => ({
        kind: 'command',
        unixMs: unix_ms,
        durationMs: duration_ms,
        command,
        keyspace,
        regionId: region_id === 0 ? undefined : region_id,
        breakdown: formatBreakdown(command, duration_ms, waits),
      }),
    ),
    ...stalls.map(
      ({ unix_ms, duration_ms }): SlowLogEntry => ({
        kind: 'stall',
        unixMs: unix_ms,
        durationMs: duration_ms,
        command: '',
        regionId: undefined,
        breakdown: 'blocking code, or other processes using the CPU',
      }),
    ),
  ]
}

const stageNames: Readonly<Record<keyof StageDurations, string>> = {
  latches_ms: 'latches',
  snapshot_ms: 'the region snapshot',
  read_ms: 'reads',
  flow_control_ms: 'flow control',
  log_ms: 'Raft replication',
}

/** Stages below this fraction of a command's duration are omitted from its breakdown. */
const minStageFraction = 0.05

/**
 * Breaks a duration down by stage, longest first. Time that belongs to no stage is attributed to running on or waiting
 * for the CPU. For pessimistic lock requests, it is attributed to lock waits instead.
 */
function formatBreakdown(command: string, durationMs: number, waits: StageDurations | null): string {
  const isPessimisticLock = command === 'kv_pessimistic_lock'
  if (waits === null) return isPessimisticLock ? 'lock waits' : 'reads, or waiting for the CPU'
  const stages = Object.entries(stageNames).map(([stage, name]) => ({ name, ms: waits[stage as keyof StageDurations] }))
  const waitedMs = stages.reduce((sum, { ms }) => sum + ms, 0)
  return [...stages, { name: isPessimisticLock ? 'lock waits' : 'CPU', ms: durationMs - waitedMs }]
    .filter(({ ms }) => ms >= durationMs * minStageFraction)
    .sort((left, right) => right.ms - left.ms)
    .map(({ name, ms }) => `${formatDuration(ms)} for ${name}`)
    .join(', ')
}
