import {
  type Clock,
  type ClusterId,
  isPromise,
  type Logger,
  type MethodBinding,
  type MethodDefinition,
  type QueryKind,
  type RegionId,
  streaming,
  type Telemetry,
  unary,
} from '@stratakv/core'
import { exceededLimit, limitReporter } from '@stratakv/core/internal'
import { type CommandName, tikvMethods } from '@stratakv/proto'
import { batchedName } from '@stratakv/proto/internal'
import { BatchCommandsEmptyResponse } from '@stratakv/proto/tikvpb'
import type { Storage } from '@stratakv/storage'
import { createBatchCommandsHandler } from './batch-commands.ts'
import type { AnyCommand, BatchedCommand, CommandRequest } from './commands.ts'
import { withoutOtherKeyspaces } from './current-regions.ts'
import { GrpcMetrics } from './grpc-metrics.ts'
import {
  type OptionalCommands,
  optionalCommandNames,
  unsupportedResponse,
  withErrorResponses,
} from './optional-commands.ts'
import { createRawCommands } from './raw-commands.ts'
import { readDeadlines } from './read-deadline.ts'
import { type ReadIndex, readIndexCommand } from './read-index.ts'
import { withRejections } from './rejections.ts'
import { checkClusterId } from './request-context.ts'
import type { RequestForwarder } from './request-forwarder.ts'
import type { DecideTxn } from './resolve-region-locks.ts'
import type { SlowCommandLog } from './slow-command-log.ts'
import { type SplitRegion, splitRegionCommand } from './split-region.ts'
import { createTxnCommands } from './txn-commands.ts'

/** The components of a store that the RPC handlers use. */
export interface TikvServiceDeps {
  readonly clusterId: ClusterId
  readonly storage: Storage
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly logger: Logger
  /** Splits a region that this store leads. */
  readonly splitRegion: SplitRegion
  readonly readIndex: ReadIndex
  /** Protects transactions from a mistaken KvResolveLock without keys. If omitted, that is trusted, as in TiKV. */
  readonly decideTxn?: DecideTxn | undefined
  /** The commands that modules implement. */
  readonly optionalCommands?: OptionalCommands
  /** Wraps the handler of a command. The result may throw a `RegionError` or a rejection: see {@link withRejections}. */
  readonly intercept?: (next: AnyCommand, name: CommandName) => AnyCommand
  /** Like `intercept`, but runs first, and also for the commands that are forwarded. */
  readonly interceptPort?: ((next: AnyCommand, name: CommandName) => AnyCommand) | undefined
  readonly forwarder?: RequestForwarder | undefined
  /** Called for each read or write request, for the statistics that PD and load-based splitting use. */
  readonly recordQuery?: (regionId: RegionId, kind: QueryKind) => void
  /** The slow log. If omitted, slow commands are not recorded. */
  readonly slowCommands?: SlowCommandLog
  /** Called for errors that indicate a bug. `path` names the failed RPC method or batched command. */
  readonly onUnexpectedError: (path: string, error: unknown) => void
}

/** Options of {@link tikvService}. */
export interface TikvServiceOptions {
  /** Maximum number of in-flight commands per BatchCommands stream. */
  readonly maxBatchInFlight: number
  /** True for calls from this process, whose unary commands are excluded from the gRPC metrics. Default: false. */
  readonly isInProcess?: boolean
}

/**
 * Creates the tikvpb.Tikv methods that docs/compat.md lists as supported. Any other method returns UNIMPLEMENTED. The
 * methods hold no resources, so there is nothing to close.
 */
export function tikvService(deps: TikvServiceDeps, options: TikvServiceOptions): readonly MethodBinding[] {
  const { clock, telemetry, logger, storage, clusterId, splitRegion, readIndex, decideTxn } = deps
  const metrics = new GrpcMetrics(deps)
  /** Returns the handlers of a command for unary calls and for BatchCommands. */
  const createHandlers = (name: CommandName, command: AnyCommand) => {
    const method = tikvMethods[name] as MethodDefinition<CommandRequest, object>
    const queryKind = queryKinds[name]
    const intercepted = deps.intercept?.(command, name) ?? command
    const { forwarder } = deps
    const route: AnyCommand = (request, call) => {
      checkClusterId(request.context, clusterId)
      const forwarded = forwarder?.forward(method, request, call)
      if (forwarded !== undefined) return forwarded
      if (queryKind !== undefined) deps.recordQuery?.(request.context?.regionId ?? 0, queryKind)
      return intercepted(request, call)
    }
    const run = deps.interceptPort?.(route, name) ?? route
    if (intercepted === command && run === route) return { method, unary: run, batch: run }
    return { method, unary: withRejections(method, run, 'unary'), batch: withRejections(method, run, 'batch') }
  }
  /** Adds what a unary call from the network needs. */
  const forRemoteCalls = (name: string, command: AnyCommand): AnyCommand => {
    return (request, call) => {
      const startedAt = clock.now()
      const onSuccess = (response: object): object => {
        metrics.observe(name, startedAt, request)
        return withoutOtherKeyspaces(request, response)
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

  const reportLimit = limitReporter(deps)
  const reportError = (error: unknown) =>
    exceededLimit(error) !== undefined
      ? reportLimit(error)
      : logger.error('request failed: internal error', { error: String(error) })
  const raw = createRawCommands(storage.raw, reportError)
  const txn = createTxnCommands(storage, reportError, decideTxn && { clock, decideTxn })
  const commands = {
    ...txn,
    ...raw,
    splitRegion: splitRegionCommand(splitRegion, storage.apiVersion, reportError),
    readIndex: readIndexCommand(readIndex, reportError),
  } satisfies Record<Exclude<CommandName, keyof OptionalCommands>, unknown>
  const batched: Record<string, BatchedCommand> = {
    empty: { run: ({ testId }: { testId: number }) => BatchCommandsEmptyResponse.create({ testId }) },
  }
  const unaryMethods: MethodBinding[] = []
  const withReadDeadline = readDeadlines(clock)
  const serve = (name: CommandName, command: unknown) => {
    const handlers = createHandlers(name, withReadDeadline(name, command as AnyCommand))
    batched[batchedName(name)] = { run: handlers.batch }
    return unary(
      handlers.method,
      options.isInProcess ? handlers.unary : forRemoteCalls(batchedName(name), handlers.unary),
    )
  }
  for (const [name, command] of Object.entries(commands)) unaryMethods.push(serve(name as CommandName, command))
  for (const name of optionalCommandNames) {
    const handle = deps.optionalCommands?.[name]
    if (handle === undefined) batched[batchedName(name)] = { run: () => unsupportedResponse(name) }
    else unaryMethods.push(serve(name, withErrorResponses(name, handle, reportError)))
  }
  const batchSizeHistogram = (name: string, help: string) => telemetry.histogram({ name, help, buckets: batchBuckets })
  return [
    ...unaryMethods,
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
        { maxInFlight: options.maxBatchInFlight },
      ),
    ),
  ]
}

const queryKinds: { readonly [Name in keyof typeof tikvMethods]?: QueryKind } = {
  kvGet: 'get',
  kvBatchGet: 'get',
  rawGet: 'get',
  rawBatchGet: 'get',
  rawGetKeyTTL: 'get',
  kvScan: 'scan',
  coprocessor: 'scan',
  rawScan: 'scan',
  rawBatchScan: 'scan',
  rawPut: 'put',
  rawBatchPut: 'put',
  rawCompareAndSwap: 'put',
  rawDelete: 'delete',
  rawBatchDelete: 'delete',
  kvDeleteRange: 'deleteRange',
  rawDeleteRange: 'deleteRange',
  kvPessimisticLock: 'acquirePessimisticLock',
  kvPrewrite: 'prewrite',
  kvCommit: 'commit',
  kvBatchRollback: 'rollback',
}

const batchBuckets = Array.from({ length: 10 }, (_, power) => 2 ** power)
