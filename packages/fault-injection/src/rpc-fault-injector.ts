import {
  type Clock,
  chain,
  isPromise,
  type MaybePromise,
  type MethodBinding,
  type MethodDefinition,
  RpcStatusError,
  rpcStatus,
  streaming,
  type Timer,
  unary,
} from '@stratakv/core'
import { pdMethods, tikvMethods } from '@stratakv/proto'
import type { Context } from '@stratakv/proto/kvrpcpb'
import { burnCpu } from './cpu-burn.ts'
import { FaultInjectingStream } from './fault-injecting-stream.ts'
import type { CallFaultAction, FaultableMethod } from './fault-table.ts'
import type { FreezeGate } from './freeze-gate.ts'
import { createInjectedError, type FaultNodeInfo } from './injected-error.ts'
import type { NodeFaults } from './node-faults.ts'

/**
 * The methods that fault rules can target. BatchCommands is not among them, because rules apply to each command in it.
 */
export function faultableMethods(): readonly FaultableMethod[] {
  const commands = Object.values(tikvMethods).filter(({ kind }) => kind === 'unary')
  return [
    ...commands.map(({ path }) => ({ path: path.slice(1), isCommand: true })),
    ...Object.values(pdMethods).map(({ path }) => ({ path: path.slice(1), isCommand: false })),
  ]
}

export interface RpcFaultInjectorDeps {
  readonly faults: NodeFaults
  readonly clock: Clock
  readonly node: FaultNodeInfo
}

/** Applies a node's fault rules to its RPC methods, for both network and in-process calls. */
export class RpcFaultInjector {
  readonly #faults: NodeFaults
  readonly #clock: Clock
  readonly #node: FaultNodeInfo
  /**
   * Maps the timer of each pending delay to its resolver. The map is bounded because the transport limits the number of
   * concurrent calls.
   */
  readonly #delays = new Map<Timer, () => void>()

  constructor(deps: RpcFaultInjectorDeps) {
    this.#faults = deps.faults
    this.#clock = deps.clock
    this.#node = deps.node
  }

  /**
   * Wraps a command so that the rules for `method` apply to it. The wrapped command is used for both unary calls and
   * BatchCommands.
   */
  wrapCommand<Req, Res, Call>(
    method: MethodDefinition<Req, Res>,
    run: (request: Req, call: Call) => MaybePromise<Res>,
  ): typeof run {
    const path = method.path.slice(1)
    return (request, call) => {
      const context = contextOf(request)
      const action = this.#faults.pickCallFault(path, context?.regionId)
      if (action === undefined) return run(request, call)

      switch (action.fault) {
        case 'delay':
          return this.delay(action.delayMs).then(() => run(request, call))
        case 'burn':
          burnCpu(this.#clock, action.delayMs)
          return run(request, call)
        case 'drop':
          return neverRespond()
        case 'drop-response':
          return runIgnoringErrors(() => run(request, call)).then(neverRespond)
        case 'undetermined': {
          const executed = action.isExecuted ? runIgnoringErrors(() => run(request, call)) : Promise.resolve()
          return executed.then(() => {
            throw toRpcError(action)
          })
        }
        case 'unavailable':
          throw toRpcError(action)
        default:
          throw createInjectedError(action.fault, context, this.#node)
      }
    }
  }

  /** Wraps a method of the store so that it blocks while the store is frozen. */
  wrapStoreMethod(binding: MethodBinding): MethodBinding {
    const gate = this.#faults.gates.store
    return binding.style === 'unary'
      ? unary(binding.method, withFreezeGate(gate, binding.handle))
      : streaming(binding.method, (stream) => binding.handle(new FaultInjectingStream(stream, { gate })))
  }

  /** Wraps a method of PD so that the rules apply to it and it blocks while PD is frozen. */
  wrapPdMethod(binding: MethodBinding): MethodBinding {
    const gate = this.#faults.gates.pd
    const { method } = binding
    if (binding.style === 'unary') return unary(method, withFreezeGate(gate, this.wrapCommand(method, binding.handle)))
    const rules = {
      pickFault: () => this.#faults.pickCallFault(method.path.slice(1), undefined),
      delay: (delayMs: number) => this.delay(delayMs),
      burn: (burnMs: number) => burnCpu(this.#clock, burnMs),
      toRpcError,
    }
    return streaming(method, (stream) => binding.handle(new FaultInjectingStream(stream, { gate, rules })))
  }

  /** Resolves after `delayMs`, or when the node closes. */
  delay(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#clock.after(delayMs, () => {
        this.#delays.delete(timer)
        resolve()
      })
      this.#delays.set(timer, resolve)
    })
  }

  /** Ends all pending delays early. Shutdown waits for in-flight calls, so a delayed call would otherwise block it. */
  close(): void {
    for (const [timer, resolve] of this.#delays) {
      timer.cancel()
      resolve()
    }
    this.#delays.clear()
  }
}

/** Wraps a handler so that it waits for the gate twice: before it runs, and before its response is sent. */
export function withFreezeGate<Parameters extends unknown[], Res>(
  gate: FreezeGate,
  handle: (...parameters: Parameters) => MaybePromise<Res>,
): (...parameters: Parameters) => MaybePromise<Res> {
  const waitIfFrozen = (result: Res): MaybePromise<Res> =>
    gate.isFrozen ? gate.whenThawed().then(() => result) : result
  return (...parameters) => {
    const run = () => chain(handle(...parameters), waitIfFrozen)
    return gate.isFrozen ? gate.whenThawed().then(run) : run()
  }
}

function contextOf(request: unknown): Context | undefined {
  return (request as { readonly context?: Context }).context
}

function toRpcError(action: CallFaultAction): RpcStatusError {
  return action.fault === 'undetermined'
    ? new RpcStatusError(rpcStatus.unknown, `fault rule ${action.ruleId}: the outcome is undetermined`)
    : new RpcStatusError(rpcStatus.unavailable, `fault rule ${action.ruleId}: the server is unavailable`)
}

/** Never settles. The client waits until its own deadline, as when a response is lost. */
function neverRespond(): Promise<never> {
  return new Promise(() => {})
}

/** Resolves when `run` has ended, even if it failed. */
async function runIgnoringErrors(run: () => MaybePromise<unknown>): Promise<void> {
  try {
    const result = run()
    if (isPromise(result)) await result
  } catch {
    // The caller discards the command's response, so its error is discarded too.
  }
}
