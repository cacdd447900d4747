import { formatRejection, parseRejection } from '@stratakv/cluster-records'
import {
  ClosedError,
  isPromise,
  type Logger,
  RegionError,
  type RpcCall,
  type RpcStatusCode,
  RpcStatusError,
  rpcStatus,
} from '@stratakv/core'
import { checkArgument, is, isError } from '@stratakv/core/internal'
import { type CommandName, readCommandNames, tikvMethods } from '@stratakv/proto'
import type { AnyCommand } from '@stratakv/tikv-service'
import type { CommandCall } from '../contracts/commands.ts'

/** Clients take these for a definite failure, so they must not end a stream on which other commands are in flight. */
const definiteStatuses: ReadonlySet<RpcStatusCode> = new Set([
  rpcStatus.invalidArgument,
  rpcStatus.notFound,
  rpcStatus.alreadyExists,
  rpcStatus.permissionDenied,
  rpcStatus.resourceExhausted,
  rpcStatus.failedPrecondition,
  rpcStatus.outOfRange,
  rpcStatus.unimplemented,
  rpcStatus.unauthenticated,
])

/** A rejection says that nothing was written, so this keeps a request from being both executed and rejected. */
class InterceptedCall implements CommandCall {
  readonly #call: RpcCall
  readonly #module: string
  state: 'new' | 'read' | 'written' | 'rejected' = 'new'

  constructor(call: RpcCall, module: string) {
    this.#call = call
    this.#module = module
  }

  get peer(): string {
    return this.#call.peer
  }

  get identity(): string | undefined {
    return this.#call.identity
  }

  get signal(): AbortSignal {
    return this.#call.signal
  }

  metadata(name: string): string | undefined {
    return this.#call.metadata(name)
  }

  readonly reject = (reason: string): never => {
    checkArgument('reason', reason, is.string)
    if (this.state === 'written') throw new Error(`it rejected a request that it had already passed to next: ${reason}`)
    this.state = 'rejected'
    throw new RpcStatusError(rpcStatus.permissionDenied, formatRejection({ module: this.#module, reason }))
  }
}

/** Wraps `next` with a module's interceptor of one command, whose bugs are logged and fail the call with INTERNAL. */
export function guardCommand(
  { logger, module, name }: { readonly logger: Logger; readonly module: string; readonly name: CommandName },
  next: AnyCommand,
  wrap: (next: AnyCommand) => AnyCommand,
): AnyCommand {
  const subject = `module ${module}: its interceptor for ${tikvMethods[name].path}`
  const stateAfterNext = readCommandNames.some((each) => each === name) ? 'read' : 'written'

  let forwarded: unknown
  const trackedNext: AnyCommand = (request, call) => {
    if (!(call instanceof InterceptedCall)) throw new Error('it must pass the call that it received to next')
    if (call.state === 'rejected') throw new Error('it passed a request to next after rejecting it')
    if (call.state !== 'written') call.state = stateAfterNext
    const result = next(request, call)
    forwarded = result
    return result
  }
  const handle = wrap(trackedNext)
  if (handle === trackedNext) return next

  const fail = (cause: unknown, call: InterceptedCall): never => {
    const isDefinite = cause instanceof RpcStatusError && definiteStatuses.has(cause.status)
    if (isDefinite && call.state === 'new') call.reject(parseRejection(cause.message)?.reason ?? cause.message)
    if (cause instanceof RegionError || cause instanceof RpcStatusError || cause instanceof ClosedError) throw cause
    logger.error(`${subject} failed`, { error: (isError(cause) && cause.stack) || String(cause) })
    // The command may have been executed, so the status must not be one that clients take for a definite rejection.
    throw new RpcStatusError(rpcStatus.internal, `${subject} failed: ${String(cause)}`, { cause })
  }
  const check = (response: unknown, call: InterceptedCall) =>
    typeof response === 'object' && response !== null ? response : fail('it returned no response', call)

  return (request, rpcCall) => {
    const call = new InterceptedCall(rpcCall, module)
    try {
      const result = handle(request, call)
      // An interceptor that only forwards the result of `next` does not pay for another promise.
      if (result === forwarded && result !== undefined) return result
      if (!isPromise(result)) return check(result, call)
      return result.then(
        (response) => check(response, call),
        (error) => fail(error, call),
      )
    } catch (error) {
      return fail(error, call)
    } finally {
      forwarded = undefined
    }
  }
}
