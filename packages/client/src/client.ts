import { maxKeyspaceId } from '@stratakv/api-v2'
import { operatorSources } from '@stratakv/cluster-records'
import {
  type Clock,
  ClosedError,
  type ClusterId,
  type CustomCommand,
  type KeyspaceInfo,
  type PlacementDriver,
  type Random,
  type Rpc,
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import { checkArgument, copyOptions, is, type Shape, withDefaults } from '@stratakv/core/internal'
import { APIVersion, type LockInfo } from '@stratakv/proto/kvrpcpb'
import { type BatchTransportOptions, batchTransport, defaultBatchTransportOptions } from './batch-transport.ts'
import type { Bytes, KeyRangeInput } from './bytes.ts'
import { CallRunner } from './call-runner.ts'
import { CallScopeFactory } from './call-scope.ts'
import { CallSlice } from './call-slice.ts'
import type { Changes, ChangesOptions } from './changes/change.ts'
import { ChangesClient } from './changes/changes-client.ts'
import { TxnFeedApi } from './changes/txn-feed-api.ts'
import { withOrigin } from './client-origin.ts'
import { directTransport } from './command-transport.ts'
import { createCustomCaller } from './custom-call.ts'
import { advanceGcSafePoint, type GcOptions, type GcResult, validGcOptions } from './gc.ts'
import { KeyspaceCodec } from './keyspace/keyspace-codec.ts'
import { KeyspaceDispatcher } from './keyspace/keyspace-dispatcher.ts'
import { validRawClientOptions } from './raw-arguments.ts'
import { RawClient } from './raw-client.ts'
import { defaultRawClientOptions, type RawClientOptions } from './raw-options.ts'
import { defaultRegionCacheOptions, type RegionCacheOptions } from './region-cache.ts'
import { RegionDispatcher } from './region-dispatcher.ts'
import type { ContextDefaults } from './region-route.ts'
import { type ImportOptions, iterableCheck, validImportOptions } from './txn/importer.ts'
import type { KeyVersions } from './txn/key-versions.ts'
import type { LocalCommit } from './txn/local-commit.ts'
import type { ResolveLocksOptions, ResolveLocksResult } from './txn/scan-and-resolve-locks.ts'
import type { Snapshot } from './txn/snapshot.ts'
import {
  validBeginOptions,
  validResolveLocksOptions,
  validRunOptions,
  validSnapshotOptions,
  validTxnCallback,
  validTxnClientOptions,
} from './txn/txn-arguments.ts'
import {
  type RunOptions,
  type SnapshotAtOptions,
  type TransactionByMode,
  type TransactionMode,
  TxnClient,
  type TxnClientOptions,
} from './txn/txn-client.ts'
import { type TxnCallOptions, validCallOptions } from './txn/txn-env.ts'

/** What {@link createClient} needs: access to the stores and PD, time, randomness and telemetry. */
export interface ClientDeps {
  /** RPC transport to the stores. Owned by the caller: closing the client leaves it open. */
  readonly rpc: Rpc
  readonly placementDriver: PlacementDriver
  /** If set, a store of another cluster rejects this client's requests. That matters if it takes over an address. */
  readonly clusterId?: ClusterId | undefined
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
}

/** The keyspace metadata that a client needs. */
export type ClientKeyspace = Pick<KeyspaceInfo, 'id' | 'name'>

/** The keyspace of a client, and the settings of its components. */
export interface ClientOptions {
  /**
   * Uses API V2 and restricts the client to this keyspace (see `findKeyspace`). If omitted, the client uses API V1,
   * which is required for V1 and V1TTL clusters, and for TiDB's keys in any cluster.
   *
   * `'*'` is for tools such as backups. It uses API V2 for all keyspaces: every key and range bound must then include its
   * mode and keyspace prefix, and `changes` needs a `kind`.
   */
  readonly keyspace?: ClientKeyspace | '*' | undefined
  /** For the embedded database. @internal */
  readonly localCommit?: LocalCommit | undefined
  /** For the embedded database: says who should have responded, in the error of a call that got no response. @internal */
  readonly explainOutage?: (() => string) | undefined
  /** For the embedded database: called before each backoff, and ends the call by throwing. @internal */
  readonly checkRetryable?: (() => void) | undefined
  readonly raw?: Partial<RawClientOptions>
  readonly txn?: Partial<TxnClientOptions>
  readonly regionCache?: Partial<RegionCacheOptions>
  /** BatchCommands options. Ignored unless `rpc.supports.prefersBatching` is true. */
  readonly batch?: Partial<BatchTransportOptions>
  /** Identifies the origin of requests (`Context.request_source`) in the server's metrics. */
  readonly requestSource?: string
  /**
   * If false, a write to a store whose disk is full fails at once with DiskFullError. Default: true, because PD moves
   * leaders away from such a store.
   */
  readonly retriesDiskFull?: boolean
}

const validDeps = is.having<ClientDeps>({
  rpc: is.rpc,
  placementDriver: is.placementDriver,
  clusterId: is.optional(is.uint64),
  clock: is.clock,
  random: is.random,
  telemetry: is.telemetry,
})

export const clientOptionsShape: Shape<ClientOptions> = {
  // The keyspace ID occupies three bytes of each key.
  keyspace: is.anyOf(is.having<ClientKeyspace>({ id: is.integer(0, maxKeyspaceId), name: is.string }), is.oneOf('*')),
  raw: validRawClientOptions,
  txn: validTxnClientOptions,
  regionCache: is.options<RegionCacheOptions>({
    maxRegions: is.integer(1),
    maxIdleMs: is.number(0),
    idleJitterMs: is.integer(0),
  }),
  batch: is.options<BatchTransportOptions>({
    maxBatchSize: is.integer(1),
    maxInFlight: is.integer(1),
    maxQueueSize: is.integer(0),
    minReconnectDelayMs: is.number(0),
    maxReconnectDelayMs: is.number(0),
  }),
  requestSource: is.string,
  retriesDiskFull: is.boolean,
  localCommit: is.function,
  explainOutage: is.function,
  checkRetryable: is.function,
}
const validOptions = is.options<ClientOptions>(clientOptionsShape)

/**
 * A client for one cluster. Use a single instance per application, so that all calls share its region and store caches.
 */
export interface TikvClient extends AsyncDisposable {
  /** The raw (non-transactional) key-value API. */
  readonly raw: RawClient
  /**
   * Runs `work` in a transaction and commits it, unless `work` has already committed or rolled it back. Resolves to the
   * result of `work`.
   *
   * If the transaction conflicts with another and definitely had no effect, `work` is retried in a new transaction, so
   * it must be safe to run more than once. With `mode: 'pessimistic'`, `work` can lock keys up front, which makes
   * retries rare. With `lockAfterConflicts`, an optimistic transaction does that once it has conflicted repeatedly.
   * Aborting `signal` does not interrupt `work`, but releases its locks at once.
   *
   * @throws whatever `work` throws (after a rollback), and the errors of `Transaction.commit`. An undetermined commit
   * is not retried.
   */
  txn<T, Mode extends TransactionMode = 'optimistic'>(
    work: (txn: TransactionByMode[Mode]) => Promise<T> | T,
    options?: RunOptions<Mode>,
  ): Promise<T>
  /**
   * Begins a transaction that the caller must commit or roll back. `signal` aborts only this call, not the transaction.
   */
  begin<Mode extends TransactionMode = 'optimistic'>(
    options?: Omit<RunOptions<Mode>, 'lockAfterConflicts'>,
  ): Promise<TransactionByMode[Mode]>
  /**
   * Returns a read-only snapshot of the keyspace (or of the cluster, without a keyspace), at the current or an earlier
   * timestamp.
   *
   * @throws InvalidArgumentError if `at` is in the future
   */
  snapshot(options?: SnapshotAtOptions): Promise<Snapshot>
  /**
   * Writes any number of transactional keys, much faster than transactions on unsorted keys would, and resolves to the
   * number of pairs read. The input may be in any order, and the last value of a key wins. It is sorted in chunks, regions
   * are split and scattered in advance, and the writes slow down when a store is busy.
   *
   * **An import is not atomic.** It commits up to 2,048 keys of one region at a time, in no particular order. Readers see
   * it in part, and an error leaves it in part, with no write in flight. Repeating it is harmless. The input is read while the
   * import runs, and each pair is copied when it is read.
   *
   * @throws InvalidArgumentError, the errors of `txn`, and whatever the input throws
   */
  import(
    pairs:
      | Iterable<{ readonly key: Bytes; readonly value: Bytes }>
      | AsyncIterable<{ readonly key: Bytes; readonly value: Bytes }>,
    options?: ImportOptions,
  ): Promise<number>
  /**
   * Returns the MVCC versions and the lock of a transactional key. Intended for debugging; applications should read
   * from a snapshot.
   *
   * @throws ServerError, BackoffExhaustedError, CallAbortedError, CallRejectedError, ClosedError
   */
  versions(key: Bytes, options?: TxnCallOptions): Promise<KeyVersions>
  /**
   * Subscribes to puts and deletes (change data capture), starting now or after `from`, in commit order across all
   * regions. The iteration survives splits, merges, leader changes and store restarts without duplicating changes, and
   * retries indefinitely.
   *
   * The iteration may throw ChangesExpiredError, ChangesUnavailableError (also if another cluster has taken over PD's
   * addresses), ChangesSpillError, CallAbortedError, CallRejectedError, ClosedError, or InvalidArgumentError if `from` is
   * in the future.
   */
  changes(options?: ChangesOptions): Changes
  /**
   * Runs a custom command of a module on the store that leads `key`, and resolves to its output. It has the timeout and the
   * backoff budget of raw calls, and is not ordered with other calls.
   *
   * @throws ServerError with the message of an error of the handler, UndeterminedError if the call has failed but may have
   * been executed, the errors of the command's codecs, and those of {@link RawClient}
   */
  call<Input, Output>(
    command: CustomCommand<Input, Output>,
    key: Bytes,
    input: NoInfer<Input>,
    options?: TxnCallOptions,
  ): Promise<Output>
  /** Fetches a timestamp from PD. It is greater than all timestamps allocated before, to any client. */
  timestamp(options?: TxnCallOptions): Promise<Timestamp>
  /**
   * Resolves the locks in `range` of transactions that started at or before `safePoint`. Locks of committed
   * transactions are committed, and other transactions are rolled back once their TTL has expired. GC must do this
   * before it deletes versions.
   */
  resolveLocksBefore(
    safePoint: Timestamp,
    range?: KeyRangeInput,
    options?: ResolveLocksOptions,
  ): Promise<ResolveLocksResult>
  /** For stores: see `DecideTxn` of `@stratakv/tikv-service`. @internal */
  decideTxn(lock: LockInfo, options: TxnCallOptions): Promise<Timestamp>
  /**
   * Lets the stores delete the versions that were overwritten more than `keepSeconds` ago, **in all keyspaces**. TiKV without
   * TiDB keeps them forever otherwise, so call this about every ten minutes there. StrataKV does the same by itself.
   *
   * It resolves old locks and advances the GC safe point, but not past a service safe point or a live transaction that holds
   * locks. It takes at least 100 s, so that other clients learn of the safe point first. Stores free the space later, in the
   * background. Concurrent and interrupted calls are harmless.
   *
   * @throws GcNotAllowedError if TiDB has used the cluster, PD's errors, and those of `resolveLocksBefore`
   */
  gc(options?: GcOptions): Promise<GcResult>
  /**
   * Closes the client, so that new calls fail with ClosedError. Waits up to `txn.background.closeTimeoutMs` for
   * background commits of secondary keys. Calls still in flight after that may fail. Idempotent.
   */
  close(): Promise<void>
}

/**
 * Creates a client. It does not connect or send any request until the first call.
 *
 * @throws InvalidArgumentError
 * @example
 * ```ts
 * import { createClient } from '@stratakv/client'
 * import { noTelemetry, systemRandom } from '@stratakv/core'
 * import { StorageNode } from '@stratakv/server'
 *
 * await using node = await StorageNode.open({
 *   config: {
 *     'storage.engine': 'memory',
 *     'server.addr': '127.0.0.1:0',
 *     'embedded-pd.addr': '127.0.0.1:0',
 *   },
 * })
 * await node.serve()
 *
 * // Any `Rpc` and `PlacementDriver` will do. These are the node's own.
 * const { clock, rpc, placementDriver } = node.store
 * await using client = createClient(
 *   { clock, rpc, placementDriver, random: systemRandom(), telemetry: noTelemetry() },
 *   { keyspace: { id: 0, name: 'DEFAULT' } },
 * )
 * await client.raw.put('city', 'Ulm')
 * ```
 */
export function createClient(deps: ClientDeps, options: ClientOptions = {}): TikvClient {
  checkArgument('deps', deps, validDeps)
  checkArgument('options', options, validOptions)
  return assembleClient({ ...deps }, copyOptions(options))
}

function assembleClient(deps: ClientDeps, options: ClientOptions): TikvClient {
  const { rpc, telemetry } = deps
  const transport = rpc.supports.prefersBatching
    ? batchTransport(deps, withDefaults(defaultBatchTransportOptions, options.batch))
    : directTransport(rpc)
  const scopes = new CallScopeFactory({
    ...deps,
    explainOutage: options.explainOutage,
    checkRetryable: options.checkRetryable,
  })
  const sharesMessages = !rpc.supports.prefersBatching
  const slice = sharesMessages && deps.clock.immediate !== undefined ? new CallSlice(deps.clock) : undefined

  const dispatcher = new RegionDispatcher(
    { ...deps, transport },
    {
      cache: withDefaults(defaultRegionCacheOptions, options.regionCache),
      context: { ...contextDefaults(options), clusterId: deps.clusterId ?? 0n },
      retriesDiskFull: options.retriesDiskFull,
    },
  )

  const callRunner = new CallRunner(
    { ...deps, scopes, slice },
    { name: 'tikv_client_rawkv_cmd_seconds', help: 'End-to-end latency of raw API calls.' },
  )
  const { keyspace } = options
  const keyspaceId = keyspace === '*' ? keyspace : keyspace?.id
  const dispatcherFor = (mode: 'raw' | 'txn') =>
    keyspaceId === undefined ? dispatcher : new KeyspaceDispatcher(dispatcher, new KeyspaceCodec(mode, keyspaceId))
  const requests = { raw: dispatcherFor('raw'), txn: dispatcherFor('txn') }

  const txn = new TxnClient(
    {
      ...deps,
      regions: requests.txn,
      scopes,
      slice,
      sharesMessages,
      spansKeyspaces: keyspace === '*',
      localCommit: options.localCommit,
    },
    options.txn,
  )

  const changes = new ChangesClient({
    ...deps,
    scopes,
    sharesMessages,
    keyspaceId,
    isTenant: typeof keyspaceId === 'number' && !operatorSources.includes(options.requestSource ?? ''),
    resolveLocks: (maxStartTs, range, signal) => txn.resolveLocksBefore(maxStartTs, range, { signal }),
    txnFeedApi: new TxnFeedApi(async (key, signal) =>
      (await txn.snapshot({ isolation: 'rc', signal })).get(key, { signal }),
    ),
    timestamp: (callOptions) => txn.timestamp(callOptions),
    checkNotInFuture: (name, timestamp, signal) => txn.checkNotInFuture(name, timestamp, signal),
  })

  let isClosed = false
  /** For `gc`. It reaches the locks of all keyspaces. */
  let clusterClient: TikvClient | undefined
  const close = async () => {
    isClosed = true
    callRunner.close()
    changes.close()
    await txn.close()
    if (clusterClient !== undefined) await clusterClient.close()
    dispatcher.close()
    transport.close()
  }

  const client: TikvClient = {
    call: createCustomCaller(callRunner, requests, withDefaults(defaultRawClientOptions, options.raw)),
    raw: new RawClient(
      {
        requests: requests.raw,
        calls: callRunner,
        telemetry,
        sharesMessages,
        hasKeyspace: keyspace !== undefined,
      },
      options.raw,
    ),
    async txn(work, options) {
      checkArgument('work', work, validTxnCallback)
      checkArgument('options', options, validRunOptions)
      return await txn.run(work, { ...options })
    },
    async begin(options) {
      checkArgument('options', options, validBeginOptions)
      return await txn.begin(options)
    },
    async snapshot(options) {
      checkArgument('options', options, validSnapshotOptions)
      return await txn.snapshot(options)
    },
    async import(pairs, options) {
      checkArgument('pairs', pairs, iterableCheck)
      checkArgument('options', options, validImportOptions)
      const codec = keyspaceId === undefined ? undefined : new KeyspaceCodec('txn', keyspaceId)
      return await txn.import(pairs, { ...options }, (key) => codec?.toBoundary(key) ?? key)
    },
    async versions(key, options) {
      checkArgument('options', options, validCallOptions)
      return await txn.versions(key, options)
    },
    changes(options) {
      return changes.changes(options)
    },
    async timestamp(options) {
      checkArgument('options', options, validCallOptions)
      return await txn.timestamp(options)
    },
    async resolveLocksBefore(safePoint, range, options) {
      checkArgument('safePoint', safePoint, is.uint64)
      checkArgument('options', options, validResolveLocksOptions)
      return await txn.resolveLocksBefore(safePoint, range, { ...options })
    },
    decideTxn: (lock, options) => txn.decideTxn(lock, options),
    async gc(gcOptions) {
      checkArgument('options', gcOptions, validGcOptions)
      if (isClosed) throw new ClosedError('client')
      clusterClient ??= assembleClient(deps, { ...options, keyspace: undefined })
      return await advanceGcSafePoint({ ...deps, cluster: clusterClient, isClosed: () => isClosed }, { ...gcOptions })
    },
    close,
    [Symbol.asyncDispose]: close,
  }

  return withOrigin(client, () => ({
    cluster: { clientDeps: deps },
    keyspace: keyspace === '*' ? undefined : keyspace?.name,
  }))
}

function contextDefaults({ requestSource = '', keyspace }: ClientOptions): ContextDefaults {
  if (keyspace === undefined) return { requestSource }
  if (keyspace === '*') return { requestSource, apiVersion: APIVersion.V2 }
  return {
    requestSource,
    apiVersion: APIVersion.V2,
    keyspaceName: keyspace.name,
    keyspace: { case: 'keyspaceId', value: keyspace.id },
  }
}
