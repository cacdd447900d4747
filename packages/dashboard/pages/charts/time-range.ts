const minuteMs = 60_000

/** The selectable time spans. */
export const spans = {
  '15m': { title: '15 minutes', ms: 15 * minuteMs },
  '1h': { title: '1 hour', ms: 60 * minuteMs },
  '3h': { title: '3 hours', ms: 180 * minuteMs },
  '1d': { title: '1 day', ms: 24 * 60 * minuteMs },
  '3d': { title: '3 days', ms: 3 * 24 * 60 * minuteMs },
} as const

export type SpanName = keyof typeof spans

/** The time range that the charts show. */
export interface TimeRangeSelection {
  /** A relative time range that ends now. Used unless `fixed` is set. */
  readonly span: SpanName
  readonly fixed: { readonly fromMs: number; readonly toMs: number } | undefined
}

/** Reads the time range from the URL parameters, ignoring invalid values. */
export function parseTimeRange(getParam: (name: string) => string | undefined): TimeRangeSelection {
  const span = getParam('span') ?? ''
  const [fromMs, toMs] = ['from', 'to'].map((name) => {
    const text = getParam(name) ?? ''
    return /^\d{1,15}$/.test(text) ? Number(text) : undefined
  })
  return {
    span: Object.hasOwn(spans, span) ? (span as SpanName) : '1h',
    fixed: fromMs !== undefined && toMs !== undefined && fromMs < toMs ? { fromMs, toMs } : undefined,
  }
}

/** The ends of a time axis for data from `firstMs` to `lastMs`. A single sample gets ten seconds on each side. */
export function axisRange(firstMs: number, lastMs: number): [number, number] {
  const marginMs = firstMs === lastMs ? 10_000 : 0
  return [firstMs - marginMs, lastMs + marginMs]
}
