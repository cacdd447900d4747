import { type Clock, ClosedError, compareBytes, type PlacementDriver, type Rpc, type Timestamp } from '@stratakv/core'
import { inBackground } from '@stratakv/core/internal'
import { ByteSlab, toByteRange } from '../bytes.ts'
import { type CallScopeFactory, retryPdRequest } from '../call-scope.ts'
import { BackoffExhaustedError, InvalidArgumentError, RouteUnknownError } from '../errors.ts'
import type { KeyspaceId } from '../keyspace/keyspace-codec.ts'
import { StoreCache } from '../store-cache.ts'
import { SafePointCache } from '../txn/safe-point-cache.ts'
import type { ResolveLocks } from './abandoned-lock-resolver.ts'
import {
  type Changes,
  type ChangesOptions,
  defaultChangeBufferBytes,
  defaultCheckpointIntervalMs,
  defaultMaxSpillBytes,
  validChangesOptions,
} from './change.ts'
import { ChangeFeed } from './change-feed.ts'
import { iterateBatches, iterateChanges } from './change-iterator.ts'
import { type ChangeSource, changeSources } from './change-source.ts'
import { throwIfOtherCluster } from './feed-error.ts'
import type { TxnFeedApi } from './txn-feed-api.ts'

export interface ChangesClientDeps {
  readonly rpc: Rpc
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
  readonly scopes: CallScopeFactory
  /**
   * True if the stores run in this process. Their responses then point into the stores' own buffers, so results must be
   * copied.
   */
  readonly sharesMessages: boolean
  /** Undefined for API V1. */
  readonly keyspaceId: KeyspaceId | undefined
  /** See `tenantFeedHeader`. */
  readonly isTenant: boolean
  readonly txnFeedApi: TxnFeedApi
  readonly resolveLocks: ResolveLocks
  readonly timestamp: (options: { readonly signal: AbortSignal | undefined }) => Promise<Timestamp>
  readonly checkNotInFuture: (name: string, timestamp: Timestamp, signal: AbortSignal) => Promise<void>
}

/** Implements `TikvClient.changes`, and ends all feeds when the client is closed. */
export class ChangesClient {
  readonly #deps: ChangesClientDeps
  readonly #stores: StoreCache
  readonly #safePoints: SafePointCache
  readonly #resultSlab = new ByteSlab()
  readonly #feeds = new Set<ChangeFeed>()
  #isClosed = false

  constructor(deps: ChangesClientDeps) {
    this.#deps = deps
    this.#stores = new StoreCache(deps.placementDriver)
    this.#safePoints = new SafePointCache(deps)
  }

  /** See `TikvClient.changes`. */
  changes(options: ChangesOptions = {}): Changes {
    const range = toByteRange(new ByteSlab(), options, 'options', validChangesOptions)
    if (range.end.length > 0 && compareBytes(range.start, range.end) >= 0) {
      throw new InvalidArgumentError('options.start', 'must be less than options.end: an empty range has no changes')
    }
    // Copy the options, because iterations start later and the caller may modify the object before then.
    const optionsCopy = { ...options, retention: options.retention && { ...options.retention } }
    const sources = changeSources(range, optionsCopy.kind, this.#deps.keyspaceId)
    const batches = () =>
      iterateBatches((signal) => inBackground(() => this.#open(sources, optionsCopy, signal)), optionsCopy.signal)
    return {
      batches() {
        return { [Symbol.asyncIterator]: batches }
      },
      [Symbol.asyncIterator]: () => iterateChanges(batches()),
    }
  }

  /** Rejects active iterations with ClosedError. Idempotent. */
  close(): void {
    this.#isClosed = true
    for (const feed of this.#feeds) feed.close(new ClosedError('client'))
  }

  /** A feed that resumes waits for PD however long that takes, as a running one does. */
  async #checkFrom(from: Timestamp, signal: AbortSignal): Promise<void> {
    for (;;) {
      try {
        return await this.#deps.checkNotInFuture('options.from', from, signal)
      } catch (error) {
        if (!(error instanceof BackoffExhaustedError)) throw error
        throwIfOtherCluster(error)
      }
    }
  }

  async #open(sources: readonly ChangeSource[], options: ChangesOptions, signal: AbortSignal): Promise<ChangeFeed> {
    if (this.#isClosed) throw new ClosedError('client')

    const { placementDriver, scopes } = this.#deps
    const scope = scopes.open({ maxBackoffMs: Number.POSITIVE_INFINITY, signal, checkRetryable: throwIfOtherCluster })
    const wrapError = (cause: unknown) => new RouteUnknownError('cluster ID', { cause })
    const clusterId = await retryPdRequest(scope, () => placementDriver.clusterId(), wrapError)
    if (options.from !== undefined) await this.#checkFrom(options.from, signal)
    const from = options.from ?? (await this.#deps.timestamp({ signal }))
    if (this.#isClosed) throw new ClosedError('client')

    const feed = new ChangeFeed(
      {
        ...this.#deps,
        stores: this.#stores,
        safePoints: this.#safePoints,
        toOwned: (bytes) => (this.#deps.sharesMessages ? this.#resultSlab.copy(bytes) : bytes),
      },
      {
        clusterId,
        sources,
        from,
        maxBufferBytes: options.maxBufferBytes ?? defaultChangeBufferBytes,
        maxSpillBytes: options.maxSpillBytes ?? defaultMaxSpillBytes,
        checkpointIntervalMs: options.checkpointIntervalMs ?? defaultCheckpointIntervalMs,
        retention: options.retention,
        lowLatency: options.lowLatency ?? true,
      },
    )

    this.#feeds.add(feed)
    feed.onClosed = () => this.#feeds.delete(feed)
    return feed
  }
}
