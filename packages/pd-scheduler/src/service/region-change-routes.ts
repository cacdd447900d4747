import type { RegionId } from '@stratakv/core'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { limitParameter, parseHexKey } from './http-parameters.ts'
import { HttpError, type Route } from './http-routes.ts'
import { type JsonObject, parseJsonObjectBody } from './json-body.ts'
import { percentage, splitRegionsAt } from './region-splits.ts'

/** Number of regions that accelerate-schedule checks if the request has no limit. */
const defaultAccelerateLimit = 256

/**
 * Routes that split and scatter regions and accelerate their scheduling (pd v6.1.0, server/api/region.go). Keys are
 * hex-encoded.
 */
export function regionChangeRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    {
      method: 'POST',
      path: '/regions/scatter',
      handle: ({ body }) => {
        const { percentage } = scatterRegions(pd, parseJsonObjectBody(body), 'regions_id')
        return { 'processed-percentage': percentage }
      },
    },
    {
      method: 'POST',
      path: '/regions/split',
      handle: async ({ body }) => {
        const { split_keys: keys } = parseJsonObjectBody(body)
        if (!Array.isArray(keys) || keys.length === 0)
          throw new HttpError(400, 'split_keys must be a list of hex-encoded keys')
        const { ids, finishedPercentage } = await splitRegionsAt(pd, pd.clock, keys.map(parseHexKey))
        return { 'processed-percentage': finishedPercentage, 'regions-id': ids }
      },
    },
    {
      method: 'POST',
      path: '/regions/accelerate-schedule',
      handle: ({ body, query }) => {
        const range = parseJsonObjectBody(body)
        const [start, end] = [parseKeyField(range, 'start_key'), parseKeyField(range, 'end_key')]
        const found = pd.regions.scan(start, end, limitParameter(query, defaultAccelerateLimit))
        pd.coordinator.checkNow(found.map(({ region }) => region.id))
        return `Accelerate regions scheduling in a given range [${range.start_key},${range.end_key})`
      },
    },
    {
      method: 'GET',
      path: '/regions/replicated',
      handle: ({ query }) => {
        const found = pd.regions.scan(
          parseHexKey(query.get('startKey') ?? ''),
          parseHexKey(query.get('endKey') ?? ''),
          0,
        )
        return found.every((state) => pd.coordinator.isReplicated(state)) ? 'REPLICATED' : 'INPROGRESS'
      },
    },
  ]
}

/**
 * Scatters the regions in the request's key range or, if it has no range, the regions listed in the field named by
 * `idsField`.
 * @returns the percentage of regions that either need no move or had a scatter operator started
 */
export function scatterRegions(
  pd: EmbeddedPlacementDriver,
  request: JsonObject,
  idsField: 'regions_id' | 'region_ids',
): { readonly percentage: number } {
  const hasRange = typeof request.start_key === 'string' && typeof request.end_key === 'string'
  const ids = hasRange
    ? pd.regions
        .scan(parseKeyField(request, 'start_key'), parseKeyField(request, 'end_key'), 0)
        .map(({ region }) => region.id)
    : parseIdsField(request, idsField)
  const failed = pd.coordinator.scatter(ids, typeof request.group === 'string' ? request.group : '')
  return { percentage: percentage(ids.length - failed.length, ids.length) }
}

function parseKeyField(body: JsonObject, name: string): Uint8Array {
  const value = body[name]
  if (typeof value !== 'string') throw new HttpError(400, `${name} must be a hex-encoded key`)
  return parseHexKey(value)
}

function parseIdsField(body: JsonObject, name: string): RegionId[] {
  const value = body[name]
  if (!Array.isArray(value) || !value.every((id) => Number.isSafeInteger(id) && id > 0))
    throw new HttpError(400, `${name} must be a list of ids`)
  return value
}
