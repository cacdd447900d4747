import type { RegionId } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import { type LogQueue, logQueueCheck } from '../format/file-name.ts'
import type { LogItem } from './item-list.ts'
import type { AppendPosition } from './region-spans.ts'
import { raftLogRepairRuleError } from './tool-errors.ts'

/**
 * What a rule applies to.
 *
 * - `hole`: entries after a gap in the indexes of their region.
 * - `overlap`: entries that replace existing ones, which is normal in Raft.
 * - `below-first`: entries that begin before the first existing entry of their region.
 * - `entries`: all entries, with or without a gap.
 * - `compact`, `clean`: the commands of the same name.
 */
export type RepairCondition = 'hole' | 'overlap' | 'below-first' | 'entries' | 'compact' | 'clean'

/**
 * What to do with a matching item.
 *
 * - `keep`: keep the item.
 * - `drop-incoming`: drop the item.
 * - `drop-existing`: drop the region's existing entries, then keep the item.
 */
export type RepairRuleAction = 'keep' | 'drop-incoming' | 'drop-existing'

/**
 * The first matching rule applies. Items that match no rule are kept. Only holes in the append queue require a rule.
 */
export interface RepairRule {
  readonly on: RepairCondition
  readonly action: RepairRuleAction
  /** Apply the rule only to this queue. Default: both. */
  readonly queue?: LogQueue
  /** Apply the rule only to these regions. Default: all. */
  readonly regions?: readonly RegionId[]
}

const conditions: readonly RepairCondition[] = ['hole', 'overlap', 'below-first', 'entries', 'compact', 'clean']
const actions: readonly RepairRuleAction[] = ['keep', 'drop-incoming', 'drop-existing']
const queues: readonly LogQueue[] = ['append', 'rewrite']

const repairConditionCheck = is.keyOf<RepairCondition>({
  entries: true,
  compact: true,
  clean: true,
  overlap: true,
  hole: true,
  'below-first': true,
})
const repairRuleActionCheck = is.keyOf<RepairRuleAction>({ keep: true, 'drop-incoming': true, 'drop-existing': true })
export const repairRuleCheck = is.object<RepairRule>({
  on: repairConditionCheck,
  action: repairRuleActionCheck,
  queue: is.optional(logQueueCheck),
  regions: is.optional(is.arrayOf(is.anyNumber)),
})

/**
 * Parses a rule such as `hole:drop-incoming queue=append regions=1,2,3`: a condition and an action, then optional
 * filters, separated by spaces.
 *
 * @throws RAFT_ENGINE_REPAIR_RULE
 */
export function parseRepairRule(text: string): RepairRule {
  const fail = (detail: string): never => {
    throw raftLogRepairRuleError(JSON.stringify(text), detail)
  }
  const [head = '', ...rest] = text.trim().split(/\s+/)
  const [on, action, ...extraFields] = head.split(':')
  if (extraFields.length > 0 || action === undefined) fail('a rule must start with CONDITION:ACTION')
  const rule: { -readonly [Key in keyof RepairRule]: RepairRule[Key] } = {
    on: oneOf(conditions, on!) ?? fail(`the condition must be one of ${conditions.join(', ')}`),
    action: oneOf(actions, action!) ?? fail(`the action must be one of ${actions.join(', ')}`),
  }
  for (const filter of rest) {
    const [name, value = ''] = filter.split('=', 2)
    if (name === 'queue') rule.queue = oneOf(queues, value) ?? fail(`the queue must be one of ${queues.join(', ')}`)
    else if (name === 'regions')
      rule.regions = value.split(',').map((id) => parseRegionId(id) ?? fail(`${id} is not a valid region id`))
    else fail(`${filter} is neither queue=... nor regions=...`)
  }
  assertRepairRule(rule)
  return rule
}

/** @throws RAFT_ENGINE_REPAIR_RULE */
export function assertRepairRule(rule: RepairRule): void {
  if ((rule.on === 'compact' || rule.on === 'clean') && rule.action === 'drop-existing') {
    throw raftLogRepairRuleError(`${rule.on}:${rule.action}`, 'drop-existing applies only to entries')
  }
}

/**
 * Returns the action of the first matching rule, or undefined if none matches. `appendPosition` is set only for
 * entries.
 */
export function findRuleAction(
  rules: readonly RepairRule[],
  queue: LogQueue,
  item: LogItem,
  appendPosition: AppendPosition | undefined,
): RepairRuleAction | undefined {
  if (item.type === 'put' || item.type === 'delete') return undefined
  return rules.find(
    ({ on, queue: ruleQueue, regions }) =>
      (on === item.type || on === appendPosition) &&
      (ruleQueue === undefined || ruleQueue === queue) &&
      (regions === undefined || regions.includes(item.regionId)),
  )?.action
}

function oneOf<T extends string>(known: readonly T[], text: string): T | undefined {
  return known.find((name) => name === text)
}

function parseRegionId(text: string): RegionId | undefined {
  const id = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN
  return Number.isSafeInteger(id) ? id : undefined
}
