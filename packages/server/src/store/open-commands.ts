import { KeyDeleter } from '@stratakv/client/internal'
import { fetchSafePointServices } from '@stratakv/client/internal/pd-http'
import { rangeDeletionSource } from '@stratakv/cluster-records'
import { composeTimestamp, type MemoryLockTable } from '@stratakv/core'
import type { RaftStore } from '@stratakv/raftstore'
import { ClusterClock, RangeDeletionGuard, SafePointGuard, Storage } from '@stratakv/storage'
import { SlowCommandLog } from '@stratakv/tikv-service'
import type { DestroyRange, WatchLookup } from '../contracts/module.ts'
import type { Store } from '../contracts/store.ts'
import { createPdHttpClient, type NodeRuntime } from '../runtime/runtime.ts'
import { storageOptions } from './api-version.ts'
import { openAdmission, openLockWaits } from './contention-parts.ts'
import type { EmbeddedClient } from './embedded-client.ts'
import type { JoinedStore } from './join-store.ts'
import type { Replication } from './open-replication.ts'
import type { StoreDeps } from './store-deps.ts'

/** How long a store that is cut off from PD tries to transfer a leader, before the next attempt. */
const resignTimeoutMs = 2000

export type Commands = Awaited<ReturnType<typeof openCommands>>

/** Opens the layer that executes transactional and raw commands. */
export async function openCommands(
  runtime: NodeRuntime,
  deps: StoreDeps,
  joined: JoinedStore,
  raft: Replication,
  client: EmbeddedClient,
) {
  const { context, modules, stack, responseQuota, rpc } = runtime
  const { telemetry, config } = context
  const { placementDriver, checksum, embedded } = deps
  const { identity, apiVersion } = joined

  const timeSource = embedded ? { timestamps: async () => composeTimestamp(embedded.unixMs(), 0) } : placementDriver
  const clock = stack.use(new ClusterClock({ clock: context.clock, placementDriver: timeSource }))
  await clock.start()

  // `storage.close` does not cancel the commands that wait for a lock or for flow control, so the lock manager and
  // the flow controller close first.
  let storage: Storage | undefined
  stack.defer(() => storage?.close())
  const { admission, flowController } = await openAdmission(runtime, raft.engine, apiVersion)
  const lockDeps = { clock, telemetry, placementDriver, rpc, hasKeyspaces: apiVersion.hasKeyspaces }
  const { waiterManager, lockManager } = await openLockWaits(runtime, raft.raftStore, lockDeps)

  const safePointGuard = stack.use(new SafePointGuard({ clock, placementDriver }, () => config.current['gc.life-time']))
  const slowCommands = new SlowCommandLog(clock, () => config.current['dashboard.slow-command-threshold'])
  const kv = modules.intercept<'kv', Store['kv']>('kv', raft.raftKv, identity.storeId)
  const isWatched = modules.intercept<'isWatched', WatchLookup>('isWatched', () => false)
  const guard = openRangeDeletionGuard(runtime, deps, joined, client, isWatched)

  storage = new Storage(
    {
      kv,
      clock,
      telemetry,
      placementDriver,
      checksum,
      admission,
      admitReplication: (regionId) => raft.raftStore.admitWrite(regionId),
      responseQuota,
      waiterManager,
      guardRangeDeletion: guard && ((deletion) => guard.run(deletion)),
      apiVersion,
      slowWrites: slowCommands,
      resignLeadership: (regionIds) => void raft.raftStore.evictLeaders(resignTimeoutMs, regionIds),
      checkSafePoint: modules.hasExtensions ? (timestamp) => safePointGuard.check(timestamp) : undefined,
      leavesLocksToClients: !modules.hasExtensions,
      destroyRange: modules.intercept('destroyRange', rangeDestroyer(raft)),
    },
    storageOptions(config, runtime.budgets),
  )
  raft.raftStore.setReadGuard(storage.replicaReadGuard)
  return { clock, storage, kv, lockManager, slowCommands, safePointGuard, isWatched, flowController }
}

function openRangeDeletionGuard(
  runtime: NodeRuntime,
  { records, placementDriver }: StoreDeps,
  { apiVersion, rangeDeletionLog: log }: JoinedStore,
  client: EmbeddedClient,
  isWatched: WatchLookup,
): RangeDeletionGuard | undefined {
  if (log === undefined || records === undefined) return undefined

  // A custom PD has no HTTP API.
  const pdHttp = runtime.parts.placementDriver === undefined ? createPdHttpClient(runtime) : undefined
  const safePointServices = async () => (pdHttp ? fetchSafePointServices(pdHttp) : [])
  const deleter = runtime.stack.use(
    new KeyDeleter({
      hasKeyspaces: apiVersion.hasKeyspaces,
      createClient: (keyspace) => client.create({ keyspace, requestSource: rangeDeletionSource }),
    }),
  )

  return new RangeDeletionGuard({
    apiVersion,
    log,
    readers: { records, placementDriver, isWatched, safePointServices },
    deleteKeys: (range, kinds, afterRead) => deleter.delete(range, kinds, afterRead),
  })
}

function rangeDestroyer({ raftStore, lockTable }: { raftStore: RaftStore; lockTable: MemoryLockTable }): DestroyRange {
  return async (cf, start, end) => {
    await raftStore.destroyRange(cf, start, end)
    if (cf === 'lock') lockTable.removeRange(start, end)
  }
}
