import { type Clock, compareBytes, type MaybePromise, sleep, toHex } from '@stratakv/core'
import type { HeatMap } from '../key-heat/heat-map.ts'
import type { Traffic } from '../key-heat/traffic.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { hexKey, wholeOf } from './http-parameters.ts'
import { HttpError, type Route } from './http-routes.ts'
import { WrittenJson } from './json-text.ts'

/** Values of the `type` query parameter. Default: `integration`. */
const heatKinds: Readonly<Record<string, readonly (keyof Traffic)[]>> = {
  integration: ['bytesWritten', 'bytesRead'],
  written_bytes: ['bytesWritten'],
  read_bytes: ['bytesRead'],
  written_keys: ['keysWritten'],
  read_keys: ['keysRead'],
}

const maxRowCount = 1536
const rangeSecondsDefault = 6 * 3600
/** Building a heatmap yields to the event loop after this long. */
const maxBusyMs = 5

/**
 * The Key Visualizer heatmap, with the parameters and response format of TiDB Dashboard's
 * `/dashboard/api/keyvisual/heatmaps` (pkg/keyvisual/service.go). The extra field `gaps` lists the columns without
 * data; their values are 0.
 */
export function keyHeatRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    {
      method: 'GET',
      path: '/keyvisual/heatmaps',
      answer: async ({ query }) => {
        const type = query.get('type') || 'integration'
        const kinds = heatKinds[type]
        if (kinds === undefined) throw new HttpError(400, `type must be one of ${Object.keys(heatKinds).join(', ')}`)
        const to = wholeOf(query, 'endtime') ?? Math.ceil(pd.clock.unixMs() / 1000)
        const from = wholeOf(query, 'starttime') ?? to - rangeSecondsDefault
        const startKey = hexKey(query.get('startkey') ?? '')
        const endKey = hexKey(query.get('endkey') ?? '')
        if (from >= to) throw new HttpError(400, 'starttime must be before endtime')
        if (endKey.length > 0 && compareBytes(startKey, endKey) >= 0) {
          throw new HttpError(400, 'startkey must be before endkey')
        }
        const pause = pausing(pd.clock)
        const asked = { startKey, endKey, fromMs: from * 1000, toMs: to * 1000, kinds, maxRowCount }
        return new WrittenJson(await heatMapText(await pd.keyHeat.map(asked, pause), type, pause))
      },
    },
  ]
}

async function heatMapText(
  { timesMs, keys, columns }: HeatMap,
  type: string,
  pause: () => MaybePromise<void>,
): Promise<string> {
  const lists: string[] = []
  for (const column of columns) {
    lists.push(`[${(column ?? new Float64Array(keys.length - 1)).map(Math.round).join(',')}]`)
    await pause()
  }
  const timeAxis = timesMs.map((ms) => Math.round(ms / 1000))
  // TiDB Dashboard uses table names as labels where it knows them, and the key otherwise.
  const keyAxis = keys.map((key) => toHex(key).toLowerCase()).map((key) => ({ key, labels: [key] }))
  const gaps = columns.flatMap((column, index) => (column === undefined ? [index] : []))
  const [times, axis] = [JSON.stringify(timeAxis), JSON.stringify(keyAxis)]
  return `{"timeAxis":${times},"keyAxis":${axis},"data":{"${type}":[${lists.join(',')}]},"gaps":${JSON.stringify(gaps)}}`
}

/** Returns a function that yields to the event loop if `maxBusyMs` has passed since it last did. */
function pausing(clock: Clock): () => MaybePromise<void> {
  let since = clock.now()
  return () => {
    if (clock.now() - since < maxBusyMs) return undefined
    return sleep(clock, 0).then(() => {
      since = clock.now()
    })
  }
}
