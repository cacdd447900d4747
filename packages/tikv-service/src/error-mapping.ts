import {
  AssertionError,
  ClosedError,
  EngineCorruptionError,
  EnginePoisonedError,
  FileIoError,
  type MaybePromise,
  NoSpaceError,
  RegionError,
  RpcStatusError,
  rpcStatus,
  StrataError,
  WriteOutcomeUnknownError,
} from '@stratakv/core'
import { errorMessage, exceededLimit, withCatch } from '@stratakv/core/internal'
import { DefaultNotFoundError, MvccCorruptionError } from '@stratakv/mvcc'
import * as errorpb from '@stratakv/proto/errorpb'
import { regionErrorToMessage } from './region-error-message.ts'

/** Builds the error responses of one command. */
export interface ErrorResponses<Res> {
  /** The response for a region error. */
  region(error: errorpb.Error): Res
  /** The response for any other storage error. */
  command(error: unknown): Res
}

/**
 * Error responses for a message with a region error field and an error string. `empty` creates a message with neither
 * set.
 */
export function stringErrorResponses<Res extends { regionError: errorpb.Error | undefined; error: string }>(
  empty: () => Res,
): ErrorResponses<Res> {
  return {
    region: (regionError) => ({ ...empty(), regionError }),
    command: (error) => ({ ...empty(), error: errorMessage(error) }),
  }
}

/**
 * Runs a command and maps its errors to responses. The gRPC call itself fails only for errors that no response can
 * represent without misleading the client.
 */
export type RunCommand = <Res>(errorResponses: ErrorResponses<Res>, run: () => MaybePromise<Res>) => MaybePromise<Res>

/** Reports an internal error, such as data corruption, or an exceeded limit. The client is sent an error as well. */
export type ErrorReporter = (error: unknown) => void

export function createCommandRunner(reportError: ErrorReporter): RunCommand {
  return <Res>(errorResponses: ErrorResponses<Res>, run: () => MaybePromise<Res>) => {
    const onError = (error: unknown): Res => {
      if (exceededLimit(error) !== undefined) reportError(error)
      if (error instanceof RegionError) return errorResponses.region(regionErrorToMessage(error))
      // Clients retry later or on another store.
      if (error instanceof ClosedError)
        return errorResponses.region(errorpb.Error.create({ message: 'TiKV is Closing' }))
      if (error instanceof RpcStatusError) throw error
      if (error instanceof WriteOutcomeUnknownError) {
        if (error.cause !== undefined && isInternalError(error.cause)) reportError(error.cause)
        throw undeterminedStatus(error)
      }
      if (isInternalError(error)) reportError(error)
      // A disk error is unrelated to the key, so it fails the call instead of becoming a key error.
      if (error instanceof FileIoError) throw new RpcStatusError(rpcStatus.unknown, error.message, { cause: error })
      return errorResponses.command(error)
    }
    return withCatch(run, onError)
  }
}

/**
 * The gRPC status for a write with an undetermined outcome. The call must fail, because client-go takes a key error to
 * mean that the commit failed, and a region error to mean that the request was not processed (client-go
 * `txnkv/transaction/commit.go`).
 */
function undeterminedStatus(error: WriteOutcomeUnknownError): RpcStatusError {
  const status = error.reason === 'deadline' ? rpcStatus.deadlineExceeded : rpcStatus.unknown
  return new RpcStatusError(status, error.message, { cause: error })
}

const internalErrors = [
  AssertionError,
  DefaultNotFoundError,
  EngineCorruptionError,
  EnginePoisonedError,
  FileIoError,
  MvccCorruptionError,
  NoSpaceError,
] as const

/** True for errors caused by the disk, data corruption or a bug. No request, however malformed, can cause them. */
function isInternalError(error: unknown): boolean {
  return !(error instanceof StrataError) || internalErrors.some((errorClass) => error instanceof errorClass)
}
