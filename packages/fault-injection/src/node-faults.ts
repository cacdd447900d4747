import type { Counter, Kv, Logger, StoreId, Telemetry } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { FaultInjectingKv } from './fault-injecting-kv.ts'
import type { FaultRule } from './fault-rule.ts'
import { type ActiveFault, type CallFaultAction, type FaultableMethod, FaultTable } from './fault-table.ts'
import { FreezeGate } from './freeze-gate.ts'

/** The component of a node to freeze: the store, PD, or both (`node`). */
export type FreezeTarget = 'store' | 'pd' | 'node'

/** Injects faults into a node, for tests. With the same seed, the same calls get the same faults. */
export interface Faults {
  readonly seed: number
  /**
   * Adds a rule, effective from the next call. The string form looks like `KvPrewrite: ServerIsBusy 10%`.
   * @throws FaultRuleError
   */
  add(rule: FaultRule | string): ActiveFault
  /** Adds all rules, or none if one of them is invalid. @throws FaultRuleError */
  addAll(rules: readonly (FaultRule | string)[]): readonly ActiveFault[]
  /** Removes a rule. Returns false when there is none with this id. */
  remove(id: number): boolean
  /** Removes all rules, thaws the node and restarts the random number sequence from `seed`. */
  clear(): void
  /** All rules, in evaluation order. */
  list(): readonly ActiveFault[]
  /**
   * Stops responding while keeping connections open, as if the process were suspended. Incoming calls are queued and
   * executed after `thaw`. The status port and HTTP/2 pings keep working.
   */
  freeze(target?: FreezeTarget): void
  thaw(target?: FreezeTarget): void
  readonly frozen: readonly ('store' | 'pd')[]
}

export interface NodeFaultsDeps {
  readonly telemetry: Telemetry
  readonly logger: Logger
}

export interface NodeFaultsOptions {
  readonly seed: number
  readonly methods: readonly FaultableMethod[]
}

/**
 * Implements a node's {@link Faults}, and provides the hooks that the node's RPC services and engine call to inject
 * faults.
 */
export class NodeFaults implements Faults {
  readonly seed: number
  readonly gates: Readonly<Record<'store' | 'pd', FreezeGate>> = { store: new FreezeGate(), pd: new FreezeGate() }
  readonly #table: FaultTable
  readonly #logger: Logger
  readonly #injectedCounter: Counter
  #kv: FaultInjectingKv | undefined
  #isClosed = false

  constructor(deps: NodeFaultsDeps, options: NodeFaultsOptions) {
    this.seed = options.seed
    this.#table = new FaultTable(options)
    this.#logger = deps.logger
    this.#injectedCounter = deps.telemetry.counter({
      name: 'stratakv_faults_injected_total',
      help: 'Injected faults, by fault and by method or disk operation.',
      labels: ['fault', 'method'],
    })
  }

  add(rule: FaultRule | string): ActiveFault {
    return this.#table.add(rule)
  }

  addAll(rules: readonly (FaultRule | string)[]): readonly ActiveFault[] {
    checkArgument('rules', rules, is.satisfying('an array', Array.isArray))
    return this.#table.addAll(rules)
  }

  remove(id: number): boolean {
    checkArgument('id', id, is.number(0))
    const isFound = this.#table.remove(id)
    if (!this.#table.hasDiskRules) this.#kv?.clearWriteError()
    return isFound
  }

  clear(): void {
    this.#table.clear()
    this.#kv?.clearWriteError()
    this.thaw()
  }

  list(): readonly ActiveFault[] {
    return this.#table.list()
  }

  freeze(target: FreezeTarget = 'node'): void {
    for (const name of componentsOf(target)) this.gates[name].freeze()
  }

  thaw(target: FreezeTarget = 'node'): void {
    for (const name of componentsOf(target)) this.gates[name].thaw()
  }

  get frozen(): readonly ('store' | 'pd')[] {
    return componentsOf('node').filter((name) => this.gates[name].isFrozen)
  }

  /** Wraps the Kv of the node, so that disk rules apply to it. Call it once. */
  wrapKv(kv: Kv, storeId: StoreId): Kv {
    this.#kv = new FaultInjectingKv(kv, storeId, (operation) => {
      const fault = this.#isClosed ? undefined : this.#table.pickDiskFault(operation)
      if (fault !== undefined) this.#record(fault, `disk ${operation}`)
      return fault
    })
    return this.#kv
  }

  /**
   * Returns the fault for a call, if any.
   * @param path such as `tikvpb.Tikv/KvGet`
   * @param region the call's region id, if any
   */
  pickCallFault(path: string, region: number | undefined): CallFaultAction | undefined {
    const action = this.#isClosed ? undefined : this.#table.pickCallFault(path, region)
    if (action !== undefined) this.#record(action.fault, path.slice(path.indexOf('/') + 1))
    return action
  }

  /** Stops injecting faults and thaws the node. Called when the node closes. */
  close(): void {
    this.#isClosed = true
    for (const name of componentsOf('node')) this.gates[name].close()
  }

  #record(fault: string, method: string): void {
    this.#injectedCounter.add(1, fault, method)
    this.#logger.debug('fault injected', { fault, method })
  }
}

function componentsOf(target: FreezeTarget): readonly ('store' | 'pd')[] {
  checkArgument('target', target, is.oneOf('store', 'pd', 'node'))
  return target === 'node' ? ['store', 'pd'] : [target]
}
