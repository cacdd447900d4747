import { checkArgument, is, type RegionId } from '@stratakv/core'
import { type LogQueue, logQueueCheck } from '../format/file-name.ts'
import type { LogItem } from './item-list.ts'
import type { AppendPosition } from './region-spans.ts'
import { RaftLogRepairRuleError } from './tool-errors.ts'

/**
 * What a rule applies to.
 *
 * - `hole`: entries after a gap in the indexes of their region.
 * - `overlap`: entries that replace existing ones, which is normal in Raft.
 * - `below-first`: entries that begin before the first existing entry of their region.
 * - `entries`: all entries, with or without a gap.
 * - `compact`, `clean`: the commands of the same name.
 */
export type RepairCase = 'hole' | 'overlap' | 'below-first' | 'entries' | 'compact' | 'clean'

/**
 * What to do with a matching item.
 *
 * - `keep`: keep the item.
 * - `drop-incoming`: drop the item.
 * - `drop-existing`: drop the region's existing entries, then keep the item.
 */
export type RepairVerdict = 'keep' | 'drop-incoming' | 'drop-existing'

/**
 * The first matching rule applies. Items that match no rule are kept. Only holes in the append queue require a rule.
 */
export interface RepairRule {
  readonly on: RepairCase
  readonly verdict: RepairVerdict
  /** Apply the rule only to this queue. Default: both. */
  readonly queue?: LogQueue
  /** Apply the rule only to these regions. Default: all. */
  readonly regions?: readonly RegionId[]
}

const cases: readonly RepairCase[] = ['hole', 'overlap', 'below-first', 'entries', 'compact', 'clean']
const verdicts: readonly RepairVerdict[] = ['keep', 'drop-incoming', 'drop-existing']
const queues: readonly LogQueue[] = ['append', 'rewrite']

const repairCaseCheck = is.keyOf<RepairCase>({
  entries: true,
  compact: true,
  clean: true,
  overlap: true,
  hole: true,
  'below-first': true,
})
const repairVerdictCheck = is.keyOf<RepairVerdict>({ keep: true, 'drop-incoming': true, 'drop-existing': true })
export const repairRuleCheck = is.having<RepairRule>({
  on: repairCaseCheck,
  verdict: repairVerdictCheck,
  queue: is.optional(logQueueCheck),
  regions: is.optional(is.arrayOf(is.anyNumber)),
})

/**
 * Parses a rule such as `hole:drop-incoming queue=append regions=1,2,3`: a condition and an action, then optional
 * filters, separated by spaces.
 *
 * @throws RaftLogRepairRuleError
 */
export function parseRepairRule(text: string): RepairRule {
  checkArgument('text', text, is.string)
  const fail = (detail: string): never => {
    throw new RaftLogRepairRuleError(JSON.stringify(text), detail)
  }
  const [head = '', ...rest] = text.trim().split(/\s+/)
  const [on, verdict, ...more] = head.split(':')
  if (more.length > 0 || verdict === undefined) fail('a rule must start with CASE:VERDICT')
  const rule: { -readonly [Key in keyof RepairRule]: RepairRule[Key] } = {
    on: oneOf(cases, on!) ?? fail(`the case must be one of ${cases.join(', ')}`),
    verdict: oneOf(verdicts, verdict!) ?? fail(`the verdict must be one of ${verdicts.join(', ')}`),
  }
  for (const part of rest) {
    const [name, value = ''] = part.split('=', 2)
    if (name === 'queue') rule.queue = oneOf(queues, value) ?? fail(`the queue must be one of ${queues.join(', ')}`)
    else if (name === 'regions')
      rule.regions = value.split(',').map((id) => parseRegionId(id) ?? fail(`${id} is not a valid region id`))
    else fail(`${part} is neither queue=... nor regions=...`)
  }
  assertRepairRule(rule)
  return rule
}

/** @throws RaftLogRepairRuleError */
export function assertRepairRule(rule: RepairRule): void {
  if ((rule.on === 'compact' || rule.on === 'clean') && rule.verdict === 'drop-existing') {
    throw new RaftLogRepairRuleError(`${rule.on}:${rule.verdict}`, 'drop-existing applies only to entries')
  }
}

/**
 * Returns the action of the first matching rule, or undefined if none matches. `appendPosition` is set only for
 * entries.
 */
export function findVerdict(
  rules: readonly RepairRule[],
  queue: LogQueue,
  item: LogItem,
  appendPosition: AppendPosition | undefined,
): RepairVerdict | undefined {
  if (item.type === 'put' || item.type === 'delete') return undefined
  return rules.find(
    ({ on, queue: only, regions }) =>
      (on === item.type || on === appendPosition) &&
      (only === undefined || only === queue) &&
      (regions === undefined || regions.includes(item.regionId)),
  )?.verdict
}

function oneOf<T extends string>(known: readonly T[], text: string): T | undefined {
  return known.find((name) => name === text)
}

function parseRegionId(text: string): RegionId | undefined {
  const id = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN
  return Number.isSafeInteger(id) ? id : undefined
}
