import {
  type Clock,
  type ClusterId,
  emptyBytes,
  isPromise,
  type Logger,
  type MethodBinding,
  type MethodDefinition,
  type QueryKind,
  RegionError,
  type RegionId,
  streaming,
  type Telemetry,
  unary,
} from '@stratakv/core'
import { withCatch } from '@stratakv/core/internal'
import { tikvMethods } from '@stratakv/proto'
import type { Context } from '@stratakv/proto/kvrpcpb'
import { BatchCommandsEmptyResponse } from '@stratakv/proto/tikvpb'
import type { Storage } from '@stratakv/storage'
import { createBatchCommandsHandler } from './batch-commands.ts'
import type { BatchedCommand, Command } from './commands.ts'
import { GrpcMetrics } from './grpc-metrics.ts'
import {
  type OptionalCommands,
  optionalCommandNames,
  unsupportedResponse,
  withErrorResponses,
} from './optional-commands.ts'
import { createRawCommands } from './raw-commands.ts'
import { type ReadIndex, readIndexCommand } from './read-index.ts'
import { regionErrorToMessage } from './region-error-message.ts'
import { checkClusterId } from './request-context.ts'
import type { SlowCommandLog } from './slow-command-log.ts'
import { type SplitRegion, splitRegionCommand } from './split-region.ts'
import { createTxnCommands } from './txn-commands.ts'

/** The request of any TiKV command. */
export interface CommandRequest {
  readonly context: Context | undefined
}

/** Wraps the handler of one TiKV command. Returning `next` itself leaves the command untouched, at no cost. */
export type CommandInterceptor = <Req extends CommandRequest, Res>(
  next: Command<Req, Res>,
  method: MethodDefinition<Req, Res>,
) => Command<Req, Res>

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
  /** The commands that modules implement. */
  readonly optionalCommands?: OptionalCommands
  /**
   * Wraps the handlers of unary calls and of the commands of BatchCommands. If the resulting handler throws a
   * `RegionError`, the client receives it as the response's region error.
   */
  readonly intercept?: CommandInterceptor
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
  const { clock, telemetry, logger, storage, clusterId, splitRegion, readIndex } = deps
  const metrics = new GrpcMetrics(deps)
  const withChecks = <Req extends CommandRequest, Res>(
    method: MethodDefinition<Req, Res>,
    command: Command<Req, Res>,
    queryKind: QueryKind | undefined,
  ): Command<Req, Res> => {
    const intercepted = deps.intercept?.(command, method) ?? command
    const run = intercepted === command ? command : withRegionErrors(method, intercepted)
    return (request, call) => {
      checkClusterId(request.context, clusterId)
      if (queryKind !== undefined) deps.recordQuery?.(request.context?.regionId ?? 0, queryKind)
      return run(request, call)
    }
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

  const onInternalError = (error: unknown) => logger.error('request failed: internal error', { error: String(error) })
  const raw = createRawCommands(storage.raw, onInternalError)
  const txn = createTxnCommands(storage, onInternalError)
  const commands = {
    ...txn,
    ...raw,
    splitRegion: splitRegionCommand(splitRegion, storage.apiVersion, onInternalError),
    readIndex: readIndexCommand(readIndex, onInternalError),
  } satisfies { readonly [Name in keyof typeof tikvMethods]?: unknown }
  const batched: Record<string, BatchedCommand> = {
    empty: { run: ({ testId }: { testId: number }) => BatchCommandsEmptyResponse.create({ testId }) },
  }
  const implemented: [string, unknown][] = Object.entries(commands)
  for (const name of optionalCommandNames) {
    const handle = deps.optionalCommands?.[name]
    if (handle === undefined) batched[batchedName(name)] = { run: () => unsupportedResponse(name) }
    else implemented.push([name, withErrorResponses(name, handle, onInternalError)])
  }
  const unaryMethods = implemented.map(([methodName, command]) => {
    const method = tikvMethods[methodName as keyof typeof commands] as MethodDefinition<CommandRequest, unknown>
    const run = withChecks(
      method,
      command as Command<CommandRequest, unknown>,
      queryKinds[methodName as keyof typeof commands],
    )
    const name = batchedName(methodName)
    batched[name] = { run }
    return unary(method, options.isInProcess ? run : withMetrics(name, run))
  })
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

/** BatchCommands names the transactional commands without their prefix: `get` for `kvGet`, and `gc` for `kvGC`. */
function batchedName(methodName: string): string {
  return methodName.replace(/^kv([A-Z]+)/, (_, capitals: string) => capitals.toLowerCase())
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

function withRegionErrors<Req, Res>(method: MethodDefinition<Req, Res>, command: Command<Req, Res>): Command<Req, Res> {
  const onError = (error: unknown): Res => {
    if (!(error instanceof RegionError)) throw error
    // Decoding an empty buffer yields a response with no fields set.
    return { ...method.response.decode(emptyBytes), regionError: regionErrorToMessage(error) }
  }
  return (request, call) => withCatch(() => command(request, call), onError)
}
