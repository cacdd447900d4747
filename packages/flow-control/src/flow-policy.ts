import type { CompactionBacklog, Instant } from '@stratakv/core'
import { is } from '@stratakv/core/internal'

/** The input to a policy: the engine's state, and the client writes since the previous observation. */
export interface FlowObservation {
  readonly now: Instant
  /** See `FlowControlFactors.backlogs`. */
  readonly backlogs: readonly CompactionBacklog[]
  /** True while the engine removes a range of keys: see `FlowControlFactors.rangeDeletionCount`. */
  readonly isDeletingRange: boolean
  /** Bytes of client writes that were charged to the rate limiter, minus refunds. */
  readonly chargedBytes: number
  /** True if a write was delayed or rejected because of the limits. If false, client demand was fully met. */
  readonly wasLimitReached: boolean
}

/** Limits on client writes. */
export interface FlowLimits {
  /** `Infinity`: no limit. */
  readonly bytesPerSecond: number
  /** Fraction of commands rejected at random before they start, from 0 to 1. */
  readonly discardRatio: number
}

/** The limits that neither delay nor reject any write. */
export const noLimits: FlowLimits = { bytesPerSecond: Number.POSITIVE_INFINITY, discardRatio: 0 }

/** A change of the limits, or another action of a policy, with a human-readable cause. */
export interface FlowAction {
  /** A snake_case metric label. Actions that also exist in TiKV use TiKV's name, e.g. `init`. */
  readonly action: string
  /** E.g. `7 files at level 0, more than 6`. */
  readonly cause: string
  /** The LSM tree that caused the action, identified by its first column family. */
  readonly cf: string
}

/** The limits that a policy has chosen, and the actions that led to them. */
export interface FlowDecision {
  readonly limits: FlowLimits
  readonly actions: readonly FlowAction[]
}

/**
 * Derives write limits from the engine's compaction backlog. A policy has no clock or RNG and does no I/O. It is called
 * about every 100 ms, but must tolerate longer gaps.
 */
export interface FlowPolicy {
  readonly name: string
  observe(observation: FlowObservation): FlowDecision
}

export const observationIntervalMs = 100

export const flowPolicyCheck = is.implementing('FlowPolicy', 'observe')
