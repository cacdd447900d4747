import { type Clock, compareBytes, type MaybePromise, yieldToEventLoop } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import type { Heatmap } from '../key-visualizer/heatmap.ts'
import type { Traffic } from '../key-visualizer/traffic.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { integerQueryParameter, parseHexKey } from './http-parameters.ts'
import { HttpError, type Route } from './http-routes.ts'
import { RawJson } from './json-format.ts'

/**
 * The traffic counters that the heatmap shows for each value of the `type` query parameter. The default type is
 * `integration`, which is TiDB Dashboard's name for bytes read plus bytes written.
 */
const heatmapTypes: Readonly<Record<string, readonly (keyof Traffic)[]>> = {
  integration: ['bytesWritten', 'bytesRead'],
  written_bytes: ['bytesWritten'],
  read_bytes: ['bytesRead'],
  written_keys: ['keysWritten'],
  read_keys: ['keysRead'],
}

const maxRowCount = 1536
const defaultRangeSeconds = 6 * 3600
/** Maximum time that building a heatmap may run before it yields to the event loop. */
const timeSliceMs = 5

/**
 * The Key Visualizer heatmap, with the parameters and response format of TiDB Dashboard's
 * `/dashboard/api/keyvisual/heatmaps` (pkg/keyvisual/service.go). The extra field `gaps` lists the columns (time
 * intervals) without data; their values are 0.
 */
export function keyVisualizerRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    {
      method: 'GET',
      path: '/keyvisual/heatmaps',
      handle: async ({ query }) => {
        const type = query.get('type') || 'integration'
        const kinds = heatmapTypes[type]
        if (kinds === undefined) throw new HttpError(400, `type must be one of ${Object.keys(heatmapTypes).join(', ')}`)
        const to = integerQueryParameter(query, 'endtime') ?? Math.ceil(pd.clock.unixMs() / 1000)
        const from = integerQueryParameter(query, 'starttime') ?? to - defaultRangeSeconds
        const startKey = parseHexKey(query.get('startkey') ?? '')
        const endKey = parseHexKey(query.get('endkey') ?? '')
        if (from >= to) throw new HttpError(400, 'starttime must be before endtime')
        if (endKey.length > 0 && compareBytes(startKey, endKey) >= 0) {
          throw new HttpError(400, 'startkey must be before endkey')
        }

        const yieldIfDue = createYielder(pd.clock)
        const heatmapQuery = { startKey, endKey, fromMs: from * 1000, toMs: to * 1000, kinds, maxRowCount }
        return new RawJson(
          await serializeHeatmap(await pd.keyVisualizer.query(heatmapQuery, yieldIfDue), type, yieldIfDue),
        )
      },
    },
  ]
}

async function serializeHeatmap(
  { timesMs, keys, columns }: Heatmap,
  type: string,
  yieldIfDue: () => MaybePromise<void>,
): Promise<string> {
  const serializedColumns: string[] = []
  for (const column of columns) {
    serializedColumns.push(`[${(column ?? new Float64Array(keys.length - 1)).map(Math.round).join(',')}]`)
    await yieldIfDue()
  }
  const timeAxis = timesMs.map((ms) => Math.round(ms / 1000))
  // TiDB Dashboard labels a key with its table name if known, and otherwise with the key itself. Here the label is
  // always the key.
  const keyAxis = keys.map((key) => toHex(key).toLowerCase()).map((key) => ({ key, labels: [key] }))
  const gaps = columns.flatMap((column, index) => (column === undefined ? [index] : []))
  const [timeAxisJson, keyAxisJson] = [JSON.stringify(timeAxis), JSON.stringify(keyAxis)]
  return `{"timeAxis":${timeAxisJson},"keyAxis":${keyAxisJson},"data":{"${type}":[${serializedColumns.join(',')}]},"gaps":${JSON.stringify(gaps)}}`
}

/** Returns a function that yields to the event loop if `timeSliceMs` has passed since the last yield. */
function createYielder(clock: Clock): () => MaybePromise<void> {
  let lastYieldAt = clock.now()
  return () => {
    if (clock.now() - lastYieldAt < timeSliceMs) return undefined
    return yieldToEventLoop(clock).then(() => {
      lastYieldAt = clock.now()
    })
  }
}
