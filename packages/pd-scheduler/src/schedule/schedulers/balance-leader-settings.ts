import type { KeyRange } from '@stratakv/core'
import { InvalidSchedulerError } from '../../errors.ts'
import type { SchedulerSettings } from '../cluster-scheduler.ts'
import { allKeysJson, parseKeyRanges } from '../key-range-json.ts'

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

/**
 * Parses the settings from PD's format: `{"ranges":[{"start-key":"","end-key":""}],"batch":4}`, with keys in base64. A
 * missing or zero batch, as written by older versions, means 4.
 * @throws InvalidSchedulerError with PD's messages, on which tools may match
 */
export function balanceLeaderSettings(input: SchedulerSettings): BalanceLeaderSettings {
  const { batch: inputBatch, ranges: inputRanges, ...others } = input
  if (Object.keys(others).length > 0)
    throw new InvalidSchedulerError(balanceLeaderSchedulerName, 'config item not found')
  const batch = inputBatch === undefined || inputBatch === 0 ? defaultBatch : inputBatch
  if (typeof batch !== 'number' || !Number.isInteger(batch) || batch < 1 || batch > maxBatch) {
    throw new InvalidSchedulerError(
      balanceLeaderSchedulerName,
      `invalid batch size which should be an integer between 1 and ${maxBatch}`,
    )
  }
  const rangesJson = inputRanges ?? [allKeysJson]
  const ranges = parseKeyRanges(rangesJson)
  if (ranges === undefined || ranges.length === 0) {
    throw new InvalidSchedulerError(balanceLeaderSchedulerName, 'ranges should be a list of key ranges')
  }
  return { batch, ranges, json: { ranges: rangesJson, batch } }
}
