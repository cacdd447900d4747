import { parseRejection } from '@stratakv/cluster-records'
import { emptyBytes, type MethodDefinition, RegionError, RpcStatusError, rpcStatus } from '@stratakv/core'
import { withCatch } from '@stratakv/core/internal'
import { tikvMethods } from '@stratakv/proto'
import * as errorpb from '@stratakv/proto/errorpb'
import { KeyError, KvPair } from '@stratakv/proto/kvrpcpb'
import type { AnyCommand, CommandRequest } from './commands.ts'
import { regionErrorText, regionErrorToMessage } from './region-error-message.ts'

/** The commands whose error field cannot carry a rejection: see {@link withRejections}. */
const pathsWithoutErrorField: ReadonlySet<string> = new Set(
  [tikvMethods.kvCommit, tikvMethods.kvCheckSecondaryLocks, tikvMethods.rawChecksum].map(({ path }) => path),
)

/**
 * Turns the region errors and rejections that interceptors throw into responses.
 *
 * A rejection goes into the command's error field, which clients report at once. That is impossible in three cases:
 * - The raw scans and batch gets have no such field, and client-go takes the error of a pair for data.
 * - client-go ignores the field in RawChecksum and KvCheckSecondaryLocks.
 * - An earlier attempt may have succeeded, but a client would conclude that the write has failed. Not every client marks
 *   its retries, so every commit counts as one.
 *
 * A unary call then fails with PERMISSION_DENIED. In BatchCommands a status would fail all commands in flight, so the
 * response has a region error, which also says only that this attempt was not executed. UnsafeDestroyRange never
 * gets one, because client-go ignores it there.
 */
export function withRejections(
  method: MethodDefinition<CommandRequest, object>,
  command: AnyCommand,
  transport: 'unary' | 'batch',
): AnyCommand {
  const toResponse = (error: unknown, request: CommandRequest): object => {
    const empty = method.response.decode(emptyBytes)
    if (error instanceof RegionError) {
      const regionError = regionErrorToMessage(error)
      const isDestroyRange = method.path === tikvMethods.unsafeDestroyRange.path
      return isDestroyRange ? { ...empty, error: regionErrorText(regionError) } : { ...empty, regionError }
    }
    if (!isRejection(error)) throw error
    const { message } = error
    const hasErrorField = !request.context?.isRetryRequest && !pathsWithoutErrorField.has(method.path)
    const response = hasErrorField ? withErrorField(empty, message) : undefined
    if (response === undefined && transport === 'unary') throw error
    return response ?? { ...empty, regionError: errorpb.Error.create({ message }) }
  }
  return (request, call) =>
    withCatch(
      () => command(request, call),
      (error) => toResponse(error, request),
    )
}

function isRejection(error: unknown): error is RpcStatusError {
  return (
    error instanceof RpcStatusError &&
    error.status === rpcStatus.permissionDenied &&
    parseRejection(error.message) !== undefined
  )
}

function withErrorField(empty: object, message: string): object | undefined {
  const error = KeyError.create({ abort: message })
  if ('otherError' in empty) return { ...empty, otherError: message }
  // The errors of SplitRegion are newer than TiKV 6.1, whose clients would see a success.
  if ('errors' in empty) return 'regions' in empty ? undefined : { ...empty, errors: [error] }
  if (!('error' in empty)) return undefined
  if (typeof empty.error === 'string') return { ...empty, error: message }
  // Older clients look for the error of a scan or a batch get only in its pairs.
  return { ...empty, error, ...('pairs' in empty && { pairs: [KvPair.create({ error })] }) }
}
