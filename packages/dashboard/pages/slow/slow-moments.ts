import { durationText } from '../ui/time-words.ts'

/** Where a write has waited, in milliseconds. */
export interface Waits {
  readonly latches_ms: number
  readonly snapshot_ms: number
  readonly read_ms: number
  readonly flow_control_ms: number
  readonly log_ms: number
}

/** The answer to `GET /slow`. */
export interface Slow {
  readonly command_threshold_ms: number
  readonly stall_threshold_ms: number
  readonly commands: readonly {
    readonly unix_ms: number
    readonly command: string
    readonly region_id: number
    readonly duration_ms: number
    readonly waits: Waits | null
  }[]
  readonly stalls: readonly { readonly unix_ms: number; readonly duration_ms: number }[]
}

/** A slow command, or a time in which a store answered nobody. */
export interface SlowMoment {
  readonly kind: 'command' | 'stall'
  /** When it began, Unix milliseconds. */
  readonly unixMs: number
  readonly durationMs: number
  /** Such as `raw_put`. Empty for a stall. */
  readonly command: string
  readonly regionId: number | undefined
  /** Where the time went, in words. */
  readonly reason: string
}

/** All slow moments of a store. */
export function slowMoments({ commands, stalls }: Slow): readonly SlowMoment[] {
  return [
    ...commands.map(
      ({ unix_ms, command, region_id, duration_ms, waits }): SlowMoment => ({
        kind: 'command',
        unixMs: unix_ms,
        durationMs: duration_ms,
        command,
        regionId: region_id === 0 ? undefined : region_id,
        reason: reasonOf(command, duration_ms, waits),
      }),
    ),
    ...stalls.map(
      ({ unix_ms, duration_ms }): SlowMoment => ({
        kind: 'stall',
        unixMs: unix_ms,
        durationMs: duration_ms,
        command: '',
        regionId: undefined,
        reason: 'one piece of code, or other programs, had the processor',
      }),
    ),
  ]
}

const partNames: Readonly<Record<keyof Waits, string>> = {
  latches_ms: 'other writes of the same keys',
  snapshot_ms: 'a snapshot of the region',
  read_ms: 'reading what was there',
  flow_control_ms: 'flow control',
  log_ms: 'the log and its replicas',
}

/** Less than this share of a duration explains nothing. */
const minShare = 0.05

/**
 * Names the parts of a duration, the longest first. What is left, the command spent waiting for the processor or using it. Only a command that
 * locks keys also waits for other transactions, which may take long and is no fault of the store.
 */
function reasonOf(command: string, durationMs: number, waits: Waits | null): string {
  const isLocking = command === 'kv_pessimistic_lock'
  if (waits === null) return isLocking ? 'locks of other transactions' : 'reading, or waiting for the processor'
  const parts = Object.entries(partNames).map(([part, name]) => ({ name, ms: waits[part as keyof Waits] }))
  const waitedMs = parts.reduce((sum, { ms }) => sum + ms, 0)
  return [...parts, { name: isLocking ? 'locks of other transactions' : 'the processor', ms: durationMs - waitedMs }]
    .filter(({ ms }) => ms >= durationMs * minShare)
    .sort((one, other) => other.ms - one.ms)
    .map(({ name, ms }) => `${durationText(ms)} for ${name}`)
    .join(', ')
}
