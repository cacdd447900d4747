import { type Clock, compareBytes, type MaybePromise, sleep, toHex } from '@stratakv/core'
import type { HeatMap } from '../key-heat/heat-map.ts'
import type { Traffic } from '../key-heat/traffic.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { hexKey, wholeOf } from './http-parameters.ts'
import { HttpError, type Route } from './http-routes.ts'
import { WrittenJson } from './json-text.ts'

/** What the parameter `type` of the heat map can be. `integration` is the default. */
const heatKinds: Readonly<Record<string, readonly (keyof Traffic)[]>> = {
  integration: ['bytesWritten', 'bytesRead'],
  written_bytes: ['bytesWritten'],
  read_bytes: ['bytesRead'],
  written_keys: ['keysWritten'],
  read_keys: ['keysRead'],
}

const maxRowCount = 1536
const rangeSecondsDefault = 6 * 3600
/** Work on a heat map lets others have their turn after this time. */
const maxBusyMs = 5

/**
 * The heat map of all keys, with the parameters and the answer of TiDB Dashboard's `/dashboard/api/keyvisual/heatmaps`
 * (pkg/keyvisual/service.go). Beyond that, `gaps` has the columns of which nothing is known. Their values are 0.
 */
export function keyHeatRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    {
      method: 'GET',
      path: '/keyvisual/heatmaps',
      answer: async ({ query }) => {
        const type = query.get('type') || 'integration'
        const kinds = heatKinds[type]
        if (kinds === undefined) throw new HttpError(400, `type takes ${Object.keys(heatKinds).join(', ')}`)
        const to = wholeOf(query, 'endtime') ?? Math.ceil(pd.clock.unixMs() / 1000)
        const from = wholeOf(query, 'starttime') ?? to - rangeSecondsDefault
        const startKey = hexKey(query.get('startkey') ?? '')
        const endKey = hexKey(query.get('endkey') ?? '')
        if (from >= to) throw new HttpError(400, 'starttime has to be before endtime')
        if (endKey.length > 0 && compareBytes(startKey, endKey) >= 0) {
          throw new HttpError(400, 'startkey has to be before endkey')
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
  // TiDB Dashboard has the names of tables as labels, if it knows them, and otherwise the key.
  const keyAxis = keys.map((key) => toHex(key).toLowerCase()).map((key) => ({ key, labels: [key] }))
  const gaps = columns.flatMap((column, index) => (column === undefined ? [index] : []))
  const [times, axis] = [JSON.stringify(timeAxis), JSON.stringify(keyAxis)]
  return `{"timeAxis":${times},"keyAxis":${axis},"data":{"${type}":[${lists.join(',')}]},"gaps":${JSON.stringify(gaps)}}`
}

/** Lets other work have its turn, each time when this one has been busy for some milliseconds. */
function pausing(clock: Clock): () => MaybePromise<void> {
  let since = clock.now()
  return () => {
    if (clock.now() - since < maxBusyMs) return undefined
    return sleep(clock, 0).then(() => {
      since = clock.now()
    })
  }
}
