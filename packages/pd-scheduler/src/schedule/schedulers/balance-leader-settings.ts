import type { KeyRange } from '@stratakv/core'
import { InvalidSchedulerError } from '../../errors.ts'
import type { SchedulerSettings } from '../cluster-scheduler.ts'
import { allKeysJson, keyRangesOf } from '../key-range-json.ts'

export const balanceLeaderName = 'balance-leader-scheduler'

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

/**
 * Parses the settings from PD's format: `{"ranges":[{"start-key":"","end-key":""}],"batch":4}`, with keys in base64. A
 * missing or zero batch, as written by older versions, means 4.
 * @throws InvalidSchedulerError with PD's messages, on which tools may match
 */
export function balanceLeaderSettings(given: SchedulerSettings): BalanceLeaderSettings {
  const { batch: givenBatch, ranges: givenRanges, ...others } = given
  if (Object.keys(others).length > 0) throw new InvalidSchedulerError(balanceLeaderName, 'config item not found')
  const batch = givenBatch === undefined || givenBatch === 0 ? defaultBatch : givenBatch
  if (typeof batch !== 'number' || !Number.isInteger(batch) || batch < 1 || batch > maxBatch) {
    throw new InvalidSchedulerError(
      balanceLeaderName,
      `invalid batch size which should be an integer between 1 and ${maxBatch}`,
    )
  }
  const rangesJson = givenRanges ?? [allKeysJson]
  const ranges = keyRangesOf(rangesJson)
  if (ranges === undefined || ranges.length === 0) {
    throw new InvalidSchedulerError(balanceLeaderName, 'ranges should be a list of key ranges')
  }
  return { batch, ranges, json: { ranges: rangesJson, batch } }
}
