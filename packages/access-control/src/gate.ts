import assert from 'node:assert'
import { tenantFeedHeader } from '@stratakv/cluster-records'
import {
  type Clock,
  type Counter,
  chain,
  type HttpRoute,
  type MaybePromise,
  type MethodBinding,
  type RpcCall,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  StrataError,
  sleep,
  textResponse,
  type UnaryHandler,
} from '@stratakv/core'
import { commandNames, healthMethods, tikvMethods } from '@stratakv/proto'
import { type HealthCheckRequest, HealthCheckResponse_ServingStatus as ServingStatus } from '@stratakv/proto/health'
import type { CommandHandler, CommandRequest } from '@stratakv/server'
import type { AuditLog } from './audit-log.ts'
import { Caller } from './caller.ts'
import { guardStream, type StreamGuard } from './guarded-stream.ts'
import type { PolicyCache } from './policy.ts'
import type { RegionOwners } from './region-owners.ts'
import { findMethodRule } from './rules/method-rules.ts'
import { findRouteRule } from './rules/route-rules.ts'
import { judge, type Rule, roleDenial, type Verdict } from './rules/rule.ts'

/**
 * An administrator's gRPC health check of this service succeeds once the node has read the latest policy. A node without
 * access control responds with NOT_FOUND. With `/IDENTITY` appended, the status is SERVING only if the node's
 * configuration makes that identity a member.
 */
export const probeService = 'stratakv.AccessControl'

export interface GateDeps {
  readonly clock: Clock
  readonly policy: PolicyCache
  readonly audit: AuditLog
  readonly regions: RegionOwners
  readonly denials: Counter
  /** The rules that other modules have added, by gRPC path, by `METHOD PATH` or by `command NAME`. */
  readonly addedRules: ReadonlyMap<string, Rule>
}

type Sender = Pick<RpcCall, 'identity' | 'peer'>
type Stream = RpcStream<unknown, unknown>

interface OpenStream {
  readonly stream: Stream
  caller: Caller
  /** True if the stream has done something that only the mode `audit` allows. */
  isTolerated: boolean
}

/** The holder of the cluster token. */
const tokenHolder = new Caller([{ role: 'admin' }], true)
const commandPaths = new Set(commandNames.map((name) => tikvMethods[name].path))
const notReady = 'this node has not read the grants from PD yet'

/** Applies the rules to everything that arrives at a port. */
export class Gate {
  readonly #deps: GateDeps
  readonly #streams = new Set<OpenStream>()

  constructor(deps: GateDeps) {
    this.#deps = deps
  }

  guardMethod(binding: MethodBinding): MethodBinding {
    const { path } = binding.method
    if (binding.style === 'stream')
      return { ...binding, handle: (stream: Stream) => binding.handle(this.#open(path, stream)) }
    if (commandPaths.has(path)) return binding
    const handle = path === healthMethods.check.path ? this.#withProbe(binding.handle) : binding.handle
    return { ...binding, handle: (request, call) => this.#call(path, request, call, handle, failCall) }
  }

  /** Guards a command, be it a unary call or part of BatchCommands. */
  guardCommand<Req extends CommandRequest, Res>(
    next: CommandHandler<Req, Res>,
    path: string,
  ): CommandHandler<Req, Res> {
    return (request, call) => {
      const custom = 'coprName' in request && `command ${request.coprName}`
      const operation = custom && this.#deps.addedRules.has(custom) ? custom : path
      return this.#call(operation, request, call, next, call.reject)
    }
  }

  guardRoute(route: HttpRoute): HttpRoute {
    const { policy, audit, addedRules } = this.#deps
    return {
      ...route,
      handle: async (request) => {
        const { method, path, caller: sender } = request
        // PD's whole API is one route.
        const rule =
          addedRules.get(`${route.method} ${route.path}`) ??
          findRouteRule(method, route.path === '/pd/*' ? path : route.path)
        if (rule?.roles === 'anyone' || sender === undefined) return route.handle(request)

        const caller = policy.caller(sender.identity)
        let denial = caller === undefined ? notReady : roleDenial(rule, caller)
        const hasToken = denial !== undefined && (await sender.hasToken().catch(unlessUnexpected))
        if (hasToken) denial = roleDenial(rule, tokenHolder)
        if (denial === notReady) return textResponse(503, `${notReady}\n`)

        // A path can contain a key.
        const operation = `${method} ${path.replace(/(\/key)\/.*/, '$1')}`
        if (denial !== undefined && this.#deny(sender, operation, denial))
          return textResponse(403, `${denialMessage(sender, operation, denial)}\n`)
        if (method !== 'GET' && method !== 'HEAD')
          audit.operation(sender, operation, hasToken ? 'with the cluster token' : '')
        return route.handle(request)
      },
    }
  }

  /** Ends the streams whose callers have lost a grant. A client that still has access opens a new stream. */
  onPolicyChange(): void {
    const { policy } = this.#deps
    for (const open of this.#streams) {
      const caller = policy.caller(open.stream.identity)
      assert(caller !== undefined, 'every identity must have a caller once the policy is known')
      open.isTolerated ||= !caller.covers(open.caller)
      open.caller = caller
      // Requests may be in flight, so the status must not say that they were rejected.
      if (open.isTolerated && policy.isEnforced)
        open.stream.fail(new RpcStatusError(rpcStatus.unavailable, 'the grants of this identity have changed'))
    }
  }

  #rule(path: string): Rule | undefined {
    return this.#deps.addedRules.get(path) ?? findMethodRule(path)
  }

  /** @throws RpcStatusError UNAVAILABLE, because the caller may turn out to have access */
  #caller({ identity }: Sender): Caller {
    const caller = this.#deps.policy.caller(identity)
    if (caller === undefined) throw new RpcStatusError(rpcStatus.unavailable, notReady)
    return caller
  }

  /** Records a denial, and returns whether it is enforced. */
  #deny(sender: Sender, operation: string, reason: string): boolean {
    const { policy, audit, denials } = this.#deps
    audit.denial(sender, operation, reason, policy.isEnforced)
    denials.add(1, policy.isEnforced ? 'enforce' : 'audit')
    return policy.isEnforced
  }

  /** Decides on one request, and logs it if necessary. In the mode `audit`, every request passes unchanged. */
  #decide(
    path: string,
    rule: Rule | undefined,
    request: unknown,
    call: Sender,
    caller: Caller,
    open?: OpenStream,
  ): Verdict {
    const { policy, audit, regions } = this.#deps
    const verdict = judge(rule, request, caller, regions)
    if (verdict !== undefined && 'denial' in verdict) {
      if (this.#deny(call, path, verdict.denial)) return verdict
      if (open !== undefined) open.isTolerated = true
    }
    const detail = rule?.audit?.(request, caller)
    if (detail !== undefined) audit.operation(call, path, detail)
    return policy.isEnforced ? verdict : undefined
  }

  #mask(rule: Rule | undefined, response: unknown, caller: Caller): unknown {
    return caller.isConfined && rule?.mask !== undefined && this.#deps.policy.isEnforced
      ? rule.mask(response, caller)
      : response
  }

  #call<Req, Res, Call extends RpcCall>(
    operation: string,
    request: Req,
    call: Call,
    handle: (request: Req, call: Call) => MaybePromise<Res>,
    reject: (message: string) => never,
  ): MaybePromise<Res> {
    const rule = this.#rule(operation)
    if (rule?.roles === 'anyone') return handle(request, call)
    const caller = this.#caller(call)
    const verdict = this.#decide(operation, rule, request, call, caller) as Verdict<Req, Res>
    if (verdict !== undefined && 'response' in verdict) {
      const { response, delayMs } = verdict
      return delayMs === undefined ? response : sleep(this.#deps.clock, delayMs).then(() => response)
    }
    if (verdict !== undefined && 'denial' in verdict) return reject(denialMessage(call, operation, verdict.denial))
    const response = handle(verdict === undefined ? request : verdict.request, call)
    return caller.isConfined ? chain(response, (value) => this.#mask(rule, value, caller) as Res) : response
  }

  /** Returns the stream for the handler. @throws RpcStatusError */
  #open(path: string, stream: Stream): Stream {
    const rule = this.#rule(path)
    if (rule?.roles === 'anyone') return stream
    const caller = this.#caller(stream)
    const denial = roleDenial(rule, caller)
    if (denial !== undefined && this.#deny(stream, path, denial))
      throw new RpcStatusError(rpcStatus.permissionDenied, denialMessage(stream, path, denial))
    const open: OpenStream = { stream, caller, isTolerated: denial !== undefined }
    this.#streams.add(open)
    stream.signal.addEventListener('abort', () => this.#streams.delete(open))
    // The commands of a batch pass `guardCommand`.
    if (caller.has('member') || path === tikvMethods.batchCommands.path) return stream
    return guardStream(stream, this.#messageGuard(path, rule, open))
  }

  #messageGuard(path: string, rule: Rule | undefined, open: OpenStream): StreamGuard {
    return {
      receive: (message, respond) => {
        const verdict = this.#decide(path, rule, message, open.stream, open.caller, open)
        if (verdict === undefined) return message
        if ('request' in verdict) return verdict.request
        if ('denial' in verdict)
          throw new RpcStatusError(rpcStatus.permissionDenied, denialMessage(open.stream, path, verdict.denial))
        return respond(verdict.response)
      },
      metadata: (name) =>
        name === tenantFeedHeader && open.caller.isConfined && this.#deps.policy.isEnforced
          ? 'true'
          : open.stream.metadata(name),
      send: (message) => this.#mask(rule, message, open.caller),
    }
  }

  #withProbe(checkHealth: UnaryHandler<unknown, unknown>): UnaryHandler<unknown, unknown> {
    const { policy } = this.#deps
    return async (request, call) => {
      const { service } = request as HealthCheckRequest
      if (service.startsWith(`${probeService}/`)) {
        const isMember = policy.isConfiguredMember(service.slice(probeService.length + 1))
        return { status: isMember && this.#caller(call).isTrusted ? ServingStatus.SERVING : ServingStatus.NOT_SERVING }
      }
      if (service !== probeService) return checkHealth(request, call)
      // Others must not make the node send requests to PD.
      if (this.#caller(call).isTrusted || !policy.isEnforced) {
        await policy.refresh().catch((cause) => {
          throw new RpcStatusError(rpcStatus.unavailable, `cannot read the grants from PD: ${cause}`, { cause })
        })
      }
      return { status: ServingStatus.SERVING }
    }
  }
}

function failCall(message: string): never {
  throw new RpcStatusError(rpcStatus.permissionDenied, message)
}

/** The token cannot be verified while PD is unreachable. */
function unlessUnexpected(error: unknown): false {
  if (error instanceof StrataError) return false
  throw error
}

function denialMessage({ identity }: Sender, operation: string, reason: string): string {
  const who = identity === undefined ? 'a client without a common name' : JSON.stringify(identity)
  return `permission denied: ${who} may not call ${operation.replace(/^\/[\w.]+\//, '')}: ${reason}`
}
