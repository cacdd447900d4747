import { type PaletteName, palettes } from './heatmap-image.ts'

/** The selectable time spans. */
export const spans = {
  '1h': { title: '1 hour', hours: 1 },
  '6h': { title: '6 hours', hours: 6 },
  '12h': { title: '12 hours', hours: 12 },
  '1d': { title: '1 day', hours: 24 },
  '7d': { title: '7 days', hours: 7 * 24 },
  '5w': { title: '5 weeks', hours: 35 * 24 },
} as const

/** The available metrics, keyed by their TiDB Dashboard names. `integration` means total traffic. */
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

/** The state of the page, stored entirely in the URL. */
export interface HeatmapView {
  /** A relative time range that ends now. Used unless `time` is set. */
  readonly span: SpanName
  /** A fixed time range in Unix milliseconds. */
  readonly time: { readonly fromMs: number; readonly toMs: number } | undefined
  /** Hex. Empty means unbounded. */
  readonly startKey: string
  /** Hex. Empty means unbounded. */
  readonly endKey: string
  readonly type: TrafficType
  readonly palette: PaletteName
  /** From 0 to `maxBrightness`. */
  readonly brightness: number
  /** Separator that splits keys into segments, which are used to group the rows. Empty disables grouping. */
  readonly separator: string
  /** The selected cell: a time in its column (Unix milliseconds) and a key in its row (hex). */
  readonly cell: { readonly timeMs: number; readonly key: string } | undefined
}

/** Reads the view from the URL parameters, ignoring invalid values. */
export function parseHeatmapView(getParam: (name: string) => string | undefined): HeatmapView {
  const choice = <T extends string>(name: string, choices: Readonly<Record<T, unknown>>, fallback: T): T => {
    const value = getParam(name)
    return value !== undefined && Object.hasOwn(choices, value) ? (value as T) : fallback
  }
  const integer = (name: string) => {
    const text = getParam(name) ?? ''
    return /^\d{1,15}$/.test(text) ? Number(text) : undefined
  }
  const hex = (name: string) => {
    const text = getParam(name) ?? ''
    return /^([0-9a-f]{2})*$/.test(text) ? text : ''
  }
  const [fromMs, toMs, timeMs] = [integer('from'), integer('to'), integer('at')]
  return {
    span: choice('span', spans, '6h'),
    time: fromMs !== undefined && toMs !== undefined && fromMs < toMs ? { fromMs, toMs } : undefined,
    startKey: hex('k0'),
    endKey: hex('k1'),
    type: choice('type', trafficTypes, 'integration'),
    palette: choice('palette', palettes, 'fire'),
    brightness: Math.min(integer('bright') ?? 0, maxBrightness),
    separator: getParam('sep') ?? '',
    cell: timeMs === undefined ? undefined : { timeMs, key: hex('key') },
  }
}

/** Returns the path under `/dashboard/api/` of a view's heatmap. */
export function heatmapPath({ span, time, startKey, endKey, type }: HeatmapView, nowMs: number): string {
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
