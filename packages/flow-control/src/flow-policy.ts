import { type Instant, is, type TreeDebt, treeDebtCheck } from '@stratakv/core'

/** What has happened since the observation before. */
export interface FlowObservation {
  readonly now: Instant
  /** See `FlowSignals.debts`. */
  readonly debts: readonly TreeDebt[]
  /** True while the engine removes a range of keys: see `FlowSignals.rangeDeletionCount`. */
  readonly isDeletingRange: boolean
  /** Bytes of the writes that were charged, less those that were refunded. Only writes of clients count. */
  readonly chargedBytes: number
  /** True if a write had to wait or was refused because of the limits. Without it, the clients did not want to write more. */
  readonly wasLimitReached: boolean
}

/** What clients may write. */
export interface FlowLimits {
  /** `Infinity`: no limit. */
  readonly bytesPerSecond: number
  /** Share of the commands that are refused at random before they begin, from 0 to 1. */
  readonly refusedShare: number
}

export const noLimits: FlowLimits = { bytesPerSecond: Number.POSITIVE_INFINITY, refusedShare: 0 }

/** One change of the limits, or another step of a policy, with its cause in words that an operator understands. */
export interface FlowStep {
  /** One word or two with an underscore, for a metric: TiKV's names where it has the step, e.g. `init`. */
  readonly action: string
  /** E.g. `7 files at level 0, more than 6`. */
  readonly cause: string
  /** The tree that caused the step: the first of its column families. */
  readonly cf: string
}

export interface FlowDecision {
  readonly limits: FlowLimits
  readonly steps: readonly FlowStep[]
}

/**
 * Decides from the engine's debt how much clients may write. A policy has no clock and no random numbers, and does no I/O. It is told about
 * {@link observationIntervalMs} between two observations, but must cope with longer pauses.
 */
export interface FlowPolicy {
  readonly name: string
  observe(observation: FlowObservation): FlowDecision
}

export const observationIntervalMs = 100

export const flowObservationCheck = is.having<FlowObservation>({
  now: is.anyNumber,
  debts: is.arrayOf(treeDebtCheck),
  isDeletingRange: is.boolean,
  chargedBytes: is.anyNumber,
  wasLimitReached: is.boolean,
})
export const flowPolicyCheck = is.implementing('FlowPolicy', 'observe')
