import {
  assert,
  chain,
  type MaybePromise,
  type Peer,
  type Region,
  type RegionEpoch,
  type RegionId,
} from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'
import type { CallScope } from '../call-scope.ts'
import type {
  RegionCommand,
  RegionGroup,
  RegionRequest,
  RegionRequests,
  RegionResponse,
  StaleRoute,
} from '../region-requests.ts'
import { keyFieldsOf } from './key-fields.ts'
import type { KeyspaceKeys } from './keyspace-keys.ts'

/**
 * Scopes region requests to one keyspace, by adding the keyspace prefix to every key in a request and stripping it from
 * every key in a response. Transactions and raw commands thus work with user keys, as in API V1.
 */
export class KeyspaceRegions implements RegionRequests {
  readonly #regions: RegionRequests
  readonly #keys: KeyspaceKeys
  /** The clipped regions, cached for the lifetime of the underlying regions. */
  readonly #clippedRegions = new WeakMap<Region, ClippedRegion>()

  constructor(regions: RegionRequests, keys: KeyspaceKeys) {
    this.#regions = regions
    this.#keys = keys
  }

  callKey<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    key: Uint8Array,
    request: Req,
  ): MaybePromise<Res> {
    const fields = fieldsOf(command)
    const translated = fields.request(request, this.#keys)
    // Reuse the key from the translated request, which already has the prefix.
    const boundary = fields.keyOf === undefined ? this.#keys.toBoundary(key) : encodeBytes(fields.keyOf(translated))
    const result = this.#regions.callKey(scope, command, boundary, translated)
    return fields.response === undefined ? result : chain(result, (response) => fields.response!(response, this.#keys))
  }

  callRegion<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    region: Region,
    request: Req,
  ): MaybePromise<Res | StaleRoute> {
    assert(region instanceof ClippedRegion, 'the region must come from locate or groupByRegion')
    const fields = fieldsOf(command)
    const result = this.#regions.callRegion(scope, command, region.original, fields.request(request, this.#keys))
    if (fields.response === undefined) return result
    return chain(result, (response) => (response === 'stale-route' ? response : fields.response!(response, this.#keys)))
  }

  locate(scope: CallScope, key: Uint8Array): MaybePromise<Region> {
    return chain(this.#regions.locate(scope, this.#keys.toBoundary(key)), (region) => this.#clip(region))
  }

  locateWithPrefetch(scope: CallScope, key: Uint8Array, end: Uint8Array): MaybePromise<Region> {
    const found = this.#regions.locateWithPrefetch(scope, this.#keys.toBoundary(key), this.#keys.toEndBoundary(end))
    return chain(found, (region) => this.#clip(region))
  }

  locateBefore(scope: CallScope, end: Uint8Array): MaybePromise<Region> {
    return chain(this.#regions.locateBefore(scope, this.#keys.toEndBoundary(end)), (region) => this.#clip(region))
  }

  groupByRegion(scope: CallScope, keys: readonly Uint8Array[]): MaybePromise<readonly RegionGroup[]> {
    const boundaries = keys.map((key) => this.#keys.toBoundary(key))
    return chain(this.#regions.groupByRegion(scope, boundaries), (groups) =>
      groups.map(({ region, indexes }) => ({ region: this.#clip(region), indexes })),
    )
  }

  #clip(region: Region): ClippedRegion {
    let part = this.#clippedRegions.get(region)
    if (part === undefined) {
      part = new ClippedRegion(region, this.#keys)
      this.#clippedRegions.set(region, part)
    }
    return part
  }
}

/** The part of a region that is within the keyspace. */
class ClippedRegion implements Region {
  readonly id: RegionId
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
  readonly epoch: RegionEpoch
  readonly peers: readonly Peer[]
  readonly original: Region

  constructor(original: Region, keys: KeyspaceKeys) {
    const { startKey, endKey } = keys.clipRegion(original)
    this.id = original.id
    this.startKey = startKey
    this.endKey = endKey
    this.epoch = original.epoch
    this.peers = original.peers
    this.original = original
  }
}

function fieldsOf<Req extends RegionRequest, Res extends RegionResponse>(command: RegionCommand<Req, Res>) {
  const fields = keyFieldsOf(command.method)
  assert(fields !== undefined, 'every command sent in a keyspace must have a key translation')
  return fields
}
