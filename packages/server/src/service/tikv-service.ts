import {
  type Clock,
  type ClusterId,
  isPromise,
  type MethodBinding,
  type MethodDefinition,
  streaming,
  type Telemetry,
  unary,
} from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import type { Context } from '@stratakv/proto/kvrpcpb'
import { BatchCommandsEmptyResponse } from '@stratakv/proto/tikvpb'
import type { Storage } from '@stratakv/storage'
import type { RawInterceptor } from '../api-migration/raw-interceptor.ts'
import type { Config } from '../config/keys.ts'
import type { Logger } from '../log/logger.ts'
import type { SlowCommandLog } from '../slow/slow-command-log.ts'
import { createBatchCommandsHandler } from './batch-commands.ts'
import type { BatchedCommands, Command } from './commands.ts'
import { GrpcMetrics } from './grpc-metrics.ts'
import { createRawCommands } from './raw-commands.ts'
import { type ReadIndex, readIndexCommand } from './read-index.ts'
import { checkClusterId } from './request-context.ts'
import type { RpcFaultInjector } from './rpc-fault-injector.ts'
import { type SplitRegion, splitRegionCommand } from './split-region.ts'
import { createTxnCommands } from './txn-commands.ts'
import { unsupportedCommands } from './unsupported-commands.ts'

/** The components of a node that the RPC handlers use. */
export interface TikvServiceNode {
  readonly clusterId: ClusterId
  readonly storage: Storage
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly logger: Logger
  readonly config: Config
  /** Splits a region that this store leads. */
  readonly splitRegion: SplitRegion
  readonly readIndex: ReadIndex
  /** Intercepts raw commands if the cluster can migrate to API V2. */
  readonly apiMigration?: RawInterceptor | undefined
  /** The slow log. If omitted, slow commands are not recorded. */
  readonly slowCommands?: SlowCommandLog | undefined
}

export interface TikvServiceDeps {
  readonly node: TikvServiceNode
  /**
   * `message` (the default) is for network requests. `call` is for in-process calls, which are excluded from the gRPC
   * metrics.
   */
  readonly transport?: 'message' | 'call'
  /** If `undefined`, no faults are injected. */
  readonly rpcFaultInjector: RpcFaultInjector | undefined
  readonly onUnexpectedError: (path: string, error: unknown) => void
}

/** Creates the tikvpb.Tikv methods that docs/compat.md lists as supported. Any other method returns UNIMPLEMENTED. */
export function tikvService(deps: TikvServiceDeps): readonly MethodBinding[] {
  const { clock, telemetry, logger, storage, clusterId, config, splitRegion, readIndex, apiMigration } = deps.node
  const metrics = new GrpcMetrics({ clock, telemetry, slowCommands: deps.node.slowCommands })
  const withChecks = <Req extends { context: Context | undefined }, Res>(
    method: MethodDefinition<Req, Res>,
    command: Command<Req, Res>,
  ): Command<Req, Res> => {
    const isRaw = method.path.startsWith('/tikvpb.Tikv/Raw')
    const checked: Command<Req, Res> = (request, call) => {
      checkClusterId(request.context, clusterId)
      if (isRaw) apiMigration?.recordCall(request.context, call.peer)
      return command(request, call)
    }
    return deps.rpcFaultInjector === undefined ? checked : deps.rpcFaultInjector.wrapCommand(method, checked)
  }
  const withMetrics = <Req, Res>(name: string, command: Command<Req, Res>): Command<Req, Res> => {
    return (request, call) => {
      const startedAt = clock.now()
      const onSuccess = (response: Res): Res => {
        metrics.observe(name, startedAt, request)
        return response
      }
      const onFailure = (error: unknown): never => {
        metrics.recordFailure(name)
        throw error
      }
      try {
        const result = command(request, call)
        return isPromise(result) ? result.then(onSuccess, onFailure) : onSuccess(result)
      } catch (error) {
        return onFailure(error)
      }
    }
  }
  const bind = <Req extends { context: Context | undefined }, Res>(
    method: MethodDefinition<Req, Res>,
    name: string,
    command: Command<Req, Res>,
  ): MethodBinding => {
    const handler = withChecks(method, command)
    return unary(method, deps.transport === 'call' ? handler : withMetrics(name, handler))
  }

  const onInternalError = (error: unknown) => logger.error('request failed: internal error', { error: String(error) })
  const raw = createRawCommands(apiMigration?.requests ?? storage.raw, onInternalError)
  const txn = createTxnCommands(storage, onInternalError)
  const batched: BatchedCommands = {
    ...unsupportedCommands,
    get: { run: withChecks(tikvMethods.kvGet, txn.kvGet) },
    scan: { run: withChecks(tikvMethods.kvScan, txn.kvScan) },
    prewrite: { run: withChecks(tikvMethods.kvPrewrite, txn.kvPrewrite) },
    commit: { run: withChecks(tikvMethods.kvCommit, txn.kvCommit) },
    cleanup: { run: withChecks(tikvMethods.kvCleanup, txn.kvCleanup) },
    batchGet: { run: withChecks(tikvMethods.kvBatchGet, txn.kvBatchGet) },
    batchRollback: { run: withChecks(tikvMethods.kvBatchRollback, txn.kvBatchRollback) },
    scanLock: { run: withChecks(tikvMethods.kvScanLock, txn.kvScanLock) },
    resolveLock: { run: withChecks(tikvMethods.kvResolveLock, txn.kvResolveLock) },
    deleteRange: { run: withChecks(tikvMethods.kvDeleteRange, txn.kvDeleteRange) },
    pessimisticLock: { run: withChecks(tikvMethods.kvPessimisticLock, txn.kvPessimisticLock) },
    pessimisticRollback: { run: withChecks(tikvMethods.kvPessimisticRollback, txn.kvPessimisticRollback) },
    checkTxnStatus: { run: withChecks(tikvMethods.kvCheckTxnStatus, txn.kvCheckTxnStatus) },
    checkSecondaryLocks: { run: withChecks(tikvMethods.kvCheckSecondaryLocks, txn.kvCheckSecondaryLocks) },
    txnHeartBeat: { run: withChecks(tikvMethods.kvTxnHeartBeat, txn.kvTxnHeartBeat) },
    rawGet: { run: withChecks(tikvMethods.rawGet, raw.rawGet) },
    rawBatchGet: { run: withChecks(tikvMethods.rawBatchGet, raw.rawBatchGet) },
    rawPut: { run: withChecks(tikvMethods.rawPut, raw.rawPut) },
    rawBatchPut: { run: withChecks(tikvMethods.rawBatchPut, raw.rawBatchPut) },
    rawDelete: { run: withChecks(tikvMethods.rawDelete, raw.rawDelete) },
    rawBatchDelete: { run: withChecks(tikvMethods.rawBatchDelete, raw.rawBatchDelete) },
    rawScan: { run: withChecks(tikvMethods.rawScan, raw.rawScan) },
    rawBatchScan: { run: withChecks(tikvMethods.rawBatchScan, raw.rawBatchScan) },
    rawDeleteRange: { run: withChecks(tikvMethods.rawDeleteRange, raw.rawDeleteRange) },
    empty: { run: ({ testId }: { testId: number }) => BatchCommandsEmptyResponse.create({ testId }) },
  }
  const batchSizeHistogram = (name: string, help: string) => telemetry.histogram({ name, help, buckets: batchBuckets })
  return [
    bind(tikvMethods.kvGet, 'get', txn.kvGet),
    bind(tikvMethods.kvScan, 'scan', txn.kvScan),
    bind(tikvMethods.kvPrewrite, 'prewrite', txn.kvPrewrite),
    bind(tikvMethods.kvCommit, 'commit', txn.kvCommit),
    bind(tikvMethods.kvCleanup, 'cleanup', txn.kvCleanup),
    bind(tikvMethods.kvBatchGet, 'batchGet', txn.kvBatchGet),
    bind(tikvMethods.kvBatchRollback, 'batchRollback', txn.kvBatchRollback),
    bind(tikvMethods.kvScanLock, 'scanLock', txn.kvScanLock),
    bind(tikvMethods.kvResolveLock, 'resolveLock', txn.kvResolveLock),
    bind(tikvMethods.kvDeleteRange, 'deleteRange', txn.kvDeleteRange),
    bind(tikvMethods.kvPessimisticLock, 'pessimisticLock', txn.kvPessimisticLock),
    bind(tikvMethods.kvPessimisticRollback, 'pessimisticRollback', txn.kvPessimisticRollback),
    bind(tikvMethods.kvCheckTxnStatus, 'checkTxnStatus', txn.kvCheckTxnStatus),
    bind(tikvMethods.kvCheckSecondaryLocks, 'checkSecondaryLocks', txn.kvCheckSecondaryLocks),
    bind(tikvMethods.kvTxnHeartBeat, 'txnHeartBeat', txn.kvTxnHeartBeat),
    bind(tikvMethods.rawGet, 'rawGet', raw.rawGet),
    bind(tikvMethods.rawBatchGet, 'rawBatchGet', raw.rawBatchGet),
    bind(tikvMethods.rawPut, 'rawPut', raw.rawPut),
    bind(tikvMethods.rawBatchPut, 'rawBatchPut', raw.rawBatchPut),
    bind(tikvMethods.rawDelete, 'rawDelete', raw.rawDelete),
    bind(tikvMethods.rawBatchDelete, 'rawBatchDelete', raw.rawBatchDelete),
    bind(tikvMethods.rawScan, 'rawScan', raw.rawScan),
    bind(tikvMethods.rawBatchScan, 'rawBatchScan', raw.rawBatchScan),
    bind(tikvMethods.rawDeleteRange, 'rawDeleteRange', raw.rawDeleteRange),
    bind(tikvMethods.rawCompareAndSwap, 'rawCompareAndSwap', raw.rawCompareAndSwap),
    bind(tikvMethods.rawGetKeyTTL, 'rawGetKeyTTL', raw.rawGetKeyTTL),
    bind(tikvMethods.rawChecksum, 'rawChecksum', raw.rawChecksum),
    bind(tikvMethods.unsafeDestroyRange, 'unsafeDestroyRange', txn.unsafeDestroyRange),
    bind(tikvMethods.splitRegion, 'splitRegion', splitRegionCommand(splitRegion, storage.apiVersion, onInternalError)),
    bind(tikvMethods.readIndex, 'readIndex', readIndexCommand(readIndex, onInternalError)),
    bind(tikvMethods.mvccGetByKey, 'mvccGetByKey', txn.mvccGetByKey),
    bind(tikvMethods.mvccGetByStartTs, 'mvccGetByStartTs', txn.mvccGetByStartTs),
    streaming(
      tikvMethods.batchCommands,
      createBatchCommandsHandler(
        {
          commands: batched,
          metrics,
          clock,
          requestBatchSize: batchSizeHistogram(
            'tikv_server_grpc_req_batch_size',
            'Commands in one BatchCommands request message.',
          ),
          responseBatchSize: batchSizeHistogram(
            'tikv_server_grpc_resp_batch_size',
            'Responses in one BatchCommands response message.',
          ),
          onUnexpectedError: deps.onUnexpectedError,
        },
        { maxInFlight: config['server.batch-in-flight-max'] },
      ),
    ),
  ]
}

const batchBuckets = Array.from({ length: 10 }, (_, power) => 2 ** power)
