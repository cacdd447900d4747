import { InvalidSchedulerError } from '../../errors.ts'
import type { SchedulerSettings } from '../cluster-scheduler.ts'
import type { FlowBalanceOptions, FlowDimension } from '../flow/flow-balance.ts'

export const hotRegionSchedulerName = 'balance-hot-region-scheduler'

type Options = Omit<FlowBalanceOptions, 'minHotDegree'>

export interface HotRegionSettings {
  /** Options for write-hot leader moves, write-hot peer moves, and all read-hot moves. */
  readonly options: Readonly<Record<'leader' | 'peer' | 'read', Options>>
  /** The same settings in PD's JSON format. */
  readonly json: SchedulerSettings
}

/**
 * PD's fields and defaults (pd v6.1.0, server/schedulers/hot_region_config.go), split into those that take effect and
 * those that are ignored.
 */
const numberDefaults = {
  'min-hot-byte-rate': 100,
  'min-hot-key-rate': 10,
  'max-peer-number': 1000,
  'great-dec-ratio': 0.95,
  'minor-dec-ratio': 0.99,
  'src-tolerance-ratio': 1.05,
  'dst-tolerance-ratio': 1.05,
}
const ignoredNumberDefaults = {
  'min-hot-query-rate': 10,
  'max-zombie-rounds': 3,
  'byte-rate-rank-step-ratio': 0.05,
  'key-rate-rank-step-ratio': 0.05,
  'query-rate-rank-step-ratio': 0.05,
  'count-rank-step-ratio': 0.01,
}
/**
 * Stores do not report query counts, so these are the default priorities that PD uses when query counts are
 * unavailable.
 */
const priorities = {
  'read-priorities': ['byte', 'key'],
  'write-leader-priorities': ['key', 'byte'],
  'write-peer-priorities': ['byte', 'key'],
}
const flagDefaults = { 'strict-picking-store': 'true', 'enable-for-tiflash': 'true' }

/**
 * Parses the settings. Omitted fields have PD's defaults. @throws InvalidSchedulerError with PD's messages, on which
 * tools may match
 */
export function hotRegionSettings(input: SchedulerSettings): HotRegionSettings {
  const defaults = { ...numberDefaults, ...ignoredNumberDefaults, ...priorities, ...flagDefaults }
  for (const field of Object.keys(input)) if (!(field in defaults)) throw invalidSettingsError('config item not found')
  const parseNumber = (field: keyof typeof numberDefaults | keyof typeof ignoredNumberDefaults): number => {
    const value = input[field] ?? defaults[field]
    if (typeof value !== 'number' || !(value >= 0))
      throw invalidSettingsError(`${field} should be a non-negative number`)
    return value
  }
  const parseFlag = (field: keyof typeof flagDefaults): string => {
    const value = String(input[field] ?? defaults[field])
    if (value !== 'true' && value !== 'false') throw invalidSettingsError(`${field} should be true or false`)
    return value
  }
  const json = {
    ...mapFields(numberDefaults, (field) => parseNumber(field)),
    ...mapFields(ignoredNumberDefaults, (field) => parseNumber(field)),
    ...mapFields(priorities, (field) => parsePriorities(input[field], priorities[field])),
    ...mapFields(flagDefaults, (field) => parseFlag(field)),
  }
  const ratios = ['great-dec-ratio', 'minor-dec-ratio'] as const
  // With a ratio of 1 or more, the next operator could undo a move.
  for (const field of ratios) if (json[field] >= 1) throw invalidSettingsError(`${field} should be less than 1`)
  const options = (field: keyof typeof priorities): Options => ({
    priorities: json[field].map((name) => (name === 'key' ? 'keys' : 'bytes')) as [FlowDimension, FlowDimension],
    minFlow: { bytes: json['min-hot-byte-rate'], keys: json['min-hot-key-rate'] },
    sourceTolerance: json['src-tolerance-ratio'],
    targetTolerance: json['dst-tolerance-ratio'],
    isStrict: json['strict-picking-store'] === 'true',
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

/**
 * Parses a priority list. Stores do not report query counts, so a list that contains `query` falls back to the default,
 * as in PD.
 */
function parsePriorities(value: unknown, defaultPriorities: readonly string[]): readonly string[] {
  if (value === undefined) return defaultPriorities
  const isList = Array.isArray(value) && value.length === 2 && value[0] !== value[1]
  if (!isList || !value.every((name) => ['byte', 'key', 'query'].includes(name)))
    throw invalidSettingsError('priorities should be two of byte, key and query')
  return value.includes('query') ? defaultPriorities : value
}

function mapFields<K extends string, V>(fields: Readonly<Record<K, unknown>>, read: (field: K) => V): Record<K, V> {
  return Object.fromEntries((Object.keys(fields) as K[]).map((field) => [field, read(field)])) as Record<K, V>
}

function invalidSettingsError(reason: string): InvalidSchedulerError {
  return new InvalidSchedulerError(hotRegionSchedulerName, reason)
}
