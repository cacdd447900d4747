import { type PaletteName, palettes } from './heat-picture.ts'

/** The lengths of time that can be chosen. */
export const spans = {
  '1h': { title: '1 hour', hours: 1 },
  '6h': { title: '6 hours', hours: 6 },
  '12h': { title: '12 hours', hours: 12 },
  '1d': { title: '1 day', hours: 24 },
  '7d': { title: '7 days', hours: 7 * 24 },
  '5w': { title: '5 weeks', hours: 35 * 24 },
} as const

/** What can be shown, with the names of TiDB Dashboard. */
export const trafficTypes = {
  integration: { title: 'Bytes read and written', unit: 'bytes' },
  written_bytes: { title: 'Bytes written', unit: 'bytes' },
  read_bytes: { title: 'Bytes read', unit: 'bytes' },
  written_keys: { title: 'Keys written', unit: 'keys' },
  read_keys: { title: 'Keys read', unit: 'keys' },
} as const

export type SpanName = keyof typeof spans
export type TrafficType = keyof typeof trafficTypes
export const maxBrightness = 10

/** What the page shows. All of it is in the address. */
export interface HeatView {
  /** The time up to now. It counts while no fixed time is set. */
  readonly span: SpanName
  /** A fixed time, Unix ms. */
  readonly time: { readonly fromMs: number; readonly toMs: number } | undefined
  /** Hex. Empty: from the first key. */
  readonly startKey: string
  /** Hex. Empty: up to the last key. */
  readonly endKey: string
  readonly type: TrafficType
  readonly palette: PaletteName
  /** From 0 to `maxBrightness`. */
  readonly brightness: number
  /** Divides keys into parts, by which rows are grouped. Empty: they are not. */
  readonly separator: string
  /** The chosen cell: a time in its column, Unix ms, and a key in its row, hex. */
  readonly cell: { readonly timeMs: number; readonly key: string } | undefined
}

/** Reads the view from the values of the address. Values that make no sense count as absent. */
export function heatView(read: (name: string) => string | undefined): HeatView {
  const choice = <T extends string>(name: string, choices: Readonly<Record<T, unknown>>, usual: T): T => {
    const value = read(name)
    return value !== undefined && Object.hasOwn(choices, value) ? (value as T) : usual
  }
  const whole = (name: string) => {
    const text = read(name) ?? ''
    return /^\d{1,15}$/.test(text) ? Number(text) : undefined
  }
  const hex = (name: string) => {
    const text = read(name) ?? ''
    return /^([0-9a-f]{2})*$/.test(text) ? text : ''
  }
  const [fromMs, toMs, timeMs] = [whole('from'), whole('to'), whole('at')]
  return {
    span: choice('span', spans, '6h'),
    time: fromMs !== undefined && toMs !== undefined && fromMs < toMs ? { fromMs, toMs } : undefined,
    startKey: hex('k0'),
    endKey: hex('k1'),
    type: choice('type', trafficTypes, 'integration'),
    palette: choice('palette', palettes, 'fire'),
    brightness: Math.min(whole('bright') ?? 0, maxBrightness),
    separator: read('sep') ?? '',
    cell: timeMs === undefined ? undefined : { timeMs, key: hex('key') },
  }
}

/** The path below `/dashboard/api/` that has the heat map of a view. */
export function heatPath({ span, time, startKey, endKey, type }: HeatView, nowMs: number): string {
  const { fromMs, toMs } = time ?? { fromMs: nowMs - spans[span].hours * 3_600_000, toMs: nowMs }
  const query = new URLSearchParams({
    starttime: `${Math.floor(fromMs / 1000)}`,
    endtime: `${Math.ceil(toMs / 1000)}`,
    startkey: startKey,
    endkey: endKey,
    type,
  })
  return `keyvisual/heatmaps?${query}`
}
