import { checkArgument, type EngineBrakes, engineBrakesCheck, GiB, is, StrataError, withDefaults } from '@stratakv/core'
import { byteText } from './byte-text.ts'

/** How much debt one tree may have before clients are slowed down. TiKV's section `storage.flow-control`, in camel case. */
export interface FlowThresholds {
  /** Full memtables that are not written to a table yet. Default 5. */
  readonly memtablesThreshold: number
  /** Tables at level 0. Default 20. */
  readonly l0FilesThreshold: number
  /** Bytes that compaction has to rewrite. From here on a share of the commands is refused. Default 192 GiB. */
  readonly softPendingCompactionBytesLimit: number
  /** From here on every command is refused. Default 1024 GiB, at least the soft limit. */
  readonly hardPendingCompactionBytesLimit: number
}

export const defaultFlowThresholds: FlowThresholds = {
  memtablesThreshold: 5,
  l0FilesThreshold: 20,
  softPendingCompactionBytesLimit: GiB(192),
  hardPendingCompactionBytesLimit: GiB(1024),
}

/** For each threshold its key in TiKV's configuration file, and how a value is shown. */
const descriptions: Readonly<Record<keyof FlowThresholds, { readonly key: string; text(value: number): string }>> = {
  memtablesThreshold: { key: 'storage.flow-control.memtables-threshold', text: String },
  l0FilesThreshold: { key: 'storage.flow-control.l0-files-threshold', text: String },
  softPendingCompactionBytesLimit: {
    key: 'storage.flow-control.soft-pending-compaction-bytes-limit',
    text: byteText,
  },
  hardPendingCompactionBytesLimit: {
    key: 'storage.flow-control.hard-pending-compaction-bytes-limit',
    text: byteText,
  },
}

/** A threshold has a value that is not possible, or contradicts another one. */
export class FlowThresholdError extends StrataError {
  readonly code = 'FLOW_CONTROL_THRESHOLD'
  /** Name of the threshold in TiKV's configuration file, e.g. `storage.flow-control.l0-files-threshold`. */
  readonly key: string
  readonly value: unknown
  /** Description of the values that the key allows. */
  readonly takes: string
  constructor(key: string, value: unknown, takes: string) {
    super(`${key} takes ${takes}, but is ${String(value)}`)
    this.key = key
    this.value = value
    this.takes = takes
  }
}

const givenCheck = is.options<Partial<FlowThresholds>>({
  memtablesThreshold: is.numeric,
  l0FilesThreshold: is.numeric,
  softPendingCompactionBytesLimit: is.numeric,
  hardPendingCompactionBytesLimit: is.numeric,
})

/** Fills in the defaults. @throws FlowThresholdError */
export function flowThresholds(given: Partial<FlowThresholds> = {}): FlowThresholds {
  checkArgument('given', given, givenCheck)
  const thresholds = withDefaults(defaultFlowThresholds, given)
  for (const name of Object.keys(defaultFlowThresholds) as (keyof FlowThresholds)[]) {
    const value = thresholds[name]
    if (Number.isSafeInteger(value) && value >= 1) continue
    throw new FlowThresholdError(descriptions[name].key, value, 'a whole number of 1 or more')
  }
  const { softPendingCompactionBytesLimit: soft, hardPendingCompactionBytesLimit: hard } = thresholds
  if (soft > hard) {
    const takes = `at most ${descriptions.hardPendingCompactionBytesLimit.key} (${hard})`
    throw new FlowThresholdError(descriptions.softPendingCompactionBytesLimit.key, soft, takes)
  }
  return thresholds
}

export interface LoweredThresholds {
  readonly thresholds: FlowThresholds
  /** What was lowered and why: one line for each threshold, for the log. */
  readonly notes: readonly string[]
}

/** Debt goes on growing for a while after clients are slowed down, so that has to begin well below the engine's own line. */
const shareOfBrake = 3 / 4

/**
 * Lowers the thresholds below the lines where the engine slows down or stops every write by itself. Otherwise the engine would always be
 * first, and flow control would never act. The defaults are meant for the RocksDB in TiKV, which does not brake.
 *
 * @throws FlowThresholdError
 */
export function thresholdsBelowBrakes(wanted: Partial<FlowThresholds>, brakes: EngineBrakes): LoweredThresholds {
  checkArgument('wanted', wanted, givenCheck)
  checkArgument('brakes', brakes, engineBrakesCheck)
  const thresholds = flowThresholds(wanted)
  const notes: string[] = []
  const lower = (name: keyof FlowThresholds, brake: number | undefined, effect: string): number => {
    const before = thresholds[name]
    if (brake === undefined) return before
    const after = Math.max(1, Math.min(before, Math.floor(brake * shareOfBrake)))
    const { key, text } = descriptions[name]
    if (after < before) {
      notes.push(
        `${key} is ${text(after)} instead of ${text(before)}, because the engine ${effect} from ${text(brake)} on`,
      )
    }
    return after
  }
  const { waitingMemtables, level0Files, pendingCompactionBytes } = brakes
  const [slows, stops] = ['slows down every write', 'stops every write']
  return {
    thresholds: {
      memtablesThreshold: lower('memtablesThreshold', waitingMemtables?.slow, slows),
      l0FilesThreshold: lower('l0FilesThreshold', level0Files?.slow, slows),
      softPendingCompactionBytesLimit: lower('softPendingCompactionBytesLimit', pendingCompactionBytes?.slow, slows),
      hardPendingCompactionBytesLimit: lower('hardPendingCompactionBytesLimit', pendingCompactionBytes?.stop, stops),
    },
    notes,
  }
}
