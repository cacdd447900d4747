import { chain, type MaybePromise, type Peer, type Region, type RegionEpoch, type RegionId } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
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
import { commandCodecFor } from './command-codec.ts'
import type { KeyspaceCodec } from './keyspace-codec.ts'

/**
 * Scopes region requests to one keyspace, by adding the keyspace prefix to every key in a request and stripping it from
 * every key in a response. Transactions and raw commands thus work with user keys, as in API V1.
 */
export class KeyspaceDispatcher implements RegionRequests {
  readonly #inner: RegionRequests
  readonly #codec: KeyspaceCodec
  /** The clipped regions, cached for the lifetime of the underlying regions. */
  readonly #clippedRegions = new WeakMap<Region, ClippedRegion>()

  constructor(inner: RegionRequests, codec: KeyspaceCodec) {
    this.#inner = inner
    this.#codec = codec
  }

  callKey<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    key: Uint8Array,
    request: Req,
  ): MaybePromise<Res> {
    const commandCodec = requireCodec(command)
    const translated = commandCodec.encodeRequest(request, this.#codec)
    // Reuse the key from the translated request, which already has the prefix.
    const boundary =
      commandCodec.keyOf === undefined ? this.#codec.toBoundary(key) : encodeBytes(commandCodec.keyOf(translated))
    const result = this.#inner.callKey(scope, command, boundary, translated)
    return commandCodec.decodeResponse === undefined
      ? result
      : chain(result, (response) => commandCodec.decodeResponse!(response, this.#codec))
  }

  callRegion<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    region: Region,
    request: Req,
  ): MaybePromise<Res | StaleRoute> {
    assert(region instanceof ClippedRegion, 'the region must come from locate or groupByRegion')
    const commandCodec = requireCodec(command)
    const result = this.#inner.callRegion(
      scope,
      command,
      region.original,
      commandCodec.encodeRequest(request, this.#codec),
    )
    if (commandCodec.decodeResponse === undefined) return result
    return chain(result, (response) =>
      response === 'stale-route' ? response : commandCodec.decodeResponse!(response, this.#codec),
    )
  }

  locate(scope: CallScope, key: Uint8Array): MaybePromise<Region> {
    return chain(this.#inner.locate(scope, this.#codec.toBoundary(key)), (region) => this.#clip(region))
  }

  locateWithPrefetch(scope: CallScope, key: Uint8Array, end: Uint8Array): MaybePromise<Region> {
    const found = this.#inner.locateWithPrefetch(scope, this.#codec.toBoundary(key), this.#codec.toEndBoundary(end))
    return chain(found, (region) => this.#clip(region))
  }

  locateBefore(scope: CallScope, end: Uint8Array): MaybePromise<Region> {
    return chain(this.#inner.locateBefore(scope, this.#codec.toEndBoundary(end)), (region) => this.#clip(region))
  }

  groupByRegion(scope: CallScope, keys: readonly Uint8Array[]): MaybePromise<readonly RegionGroup[]> {
    const boundaries = keys.map((key) => this.#codec.toBoundary(key))
    return chain(this.#inner.groupByRegion(scope, boundaries), (groups) =>
      groups.map(({ region, indexes }) => ({ region: this.#clip(region), indexes })),
    )
  }

  #clip(region: Region): ClippedRegion {
    let clipped = this.#clippedRegions.get(region)
    if (clipped === undefined) {
      clipped = new ClippedRegion(region, this.#codec)
      this.#clippedRegions.set(region, clipped)
    }
    return clipped
  }
}

/** A region clipped to the keyspace, with boundaries in user keys. */
class ClippedRegion implements Region {
  readonly id: RegionId
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
  readonly epoch: RegionEpoch
  readonly peers: readonly Peer[]
  readonly original: Region

  constructor(original: Region, codec: KeyspaceCodec) {
    const { startKey, endKey } = codec.clipRegion(original)
    this.id = original.id
    this.startKey = startKey
    this.endKey = endKey
    this.epoch = original.epoch
    this.peers = original.peers
    this.original = original
  }
}

function requireCodec<Req extends RegionRequest, Res extends RegionResponse>(command: RegionCommand<Req, Res>) {
  const commandCodec = commandCodecFor(command.method)
  assert(commandCodec !== undefined, 'every command sent in a keyspace must have a command codec')
  return commandCodec
}
