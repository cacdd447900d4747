import {
  type ApiVersion,
  EnginePoisonedError,
  KiB,
  type Logger,
  type MethodBinding,
  MiB,
  type StoreId,
} from '@stratakv/core'
import { setImmediate, withComponent } from '@stratakv/core/internal'
import { openRecordCache } from '@stratakv/mvcc'
import {
  type Liveness,
  openWriteBackEngine,
  RaftKv,
  RaftStore,
  RaftstoreError,
  StoreRemovedError,
  StoreTransport,
  type WriteBackEngineOptions,
} from '@stratakv/raftstore'
import { createLoopDelayMonitor } from '@stratakv/telemetry'
import type { Config } from '../config/keys.ts'
import { logGcOptions, raftStoreOptions } from '../config/raft-options.ts'
import type { SafeTsLookup } from '../contracts/module.ts'
import { lazyImports } from '../parts/lazy-imports.ts'
import { createPart } from '../parts/parts.ts'
import { createStoreTransport } from '../parts/store-transport.ts'
import type { NodeRuntime } from '../runtime/runtime.ts'
import { rawVersionKeyRange } from './api-version.ts'
import { createApplyRate } from './contention-parts.ts'
import { openDisks } from './disks.ts'
import type { JoinedStore } from './join-store.ts'
import type { StoreDeps } from './store-deps.ts'

/** Maximum size of one write that persists in-memory locks before a leader transfer or merge. */
const maxHandoverWriteBytes = KiB(512)

function writeBackOptions(capacityBytes: number): WriteBackEngineOptions {
  return {
    // The Raft log has made the writes durable already.
    maxDelayMs: 200,
    // A B-tree logs a page or two for each scattered key, and then needs that space again for the checkpoint. So a flush
    // can take 50 times its size, which must fit into the reserve of a small disk.
    flushBytes: Math.min(MiB(1), capacityBytes / 256),
  }
}

export type Replication = Awaited<ReturnType<typeof openReplication>>

/** Opens the Raft layer, with its transport and its lock table. */
export async function openReplication(
  runtime: NodeRuntime,
  deps: StoreDeps,
  { identity, apiVersion, hasLegacyStores }: JoinedStore,
) {
  const { parts, context, modules, stack } = runtime
  const { clock, telemetry } = context
  const { directory } = deps
  const config = context.config.current
  const logger = withComponent(context.logger, 'raftstore')

  const disks = await openDisks(runtime, deps)
  const { diskSpaceGuard } = disks
  let raftStore: RaftStore | undefined
  const isOverloaded = () => raftStore?.isOverloaded === true
  const { engine, recordCache } = openCaches(runtime, deps, {
    apiVersion,
    diskBytes: disks.dataDiskBytes,
    isOverloaded,
  })
  const applyRate = await createApplyRate(clock, engine)
  const eventLoop = await createPart(parts, 'eventLoop', context, () => ({
    schedule: (poll: () => void) => void setImmediate(poll),
    monitorDelay: createLoopDelayMonitor,
  }))

  // The transport is needed to open the store, but closes before it, so that no message arrives at a closed store.
  stack.defer(() => raftStore?.close())
  const { transport, methods } = await openTransport(runtime, deps, identity)
  const storeTransport = new StoreTransport(transport, {
    onRejected: (from, error) => logger.warn('rejected a message from another store', { from, error: String(error) }),
  })

  raftStore = await RaftStore.open(
    {
      ...context,
      engine,
      applyRate,
      logEngine: deps.raftLog,
      checksum: deps.checksum,
      transport: storeTransport,
      schedule: (poll) => eventLoop.schedule(poll),
      diskSpace: diskSpaceGuard,
      onEngineError: (error) => logger.error('storage engine error', { error: String(error) }),
      onObserverRejected: (error) => logger.error('an async region observer rejected', { error: String(error) }),
      onSuspicionChange: (storeId, liveness) => logSuspicion(logger, storeId, liveness),
      onSnapshotCorrupted: (regionId, error) =>
        logger.warn('snapshot file is corrupted; requesting it again (check the disk)', {
          regionId,
          error: `${error}`,
        }),
    },
    raftStoreOptions(
      config,
      { storeId: identity.storeId, snapshotDirectory: directory?.snapshotPath ?? '/snap', hasLegacyStores },
      disks.logDiskBytes,
    ),
  )

  context.config.onChange((values) => raftStore.setLogGc(logGcOptions(values, disks.logDiskBytes)))
  const setFlowControl = (values: Config) =>
    raftStore.setFlowControl({ isEnabled: values['storage.flow-control.enable'] })
  setFlowControl(context.config.current)
  context.config.onChange(setFlowControl)
  storeTransport.deliverTo(raftStore)
  const failed = raftStore.failed.then((error) => logFailure(logger, error))

  const maxWriteBytes = Math.min(maxHandoverWriteBytes, config['raftstore.raft-entry-max-size'] / 2)
  const lockTable = await createPart(parts, 'lockTable', context, async () =>
    (await lazyImports.lockTable()).createLockTable({ telemetry }, { maxWriteBytes }),
  )
  raftStore.observe(lockTable.observer)
  for (const part of [engine, deps.raftLog, raftStore, transport, lockTable])
    stack.defer(context.memory.track(() => part.memoryUsage?.() ?? []))

  const safeTs = modules.intercept<'safeTs', SafeTsLookup>('safeTs', () => 0n)
  const raftKv = new RaftKv(
    { store: raftStore, diskSpace: diskSpaceGuard, locks: lockTable, safeTs },
    { raftEntryMaxBytes: config['raftstore.raft-entry-max-size'] },
  )
  return { engine, recordCache, raftStore, raftKv, disks, eventLoop, lockTable, methods, failed }
}

/** Puts the write-back buffer and the record cache in front of the engine. */
function openCaches(
  { context, stack, budgets }: NodeRuntime,
  { engine, directory }: StoreDeps,
  options: { readonly apiVersion: ApiVersion; readonly diskBytes: number; isOverloaded(): boolean },
) {
  const { clock, telemetry } = context
  const { apiVersion, diskBytes, isOverloaded } = options
  const logger = withComponent(context.logger, 'raftstore')

  const buffered = directory
    ? openWriteBackEngine({ engine, clock, isOverloaded }, writeBackOptions(diskBytes))
    : engine
  const onCloseError = (error: unknown) => {
    if (!(error instanceof EnginePoisonedError)) throw error
    logger.warn('the last writes did not reach the engine; the next start applies them from the Raft log', { error })
  }
  if (directory) stack.defer(() => buffered.close().catch(onCloseError))

  const cacheOptions = { maxBytes: budgets.maxRecordCacheBytes, rawVersions: rawVersionKeyRange(apiVersion) }
  const recordCache =
    cacheOptions.maxBytes > 0 ? openRecordCache({ engine: buffered, telemetry }, cacheOptions) : undefined
  return { engine: recordCache ?? buffered, recordCache }
}

async function openTransport(
  { parts, context, modules, rpc }: NodeRuntime,
  { placementDriver }: StoreDeps,
  identity: JoinedStore['identity'],
) {
  const config = context.config.current
  let defaultMethods: readonly MethodBinding[] = []
  const transportContext = { ...context, ...identity, placementDriver, rpc }
  const transport = await createPart(parts, 'transport', transportContext, () => {
    const logger = withComponent(context.logger, 'transport')
    const created = createStoreTransport({ ...transportContext, logger }, identity, config)
    defaultMethods = created.methods
    context.config.onChange((values) => created.setSnapshotRate(values['server.snap-max-write-bytes-per-sec']))
    return created
  })

  const methods = transport.methods ?? defaultMethods
  modules.claimMethods('part transport', methods)
  return { transport, methods }
}

const suspicions: Partial<Record<Liveness, string>> = {
  silent: 'nothing has arrived from it',
  deaf: 'it receives nothing from this store',
  stalled: 'a write to its disk has stalled',
}

function logSuspicion(logger: Logger, storeId: StoreId, liveness: Liveness): void {
  const reason = suspicions[liveness]
  if (reason === undefined) logger.info('a store is no longer suspected', { storeId })
  else logger.warn('a store is suspected to have failed', { storeId, reason })
}

function logFailure(logger: Logger, error: Error): Error {
  const cause =
    error instanceof RaftstoreError && error.code === 'RAFTSTORE_REGION_OBSERVER'
      ? 'a region observer that threw'
      : 'usually a failed, corrupt or full disk'
  const hasOwnAdvice =
    error instanceof StoreRemovedError ||
    (error instanceof RaftstoreError && error.code === 'RAFTSTORE_OUTDATED_DIRECTORY')
  const advice = hasOwnAdvice ? '' : `: fix the cause, ${cause}, and restart it`
  logger.error(`the store has stopped${advice}`, { error: String(error) })
  return error
}
