import type { KeyRange } from '@stratakv/core'
import * as v from 'valibot'
import { InvalidSchedulerError } from '../errors.ts'
import type { SchedulerSettings } from '../scheduler.ts'
import {
  allKeysJson,
  checkKnownSettings,
  invalidRangesMessage,
  parseKeyRanges,
  parseSetting,
} from '../scheduler-settings.ts'

export const balanceLeaderSchedulerName = 'balance-leader-scheduler'

export interface BalanceLeaderSettings {
  /** Maximum number of leader transfers per run if `leader-balance = "tikv-6.1"`. */
  readonly batch: number
  /** Only regions that are entirely within one of these ranges are balanced. */
  readonly ranges: readonly KeyRange[]
  /** The same settings in PD's JSON format. */
  readonly json: SchedulerSettings
}

const defaultBatch = 4
const maxBatch = 10
const batchSchema = v.message(
  v.optional(v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(maxBatch))),
  `invalid batch size which should be an integer between 1 and ${maxBatch}`,
)

/**
 * Parses the settings from PD's format: `{"ranges":[{"start-key":"","end-key":""}],"batch":4}`, with keys in base64. A
 * missing or zero batch means 4.
 * @throws InvalidSchedulerError with PD's messages, on which tools may match
 */
export function balanceLeaderSettings(input: SchedulerSettings): BalanceLeaderSettings {
  const name = balanceLeaderSchedulerName
  checkKnownSettings(name, ['batch', 'ranges'], input)
  const batch = parseSetting(name, batchSchema, input.batch) || defaultBatch
  const rangesJson = input.ranges ?? [allKeysJson]
  const ranges = parseKeyRanges(name, rangesJson)
  if (ranges.length === 0) throw new InvalidSchedulerError(name, invalidRangesMessage)
  return { batch, ranges, json: { ranges: rangesJson, batch } }
}
