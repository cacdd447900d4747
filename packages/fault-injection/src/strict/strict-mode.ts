import { type MethodBinding, RpcStatusError, rpcStatus, streaming, textResponse } from '@stratakv/core'
import { changeDataMethods } from '@stratakv/proto'
import { defineModule, type Module, type Store } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { commandRules } from './command-rules.ts'
import { type Feed, withFeedRules } from './feed-rules.ts'
import { type ReportRule, strictRules } from './rules.ts'

/** The API of the module {@link strictMode}. */
export interface StrictMode {
  /** Returns the names of the rules that requests to this node have met so far, such as `range-mode`, in sorted order. */
  triggeredRules(): string[]
}

/** The calls that nodes make to each other stay available. */
const unknownMethods = new Set([
  '/stratakv.Stores/AdvanceGeneration',
  '/stratakv.Stores/CollectGarbage',
  '/stratakv.Stores/ReclaimSpace',
  '/pdpb.PD/AdvanceGCSafePoint',
  '/pdpb.PD/AdvanceTxnSafePoint',
  '/pdpb.PD/DeleteGCBarrier',
  '/pdpb.PD/GetAllKeyspacesGCStates',
  '/pdpb.PD/GetGCState',
  '/pdpb.PD/SetGCBarrier',
  '/keyspacepb.Keyspace/LoadKeyspaceByID',
])

const unknownPaths = new Set([
  '/pd/api/v1/admin/unsafe/remove-failed-stores/dry-run',
  '/pd/api/v1/cluster/clock',
  '/pd/api/v1/cluster/problems',
  '/pd/api/v1/gc/external',
  '/pd/api/v2/keyspaces/id',
])

/**
 * The module `strict` makes a node follow the rules of TiKV and PD 6.5 to 8.5, and hides StrataKV's extensions. It is for
 * testing a program that will run on TiKV. The first request of each kind that meets a rule is logged. As in TiKV, no old
 * version is collected until a client advances the safe point.
 *
 * List it last in `modules`, on every store and PD of the cluster. The rules come from TiKV's source code, and were not
 * compared with a running TiKV.
 *
 * @example
 * ```ts
 * import { strictMode } from '@stratakv/fault-injection'
 * import { defaultModules, StorageNode } from '@stratakv/server'
 *
 * await using node = await StorageNode.open({
 *   config: { 'storage.engine': 'memory' },
 *   modules: [...defaultModules(), strictMode()],
 * })
 * await node.txn((txn) => txn.put('city', 'Ulm'))
 * ```
 */
export function strictMode(): Module<StrictMode> {
  return defineModule({
    name: 'strict',
    setup(node) {
      const requestsByRule = new Map<string, Set<string>>()
      const report: ReportRule = (rule, request) => {
        const { text, source } = strictRules[rule]
        const requests = requestsByRule.get(rule) ?? new Set()
        if (!requests.has(request)) node.logger.warn(`on TiKV: ${text}`, { rule, request, source })
        requestsByRule.set(rule, requests.add(request))
        return `on TiKV: ${text} (${source})`
      }

      let store: Store
      node.beforeStart((opened) => {
        store = opened
      })
      const apiVersion = () => store.apiVersion

      node.disableExtensions()
      node.intercept({
        ...commandRules({
          report,
          apiVersion,
          unixMs: () => internalsOf(store).clock.unixMs(),
          fetchTimestamp: () => internalsOf(store).placementDriver.timestamps(1),
          regionById: (id) => internalsOf(store).raftStore.view(id)?.region,
        }),
        portMethod: (next) => (unknownMethods.has(next.method.path) ? unimplemented(next, report) : next),
        storeMethod(next) {
          const isMultiplexed = next.method.path === changeDataMethods.eventFeedV2.path
          if (next.style !== 'stream' || !(isMultiplexed || next.method.path === changeDataMethods.eventFeed.path))
            return next
          const wrap = (feed: Feed) =>
            withFeedRules(feed, { report, isMultiplexed, hasKeyspaces: apiVersion().hasKeyspaces })
          return streaming(next.method, (feed) => next.handle(wrap(feed as Feed)))
        },
        pdHttp: (next) => (request) =>
          unknownPaths.has(request.path) ? textResponse(404, report('unknown-call', request.path)) : next(request),
      })
      return { triggeredRules: () => [...requestsByRule.keys()].sort() }
    },
  })
}

function unimplemented(binding: MethodBinding, report: ReportRule): MethodBinding {
  const handle = () => {
    throw new RpcStatusError(rpcStatus.unimplemented, report('unknown-call', binding.method.path))
  }
  return { ...binding, handle }
}
