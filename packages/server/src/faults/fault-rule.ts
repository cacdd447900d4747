import { FaultRuleError } from './errors.ts'

/** Region errors that a rule can give as answers, named as in errorpb.Error. */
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

/** Other faults of calls. {@link CallFaultRule} explains each. */
export const callFaults = ['drop', 'drop-answer', 'unavailable', 'undetermined'] as const

/** Decides how often a rule fires on the calls or disk operations that match it. */
export interface FaultOdds {
  /** Chance that the rule fires, in (0, 1]. Default 1. */
  readonly probability?: number
  /** Number of matching calls that are spared first. Default 0. */
  readonly after?: number
  /** Number of times that the rule fires at most. Default: no limit. */
  readonly times?: number
}

/** The calls that a rule applies to. */
export interface FaultedCalls {
  /**
   * The name of a method, such as `KvGet` or `Tso`, or a pattern such as `Raw*`. With a slash it must match the full name, as in
   * `pdpb.PD/*`. Default: all methods. Commands inside BatchCommands are matched by their own names, BatchCommands itself never.
   */
  readonly method?: string
  /** Only commands for this region match. Default: commands for any region. */
  readonly region?: number
}

/** Kinds of {@link DelayRule}. */
export const delayFaults = ['delay', 'burn'] as const
export type DelayFault = (typeof delayFaults)[number]

/**
 * Delays calls before they are executed. With `delay` they wait. With `burn` they keep the processor busy meanwhile, so that all other calls
 * of the process wait, too, as with a command that is slow by mistake.
 */
export interface DelayRule extends FaultOdds, FaultedCalls {
  readonly fault: DelayFault
  /** Delay in milliseconds, or a range from which each call draws its own. */
  readonly delayMs: number | readonly [from: number, to: number]
}

/**
 * Makes calls fail. `fault` says how:
 *
 * - `drop`: the call is not executed and never answered. A stream of the placement driver is silent from then on.
 * - `drop-answer`: the call is executed, but never answered.
 * - `unavailable`: the call is not executed and gets the gRPC status UNAVAILABLE, as if the store were down. This ends a BatchCommands
 *   stream.
 * - `undetermined`: the call is executed or not, by chance, and gets the gRPC status UNKNOWN, like a write whose outcome is unknown.
 * - a region error: the call is not executed and gets this error as its answer.
 */
export interface CallFaultRule extends FaultOdds, FaultedCalls {
  readonly fault: (typeof callFaults)[number] | RegionFault
}

/**
 * Makes reads or writes of the engine fail. After a failed write the engine refuses all further writes, as LevelDB does, and only reads
 * work. This ends when the rule is removed.
 */
export interface DiskFaultRule extends FaultOdds {
  readonly fault: DiskFault
  readonly on: 'read' | 'write'
}

/** A rule that injects one kind of fault. */
export type FaultRule = DelayRule | CallFaultRule | DiskFaultRule

/** Longest delays: an hour. While the processor is busy, nobody can remove the rule, so that is shorter. */
const maxDelayMs: Readonly<Record<DelayFault, number>> = { delay: 3_600_000, burn: 10_000 }
const names: readonly string[] = [...delayFaults, ...callFaults, ...regionFaults, ...diskFaults]

/** True for faults that have a time. */
export function isDelayFault(fault: string | undefined): fault is DelayFault {
  return delayFaults.some((known) => known === fault)
}

export function isDiskRule(rule: FaultRule): rule is DiskFaultRule {
  return 'on' in rule
}

/** True for faults that only commands of a store can have: region errors and `undetermined`. */
export function isOfCommands(rule: DelayRule | CallFaultRule): boolean {
  return rule.fault === 'undetermined' || (regionFaults as readonly string[]).includes(rule.fault)
}

/** Checks a rule from outside. @throws FaultRuleError for the first field that is wrong, missing or not allowed */
export function checkFaultRule(value: unknown): FaultRule {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new FaultRuleError('rule', value, 'an object with at least the field fault')
  }
  const given = value as Readonly<Record<string, unknown>>
  const { fault } = given
  if (typeof fault !== 'string' || !names.includes(fault)) throw new FaultRuleError('fault', fault, names.join(', '))
  const isDisk = (diskFaults as readonly string[]).includes(fault)
  const fields = [
    'fault',
    ...(isDisk ? ['on'] : ['method', 'region']),
    ...(isDelayFault(fault) ? ['delayMs'] : []),
    ...['probability', 'after', 'times'],
  ]
  for (const [field, got] of Object.entries(given)) {
    if (!fields.includes(field))
      throw new FaultRuleError(field, got, `nothing with ${fault}: its fields are ${fields.join(', ')}`)
  }
  const checks: Readonly<Record<string, (got: unknown) => string | undefined>> = {
    method: (got) => (typeof got === 'string' && got !== '' ? undefined : 'the name of a method, or a pattern with *'),
    region: (got) => (isWhole(got, 1) ? undefined : 'the id of a region, from 1'),
    probability: (got) => (typeof got === 'number' && got > 0 && got <= 1 ? undefined : 'a number above 0, up to 1'),
    after: (got) => (isWhole(got, 0) ? undefined : 'a whole number from 0'),
    times: (got) => (isWhole(got, 1) ? undefined : 'a whole number from 1'),
  }
  for (const [field, check] of Object.entries(checks)) {
    const takes = given[field] === undefined ? undefined : check(given[field])
    if (takes !== undefined) throw new FaultRuleError(field, given[field], takes)
  }
  if (isDelayFault(fault)) checkDelay(fault, given.delayMs)
  if (isDisk) checkDisk(fault, given.on)
  // A copy, because the caller may change its object later.
  return { ...given } as unknown as FaultRule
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
    throw new FaultRuleError('on', on, '"write" with ENOSPC: reading takes no space')
  if (on !== 'read' && on !== 'write') throw new FaultRuleError('on', on, '"read" or "write"')
}

function isWhole(value: unknown, min: number): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= min
}
