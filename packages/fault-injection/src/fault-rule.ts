import * as v from 'valibot'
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
/** A region error that a rule can return. @useDeclaredType */
export type RegionFault = (typeof regionFaults)[number]

/** Disk errors, by their errno. */
export const diskFaults = ['EIO', 'ENOSPC'] as const
/** A disk error that a rule can cause, by its errno. @useDeclaredType */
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
/** Whether a delay waits, or keeps the CPU busy. @useDeclaredType */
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
 * Makes engine reads or writes fail. After a failed write, the engine is read-only, as RocksDB would be, until the rule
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

/** True for faults that apply only to commands (store RPCs that target a region): region errors and `undetermined`. */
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
  const fields = fieldsOf(fault)
  const names = ['fault', ...Object.keys(fields)]
  for (const [name, got] of Object.entries(input)) {
    if (!names.includes(name))
      throw new FaultRuleError(name, got, `it to be omitted: ${fault} rules only have the fields ${names.join(', ')}`)
  }
  for (const [name, [schema, expected]] of Object.entries(fields)) {
    if (!v.is(schema, input[name])) throw new FaultRuleError(name, input[name], expected)
  }
  // A copy, because the caller may change its object later.
  return { ...input } as unknown as FaultRule
}

type Fields = Readonly<Record<string, readonly [schema: v.GenericSchema, expected: string]>>

const integerFrom = (min: number) => v.optional(v.pipe(v.number(), v.safeInteger(), v.minValue(min)))
const triggerFields: Fields = {
  probability: [v.optional(v.pipe(v.number(), v.gtValue(0), v.maxValue(1))), 'a number in (0, 1]'],
  after: [integerFrom(0), 'an integer of at least 0'],
  times: [integerFrom(1), 'an integer of at least 1'],
}
const callFields: Fields = {
  method: [v.optional(v.pipe(v.string(), v.nonEmpty())), 'the name of a method, or a pattern with *'],
  region: [integerFrom(1), 'a region id of at least 1'],
  ...triggerFields,
}

function fieldsOf(fault: string): Fields {
  if (fault === 'EIO') return { on: [v.picklist(['read', 'write']), '"read" or "write"'], ...triggerFields }
  if (fault === 'ENOSPC')
    return { on: [v.literal('write'), '"write" with ENOSPC: reads cannot run out of space'], ...triggerFields }
  if (!isDelayFault(fault)) return callFields
  const delay = v.pipe(v.number(), v.minValue(0), v.maxValue(maxDelayMs[fault]))
  const range = v.pipe(
    v.strictTuple([delay, delay]),
    v.check(([from, to]) => from <= to),
  )
  const expected = `milliseconds from 0 to ${maxDelayMs[fault]}, or a pair of them, the smaller first`
  return { ...callFields, delayMs: [v.union([delay, range]), expected] }
}
