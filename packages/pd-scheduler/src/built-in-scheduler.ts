import { compareBytes, type KeyRange, type StoreId } from '@stratakv/core'
import { type Check, checkArgument, is } from '@stratakv/core/internal'
import { type ClusterView, clusterViewCheck } from './cluster-view.ts'
import { storeNotFoundError } from './errors.ts'
import type { OperatorKind } from './operator-plan.ts'
import type { FinishedOperator, ScheduleContext, SchedulerRun, SchedulerSettings } from './scheduler.ts'
import { allKeysJson } from './scheduler-settings.ts'
import { findBuiltInType } from './schedulers/scheduler-types.ts'

/**
 * The type and the options of one of PD's schedulers.
 *
 * `ranges` limits a scheduler to the regions that are entirely within one of the ranges. Default: all regions.
 */
export type BuiltInSchedulerOptions =
  | {
      readonly type: 'balance-leader'
      readonly ranges?: readonly KeyRange[]
      /** Transfers per run while the view's option `leaderBalance` is `tikv-6.1`, from 1 to 10. Default: 4. */
      readonly batch?: number
    }
  | { readonly type: 'balance-region' | 'evict-slow-store' | 'evict-full-store' | 'shuffle-hot-region' }
  | {
      readonly type: 'balance-hot-region'
      /** Thresholds and priorities by their names in `pd-ctl scheduler config`, such as `min-hot-byte-rate`. */
      readonly settings?: Readonly<Record<string, number | boolean | readonly string[]>>
    }
  | {
      readonly type: 'evict-leader' | 'grant-leader'
      readonly storeIds: readonly StoreId[]
      readonly ranges?: readonly KeyRange[]
    }
  | {
      readonly type: 'grant-hot-region'
      readonly storeIds: readonly StoreId[]
      /** The store for the leaders of hot regions: one of `storeIds`. */
      readonly leaderStoreId: StoreId
    }
  | { readonly type: 'label' | 'shuffle-leader'; readonly ranges?: readonly KeyRange[] }
  | { readonly type: 'scatter-range'; readonly name: string; readonly range: KeyRange }
  | {
      readonly type: 'shuffle-region'
      readonly ranges?: readonly KeyRange[]
      /** The replicas that may move. Default: all. */
      readonly roles?: readonly ('leader' | 'follower' | 'learner')[]
    }

/** One of PD's schedulers, which you run yourself. It keeps state between runs, so use one instance per cluster. */
export interface BuiltInScheduler {
  /** PD's name, such as `balance-leader-scheduler`. */
  readonly name: string
  /** The kind of its operators. PD limits the running operators of each kind. */
  readonly kind: OperatorKind
  /**
   * The stores whose leaders this scheduler controls as of its last run, such as those that it evicts. Set
   * `isLeaderTransferPaused` for them in the next view, or other schedulers will undo its transfers.
   */
  readonly pausedStores: readonly StoreId[]
  /**
   * Plans the next operators, which the caller then carries out. `context.now` must not decrease between runs.
   * @throws InvalidArgumentError; PD_STORE_NOT_FOUND if one of the scheduler's `storeIds` is not in the view
   */
  plan(view: ClusterView, context: ScheduleContext): SchedulerRun
}

const isNonEmpty = is.satisfying('a non-empty array', (value) => Array.isArray(value) && value.length > 0)
const listOf =
  (check: Check): Check =>
  (value) =>
    isNonEmpty(value) ?? is.arrayOf(check)(value)
const hasBounds = is.object<KeyRange>({ start: is.bytes, end: is.bytes })
const isOrdered = is.satisfying('a range that starts before its end', (value) => {
  const { start, end } = value as KeyRange
  return end.length === 0 || compareBytes(start, end) < 0
})
const isRange: Check = (value) => hasBounds(value) ?? isOrdered(value)
const isRanges = is.optional(listOf(isRange))
const isStoreIds = listOf(is.integer(1))

const optionShapes: Record<BuiltInSchedulerOptions['type'], Record<string, Check>> = {
  'balance-hot-region': { settings: is.optional(is.record) },
  'balance-leader': { ranges: isRanges, batch: is.optional(is.integer(1)) },
  'balance-region': {},
  'evict-full-store': {},
  'evict-leader': { storeIds: isStoreIds, ranges: isRanges },
  'evict-slow-store': {},
  'grant-hot-region': { storeIds: isStoreIds, leaderStoreId: is.integer(1) },
  'grant-leader': { storeIds: isStoreIds, ranges: isRanges },
  label: { ranges: isRanges },
  'scatter-range': { name: is.nonEmptyString, range: isRange },
  'shuffle-hot-region': {},
  'shuffle-leader': { ranges: isRanges },
  'shuffle-region': { ranges: isRanges, roles: is.optional(listOf(is.string)) },
}
const hasKnownType = is.having({ type: is.oneOf(...Object.keys(optionShapes)) })

const isContext = is.object<ScheduleContext>({
  now: is.nonNegative,
  freeSlots: is.integer(1),
  runningCount: is.optional(is.unsigned),
  random: is.random,
  finished: is.optional(is.object<FinishedOperator>({ isSuccess: is.boolean, durationMs: is.nonNegative })),
})

/**
 * Creates one of PD's schedulers, such as the leader balancer, to run it without a PD.
 *
 * The options are copied. The schedulers are those of pd v6.1.0, `server/schedulers`.
 * @throws InvalidArgumentError; InvalidSchedulerError if PD would reject the options
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { type Peer, seededRandom } from '@stratakv/core'
 * import { createClusterView, createScheduler } from '@stratakv/pd-scheduler'
 *
 * const stores = [{ id: 1 }, { id: 2 }, { id: 3 }]
 * const peers = stores.map(({ id }): Peer => ({ id, storeId: id, role: 'voter' }))
 * const epoch = { version: 1, confVer: 1 }
 * // Store 1 leads all 30 regions.
 * const regions = Array.from({ length: 30 }, (_, at) => {
 *   const range = { startKey: Uint8Array.of(at), endKey: Uint8Array.of(at + 1) }
 *   return { region: { id: at + 1, ...range, epoch, peers }, leader: peers[0]! }
 * })
 *
 * const balancer = createScheduler({ type: 'balance-leader' })
 * const context = { now: 0, freeSlots: 4, random: seededRandom(1) }
 * const { plans } = balancer.plan(createClusterView({ stores, regions }), context)
 * assert.equal(plans.length, 4)
 * for (const { state, leader } of plans)
 *   console.log(`transfer region ${state.region.id} to store ${leader}`)
 * ```
 */
export function createScheduler(options: BuiltInSchedulerOptions): BuiltInScheduler {
  checkArgument('options', options, hasKnownType)
  const shape = { type: is.string, ...optionShapes[options.type] }
  checkArgument('options', options, is.object<Record<string, unknown>>(shape))
  const instance = findBuiltInType(`${options.type}-scheduler`)!.create(settingsOf(options))
  const storeIds = 'storeIds' in options ? [...options.storeIds] : []
  return {
    name: instance.name,
    kind: instance.kind,
    get pausedStores() {
      return instance.pausedStores ?? []
    },
    plan(view, context) {
      checkArgument('view', view, clusterViewCheck)
      checkArgument('context', context, isContext)
      for (const id of storeIds) if (view.store(id) === undefined) throw storeNotFoundError(id)
      return instance.plan(view, context)
    },
  }
}

/** Converts options to the JSON in which PD persists them. */
function settingsOf(options: BuiltInSchedulerOptions): SchedulerSettings {
  switch (options.type) {
    case 'balance-leader':
      return { ranges: rangesJson(options.ranges), batch: options.batch }
    case 'balance-hot-region':
      return options.settings ?? {}
    case 'evict-leader':
    case 'grant-leader':
      return { 'store-id-ranges': Object.fromEntries(options.storeIds.map((id) => [id, rangesJson(options.ranges)])) }
    case 'grant-hot-region':
      return { 'store-id': options.storeIds, 'store-leader-id': options.leaderStoreId }
    case 'label':
    case 'shuffle-leader':
      return { ranges: rangesJson(options.ranges) }
    case 'scatter-range': {
      const { name, range } = options
      return { 'range-name': name, 'start-key': latin1(range.start), 'end-key': latin1(range.end) }
    }
    case 'shuffle-region':
      return { ranges: rangesJson(options.ranges), roles: options.roles }
    default:
      return {}
  }
}

function rangesJson(ranges: readonly KeyRange[] | undefined) {
  if (ranges === undefined) return [allKeysJson]
  return ranges.map(({ start, end }) => ({ 'start-key': btoa(latin1(start)), 'end-key': btoa(latin1(end)) }))
}

function latin1(key: Uint8Array): string {
  return Array.from(key, (byte) => String.fromCharCode(byte)).join('')
}
