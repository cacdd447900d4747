import { randomBelow } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { defineModule, type Module, type Store } from '@stratakv/server'
import { internalsOf, isLoopback } from '@stratakv/server/internal'
import { FaultsExposedError } from './errors.ts'
import type { FaultRule } from './fault-rule.ts'
import { faultRoutes } from './faults-http.ts'
import { type Faults, NodeFaults } from './node-faults.ts'
import { faultableMethods, RpcFaultInjector, withFreezeGate } from './rpc-fault-injector.ts'

/** Options of {@link faultInjection}. */
export interface FaultOptions {
  /** Seed for all random decisions, an integer in [0, 2^53). Default: a random seed, which is logged. */
  readonly seed?: number
  /**
   * Allows listening on non-loopback addresses, which lets other machines inject faults. Default: false, in which case
   * a node with such an address fails to open.
   */
  readonly exposed?: boolean
  /** Rules that apply once the store has started, or from module setup on a standalone PD. */
  readonly rules?: readonly (FaultRule | string)[]
}

const optionsCheck = is.options<FaultOptions>({ seed: is.integer(0), exposed: is.boolean, rules: is.array })

/** Exclusive upper bound of generated seeds. It is small so that seeds are easy to type. */
const maxGeneratedSeed = 1_000_000

/**
 * The module `faults` injects RPC and disk faults, for tests. Control it through `node.module(...)`, or through
 * `/faults` on the status port. List it first in `modules`, so that its faults apply before the interceptors of other
 * modules. There is deliberately no config key for it, so a config file cannot enable it by mistake.
 *
 * Opening the node throws FaultsExposedError if it would listen on a non-loopback address without `exposed`, and
 * FaultRuleError if one of `rules` is invalid.
 *
 * @example
 * ```ts
 * import { faultInjection } from '@stratakv/fault-injection'
 * import { defaultModules, StorageNode } from '@stratakv/server'
 *
 * const faults = faultInjection({ seed: 7 })
 * const node = await StorageNode.open({
 *   config: { 'storage.engine': 'memory' },
 *   modules: [faults, ...defaultModules()],
 * })
 * node.module(faults).add('RawPut: NotLeader times 2')
 * await node.raw.put('city', 'Ulm') // The client retries through both errors.
 * console.log(node.module(faults).list()[0]?.firedCount) // 2
 * await node.close()
 * ```
 */
export function faultInjection(options: FaultOptions = {}): Module<Faults> {
  checkArgument('options', options, optionsCheck)
  return defineModule({
    name: 'faults',
    setup(node) {
      const config = node.config.current
      for (const key of ['server.addr', 'embedded-pd.addr', 'server.status-addr'] as const) {
        if (!options.exposed && config[key] !== '' && !isLoopback(config[key]))
          throw new FaultsExposedError(key, config[key])
      }

      const seed = options.seed ?? randomBelow(node.random, maxGeneratedSeed)
      node.logger.info('fault injection is enabled', { faultSeed: seed })
      const faults = new NodeFaults(node, { seed, methods: faultableMethods() })
      let store: Store | undefined
      const injector = new RpcFaultInjector({
        faults,
        clock: node.clock,
        node: {
          get storeId() {
            return store!.storeId
          },
          raftEntryMaxBytes: config['raftstore.raft-entry-max-size'],
          regionById: (id) => store && internalsOf(store).raftStore.view(id)?.region,
        },
      })

      node.intercept({
        command: (next, method) => injector.wrapCommand(method, next),
        storeMethod: (next) => injector.wrapStoreMethod(next),
        pdMethod: (next) => injector.wrapPdMethod(next),
        pdHttp: (next) => withFreezeGate(faults.gates.pd, next),
        kv: (next, storeId) => faults.wrapKv(next, storeId),
      })
      if (!node.isEmbedded) node.route(...faultRoutes(faults))

      node.beforeStart((opened) => {
        store = opened
      })
      const addRules = () => faults.addAll(options.rules ?? [])
      if (node.hasStore) node.onStart(addRules)
      else addRules()

      // Calls that are blocked or delayed by a fault would hold up the shutdown.
      node.closing.addEventListener('abort', () => {
        faults.close()
        injector.close()
      })
      return faults
    },
  })
}
