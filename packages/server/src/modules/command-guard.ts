import { ClosedError, isPromise, type Logger, RegionError, RpcStatusError, rpcStatus } from '@stratakv/core'
import { isError } from '@stratakv/core/internal'

export type Handler = (request: unknown, call: unknown) => unknown

/** Wraps `next` with a module's `command` interceptor, whose bugs are logged and fail the call with INTERNAL. */
export function guardCommand(
  logger: Logger,
  subject: string,
  next: Handler,
  wrap: (next: Handler) => Handler,
): Handler {
  let forwarded: unknown
  const trackedNext: Handler = (request, call) => (forwarded = next(request, call))
  const handle = wrap(trackedNext)
  if (handle === trackedNext) return next
  const fail = (cause: unknown): never => {
    if (cause instanceof RegionError || cause instanceof RpcStatusError || cause instanceof ClosedError) throw cause
    logger.error(`${subject} failed`, { error: (isError(cause) && cause.stack) || String(cause) })
    // The command may have been executed, so the status must not be one that clients take for a definite rejection.
    throw new RpcStatusError(rpcStatus.internal, `${subject} failed: ${String(cause)}`, { cause })
  }
  const check = (response: unknown) =>
    typeof response === 'object' && response !== null ? response : fail('it returned no response')
  return (request, call) => {
    try {
      const result = handle(request, call)
      // An interceptor that only forwards the result of `next` does not pay for another promise.
      if (result === forwarded && result !== undefined) return result
      return isPromise(result) ? result.then(check, fail) : check(result)
    } catch (error) {
      return fail(error)
    } finally {
      forwarded = undefined
    }
  }
}
