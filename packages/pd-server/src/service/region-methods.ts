import { compareBytes, type MethodBinding, streaming } from '@stratakv/core'
import type { RegionState } from '@stratakv/pd-scheduler'
import { pdMethods } from '@stratakv/proto'
import { Peer, type Region as RegionMessage } from '@stratakv/proto/metapb'
import {
  BatchScanRegionsResponse,
  ErrorType,
  GetRegionResponse,
  type KeyRange,
  type QueryRegionRequest,
  QueryRegionResponse,
  type RegionResponse,
  ScanRegionsResponse,
} from '@stratakv/proto/pdpb'
import { notBootstrappedError } from '../errors.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { regionFields } from './messages.ts'
import {
  bindCall,
  checkClusterId,
  checkForwarding,
  HeaderError,
  responseHeader,
  toHeaderError,
  toStatusError,
} from './pd-call.ts'

/** Region lookup RPCs. */
export function regionBindings(pd: EmbeddedPlacementDriver): MethodBinding[] {
  const { routes } = pd
  const toResponse = (state: RegionState | undefined, needBuckets: boolean) =>
    state === undefined ? {} : regionFields(state, needBuckets)

  return [
    bindCall(pd, pdMethods.getRegion, GetRegionResponse, 'bootstrapped', ({ regionKey, needBuckets }) =>
      toResponse(routes.byKey(regionKey), needBuckets),
    ),
    bindCall(pd, pdMethods.getPrevRegion, GetRegionResponse, 'bootstrapped', ({ regionKey, needBuckets }) =>
      toResponse(routes.previousByKey(regionKey), needBuckets),
    ),
    bindCall(pd, pdMethods.getRegionByID, GetRegionResponse, 'bootstrapped', ({ regionId, needBuckets }) =>
      toResponse(routes.byId(regionId), needBuckets),
    ),
    bindCall(pd, pdMethods.scanRegions, ScanRegionsResponse, 'bootstrapped', ({ startKey, endKey, limit }) => {
      const found = routes.scan(startKey, endKey, Math.max(0, limit)).map((state) => regionFields(state, false))
      return {
        // Old clients read the parallel lists `regionMetas` and `leaders`. An unknown leader is sent as an empty peer
        // to keep the lists aligned.
        regionMetas: found.map(({ region }) => region as RegionMessage),
        leaders: found.map(({ leader }) => leader ?? Peer.create()),
        regions: found,
      }
    }),
    bindCall(pd, pdMethods.batchScanRegions, BatchScanRegionsResponse, 'bootstrapped', (request) => {
      const found = scanRanges(pd, request.ranges, Math.max(0, request.limit), request.containAllKeyRange)
      return { regions: found.map((state) => regionFields(state, request.needBuckets)) }
    }),
    queryRegionBinding(pd),
  ]
}

/**
 * Scans several ranges in order, and returns each region only once.
 * @throws HeaderError if `containAll` is set and the known regions do not cover a range
 */
function scanRanges(
  pd: EmbeddedPlacementDriver,
  ranges: readonly KeyRange[],
  limit: number,
  containAll: boolean,
): RegionState[] {
  const found: RegionState[] = []
  let previousEnd: Uint8Array | undefined
  for (const { startKey, endKey } of ranges) {
    // Reject overlapping ranges, as upstream PD does. Otherwise a repeated range would add all its regions to the
    // response again.
    const overlaps = previousEnd !== undefined && (previousEnd.length === 0 || compareBytes(startKey, previousEnd) < 0)
    if (overlaps || (endKey.length > 0 && compareBytes(startKey, endKey) > 0)) {
      throw new HeaderError(ErrorType.UNKNOWN, 'invalid key range: ranges must be ascending and must not overlap')
    }
    previousEnd = endKey

    const remainingLimit = limit === 0 ? 0 : limit - found.length
    if (limit > 0 && remainingLimit === 0) break
    // Of the regions already found, only the last can also overlap this range. Scan one extra region so that this
    // duplicate does not count against the limit.
    const last = found.at(-1)
    const scanned = pd.routes.scan(startKey, endKey, remainingLimit === 0 ? 0 : remainingLimit + 1)
    const newRegions = scanned.filter((state) => state !== last)
    const taken = limit === 0 ? newRegions : newRegions.slice(0, remainingLimit)

    const isTruncated = limit > 0 && found.length + taken.length === limit
    if (containAll && !covers(scanned, startKey, endKey, isTruncated)) {
      throw new HeaderError(
        ErrorType.REGIONS_NOT_CONTAIN_ALL_KEY_RANGE,
        'the regions found do not contain all the given key range',
      )
    }
    for (const state of taken) found.push(state)
  }
  return found
}

/**
 * True if the regions cover `start` to `end` without a gap. If the limit truncated the scan (`isTruncated`), they need
 * not reach `end`.
 */
function covers(states: readonly RegionState[], start: Uint8Array, end: Uint8Array, isTruncated: boolean): boolean {
  const first = states[0]
  if (first === undefined || compareBytes(first.region.startKey, start) > 0) return false
  for (let index = 1; index < states.length; index++) {
    if (compareBytes(states[index - 1]!.region.endKey, states[index]!.region.startKey) !== 0) return false
  }
  const lastEnd = states.at(-1)!.region.endKey
  return isTruncated || lastEnd.length === 0 || (end.length > 0 && compareBytes(lastEnd, end) >= 0)
}

/** The newest client-go does all region lookups over this stream, and cannot fall back to the unary RPCs. */
function queryRegionBinding(pd: EmbeddedPlacementDriver): MethodBinding {
  return streaming(pdMethods.queryRegion, (stream) => {
    let ended = false
    const receive = (request: QueryRegionRequest) => {
      if (ended) return
      try {
        checkForwarding(pd, stream)
        checkClusterId(pd, request.header)
        if (!stream.write(queryRegions(pd, request))) stream.pause()
      } catch (error) {
        ended = true
        stream.fail(toStatusError(error))
      }
    }

    stream.onMessage(receive)
    stream.onDrain(() => stream.resume())
    stream.onHalfClose(() => {
      if (!ended) stream.end()
      ended = true
    })
    stream.signal.addEventListener('abort', () => {
      ended = true
    })
  })
}

function queryRegions(pd: EmbeddedPlacementDriver, request: QueryRegionRequest): QueryRegionResponse {
  if (!pd.bootstrapped) {
    return QueryRegionResponse.create({ header: responseHeader(pd, toHeaderError(notBootstrappedError())) })
  }
  const regionsById = new Map<number, RegionResponse>()
  const included = new Map<number, RegionState>()
  /**
   * Adds a region to the response.
   * @returns the region id, or 0 if there is no region. Also returns 0 if the response already has a different
   * `RegionState` with that id, which can happen while a region is being split.
   */
  const include = (state: RegionState | undefined): number => {
    if (state === undefined) return 0
    const { id } = state.region
    if (included.has(id)) return included.get(id) === state ? id : 0
    included.set(id, state)
    regionsById.set(id, regionFields(state, request.needBuckets))
    return id
  }
  const keyIdMap = request.keys.map((key) => include(pd.routes.byKey(key)))
  const prevKeyIdMap = request.prevKeys.map((key) => include(pd.routes.previousByKey(key)))
  for (const id of request.ids) include(pd.routes.byId(id))
  return { header: responseHeader(pd), keyIdMap, prevKeyIdMap, regionsById }
}
