import * as v from 'valibot'
import type { FlowBalanceOptions, FlowDimension } from '../flow/flow-balance.ts'
import type { SchedulerSettings } from '../scheduler.ts'
import { checkKnownSettings, parseSetting } from '../scheduler-settings.ts'

export const hotRegionSchedulerName = 'balance-hot-region-scheduler'

type Options = Omit<FlowBalanceOptions, 'minHotDegree'>

export interface HotRegionSettings {
  /** Options for write-hot leader moves, write-hot peer moves, and all read-hot moves. */
  readonly options: Readonly<Record<'leader' | 'peer' | 'read', Options>>
  /** The same settings in PD's JSON format. */
  readonly json: SchedulerSettings
}

const nonNegative = v.message(v.pipe(v.number(), v.minValue(0)), '{field} should be a non-negative number')
const number = (defaultValue: number) => v.nullish(nonNegative, defaultValue)
/** The ratio must be below 1. Otherwise the next operator could undo a move. */
const ratio = (defaultValue: number) => v.pipe(number(defaultValue), v.ltValue(1, '{field} should be less than 1'))
const flag = v.nullish(
  v.pipe(v.unknown(), v.transform(String), v.picklist(['true', 'false'], '{field} should be true or false')),
  'true',
)

const dimensions = { byte: 'bytes', key: 'keys', query: 'queries' } as const

function priorities(...defaults: ('byte' | 'key')[]) {
  const pair = v.pipe(
    v.array(v.picklist(['byte', 'key', 'query'])),
    v.check((names) => names.length === 2 && names[0] !== names[1]),
  )
  return v.optional(v.message(pair, 'priorities should be two of byte, key and query'), defaults)
}

/** PD's fields and defaults (pd v6.1.0, server/schedulers/hot_region_config.go). */
const schema = v.object({
  'min-hot-byte-rate': number(100),
  'min-hot-key-rate': number(10),
  'max-peer-number': number(1000),
  'great-dec-ratio': ratio(0.95),
  'minor-dec-ratio': ratio(0.99),
  'src-tolerance-ratio': number(1.05),
  'dst-tolerance-ratio': number(1.05),
  'min-hot-query-rate': number(10),
  // The next five fields are accepted for compatibility with PD, and have no effect.
  'max-zombie-rounds': number(3),
  'byte-rate-rank-step-ratio': number(0.05),
  'key-rate-rank-step-ratio': number(0.05),
  'query-rate-rank-step-ratio': number(0.05),
  'count-rank-step-ratio': number(0.01),
  'read-priorities': priorities('byte', 'key'),
  'write-leader-priorities': priorities('key', 'byte'),
  'write-peer-priorities': priorities('byte', 'key'),
  'strict-picking-store': flag,
  'enable-for-tiflash': flag,
})

/**
 * Parses the settings. Omitted fields have PD's defaults.
 * @throws InvalidSchedulerError with PD's messages, on which tools may match
 */
export function hotRegionSettings(input: SchedulerSettings): HotRegionSettings {
  checkKnownSettings(hotRegionSchedulerName, Object.keys(schema.entries), input)
  const json = parseSetting(hotRegionSchedulerName, schema, input)
  const options = (field: `${'read' | 'write-leader' | 'write-peer'}-priorities`): Options => ({
    priorities: json[field].map((name) => dimensions[name]) as [FlowDimension, FlowDimension],
    minFlow: { bytes: json['min-hot-byte-rate'], keys: json['min-hot-key-rate'], queries: json['min-hot-query-rate'] },
    sourceTolerance: json['src-tolerance-ratio'],
    targetTolerance: json['dst-tolerance-ratio'],
    strictPickingStore: json['strict-picking-store'] === 'true',
    maxRatio: json['great-dec-ratio'],
    maxSecondaryRatio: json['minor-dec-ratio'],
    maxRegionCount: json['max-peer-number'],
  })
  return {
    options: {
      leader: options('write-leader-priorities'),
      peer: options('write-peer-priorities'),
      read: options('read-priorities'),
    },
    json,
  }
}
