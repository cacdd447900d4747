import type { TikvClient } from '@stratakv/client'
import { firstKeyFrom } from '@stratakv/client/internal'
import type { ResolvedTsManager } from '@stratakv/tikv-service/change-data'
import { duration, flag } from '../config/key-types.ts'
import { internalsOf } from '../contracts/internal-store.ts'
import { defineModule, type Module } from '../contracts/module.ts'
import { lazyImports } from '../parts/lazy-imports.ts'

const resolvedTsKeys = {
  'resolved-ts.enable': flag(
    true,
    'Lets replicas serve stale reads. When false, such reads are rejected, and the store does not start tracking locks or resolving abandoned locks until it receives its first CDC subscription.',
  ),
  'resolved-ts.advance-ts-interval': duration(
    '5s',
    '10ms',
    'Interval at which leaders advance the resolved timestamp and send it to their followers. A stale read is rejected if its timestamp is less than about one interval old. TiKV defaults to 20s.',
  ),
  'resolved-ts.stall-threshold': duration(
    '5m',
    '1s',
    'The health checks report the resolved timestamp as stalled if it lags this much more than `resolved-ts.advance-ts-interval`. Not a TiKV key.',
  ),
  'raftstore.report-min-resolved-ts-interval': duration(
    '0s',
    '0s',
    'Interval at which the store reports its minimum resolved timestamp to PD, for `/pd/api/v1/min-resolved-ts`. 0s = disabled.',
  ),
} as const

/** What the `resolved-ts` module shares with `cdc`. */
export interface ResolvedTs {
  /** `undefined` before the module's `beforeStart` hook has run. */
  readonly manager: ResolvedTsManager | undefined
}

/** The module `resolved-ts` tracks the resolved timestamp of each region. Without it, stale reads are rejected. */
export function resolvedTs(): Module {
  return defineModule({
    name: 'resolved-ts',
    config: resolvedTsKeys,
    setup(node) {
      const config = node.config.current
      const api: { manager: ResolvedTsManager | undefined } = { manager: undefined }
      node.intercept({
        safeTs: () => (regionId, appliedIndex) => api.manager?.safeTimestamps.getSafeTs(regionId, appliedIndex) ?? 0n,
        storeStats: (next) => () => {
          const lagMs = api.manager?.lagMs ?? 0
          const isStalled = lagMs > config['resolved-ts.advance-ts-interval'] + config['resolved-ts.stall-threshold']
          return { ...next(), ...(isStalled && { resolvedTsStalledMs: lagMs }) }
        },
        destroyRange: (next) => async (cf, start, end) => {
          await next(cf, start, end)
          if (cf === 'lock') api.manager?.timestamps.onLocksDestroyed(start, end)
        },
      })

      node.beforeStart(async (opened) => {
        const { ResolvedTsManager } = await lazyImports.changeData()
        const store = internalsOf(opened)
        const { clock, storage, placementDriver, storeId, rpc } = store
        // The client is created on first use, because most nodes never have an abandoned lock.
        let client: TikvClient | undefined
        node.defer(() => client?.close())

        const manager = new ResolvedTsManager({
          ...node,
          clock,
          storage,
          placementDriver,
          storeId,
          rpc,
          store: store.raftStore,
          kv: store.raftKv,
          isEnabled: config['resolved-ts.enable'],
          advanceIntervalMs: config['resolved-ts.advance-ts-interval'],
          reportIntervalMs: config['raftstore.report-min-resolved-ts-interval'],
          resolveLocks: async ({ startKey, endKey }, maxTs, signal) => {
            if (!store.hasExtensions) return { resolvedCount: 0 }
            client ??= store.createClient()
            const range = { start: firstKeyFrom(startKey), end: firstKeyFrom(endKey) }
            return client.resolveLocksBefore(maxTs, range, { signal })
          },
        })

        api.manager = manager
        node.defer(() => manager.close())
        const measure = () => [
          { owner: 'locks-resolved_ts', space: 'js', bytes: manager.timestamps.lockBytes } as const,
        ]
        node.defer(node.memory.track(measure))
        node.service(manager.methods)
      })

      node.onStart(() => api.manager!.start())
      return api
    },
  })
}
