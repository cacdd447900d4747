import {
  type Clock,
  checkArgument,
  checkNoSurplus,
  is,
  type KeyspaceInfo,
  type PlacementDriver,
  type Random,
  type Rpc,
  type Shape,
  type Telemetry,
  type Timestamp,
  withDefaults,
} from '@stratakv/core'
import { APIVersion } from '@stratakv/proto/kvrpcpb'
import { type BatchTransportOptions, batchTransport, defaultBatchTransportOptions } from './batch-transport.ts'
import type { Bytes, KeyRange } from './bytes.ts'
import { CallScopes } from './call-scope.ts'
import type { Changes, ChangesOptions } from './changes/change.ts'
import { ChangesClient } from './changes/changes-client.ts'
import { directTransport } from './command-transport.ts'
import { KeyspaceKeys } from './keyspace/keyspace-keys.ts'
import { KeyspaceRegions } from './keyspace/keyspace-regions.ts'
import { validRawClientOptions } from './raw-arguments.ts'
import { RawClient } from './raw-client.ts'
import type { RawClientOptions } from './raw-options.ts'
import { defaultRegionCacheOptions, type RegionCacheOptions } from './region-cache.ts'
import { RegionDispatcher } from './region-dispatcher.ts'
import type { ContextDefaults } from './region-route.ts'
import type { KeyVersions } from './txn/key-versions.ts'
import type { LockSweepOptions, LockSweepReport } from './txn/lock-sweep.ts'
import type { Snapshot } from './txn/snapshot.ts'
import {
  validLockSweepOptions,
  validRunOptions,
  validSnapshotOptions,
  validTxnClientOptions,
  validWork,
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
import { UserCalls } from './user-calls.ts'

export interface ClientDeps {
  /** Carries the calls to stores. Owned by the caller: closing the client leaves it open. */
  readonly rpc: Rpc
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
}

/** What a client needs to know of its keyspace. */
export type ClientKeyspace = Pick<KeyspaceInfo, 'id' | 'name'>

export interface ClientOptions {
  /**
   * The client speaks API V2 and sees only the keys of this keyspace: see `findKeyspace`. Absent: it speaks API V1, which clusters with
   * API V1 or V1TTL need, and TiDB's keys in any cluster.
   */
  readonly keyspace?: ClientKeyspace | undefined
  readonly raw?: Partial<RawClientOptions>
  readonly txn?: Partial<TxnClientOptions>
  readonly regionCache?: Partial<RegionCacheOptions>
  /** Ignored where batching does not pay (`rpc.supports.batchingPays`). */
  readonly batch?: Partial<BatchTransportOptions>
  /** Names the origin of requests (`Context.request_source`) in the server's metrics. */
  readonly requestSource?: string
}

const validDeps = is.having<ClientDeps>({
  rpc: is.rpc,
  placementDriver: is.placementDriver,
  clock: is.clock,
  random: is.random,
  telemetry: is.telemetry,
})

export const clientOptionsShape: Shape<ClientOptions> = {
  // A key has three bytes for the keyspace id.
  keyspace: is.having<ClientKeyspace>({ id: is.integer(0, 2 ** 24 - 1), name: is.string }),
  raw: validRawClientOptions,
  txn: validTxnClientOptions,
  regionCache: is.options<RegionCacheOptions>({
    maxRegionCount: is.integer(1),
    maxIdleMs: is.number(0),
    idleJitterMs: is.integer(0),
  }),
  batch: is.options<BatchTransportOptions>({
    maxBatchCount: is.integer(1),
    maxInFlight: is.integer(1),
    maxWaiting: is.integer(0),
    minReopenMs: is.number(0),
    maxReopenMs: is.number(0),
  }),
  requestSource: is.string,
}
const validOptions = is.options<ClientOptions>(clientOptionsShape)

/** A client of one cluster. One is enough for a whole program, and its calls share what it learns. */
export interface TikvClient extends AsyncDisposable {
  readonly raw: RawClient
  /**
   * Runs `work` in a transaction and commits it, unless `work` has committed or rolled it back itself. Resolves to the result
   * of `work`. If another transaction was in the way and this one surely has no effect, `work` runs again in a new transaction.
   * So it must be safe to run `work` more than once. With `mode: 'pessimistic'` it can lock keys first, and then rarely runs again.
   *
   * @throws what `work` throws, after a rollback, and the errors of `Transaction.commit`. After an undetermined commit `work` is not run
   * again.
   */
  txn<T, Mode extends TransactionMode = 'optimistic'>(
    work: (txn: TransactionByMode[Mode]) => Promise<T> | T,
    options?: RunOptions<Mode>,
  ): Promise<T>
  /** Begins a transaction that the caller commits or rolls back. `signal` can abort only the beginning. */
  begin<Mode extends TransactionMode = 'optimistic'>(options?: RunOptions<Mode>): Promise<TransactionByMode[Mode]>
  /** All keys of the keyspace or, without one, of the cluster, as they are now, or as they were at an earlier timestamp. */
  snapshot(options?: SnapshotAtOptions): Promise<Snapshot>
  /**
   * Everything that is stored about a transactional key: its versions and its lock. For people who look at data; programs read a snapshot.
   *
   * @throws ServerError, BackoffExhaustedError, CallAbortedError, CallRefusedError, ClosedError
   */
  versions(key: Bytes, options?: TxnCallOptions): Promise<KeyVersions>
  /**
   * What is written and deleted from now on, or since `from`, in commit order over all regions. The iteration goes on through splits, merges,
   * lost leaders and restarts of stores, and then gives no change twice. It waits for as long as that takes.
   *
   * Errors of the iteration: ChangesGoneError, ChangesUnavailableError, CallAbortedError, CallRefusedError, ClosedError.
   */
  changes(options?: ChangesOptions): Changes
  /** A timestamp greater than all that were given out before, to any client. */
  timestamp(options?: TxnCallOptions): Promise<Timestamp>
  /**
   * Removes the locks in `range` of transactions that began at or before `safePoint` and are over. Keys of committed transactions get their
   * commit. Other transactions are rolled back once their time to live is over. Garbage collection needs this before it drops versions.
   */
  resolveLocksBefore(safePoint: Timestamp, range?: KeyRange, options?: LockSweepOptions): Promise<LockSweepReport>
  /**
   * New calls fail with ClosedError. The second phases of commits get `txn.background.closeWaitMs` to finish.
   * Calls that still run after that may fail. Idempotent.
   */
  close(): Promise<void>
}

/** Makes a client. Nothing is asked or connected before the first call. @throws InvalidArgumentError */
export function createClient(deps: ClientDeps, options: ClientOptions = {}, ...surplus: []): TikvClient {
  checkArgument('deps', deps, validDeps)
  checkArgument('options', options, validOptions)
  checkNoSurplus(2, surplus)
  const { rpc, telemetry } = deps
  const transport = rpc.supports.batchingPays
    ? batchTransport(deps, withDefaults(defaultBatchTransportOptions, options.batch))
    : directTransport(rpc)
  const scopes = new CallScopes(deps)
  const requests = new RegionDispatcher(
    { ...deps, transport },
    {
      cache: withDefaults(defaultRegionCacheOptions, options.regionCache),
      context: contextOf(options),
    },
  )
  const calls = new UserCalls(
    { ...deps, scopes },
    { name: 'tikv_client_rawkv_cmd_seconds', help: 'Raw calls as their callers see them.' },
  )
  const { keyspace } = options
  const regionsFor = (mode: 'raw' | 'txn') =>
    keyspace === undefined ? requests : new KeyspaceRegions(requests, new KeyspaceKeys(mode, keyspace.id))
  const sharesMessages = !rpc.supports.batchingPays
  const txn = new TxnClient({ ...deps, regions: regionsFor('txn'), scopes, sharesMessages }, options.txn)
  const changes = new ChangesClient({
    ...deps,
    scopes,
    sharesMessages,
    keyspaceId: keyspace?.id,
    resolveLocks: (upTo, range, signal) => txn.resolveLocksBefore(upTo, range, { signal }),
    timestamp: (callOptions) => txn.timestamp(callOptions),
  })
  const close = async () => {
    calls.close()
    changes.close()
    await txn.close()
    transport.close()
  }
  return {
    raw: new RawClient({ requests: regionsFor('raw'), calls, telemetry, sharesMessages }, options.raw),
    async txn(work, options, ...surplus) {
      checkArgument('work', work, validWork)
      checkArgument('options', options, validRunOptions)
      checkNoSurplus(2, surplus)
      return await txn.run(work, { ...options })
    },
    async begin(options, ...surplus) {
      checkArgument('options', options, validRunOptions)
      checkNoSurplus(1, surplus)
      return await txn.begin(options)
    },
    async snapshot(options, ...surplus) {
      checkArgument('options', options, validSnapshotOptions)
      checkNoSurplus(1, surplus)
      return await txn.snapshot(options)
    },
    async versions(key, options, ...surplus) {
      checkArgument('options', options, validCallOptions)
      checkNoSurplus(2, surplus)
      return await txn.versions(key, options)
    },
    changes(options, ...surplus) {
      checkNoSurplus(1, surplus)
      return changes.changes(options)
    },
    async timestamp(options, ...surplus) {
      checkArgument('options', options, validCallOptions)
      checkNoSurplus(1, surplus)
      return await txn.timestamp(options)
    },
    async resolveLocksBefore(safePoint, range, options, ...surplus) {
      checkArgument('safePoint', safePoint, is.uint64)
      checkArgument('options', options, validLockSweepOptions)
      checkNoSurplus(3, surplus)
      return await txn.resolveLocksBefore(safePoint, range, { ...options })
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

function contextOf({ requestSource = '', keyspace }: ClientOptions): ContextDefaults {
  if (keyspace === undefined) return { requestSource }
  return {
    requestSource,
    apiVersion: APIVersion.V2,
    keyspaceName: keyspace.name,
    keyspace: { case: 'keyspaceId', value: keyspace.id },
  }
}
