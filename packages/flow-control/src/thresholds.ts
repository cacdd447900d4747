import { GiB, StrataError, type WriteStallThresholds } from '@stratakv/core'
import { checkArgument, is, withDefaults, writeStallThresholdsCheck } from '@stratakv/core/internal'
import { formatBytes } from './format-bytes.ts'

/**
 * The compaction backlog sizes, per LSM tree, at which throttling starts. The fields are those of TiKV's
 * `storage.flow-control` section, in camel case.
 */
export interface FlowThresholds {
  /** Immutable memtables that are not flushed yet. Default 5. */
  readonly memtablesThreshold: number
  /** SST files at level 0. Default 20. */
  readonly l0FilesThreshold: number
  /** Pending compaction bytes above which a fraction of commands is rejected. Default 192 GiB. */
  readonly softPendingCompactionBytesLimit: number
  /** Pending compaction bytes above which every command is rejected. At least the soft limit. Default 1024 GiB. */
  readonly hardPendingCompactionBytesLimit: number
}

export const defaultFlowThresholds: FlowThresholds = {
  memtablesThreshold: 5,
  l0FilesThreshold: 20,
  softPendingCompactionBytesLimit: GiB(192),
  hardPendingCompactionBytesLimit: GiB(1024),
}

/** The TiKV config key and the value formatter of each threshold. */
const thresholdDescriptors: Readonly<
  Record<keyof FlowThresholds, { readonly key: string; format(value: number): string }>
> = {
  memtablesThreshold: { key: 'storage.flow-control.memtables-threshold', format: String },
  l0FilesThreshold: { key: 'storage.flow-control.l0-files-threshold', format: String },
  softPendingCompactionBytesLimit: {
    key: 'storage.flow-control.soft-pending-compaction-bytes-limit',
    format: formatBytes,
  },
  hardPendingCompactionBytesLimit: {
    key: 'storage.flow-control.hard-pending-compaction-bytes-limit',
    format: formatBytes,
  },
}

/** A threshold is invalid or inconsistent with another. */
export class FlowThresholdError extends StrataError {
  readonly code = 'FLOW_CONTROL_THRESHOLD'
  /** Name of the threshold in TiKV's configuration file, e.g. `storage.flow-control.l0-files-threshold`. */
  readonly key: string
  readonly value: unknown
  /** Description of the values that the key allows. */
  readonly expected: string
  constructor(key: string, value: unknown, expected: string) {
    super(`${key} must be ${expected}, but is ${String(value)}`)
    this.key = key
    this.value = value
    this.expected = expected
  }
}

const partialThresholdsCheck = is.options<Partial<FlowThresholds>>({
  memtablesThreshold: is.numeric,
  l0FilesThreshold: is.numeric,
  softPendingCompactionBytesLimit: is.numeric,
  hardPendingCompactionBytesLimit: is.numeric,
})

/** Fills in the defaults. @throws FlowThresholdError */
export function flowThresholds(options: Partial<FlowThresholds> = {}): FlowThresholds {
  checkArgument('options', options, partialThresholdsCheck)
  const thresholds = withDefaults(defaultFlowThresholds, options)
  for (const name of Object.keys(defaultFlowThresholds) as (keyof FlowThresholds)[]) {
    const value = thresholds[name]
    if (Number.isSafeInteger(value) && value >= 1) continue
    throw new FlowThresholdError(thresholdDescriptors[name].key, value, 'an integer of at least 1')
  }
  const { softPendingCompactionBytesLimit: soft, hardPendingCompactionBytesLimit: hard } = thresholds
  if (soft > hard) {
    const expected = `at most ${thresholdDescriptors.hardPendingCompactionBytesLimit.key} (${hard})`
    throw new FlowThresholdError(thresholdDescriptors.softPendingCompactionBytesLimit.key, soft, expected)
  }
  return thresholds
}

interface LoweredThresholds {
  readonly thresholds: FlowThresholds
  /** One log line for each lowered threshold, with the reason. */
  readonly notes: readonly string[]
}

/**
 * Fraction of the engine's stall threshold at which throttling starts. The margin is needed because the backlog keeps
 * growing for a while after throttling starts.
 */
const stallThresholdRatio = 3 / 4

/**
 * Lowers the flow control thresholds so that they are below the engine's write stall thresholds, at which the engine
 * itself slows or stops writes. Otherwise the engine would always stall first and flow control would never act. The
 * defaults may be too high, because they come from TiKV, which disables RocksDB's write stalls.
 *
 * @throws FlowThresholdError
 */
export function thresholdsBelowWriteStall(
  requested: Partial<FlowThresholds>,
  stallThresholds: WriteStallThresholds,
): LoweredThresholds {
  checkArgument('requested', requested, partialThresholdsCheck)
  checkArgument('stallThresholds', stallThresholds, writeStallThresholdsCheck)

  const thresholds = flowThresholds(requested)
  const notes: string[] = []
  const lower = (name: keyof FlowThresholds, stallThreshold: number | undefined, stallEffect: string): number => {
    const before = thresholds[name]
    if (stallThreshold === undefined) return before
    const after = Math.max(1, Math.min(before, Math.floor(stallThreshold * stallThresholdRatio)))
    const { key, format } = thresholdDescriptors[name]
    if (after < before) {
      notes.push(
        `${key} lowered from ${format(before)} to ${format(after)}, because the engine ${stallEffect} at ${format(stallThreshold)}`,
      )
    }
    return after
  }

  const { immutableMemtables, level0Files, pendingCompactionBytes } = stallThresholds
  const [slows, stops] = ['slows down writes', 'stops writes']
  return {
    thresholds: {
      memtablesThreshold: lower('memtablesThreshold', immutableMemtables?.slow, slows),
      l0FilesThreshold: lower('l0FilesThreshold', level0Files?.slow, slows),
      softPendingCompactionBytesLimit: lower('softPendingCompactionBytesLimit', pendingCompactionBytes?.slow, slows),
      hardPendingCompactionBytesLimit: lower('hardPendingCompactionBytesLimit', pendingCompactionBytes?.stop, stops),
    },
    notes,
  }
}
