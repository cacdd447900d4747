import { FaultRuleError } from './errors.ts'

/** Region errors that a rule can inject, named as in errorpb.Error. */
export const regionFaults = [
  'NotLeader',
  'EpochNotMatch',
  'ServerIsBusy',
  'RegionNotFound',
  'StaleCommand',
  'RaftEntryTooLarge',
  'MaxTimestampNotSynced',
  'DiskFull',
] as const
export type RegionFault = (typeof regionFaults)[number]

/** Disk errors, by their errno. */
export const diskFaults = ['EIO', 'ENOSPC'] as const
export type DiskFault = (typeof diskFaults)[number]

/** RPC faults other than delays and region errors. See {@link CallFaultRule}. */
export const callFaults = ['drop', 'drop-response', 'unavailable', 'undetermined'] as const

/** Determines how often a rule fires on matching calls or disk operations. */
export interface FaultTrigger {
  /** Probability that the rule fires, in (0, 1]. Default: 1. */
  readonly probability?: number
  /** Number of matching calls to skip first. Default: 0. */
  readonly after?: number
  /** Maximum number of times that the rule fires. Default: no limit. */
  readonly times?: number
}

/** The calls that a rule applies to. */
export interface CallFilter {
  /**
   * The name of a method, such as `KvGet` or `Tso`, or a pattern such as `Raw*`. A value that contains a slash is
   * matched against the full name, as in `pdpb.PD/*`. Default: all methods. Commands inside BatchCommands are matched
   * by their own names, and BatchCommands itself never matches.
   */
  readonly method?: string
  /** Only commands for this region match. Default: commands for any region. */
  readonly region?: number
}

/** Kinds of {@link DelayRule}. */
export const delayFaults = ['delay', 'burn'] as const
export type DelayFault = (typeof delayFaults)[number]

/**
 * Delays calls before they are executed. `delay` waits asynchronously. `burn` busy-loops, which blocks all other calls
 * in the process, like an unexpectedly slow command.
 */
export interface DelayRule extends FaultTrigger, CallFilter {
  readonly fault: DelayFault
  /** Delay in milliseconds, or a range from which each call's delay is drawn at random. */
  readonly delayMs: number | readonly [from: number, to: number]
}

/**
 * Makes calls fail, depending on `fault`:
 *
 * - `drop`: the call is not executed and gets no response. A PD stream sends no further responses.
 * - `drop-response`: the call is executed, but gets no response.
 * - `unavailable`: the call is not executed and fails with the gRPC status UNAVAILABLE, as if the store were down. This
 *   terminates a BatchCommands stream.
 * - `undetermined`: the call is randomly executed or not, and fails with the gRPC status UNKNOWN, like a write with an
 *   undetermined outcome.
 * - a region error: the call is not executed and returns this error.
 */
export interface CallFaultRule extends FaultTrigger, CallFilter {
  readonly fault: (typeof callFaults)[number] | RegionFault
}

/**
 * Makes engine reads or writes fail. After a failed write, the engine is read-only, as LevelDB would be, until the rule
 * is removed.
 */
export interface DiskFaultRule extends FaultTrigger {
  readonly fault: DiskFault
  readonly on: 'read' | 'write'
}

/** A rule that injects one kind of fault. */
export type FaultRule = DelayRule | CallFaultRule | DiskFaultRule

/**
 * Maximum delays. The limit for `burn` is lower, because the rule cannot be removed while the event loop is blocked.
 */
const maxDelayMs: Readonly<Record<DelayFault, number>> = { delay: 3_600_000, burn: 10_000 }
const faultNames: readonly string[] = [...delayFaults, ...callFaults, ...regionFaults, ...diskFaults]

/** True for faults that have a duration. */
export function isDelayFault(fault: string | undefined): fault is DelayFault {
  return delayFaults.some((known) => known === fault)
}

export function isDiskRule(rule: FaultRule): rule is DiskFaultRule {
  return 'on' in rule
}

/** True for faults that apply only to store commands: region errors and `undetermined`. */
export function isCommandOnly(rule: DelayRule | CallFaultRule): boolean {
  return rule.fault === 'undetermined' || (regionFaults as readonly string[]).includes(rule.fault)
}

/** Validates a user-supplied rule. @throws FaultRuleError for the first invalid, missing or unexpected field */
export function checkFaultRule(value: unknown): FaultRule {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new FaultRuleError('rule', value, 'an object with at least the field fault')
  }
  const input = value as Readonly<Record<string, unknown>>
  const { fault } = input
  if (typeof fault !== 'string' || !faultNames.includes(fault))
    throw new FaultRuleError('fault', fault, faultNames.join(', '))
  const isDisk = (diskFaults as readonly string[]).includes(fault)
  const fields = [
    'fault',
    ...(isDisk ? ['on'] : ['method', 'region']),
    ...(isDelayFault(fault) ? ['delayMs'] : []),
    ...['probability', 'after', 'times'],
  ]
  for (const [field, got] of Object.entries(input)) {
    if (!fields.includes(field))
      throw new FaultRuleError(field, got, `no value, because the fields of a ${fault} rule are ${fields.join(', ')}`)
  }
  const checks: Readonly<Record<string, (got: unknown) => string | undefined>> = {
    method: (got) => (typeof got === 'string' && got !== '' ? undefined : 'the name of a method, or a pattern with *'),
    region: (got) => (isIntegerAtLeast(got, 1) ? undefined : 'a region id of at least 1'),
    probability: (got) => (typeof got === 'number' && got > 0 && got <= 1 ? undefined : 'a number in (0, 1]'),
    after: (got) => (isIntegerAtLeast(got, 0) ? undefined : 'an integer of at least 0'),
    times: (got) => (isIntegerAtLeast(got, 1) ? undefined : 'an integer of at least 1'),
  }
  for (const [field, check] of Object.entries(checks)) {
    const expected = input[field] === undefined ? undefined : check(input[field])
    if (expected !== undefined) throw new FaultRuleError(field, input[field], expected)
  }
  if (isDelayFault(fault)) checkDelay(fault, input.delayMs)
  if (isDisk) checkDisk(fault, input.on)
  // A copy, because the caller may change its object later.
  return { ...input } as unknown as FaultRule
}

function checkDelay(fault: DelayFault, delayMs: unknown): void {
  const max = maxDelayMs[fault]
  const [from, to] = Array.isArray(delayMs) && delayMs.length === 2 ? delayMs : [delayMs, delayMs]
  if (isDelay(from, max) && isDelay(to, max) && from <= to) return
  throw new FaultRuleError('delayMs', delayMs, `milliseconds from 0 to ${max}, or a pair of them, the smaller first`)
}

function isDelay(value: unknown, max: number): value is number {
  return typeof value === 'number' && value >= 0 && value <= max
}

function checkDisk(fault: string, on: unknown): void {
  if (fault === 'ENOSPC' && on === 'read')
    throw new FaultRuleError('on', on, '"write" with ENOSPC: reads cannot run out of space')
  if (on !== 'read' && on !== 'write') throw new FaultRuleError('on', on, '"read" or "write"')
}

function isIntegerAtLeast(value: unknown, min: number): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= min
}
