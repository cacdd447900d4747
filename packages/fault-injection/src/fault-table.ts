import { randomFraction, type SeededRandom, seededRandom } from '@stratakv/core'
import { distance } from 'fastest-levenshtein'
import { FaultRuleError } from './errors.ts'
import {
  type CallFaultRule,
  checkFaultRule,
  type DelayFault,
  type DelayRule,
  type DiskFault,
  type DiskFaultRule,
  type FaultRule,
  isCommandOnly,
  isDiskRule,
} from './fault-rule.ts'
import { formatFaultRule, parseFaultRule } from './fault-text.ts'

/** A method that rules can target. */
export interface FaultableMethod {
  /** Full name, such as `tikvpb.Tikv/KvGet`. */
  readonly path: string
  /** True for store commands, which target a region and can return a region error. */
  readonly isCommand: boolean
}

/** The fault that a rule has chosen for one call. */
export type CallFaultAction = { readonly ruleId: number } & (
  | { readonly fault: DelayFault; readonly delayMs: number }
  | { readonly fault: 'undetermined'; readonly isExecuted: boolean }
  | { readonly fault: Exclude<CallFaultRule['fault'], 'undetermined'> }
)

/** An active rule and its counters. */
export interface ActiveFault {
  readonly id: number
  readonly rule: FaultRule
  /** The rule as one line of text. `FaultTable.add` accepts the same text. */
  readonly text: string
  /** Number of calls or disk operations that matched the rule. */
  readonly matchedCount: number
  /** Number of faults that the rule caused. */
  readonly firedCount: number
}

interface RuleState {
  readonly id: number
  readonly text: string
  readonly random: SeededRandom
  matchedCount: number
  firedCount: number
}
type CallRuleState = RuleState & { readonly rule: DelayRule | CallFaultRule; readonly paths: ReadonlySet<string> }
type DiskRuleState = RuleState & { readonly rule: DiskFaultRule }

export interface FaultTableOptions {
  /** An integer in [0, 2^53). */
  readonly seed: number
  readonly methods: readonly FaultableMethod[]
}

/** Limits the number of rules, because every call is checked against all of them. */
const maxRules = 1000

/**
 * Decides which calls and disk operations fail. Rules are evaluated in insertion order, and the first that fires wins.
 *
 * The same sequence of calls always gets the same faults, because each rule has its own RNG. That RNG is seeded from
 * the table's seed and the rule's position among the rules added since the last `clear`, so it depends neither on time
 * nor on the random numbers that other rules draw.
 */
export class FaultTable {
  readonly seed: number
  readonly #methods: readonly FaultableMethod[]
  #states: (CallRuleState | DiskRuleState)[] = []
  #nextId = 1
  /** Number of rules added since the last `clear`. It seeds the next rule's RNG. */
  #addedRuleCount = 0

  /** @throws FaultRuleError */
  constructor(options: FaultTableOptions) {
    if (!Number.isSafeInteger(options.seed) || options.seed < 0) {
      throw new FaultRuleError('seed', options.seed, 'an integer in [0, 2^53)')
    }
    this.seed = options.seed
    this.#methods = options.methods
  }

  /** @throws FaultRuleError if the rule is invalid */
  add(input: FaultRule | string): ActiveFault {
    return this.addAll([input])[0]!
  }

  /** Adds all rules in order, or none. @throws FaultRuleError */
  addAll(input: readonly (FaultRule | string)[]): readonly ActiveFault[] {
    const checked = Array.from(input, (each) => {
      const rule = typeof each === 'string' ? parseFaultRule(each) : checkFaultRule(each)
      return isDiskRule(rule) ? { rule } : { rule, paths: this.#matchingPaths(rule) }
    })
    if (this.#states.length + checked.length > maxRules) {
      throw new FaultRuleError('the number of rules', this.#states.length + checked.length, `at most ${maxRules}`)
    }
    const added = checked.map(({ rule, ...extra }) => {
      const counts = { matchedCount: 0, firedCount: 0 }
      const random = seededRandom(this.seed).fork(`rule ${++this.#addedRuleCount}`)
      const state = { id: this.#nextId++, text: formatFaultRule(rule), random, ...counts, rule, ...extra }
      return state as CallRuleState | DiskRuleState
    })
    this.#states.push(...added)
    return added.map(toActiveFault)
  }

  /** Removes a rule. Returns false when there is none with this id. */
  remove(id: number): boolean {
    const remaining = this.#states.filter((state) => state.id !== id)
    const isFound = remaining.length < this.#states.length
    this.#states = remaining
    return isFound
  }

  /** Removes all rules and resets the RNG sequence. */
  clear(): void {
    this.#states = []
    this.#addedRuleCount = 0
  }

  /** All rules, in evaluation order. */
  list(): readonly ActiveFault[] {
    return this.#states.map(toActiveFault)
  }

  get hasDiskRules(): boolean {
    return this.#states.some((state) => !('paths' in state))
  }

  /**
   * Returns the fault for a call, if any.
   * @param path as in {@link FaultableMethod}
   * @param region the call's region id, if any
   */
  pickCallFault(path: string, region: number | undefined): CallFaultAction | undefined {
    for (const state of this.#states) {
      if (!('paths' in state)) continue
      const { rule, paths, id, random } = state
      if (!paths.has(path) || (rule.region !== undefined && rule.region !== region) || !shouldFire(state)) continue
      if ('delayMs' in rule) return { ruleId: id, fault: rule.fault, delayMs: drawDelay(rule, random) }
      if (rule.fault === 'undetermined')
        return { ruleId: id, fault: 'undetermined', isExecuted: randomFraction(random) < 0.5 }
      return { ruleId: id, fault: rule.fault }
    }
    return undefined
  }

  pickDiskFault(operation: DiskFaultRule['on']): DiskFault | undefined {
    for (const state of this.#states) {
      if (!('paths' in state) && state.rule.on === operation && shouldFire(state)) return state.rule.fault
    }
    return undefined
  }

  #matchingPaths(rule: DelayRule | CallFaultRule): ReadonlySet<string> {
    const { method = '*' } = rule
    const matchingMethods = this.#methods.filter(({ path }) => matches(method, path))
    if (matchingMethods.length === 0)
      throw new FaultRuleError(
        'method',
        method,
        `a name or pattern that matches a known method${this.#suggestMethod(method)}`,
      )
    const targets =
      isCommandOnly(rule) || rule.region !== undefined
        ? matchingMethods.filter(({ isCommand }) => isCommand)
        : matchingMethods
    if (targets.length === 0) {
      const reason = isCommandOnly(rule) ? `other calls cannot return ${rule.fault}` : 'other calls have no region'
      throw new FaultRuleError('method', method, `a store command, because ${reason}`)
    }
    return new Set(targets.map(({ path }) => path))
  }

  #suggestMethod(method: string): string {
    const names = this.#methods.map(({ path }) => nameOf(path))
    const nearest = names.reduce(
      (best, name) => (distance(method, name) < distance(method, best) ? name : best),
      names[0] ?? '',
    )
    return nearest === '' ? '' : `, such as ${nearest}`
  }
}

/** The short name of a method: `KvGet` for `tikvpb.Tikv/KvGet`. */
function nameOf(path: string): string {
  return path.slice(path.indexOf('/') + 1)
}

function matches(pattern: string, path: string): boolean {
  const parts = pattern.split('*').map((part) => part.replace(/[\\^$.|?+()[\]{}]/g, '\\$&'))
  return new RegExp(`^${parts.join('.*')}$`).test(pattern.includes('/') ? path : nameOf(path))
}

/** Counts a match and decides whether the rule fires. Draws a random number only if the probability is below 1. */
function shouldFire(state: CallRuleState | DiskRuleState): boolean {
  const { after = 0, times = Number.POSITIVE_INFINITY, probability = 1 } = state.rule
  state.matchedCount++
  if (state.matchedCount <= after || state.firedCount >= times) return false
  if (probability < 1 && randomFraction(state.random) >= probability) return false
  state.firedCount++
  return true
}

function drawDelay({ delayMs }: DelayRule, random: SeededRandom): number {
  if (typeof delayMs === 'number') return delayMs
  const [from, to] = delayMs
  return from + randomFraction(random) * (to - from)
}

function toActiveFault({ id, rule, text, matchedCount, firedCount }: CallRuleState | DiskRuleState): ActiveFault {
  return { id, rule, text, matchedCount, firedCount }
}
