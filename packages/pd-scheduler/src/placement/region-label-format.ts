import * as v from 'valibot'
import { parseGoDuration } from '../go-duration.ts'
import { goField, jsonInteger, jsonObject, parseOrThrow } from '../json-validation.ts'
import { SchedulingError } from '../scheduling-error.ts'
import type { RegionLabel, RegionLabelRule } from './region-label.ts'
import { parseHexRange, rangeJson } from './rule-format.ts'

function invalidRegionLabelError(reason: string): SchedulingError {
  return new SchedulingError('PD_INVALID_REGION_LABEL', `invalid region rule content, ${reason}`)
}

const nonEmptyString = (message: string) => v.pipe(v.string(message), v.nonEmpty(message))
const nonEmptyList = <Item extends v.GenericSchema>(item: Item, message: string) =>
  v.pipe(v.array(item, message), v.nonEmpty(message))

/** `ttl` is a duration such as `1h30m`, and `start_at` has Go's `time.UnixDate` format. */
const labelSchema = jsonObject({
  key: nonEmptyString('empty region label key'),
  value: nonEmptyString('empty region label value'),
  ttl: goField.string,
  start_at: goField.string,
})
const rangeSchema = jsonObject({
  start_key: v.string('invalid startKey type'),
  end_key: v.string('invalid endKey type'),
})
const ruleSchema = jsonObject({
  id: nonEmptyString('empty rule id'),
  index: v.optional(jsonInteger('the index should be an integer'), 0),
  labels: nonEmptyList(labelSchema, 'no region labels'),
  rule_type: v.literal('key-range', ({ input }) => `invalid rule type: ${input ?? ''}`),
  data: nonEmptyList(rangeSchema, 'no key ranges'),
})

/** A label rule in PD's JSON format, used by the API and on disk (pd v6.1.0, server/schedule/labeler/rules.go). */
export function regionLabelRuleJson({ id, index, labels, ranges }: RegionLabelRule) {
  const ttlFields = ({ ttl, startedAtMs }: RegionLabel) => ttl !== '' && { ttl, start_at: formatUnixDate(startedAtMs) }
  return {
    id,
    index,
    labels: labels.map((label) => ({ key: label.key, value: label.value, ...ttlFields(label) })),
    rule_type: 'key-range',
    data: ranges.map(rangeJson),
  }
}

/**
 * Parses a rule, with PD's validation and error messages.
 * @param unixMs the current time, used for labels without `start_at`
 * @throws PD_INVALID_REGION_LABEL, PD_INVALID_HEX_KEY
 */
export function readRegionLabelRule(json: unknown, unixMs: number): RegionLabelRule {
  const reject = (reason: string): never => {
    throw invalidRegionLabelError(reason)
  }
  const { id, index, labels, data } = parseOrThrow(ruleSchema, json, (reason) => invalidRegionLabelError(reason))
  const parsed = labels.map(({ key, value, ttl, start_at: startAt }): RegionLabel => {
    const startedAtMs = startAt === '' ? unixMs : Date.parse(startAt)
    const ttlMs = ttl === '' ? Number.POSITIVE_INFINITY : parseGoDuration(ttl)
    if (ttlMs === undefined || Number.isNaN(startedAtMs)) {
      return reject(`region label with invalid ttl info ${JSON.stringify({ ttl, start_at: startAt })}`)
    }
    return { key, value, ttl, startedAtMs, expiresAtMs: startedAtMs + ttlMs }
  })
  const unexpired = parsed.filter(({ expiresAtMs }) => expiresAtMs >= unixMs)
  if (unexpired.length === 0) return reject('region label with expired ttl')
  const ranges = data.map(
    (range) => parseHexRange(range.start_key, range.end_key) ?? reject('endKey should be greater than startKey'),
  )
  return { id, index, labels: unexpired, ranges }
}

/** Formats a time in Go's `time.UnixDate` layout: `Wed Dec  3 12:00:00 UTC 2026`. */
function formatUnixDate(unixMs: number): string {
  const [weekday, day, month, year, time] = new Date(unixMs).toUTCString().replace(',', '').split(' ')
  return `${weekday} ${month} ${String(Number(day)).padStart(2)} ${time} UTC ${year}`
}
