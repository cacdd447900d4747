import { type RegionRange, StrataError } from '@stratakv/core'
import { parseGoDuration } from '../../go-duration.ts'
import type { RegionLabel, RegionLabelRule } from './region-label.ts'
import { rangeJson, readRange } from './rule-format.ts'

/** A region label rule is invalid. Nothing was changed. */
export class InvalidRegionLabelError extends StrataError {
  readonly code = 'PD_INVALID_REGION_LABEL'
  readonly reason: string
  constructor(reason: string) {
    super(`invalid region rule content, ${reason}`)
    this.reason = reason
  }
}

/** A label rule in PD's JSON format, used by the API and on disk (pd v6.1.0, server/schedule/labeler/rules.go). */
export interface RegionLabelRuleJson {
  readonly id: string
  readonly index: number
  readonly labels: readonly {
    readonly key: string
    readonly value: string
    /** A duration such as `1h30m`. If omitted, the label never expires. */
    readonly ttl?: string
    /** In Go's `time.UnixDate` format. */
    readonly start_at?: string
  }[]
  readonly rule_type: string
  readonly data: readonly { readonly start_key: string; readonly end_key: string }[]
}

export function regionLabelRuleJson({ id, index, labels, ranges }: RegionLabelRule): RegionLabelRuleJson {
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
 * @throws InvalidRegionLabelError, InvalidHexKeyError
 */
export function readRegionLabelRule(json: unknown, unixMs: number): RegionLabelRule {
  const reject = (reason: string): never => {
    throw new InvalidRegionLabelError(reason)
  }
  const { id, index = 0, labels = [], rule_type: type, data } = (json ?? {}) as Partial<RegionLabelRuleJson>
  if (typeof id !== 'string' || id === '') return reject('empty rule id')
  if (!Number.isSafeInteger(index)) return reject('the index should be an integer')
  if (!Array.isArray(labels) || labels.length === 0) return reject('no region labels')
  const parsed = labels.map((label: RegionLabelRuleJson['labels'][number] | null): RegionLabel => {
    const { key, value, ttl = '', start_at: startAt = '' } = label ?? { key: '', value: '' }
    if (typeof key !== 'string' || key === '') return reject('empty region label key')
    if (typeof value !== 'string' || value === '') return reject('empty region label value')
    const startedAtMs = startAt === '' ? unixMs : Date.parse(startAt)
    const ttlMs = ttl === '' ? Number.POSITIVE_INFINITY : parseGoDuration(String(ttl))
    if (ttlMs === undefined || Number.isNaN(startedAtMs)) {
      return reject(`region label with invalid ttl info ${JSON.stringify({ ttl, start_at: startAt })}`)
    }
    return { key, value, ttl: String(ttl), startedAtMs, expiresAtMs: startedAtMs + ttlMs }
  })
  const unexpired = parsed.filter(({ expiresAtMs }) => expiresAtMs >= unixMs)
  if (unexpired.length === 0) return reject('region label with expired ttl')
  if (type !== 'key-range') return reject(`invalid rule type: ${type ?? ''}`)
  if (!Array.isArray(data) || data.length === 0) return reject('no key ranges')
  const ranges = data.map((range: Partial<ReturnType<typeof rangeJson>> | null): RegionRange => {
    if (typeof range?.start_key !== 'string') return reject('invalid startKey type')
    if (typeof range.end_key !== 'string') return reject('invalid endKey type')
    return readRange(range.start_key, range.end_key) ?? reject('endKey should be greater than startKey')
  })
  return { id, index, labels: unexpired, ranges }
}

/** Formats a time in Go's `time.UnixDate` layout: `Wed Dec  3 12:00:00 UTC 2026`. */
function formatUnixDate(unixMs: number): string {
  const [weekday, day, month, year, time] = new Date(unixMs).toUTCString().replace(',', '').split(' ')
  return `${weekday} ${month} ${String(Number(day)).padStart(2)} ${time} UTC ${year}`
}
