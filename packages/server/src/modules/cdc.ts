import { firstKeyFrom } from '@stratakv/client/internal'
import { destroyedRangeReader } from '@stratakv/storage'
import type { CdcService } from '@stratakv/tikv-service/change-data'
import { duration, integer, size } from '../config/key-types.ts'
import { internalsOf } from '../contracts/internal-store.ts'
import { defineModule, type Module } from '../contracts/module.ts'
import { lazyImports } from '../parts/lazy-imports.ts'
import type { ResolvedTs } from './resolved-ts.ts'

const cdcKeys = {
  'cdc.min-ts-interval': duration(
    '1s',
    '1ms',
    'Interval between resolved timestamps sent to CDC subscribers while there are no writes. After a write, a resolved timestamp is sent within milliseconds, so ordered streams are not delayed. TiKV always waits for the full interval.',
  ),
  'cdc.incremental-scan-concurrency': integer(
    6,
    { min: 1, max: 1024 },
    'Maximum number of concurrent incremental scans for new subscriptions.',
  ),
  'cdc.incremental-scan-concurrency-limit': integer(
    10_000,
    { min: 1, max: 1_000_000 },
    'Maximum number of running and queued incremental scans. Further subscriptions are rejected until there is capacity. Newer TiKV versions also have this key.',
  ),
  'cdc.incremental-scan-speed-limit': size(
    '128MiB',
    { min: '1KiB' },
    'Combined rate limit of all incremental scans, in bytes per second.',
  ),
  'cdc.sink-memory-quota': size(
    '64MiB',
    { min: '1MiB' },
    'Memory quota for unsent CDC events. A single subscriber may use half of it. When the quota is exceeded, the affected region subscription is terminated and the subscriber resumes from its checkpoint. TiKV defaults to 512MiB; this default suits a small machine.',
  ),
} as const

/** The module `cdc` serves change data capture (`cdcpb.ChangeData`) and `node.changes()`. It requires `resolved-ts`. */
export function cdc(): Module<void> {
  return defineModule({
    name: 'cdc',
    requires: ['resolved-ts'],
    config: cdcKeys,
    setup(node) {
      const config = node.config.current
      let capture: CdcService['capture'] | undefined
      node.intercept({
        isWatched: (next) => (range) => capture?.isSubscribed(range) || next(range),
        destroyRange: (next) => async (cf, start, end) => {
          await next(cf, start, end)
          if (cf === 'write') capture?.onRangeDestroyed({ start: firstKeyFrom(start), end: firstKeyFrom(end) })
        },
      })

      node.beforeStart(async (opened) => {
        const { openCdcService } = await lazyImports.changeData()
        const store = internalsOf(opened)
        const manager = node.module<ResolvedTs>('resolved-ts')!.manager!
        const { clusterId, placementDriver, pdLog } = store
        const service = openCdcService(
          {
            ...node,
            clusterId,
            placementDriver: store.hasExtensions ? placementDriver : { gcSafePoint: async () => 0n },
            pdLog,
            store: store.raftStore,
            kv: store.raftKv,
            apiVersion: store.apiVersion,
            resolvedTimestamps: manager.timestamps,
            destroyedBefore: store.records ? destroyedRangeReader(store.records) : async () => 0n,
            trackRegions: () => manager.trackRegions(),
          },
          {
            idleIntervalMs: config['cdc.min-ts-interval'],
            sinkQuotaBytes: config['cdc.sink-memory-quota'],
            scanConcurrency: config['cdc.incremental-scan-concurrency'],
            maxScanCount: config['cdc.incremental-scan-concurrency-limit'],
            scanBytesPerSecond: config['cdc.incremental-scan-speed-limit'],
          },
        )

        capture = service.capture
        node.defer(() => service.close())
        node.defer(node.memory.track(() => service.memoryUsage()))
        node.service(service.methods)
      })
    },
  })
}
