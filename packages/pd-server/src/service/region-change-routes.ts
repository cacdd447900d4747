import type { RegionId } from '@stratakv/core'
import { jsonInteger } from '@stratakv/pd-scheduler/internal'
import * as v from 'valibot'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { limitParameter, parseHexKey } from './http-parameters.ts'
import type { Route } from './http-routes.ts'
import { type JsonObject, parseBodyFields, parseJsonObjectBody, validate } from './json-body.ts'
import { percentage, splitRegionsAt } from './region-splits.ts'

/** Number of regions that accelerate-schedule passes to the checkers if the request has no limit. */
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
        const message = 'split_keys must be a list of hex-encoded keys'
        const { split_keys: keys } = parseBodyFields(body, {
          split_keys: v.message(v.pipe(v.array(v.string()), v.nonEmpty()), message),
        })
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
  const failed = pd.coordinator.scatter(
    ids,
    validate(v.nullish(v.string('group should be a string'), ''), request.group),
  )
  return { percentage: percentage(ids.length - failed.length, ids.length) }
}

function parseKeyField(body: JsonObject, name: string): Uint8Array {
  return parseHexKey(validate(v.string(`${name} must be a hex-encoded key`), body[name]))
}

function parseIdsField(body: JsonObject, name: string): RegionId[] {
  const message = `${name} must be a list of ids`
  return validate(v.array(jsonInteger(message, 1), message), body[name])
}
