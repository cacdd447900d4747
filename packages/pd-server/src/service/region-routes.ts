import { toHex } from '@stratakv/core/internal'
import type { RegionState } from '@stratakv/pd-scheduler'
import { isVoter } from '@stratakv/pd-scheduler/internal'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { regionJson, regionsJson } from './http-json.ts'
import { idParameter, integerQueryParameter, keyParameter, limitParameter, parseHexKey } from './http-parameters.ts'
import { HttpError, percentDecode, type Route } from './http-routes.ts'
import type { Json } from './json-format.ts'

const emptyKey = new Uint8Array(0)

/** Routes for `pd-ctl region` (pd v6.1.0, server/api/region.go). The list routes scan every region. */
export function regionRoutes(pd: EmbeddedPlacementDriver): Route[] {
  const { regions } = pd
  const allRegions = () => regions.scan(emptyKey, emptyKey, 0)
  const checks = regionChecks(pd)

  return [
    {
      method: 'GET',
      path: '/region/id/:id',
      handle: (request) => regionJsonOrNull(regions.byId(idParameter(request))),
    },
    {
      method: 'GET',
      path: '/region/key/:key',
      handle: (request) => {
        const bytes = percentDecode(request.parameter('key'))
        const isHex = request.query.get('format') === 'hex'
        return regionJsonOrNull(regions.byKey(isHex ? parseHexKey(new TextDecoder().decode(bytes)) : bytes))
      },
    },
    { method: 'GET', path: '/regions', handle: () => regionsJson(allRegions()) },
    { method: 'GET', path: '/regions/count', handle: () => ({ count: regions.count, regions: null }) },
    {
      method: 'GET',
      path: '/regions/key',
      handle: (request) => {
        const found = regions.scan(
          keyParameter(request, 'key'),
          keyParameter(request, 'end_key'),
          limitParameter(request.query),
        )
        return regionsJson(found)
      },
    },
    {
      method: 'GET',
      path: '/regions/store/:id',
      handle: (request) => regionsJson(regions.regionsOnStore(idParameter(request))),
    },
    {
      method: 'GET',
      path: '/regions/sibling/:id',
      handle: (request) => {
        const id = idParameter(request)
        const state = regions.byId(id)
        if (state === undefined) throw new HttpError(404, `region ${id} not found`)
        const { startKey, endKey } = state.region
        const siblings = [regions.previousByKey(startKey), endKey.length === 0 ? undefined : regions.byKey(endKey)]
        return regionsJson(siblings.filter((sibling) => sibling !== undefined))
      },
    },
    {
      method: 'GET',
      path: '/regions/check/hist-size',
      handle: ({ query }) =>
        histogram(allRegions(), (state) => state.approximateSizeMiB, integerQueryParameter(query, 'bound'), 1),
    },
    {
      method: 'GET',
      path: '/regions/check/hist-keys',
      handle: ({ query }) =>
        histogram(allRegions(), (state) => state.approximateKeyCount, integerQueryParameter(query, 'bound'), 1000),
    },
    ...Object.entries(checks).map(([name, predicate]): Route => {
      return {
        method: 'GET',
        path: `/regions/check/${name}`,
        handle: () => regionsJson(allRegions().filter(predicate)),
      }
    }),
    ...Object.entries(sortKeys).map(([name, metricOf]): Route => {
      return {
        method: 'GET',
        path: `/regions/${name}`,
        handle: ({ query }) => regionsJson(topRegions(allRegions(), metricOf, limitParameter(query))),
      }
    }),
    { method: 'GET', path: '/regions/range-holes', handle: () => findRangeHoles(allRegions()) },
  ]
}

function regionJsonOrNull(state: RegionState | undefined): Json {
  return state === undefined ? null : regionJson(state)
}

/**
 * TiKV's defaults of `coprocessor.region-max-size` and `region-max-keys`. A region that exceeds either limit is about
 * to be split.
 */
const maxRegionSizeMiB = 144
const maxRegionKeyCount = 1_440_000

/** The predicates of `pd-ctl region check`, by name. */
export function regionChecks(pd: EmbeddedPlacementDriver): Readonly<Record<string, (state: RegionState) => boolean>> {
  const isStoreNotUp = (storeId: number) => pd.storeRecord(storeId)?.meta.state !== 'up'
  return {
    'miss-peer': ({ region }) => region.peers.length < pd.rules.index.peerCount(region),
    'extra-peer': ({ region }) => region.peers.length > pd.rules.index.peerCount(region),
    'pending-peer': ({ pendingPeers }) => pendingPeers.length > 0,
    'down-peer': ({ downPeers }) => downPeers.length > 0,
    'learner-peer': ({ region }) => region.peers.some((peer) => !isVoter(peer)),
    'offline-peer': ({ region }) => region.peers.some(({ storeId }) => isStoreNotUp(storeId)),
    'empty-region': ({ approximateSizeMiB }) => approximateSizeMiB <= 1,
    'oversized-region': ({ approximateSizeMiB, approximateKeyCount }) =>
      approximateSizeMiB >= maxRegionSizeMiB || approximateKeyCount >= maxRegionKeyCount,
    'undersized-region': ({ approximateSizeMiB, approximateKeyCount }) =>
      approximateSizeMiB <= pd.placement.maxMergeRegionSizeMiB &&
      approximateKeyCount <= pd.placement.maxMergeRegionKeys,
  }
}

/** Sort keys of the top-N routes. */
const sortKeys: Readonly<Record<string, (state: RegionState) => number>> = {
  writeflow: (state) => state.bytesWritten,
  readflow: (state) => state.bytesRead,
  confver: ({ region }) => region.epoch.confVer,
  version: ({ region }) => region.epoch.version,
  size: (state) => state.approximateSizeMiB,
  keys: (state) => state.approximateKeyCount,
}

/** Sorts in descending order. Ties stay in key order. */
function topRegions(states: RegionState[], metricOf: (state: RegionState) => number, limit: number): RegionState[] {
  return states.sort((left, right) => metricOf(right) - metricOf(left)).slice(0, limit)
}

/** Counts regions in equal-width buckets. Empty buckets are omitted. */
function histogram(
  states: readonly RegionState[],
  metricOf: (state: RegionState) => number,
  requestedWidth: number | undefined,
  minWidth: number,
): Json {
  const width = Math.max(minWidth, requestedWidth ?? minWidth)
  const counts = new Map<number, number>()
  for (const state of states) {
    const start = Math.floor(metricOf(state) / width) * width
    counts.set(start, (counts.get(start) ?? 0) + 1)
  }
  return [...counts]
    .sort(([left], [right]) => left - right)
    .map(([start, count]) => ({ start, end: start + width - 1, count }))
}

/** Key ranges that no known region covers, each as a pair of hex keys. */
function findRangeHoles(states: readonly RegionState[]): Json {
  const holes: [string, string][] = []
  let previousEnd = ''
  let hasTrailingHole = states.length === 0
  for (const { region } of states) {
    const start = toHex(region.startKey)
    if (start !== previousEnd) holes.push([previousEnd, start])
    previousEnd = toHex(region.endKey)
    hasTrailingHole = previousEnd !== ''
  }
  if (hasTrailingHole) holes.push([previousEnd, ''])
  return holes
}
