import { CallComparison } from './call-comparison.ts'
import type { Clients } from './client.ts'
import {
  avoidPlannerBug,
  type Difference,
  explainDifference,
  failsToConvertOnOneSide,
  hasNamedTimeZone,
} from './known-differences.ts'
import { isRefusal, isSameOutcome, isSameUpToPrecision, type Outcome } from './outcome.ts'
import type { RandomQuery } from './random-query.ts'
import type { CallDifference } from './tikv-differences.ts'

interface Explanation {
  /** Why the difference is not a fault of StrataKV, or `undefined` if it may be one. */
  readonly reason: string | undefined
  /** A call that differs, preferably one without a known cause. */
  readonly call?: CallDifference | undefined
  /** What still differs without the rows that have a known cause. */
  readonly remainder?: Difference
}

/** Runs a random statement on StrataKV and on the oracles, and looks for the cause of a difference. */
export class StatementComparison {
  readonly #clients: Clients
  readonly #ownVariables: string

  /** @param ownVariables assignments of session variables that only the TiDB on StrataKV gets */
  constructor(clients: Clients, ownVariables: string) {
    this.#clients = clients
    this.#ownVariables = ownVariables
  }

  /** @param settings a SET statement */
  async run(query: RandomQuery, settings: string): Promise<{ ours: Outcome; difference?: Difference }> {
    const clients = this.#clients
    const { sql, isOrdered, equivalent } = query
    const ownSettings = `${settings}, ${this.#ownVariables}`
    const [ours, unistore] = await Promise.all([
      clients.ours.run(ownSettings, sql, isOrdered),
      clients.unistore.run(settings, sql, isOrdered),
    ])
    const isConsistent =
      equivalent === undefined ||
      'error' in ours ||
      isSameOutcome(ours, await clients.ours.run(ownSettings, equivalent))
    if (!isRefusal(ours) && isConsistent && isSameOutcome(ours, unistore)) return { ours }
    const withoutPushdown = await clients.withoutPushdown.run(settings, sql, isOrdered)
    return { ours, difference: { query, settings, ours, unistore, withoutPushdown, isConsistent } }
  }

  /** A known difference of a function accounts only for its rows. The statement must agree on all others. */
  async explain(difference: Difference): Promise<Explanation> {
    const { query, settings, ours } = difference
    if (isRefusal(ours)) return { reason: undefined }
    const directReason = explainDifference(difference)
    if (directReason !== undefined) return { reason: directReason }

    const calls = new CallComparison(this.#clients, settings, query)
    await calls.run()
    if (calls.unexplained !== undefined) return { reason: undefined, call: calls.unexplained }
    const [reason] = calls.excludedRows.values()
    if (reason === undefined) return { reason: await this.#explainWithEqualCalls(difference, calls) }

    const [call] = calls.differences
    const { difference: remainder } = await this.run(query.restrictTo(calls.rowFilter), settings)
    if (remainder === undefined) return { reason, call }
    if (isRefusal(remainder.ours)) return { reason: undefined, remainder }
    const secondReason = explainDifference(remainder) ?? (await this.#explainWithEqualCalls(remainder, calls))
    return { reason: secondReason, call, remainder }
  }

  async #explainWithEqualCalls(difference: Difference, { failures }: CallComparison): Promise<string | undefined> {
    const { ours, unistore, withoutPushdown } = difference
    if ([withoutPushdown, unistore].some((oracle) => isSameUpToPrecision(ours, oracle)))
      return "differ in precision: TiDB shows a store's DECIMAL or time as its type says, but not always its own"
    const [outcome, expected] = 'error' in ours ? [ours, failures.ours] : [withoutPushdown, failures.theirs]
    if (expected.some((failure) => isSameOutcome(failure, outcome)))
      return 'not comparable: the plan evaluates a call that is known to fail for a row before it can skip that row'
    if (failsToConvertOnOneSide(difference))
      return 'not comparable: TiDB fails to convert a string (error 3854) in a row that the other plan filters out first'
    if (await this.#isAsUnistoreInUtc(difference))
      return 'as on unistore in UTC: the result depends on the plan, and unistore ignores daylight saving time'
    const variant = avoidPlannerBug(difference)
    if (variant === undefined) return undefined
    const { difference: remainder } = await this.run(variant.query, variant.settings)
    return remainder === undefined ? variant.reason : explainDifference(remainder)
  }

  /** If the oracles agree in UTC, the one without pushdown is valid in the named zone too, and this proves nothing. */
  async #isAsUnistoreInUtc({ query: { sql, isOrdered, roundedColumns }, settings }: Difference): Promise<boolean> {
    if (!hasNamedTimeZone(settings)) return false
    const inUtc = `${settings}, time_zone = 'UTC'`
    const [ours, unistore, withoutPushdown] = await Promise.all([
      this.#clients.ours.run(`${inUtc}, ${this.#ownVariables}`, sql, isOrdered),
      this.#clients.unistore.run(inUtc, sql, isOrdered),
      this.#clients.withoutPushdown.run(inUtc, sql, isOrdered),
    ])
    return isSameOutcome(ours, unistore, roundedColumns) && !isSameOutcome(unistore, withoutPushdown, roundedColumns)
  }
}
