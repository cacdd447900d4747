import { InvalidArgumentError, isPromise, type StoreId } from '@stratakv/core'
import { type Check, checkArgument, is, isError } from '@stratakv/core/internal'
import type { ClusterView } from './cluster-view.ts'
import { checkPlacement, type OperatorPlan, placementPlanShape, storesNeedingPeers } from './operator-plan.ts'
import { isSchedulingDenied } from './placement/region-label.ts'
import type { ScheduleContext, ScheduleResult, Scheduler, SchedulerInstance, SchedulerType } from './scheduler.ts'
import { checkKnownSettings } from './scheduler-settings.ts'
import { findBuiltInType, unsupportedSchedulerTypes } from './schedulers/scheduler-types.ts'

const defaultIntervalMs = 1000

const isScheduler = is.object<Scheduler>({
  // The name appears unescaped in URL paths.
  name: is.satisfying(
    'a name of up to 128 letters, digits, "-", "_" and "."',
    (name) => typeof name === 'string' && /^\w[\w.-]{0,127}$/.test(name),
  ),
  kind: is.oneOf('leader', 'region', 'hot-region'),
  maxRunning: is.optional(is.integer(1)),
  intervalMs: is.optional(is.number(1, 2 ** 31 - 1)),
  avoidsLeadersOn: is.optional(is.function),
  plan: is.function,
})

/** Checks an array of {@link Scheduler}s, including that their names are unique and not reserved. */
export const schedulersCheck: Check = (value) => {
  const names = new Set<unknown>()
  return is.arrayOf((scheduler) => {
    const name = (scheduler as Partial<Scheduler> | null | undefined)?.name
    const violation = isScheduler(scheduler) ?? checkName(name!, names)
    names.add(name)
    return violation && typeof name === 'string'
      ? { ...violation, reason: `${violation.reason} (scheduler "${name}")` }
      : violation
  })(value)
}

function checkName(name: string, earlierNames: ReadonlySet<unknown>): ReturnType<Check> {
  if (earlierNames.has(name)) return { path: '.name', reason: 'must be unique' }
  const isReserved = name === 'all' || unsupportedSchedulerTypes.includes(name) || findBuiltInType(name) !== undefined
  return isReserved ? { path: '.name', reason: 'is reserved for a built-in scheduler' } : undefined
}

/** Lets PD run a custom scheduler like a built-in one that is enabled by default and has no settings. */
export function customSchedulerType(scheduler: Scheduler): SchedulerType {
  const { name } = scheduler
  return {
    name,
    isDefault: true,
    create(settings) {
      checkKnownSettings(name, [], settings)
      return new CustomSchedulerInstance(scheduler)
    },
  }
}

/**
 * Runs a custom scheduler, catching its errors and reporting them in its status. Built-in schedulers are not guarded
 * like this, so that their bugs fail tests instead of being hidden in a status.
 */
class CustomSchedulerInstance implements SchedulerInstance {
  readonly name: string
  readonly kind: Scheduler['kind']
  readonly maxRunning?: number
  readonly settings = {}
  /** The stores that the scheduler keeps leaders off, according to its `avoidsLeadersOn`. */
  avoidedStores: readonly StoreId[] = []
  readonly #scheduler: Scheduler
  readonly #intervalMs: number

  constructor(scheduler: Scheduler) {
    this.name = scheduler.name
    this.kind = scheduler.kind
    if (scheduler.maxRunning !== undefined) this.maxRunning = scheduler.maxRunning
    this.#scheduler = scheduler
    this.#intervalMs = scheduler.intervalMs ?? defaultIntervalMs
  }

  plan(view: ClusterView, context: ScheduleContext): ScheduleResult {
    // Without a fixed interval, an idle scheduler would rescan the cluster whenever another scheduler's operator
    // finishes.
    const idle = { plans: [], nextRunMs: this.#intervalMs, hasFixedInterval: true }
    try {
      const avoided = view.stores.filter((store) =>
        requireSynchronous('avoidsLeadersOn', this.#scheduler.avoidsLeadersOn?.(store)),
      )
      const plans = this.#collectPlans(view, context)
      this.#avoid(avoided.map(({ id }) => id))
      return plans.length > 0
        ? { plans, nextRunMs: this.#intervalMs }
        : { ...idle, explanation: 'nothing needs to move' }
    } catch (error) {
      this.#avoid([])
      const reason = isError(error)
        ? error.message
        : typeof error === 'string'
          ? error
          : 'it threw a value that is not an Error'
      return { ...idle, hasFailed: true, explanation: `the last run failed: ${reason}` }
    }
  }

  /** Keeps the same array if the IDs are unchanged, because PD detects changes by identity. */
  #avoid(ids: readonly StoreId[]): void {
    if (ids.join() !== this.avoidedStores.join()) this.avoidedStores = ids
  }

  #collectPlans(view: ClusterView, context: ScheduleContext): OperatorPlan[] {
    const candidates = requireSynchronous('plan', this.#scheduler.plan(view, context))
    checkArgument('the result of plan', candidates, is.iterable)

    const plans: OperatorPlan[] = []
    const regionIds = new Set<number>()
    for (const plan of candidates) {
      checkPlan(plan, this.kind, view)
      const { state } = plan
      const { region } = state

      // This check also stops an endless iterator whose plans are all skipped.
      if (regionIds.has(region.id))
        throw new InvalidArgumentError(
          'plan',
          `is the second one for region ${region.id} in this run; only one is allowed`,
        )
      regionIds.add(region.id)

      if (view.hasOperator(region.id) || !view.hasLeaderStream(state) || isSchedulingDenied(region, view.labels))
        continue
      // Copy the plan: the operator retains it, and the custom scheduler may modify its own objects later.
      const { voters, learners = [], leaderCandidateIds } = plan
      plans.push({ ...plan, voters: [...voters], learners: [...learners], leaderCandidateIds: [...leaderCandidateIds] })
      if (plans.length >= context.freeSlots) break
    }
    return plans
  }
}

/** @throws InvalidArgumentError if `result` is a promise */
function requireSynchronous<T>(method: string, result: T): T {
  if (!isPromise(result)) return result
  // An unhandled rejection would terminate the process.
  result.then(undefined, () => undefined)
  throw new InvalidArgumentError(method, 'must be synchronous, but returned a promise')
}

const isPlan = is.object<Omit<OperatorPlan, 'finalStep'>>(placementPlanShape)

/** @throws InvalidArgumentError */
function checkPlan(plan: OperatorPlan, kind: Scheduler['kind'], view: ClusterView): void {
  checkArgument('plan', plan, isPlan)
  const { state } = plan
  const check = (condition: boolean, reason: string) => {
    if (!condition) throw new InvalidArgumentError('plan', `for region ${state.region.id} ${reason}`)
  }
  check(plan.kind === kind, `has the kind ${plan.kind}, but the scheduler has the kind ${kind}`)
  check(view.regions.byId(state.region.id) === state, 'has a region state that is not from the current view')
  checkPlacement(plan)
  for (const id of storesNeedingPeers(plan)) check(view.store(id) !== undefined, `adds a peer on unknown store ${id}`)
}
