import {
  type ClusterRecords,
  composeTimestamp,
  EnginePoisonedError,
  KiB,
  type MemoryLockTable,
  type MethodBinding,
  MiB,
  type PlacementDriver,
  sleep,
} from '@stratakv/core'
import { checkArgument, is, setImmediate, withComponent } from '@stratakv/core/internal'
import { healthService, PdErrorLog } from '@stratakv/grpc'
import { grpcRpc } from '@stratakv/grpc/channel'
import { checkStoreIsStopped, isStoreRunning } from '@stratakv/grpc/transport'
import { openRecordCache } from '@stratakv/mvcc'
import {
  decodeStoreIdent,
  joinCluster,
  openWriteBackEngine,
  PdWorker,
  RaftKv,
  RaftStore,
  RaftstoreError,
  type StoreDescription,
  StoreHeartbeater,
  StoreRemovedError,
  StoreTransport,
  storeGenerationKey,
  storeIdentKey,
  type WriteBackEngineOptions,
} from '@stratakv/raftstore'
import {
  ClusterClock,
  deletedRangeFinder,
  RangeDeletionLog,
  SafePointGuard,
  Storage,
  StoreGeneration,
} from '@stratakv/storage'
import { createLoopDelayMonitor } from '@stratakv/telemetry'
import {
  RequestForwarder,
  readContext,
  SlowCommandLog,
  type TikvServiceDeps,
  tikvService,
} from '@stratakv/tikv-service'
import type { Config } from '../config/keys.ts'
import { logGcOptions, pdWorkerOptions, raftStoreOptions } from '../config/raft-options.ts'
import { checkStoreAddresses } from '../config/remote-cluster.ts'
import { clientTlsOptions } from '../config/security.ts'
import { loadSplitOptions } from '../config/split-keys.ts'
import { decodeDataChanges } from '../contracts/data-changes.ts'
import type { EmbeddedState, InternalStore } from '../contracts/internal-store.ts'
import type { DestroyRange, NodeContext, SafeTsLookup, StoreStatsSource, WatchLookup } from '../contracts/module.ts'
import type { Store } from '../contracts/store.ts'
import type { DataDirectory } from '../data-directory/data-directory.ts'
import { StartCount } from '../data-directory/start-count.ts'
import { lazyImports } from '../parts/lazy-imports.ts'
import { createPart } from '../parts/parts.ts'
import { createStoreTransport } from '../parts/store-transport.ts'
import type { DiskFaults } from '../runtime/directory-watch.ts'
import { createUnexpectedErrorLogger } from '../runtime/ports.ts'
import type { CountedDirectory } from '../runtime/run-counter.ts'
import { createPdHttpClient, type NodeRuntime } from '../runtime/runtime.ts'
import { apiVersionFromConfig, enableRawWriteCaching, rawVersionKeyRange, storageOptions } from './api-version.ts'
import {
  checkClusterAllowsSwitch,
  claimClusterApiVersion,
  existingApiVersion,
  publishClusterApiVersion,
} from './cluster-api-version.ts'
import { createApplyRate, openAdmission, openLockWaits } from './contention-parts.ts'
import { serveCustomCommands } from './custom-commands.ts'
import { openDisks } from './disks.ts'
import { EmbeddedClient } from './embedded-client.ts'
import type { Engines } from './engines.ts'
import { HealthStats } from './health-stats.ts'
import { regionObserverCheck } from './observer-check.ts'
import { RangeDeletionGuard } from './range-deletion-guard.ts'

/** Maximum size of one write that persists in-memory locks before a leader transfer or merge. */
const maxHandoverWriteBytes = KiB(512)
/** How long a store that is cut off from PD tries to transfer a leader, before the next attempt. */
const resignTimeoutMs = 2000

function writeBackOptions(capacityBytes: number): WriteBackEngineOptions {
  return {
    // The Raft log has made the writes durable already.
    maxDelayMs: 200,
    // A B-tree logs a page or two for each scattered key, and then needs that space again for the checkpoint. So a flush
    // can take 50 times its size, which must fit into the reserve of a small disk.
    flushBytes: Math.min(MiB(1), capacityBytes / 256),
  }
}

const appliedWriteCheck = is.having({ changes: is.array })

export interface StoreDeps extends Engines {
  readonly placementDriver: PlacementDriver
  readonly records: ClusterRecords | undefined
  /** `undefined` for an in-memory node. */
  readonly directory: DataDirectory | undefined
  readonly embedded: EmbeddedState | undefined
  /** The PD member that runs in this process, if any. */
  readonly pdMemberId: number | undefined
  diskFaults(): DiskFaults
  /** Runs at shutdown, after the last command and before replication stops. */
  closePorts(): Promise<void>
}

/** A store that has joined its cluster, sends heartbeats and serves in-process calls. */
export interface OpenStore {
  readonly store: InternalStore
  /** The gRPC methods of the store's port. */
  readonly methods: readonly MethodBinding[]
  /** Resolves with the cause if the store fails, usually because of a disk error. */
  readonly failed: Promise<Error>
  /** Set if the store is on disk and shares its PD with others. */
  readonly counted: CountedDirectory | undefined
  /** Registers the store's advertised addresses with PD, then wakes up the hibernated regions on the other stores. */
  register(addresses: Pick<StoreDescription, 'address' | 'statusAddress'>): Promise<void>
  /** The first step of a graceful shutdown. */
  transferLeaders(): Promise<void>
}

/** Opens the layers of a store from the bottom up, and runs the modules' `beforeStart` hooks. */
export async function openStore(runtime: NodeRuntime, deps: StoreDeps): Promise<OpenStore> {
  const { context, modules, stack, rpc } = runtime
  const { placementDriver, records, checksum } = deps
  const joined = await join(runtime, deps)
  const health = stack.use(new HealthStats(runtime, deps))
  const replication = await openReplication(
    runtime,
    deps,
    joined,
    async () => pdWorker?.reportAll(),
    () => ({ ...health.read(store), ...deps.diskFaults() }),
  )
  const { raftStore, raftKv, heartbeater, pdLog, recordCache } = replication
  // The PD worker starts later, but keeps reporting until the ports have closed.
  let pdWorker: PdWorker | undefined
  stack.defer(() => pdWorker?.close())
  stack.defer(deps.closePorts)
  limitShutdownTime(runtime, raftStore)
  const { safePointGuard, ...commands } = await openCommands(runtime, deps, joined, replication, () => store)
  const { storage } = commands

  await raftStore.waitForSoleVoterLeaders()
  // The observer is registered only after the single-voter regions have elected their leaders, so that all current
  // leaders share one TSO request to update `max_ts`.
  raftStore.observe(storage.observer)
  if (recordCache) raftStore.observe(deletedRangeFinder(raftKv))
  await Promise.all([storage.awaitMaxTsSync(), safePointGuard.start()])
  if (recordCache && joined.apiVersion.rawVersions) enableRawWriteCaching(recordCache, placementDriver)
  const onError = (error: unknown, regionId?: number) =>
    pdLog.recordFailure('failed to report to PD', error, { regionId })
  const loadSplit = { random: context.random, options: () => loadSplitOptions(context.config.current) }
  // The PD worker reports all regions and runs PD's operators as soon as it is created. It is therefore created after
  // the `beforeStart` hooks, or earlier if a hook splits a region.
  const ensurePdWorker = () => {
    pdWorker ??= new PdWorker(
      {
        store: raftStore,
        placementDriver,
        clock: context.clock,
        telemetry: context.telemetry,
        onError,
        loadSplit,
        onReconnected: () => heartbeater.reportNow(),
      },
      joined.workerOptions,
    )
    return pdWorker
  }

  let { address } = joined.description
  const client = stack.use(
    new EmbeddedClient({
      ...context,
      placementDriver,
      apiVersion: joined.apiVersion.name,
      remoteRpc: rpc,
      ownAddress: () => address,
      store: () => store,
      methods: () => clientMethods(runtime, store, { isInProcess: true }),
    }),
  )
  const store: InternalStore = {
    ...joined.identity,
    ...commands,
    async scanRanges({ context, version, ranges, reverse = false, timeoutMs = 0, signal }, consume) {
      const limits = { maxExecutionDurationMs: context?.maxExecutionDurationMs || timeoutMs, signal }
      const request = { context: Object.assign(readContext(context, version), limits), version, ranges, reverse }
      return storage.scanRanges(request, consume)
    },
    raftStore,
    raftKv,
    diskSpaceGuard: replication.diskSpaceGuard,
    checksum,
    placementDriver,
    records,
    pdLog,
    rpc,
    startTimestamp: joined.description.startTimestamp,
    apiVersion: joined.apiVersion,
    generation: joined.generation,
    pdHttp: createPdHttpClient(runtime),
    engine: replication.engine,
    lockTable: replication.lockTable,
    get regions() {
      return raftStore.views().map(({ region }) => region)
    },
    get leaderRegions() {
      return raftStore.views().flatMap(({ isLeader, region }) => (isLeader ? [region] : []))
    },
    get diskSpace() {
      return heartbeater.diskSpace
    },
    get client() {
      return client.get()
    },
    keyspace: (name) => client.keyspace(name),
    keyspaceById: (keyspace) => client.keyspaceById(keyspace),
    embedded: deps.embedded,
    hasExtensions: runtime.modules.hasExtensions,
    decodeWrite(write) {
      checkArgument('write', write, appliedWriteCheck)
      return decodeDataChanges(joined.apiVersion, write)
    },
    createClient: (options) => client.create(options),
    observe(observer) {
      checkArgument('observer', observer, regionObserverCheck)
      return raftStore.observe(observer)
    },
    async split(region, keys) {
      checkArgument('keys', keys, is.byteArrays)
      return ensurePdWorker().split(region, keys)
    },
    gcSafePoint: () => safePointGuard.gcSafePoint(),
  }
  await modules.run('beforeStart', store)
  const methods = [...clientMethods(runtime, store, { isInProcess: false }), ...replication.methods]
  if (joined.generation) methods.push(joined.generation.method)
  client.enable()
  // Once the regions are reported, PD can route clients to them.
  await ensurePdWorker().reportAll()
  await heartbeater.start()

  return {
    store,
    methods,
    failed: replication.failed,
    counted: records &&
      joined.startCount && {
        count: joined.startCount,
        records,
        tickMs: context.config.current['raftstore.raft-base-tick-interval'],
        hasFailed: () => raftStore.failure !== undefined,
        hasJoined: () => raftStore.hasCaughtUp(),
      },
    async register(addresses) {
      const statusAddress = joined.advertisable(addresses.statusAddress)
      await placementDriver.putStore({ ...joined.description, ...addresses, statusAddress, id: store.storeId })
      health.startProbes(store)
      address = addresses.address
      raftStore.broadcastWakeUp()
    },
    transferLeaders() {
      heartbeater.reportShutdown()
      // Leader transfer gets half of the timeout, and in-flight commands get the rest.
      return raftStore.evictLeaders(context.config.current['server.graceful-shutdown-timeout'] / 2)
    },
  }
}

type JoinedStore = Awaited<ReturnType<typeof join>>

/** Determines the store's API version, and registers the store with PD. */
async function join(
  { parts, context, rpc, stack, startupSignal, options, modules }: NodeRuntime,
  { engine, raftLog, placementDriver, records, directory, embedded }: StoreDeps,
) {
  const config = context.config.current
  const workerOptions = pdWorkerOptions(config)
  const versionDeps = { engine, placementDriver, records }
  const current = async () => (await existingApiVersion(versionDeps)) ?? `V${options.defaultApiVersion ?? 2}`
  const apiVersion = await createPart(parts, 'apiVersion', context, () => apiVersionFromConfig(config, current))
  const isPdShared = config['pd.endpoints'].length + config['embedded-pd.join'].length > 0
  const isServer = isPdShared || embedded === undefined
  const ident = isServer ? await engine.get('default', storeIdentKey) : undefined
  const known = ident && decodeStoreIdent(storeIdentKey, ident)
  const stores =
    isServer && (await placementDriver.isBootstrapped())
      ? await placementDriver.stores({ includeTombstones: false })
      : []
  const others = stores.filter(({ id }) => id !== known?.storeId)
  // The other stores of a known one may all have moved with it, so they count only while they run at their addresses.
  const isPresent = async (address: string) => {
    const storeId = others.find((store) => store.address === address)!.id
    return known === undefined || isStoreRunning(rpc, { clusterId: known.clusterId, storeId, address })
  }
  const peers = { addresses: others.map(({ address }) => address), isPresent }
  // A custom network has addresses of its own.
  const hidesStatus = isServer && parts.rpc === undefined && (await checkStoreAddresses(config, peers, context.logger))
  const advertisable = (statusAddress: string) => (hidesStatus ? '' : statusAddress)
  const description: StoreDescription = {
    address: config['server.advertise-addr'] || config['server.addr'],
    peerAddress: '',
    statusAddress: advertisable(config['server.advertise-status-addr'] || config['server.status-addr']),
    version: config['server.advertise-version'],
    gitHash: '',
    state: 'up',
    labels: Object.entries(config['server.labels']).map(([key, value]) => ({ key, value })),
    startTimestamp: Math.floor(context.clock.unixMs() / 1000),
    deployPath: '',
  }
  const startsOf = (id: number) => directory && new StartCount(context.fileSystem, directory.path, 'store', id)
  if (known !== undefined && isPdShared) {
    await checkStoreIsStopped({ rpc, placementDriver }, { ...known, ...description })
    // The only store of a cluster contradicts no replica, so it may be restored from a copy. PD refuses a removed one.
    const isOneOfSeveral = stores.length > 1 && stores.some(({ id }) => id === known.storeId)
    if (records && isOneOfSeveral) await startsOf(known.storeId)?.check(records)
  }
  await checkClusterAllowsSwitch(versionDeps, apiVersion.name)
  if (records) await claimClusterApiVersion(engine, records, apiVersion.name)
  let rangeDeletionLog = undefined as RangeDeletionLog | undefined
  const register = () =>
    joinCluster(engine, placementDriver, description, apiVersion.name, raftLog, async (store) => {
      const starting = { ...store, startTimestamp: description.startTimestamp }
      if (records && modules.hasExtensions)
        rangeDeletionLog = await RangeDeletionLog.open({ ...context, records, placementDriver }, starting)
    })
  stack.defer(() => rangeDeletionLog?.close())
  const { clusterId, storeId } = await (isPdShared ? waitForAddress(register, context, startupSignal) : register())
  if (records) await publishClusterApiVersion(records, apiVersion.name)
  const generationDeps = { engine, placementDriver, logger: context.logger, key: storeGenerationKey, storeId }
  const generation = records && (await StoreGeneration.open({ ...generationDeps, records }))
  // TiKV's clients and tools read these from `/config`.
  context.config.resolve({
    'storage.api-version': apiVersion.name === 'V2' ? 2 : 1,
    'storage.enable-ttl': apiVersion.hasTtl,
  })
  return {
    identity: { clusterId, storeId },
    description,
    advertisable,
    startCount: isPdShared ? startsOf(storeId) : undefined,
    apiVersion,
    workerOptions,
    rangeDeletionLog,
    generation,
  }
}

/**
 * Retries while another store has this store's address. The node must not exit meanwhile: its PD member may be needed
 * for the quorum with which the operator removes the other store.
 */
async function waitForAddress<T>(register: () => Promise<T>, { clock, logger }: NodeContext, signal: AbortSignal) {
  for (let attempt = 0; ; attempt++) {
    try {
      return await register()
    } catch (error) {
      // PD's protocol has no error type for this.
      if (!String(error).includes('duplicated store address')) throw error
      if (attempt % 30 === 0) logger.error('waiting until the store address is free', { error: String(error) })
    }
    await sleep(clock, 1000)
    signal.throwIfAborted()
  }
}

type Replication = Awaited<ReturnType<typeof openReplication>>

/** Opens the Raft layer, with its transport and its store heartbeats. */
async function openReplication(
  runtime: NodeRuntime,
  deps: StoreDeps,
  { identity, description, apiVersion, rangeDeletionLog }: JoinedStore,
  reportRegions: () => Promise<void>,
  healthStats: StoreStatsSource,
) {
  const { parts, context, modules, stack, budgets, rpc } = runtime
  const { clock, telemetry } = context
  const { placementDriver, directory } = deps
  const config = context.config.current
  const logger = withComponent(context.logger, 'raftstore')
  const cacheOptions = { maxBytes: budgets.maxRecordCacheBytes, rawVersions: rawVersionKeyRange(apiVersion) }
  const disks = await openDisks(runtime, deps)
  const { diskSpaceGuard } = disks
  let raftStore: RaftStore | undefined
  const isOverloaded = () => raftStore?.isOverloaded === true
  const buffered = directory
    ? openWriteBackEngine({ engine: deps.engine, clock, isOverloaded }, writeBackOptions(disks.dataDiskBytes))
    : deps.engine
  const onCloseError = (error: unknown) => {
    if (!(error instanceof EnginePoisonedError)) throw error
    logger.warn('the last writes did not reach the engine; the next start applies them from the Raft log', { error })
  }
  if (directory) stack.defer(() => buffered.close().catch(onCloseError))
  const recordCache =
    cacheOptions.maxBytes > 0 ? openRecordCache({ engine: buffered, telemetry }, cacheOptions) : undefined
  const engine = recordCache ?? buffered
  const applyRate = await createApplyRate(clock, engine)
  const eventLoop = await createPart(parts, 'eventLoop', context, () => ({
    schedule: (poll: () => void) => void setImmediate(poll),
    monitorDelay: createLoopDelayMonitor,
  }))
  // The transport is needed to open the store, but closes before it, so that no message arrives at a closed store.
  stack.defer(() => raftStore?.close())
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
      onSnapshotCorrupted: (regionId, error) =>
        logger.warn('snapshot file is corrupted; requesting it again (check the disk)', {
          regionId,
          error: `${error}`,
        }),
    },
    raftStoreOptions(
      config,
      { storeId: identity.storeId, snapshotDirectory: directory?.snapshotPath ?? '/snap' },
      disks.logDiskBytes,
    ),
  )
  context.config.onChange((values) => raftStore.setLogGc(logGcOptions(values, disks.logDiskBytes)))
  const setFlowControl = (values: Config) =>
    raftStore.setFlowControl({ isEnabled: values['storage.flow-control.enable'] })
  setFlowControl(context.config.current)
  context.config.onChange(setFlowControl)
  storeTransport.deliverTo(raftStore)
  const failed = raftStore.failed.then((error) => {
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
  })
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
  const pdLog = new PdErrorLog(withComponent(context.logger, 'pd-client'))
  const heartbeater = new StoreHeartbeater(
    {
      clock,
      telemetry,
      logger,
      pdLog,
      placementDriver,
      engine,
      ...disks,
      reportRegions,
      store: raftStore,
      kv: raftKv,
      openLoopDelay: eventLoop.monitorDelay?.bind(eventLoop),
      beforeDataLoss: () => rangeDeletionLog?.markIncomplete(),
      extraStats: modules.intercept<'storeStats', StoreStatsSource>('storeStats', healthStats),
    },
    {
      heartbeatIntervalMs: config['raftstore.pd-store-heartbeat-tick-interval'],
      electionTimeoutMs: config['raftstore.raft-base-tick-interval'] * config['raftstore.raft-election-timeout-ticks'],
      startTimestamp: description.startTimestamp,
      capacityBytes: config['raftstore.capacity'],
    },
  )
  stack.use(heartbeater)
  return { engine, recordCache, raftStore, raftKv, diskSpaceGuard, lockTable, heartbeater, pdLog, methods, failed }
}

/**
 * Sets a timeout for the shutdown steps that are registered after this call. Without a quorum a write would block
 * forever, and so would these steps. On timeout the Raft store is closed, which fails such writes.
 */
function limitShutdownTime({ context, closing, stack }: NodeRuntime, raftStore: RaftStore): void {
  let timer: { cancel(): void } | undefined
  closing.addEventListener('abort', () => {
    const afterMs = context.config.current['server.graceful-shutdown-timeout']
    timer = context.clock.after(afterMs, () => {
      context.logger.warn('graceful shutdown timed out', { afterMs })
      void raftStore.close().catch(() => {})
    })
  })
  stack.defer(() => timer?.cancel())
}

/** Opens the layer that executes transactional and raw commands. */
async function openCommands(
  runtime: NodeRuntime,
  deps: StoreDeps,
  { identity, apiVersion, rangeDeletionLog }: JoinedStore,
  raft: Replication,
  store: () => Store,
) {
  const { parts, context, modules, stack, responseQuota, rpc } = runtime
  const { telemetry, config } = context
  const { placementDriver, checksum, embedded } = deps
  const timeSource = embedded ? { timestamps: async () => composeTimestamp(embedded.unixMs(), 0) } : placementDriver
  const clock = stack.use(new ClusterClock({ clock: context.clock, placementDriver: timeSource }))
  await clock.start()
  // `storage.close` does not cancel the commands that wait for a lock or for flow control, so the lock manager and
  // the flow controller close first.
  let storage: Storage | undefined
  stack.defer(() => storage?.close())
  const { admission, flowController } = await openAdmission(runtime, raft.engine)
  const lockDeps = { clock, telemetry, placementDriver, rpc, hasKeyspaces: apiVersion.name === 'V2' }
  const { waiterManager, lockManager } = await openLockWaits(runtime, raft.raftStore, lockDeps)
  const safePointGuard = stack.use(new SafePointGuard({ clock, placementDriver }, () => config.current['gc.life-time']))
  const slowCommands = new SlowCommandLog(clock, () => config.current['dashboard.slow-command-threshold'])
  const kv = modules.intercept<'kv', Store['kv']>('kv', raft.raftKv, identity.storeId)
  const isWatched = modules.intercept<'isWatched', WatchLookup>('isWatched', () => false)
  const hasPdHttp = parts.placementDriver === undefined
  const guard =
    rangeDeletionLog && stack.use(new RangeDeletionGuard({ log: rangeDeletionLog, store, hasPdHttp, isWatched }))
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
      destroyRange: modules.intercept('destroyRange', rangeDestroyer(raft)),
    },
    storageOptions(config, runtime.budgets),
  )
  raft.raftStore.setReadGuard(storage.replicaReadGuard)
  return { clock, storage, kv, lockManager, slowCommands, safePointGuard, isWatched, flowController }
}

function rangeDestroyer({ raftStore, lockTable }: { raftStore: RaftStore; lockTable: MemoryLockTable }): DestroyRange {
  return async (cf, start, end) => {
    await raftStore.destroyRange(cf, start, end)
    if (cf === 'lock') lockTable.removeRange(start, end)
  }
}

/** The gRPC methods that clients call, with the modules' services and interceptors. */
export function clientMethods(runtime: NodeRuntime, store: InternalStore, { isInProcess }: { isInProcess: boolean }) {
  const { context, modules } = runtime
  const { commands, customCommands } = modules
  const forwarder = isInProcess ? undefined : createForwarder(runtime, store)
  const deps: TikvServiceDeps = {
    ...context,
    clusterId: store.clusterId,
    storage: store.storage,
    slowCommands: store.slowCommands,
    forwarder,
    optionalCommands: {
      ...commands,
      ...(customCommands.size > 0 && {
        rawCoprocessor: serveCustomCommands(store, customCommands, commands.rawCoprocessor),
      }),
    },
    intercept: (next, name) => modules.interceptCommand(['command', name], next, name),
    interceptPort: isInProcess ? undefined : (next, name) => modules.interceptCommand(['portCommand'], next, name),
    onUnexpectedError: createUnexpectedErrorLogger(context.logger),
    recordQuery: (regionId, kind) => store.raftKv.recordQuery(regionId, kind),
    readIndex: (kvContext, read) => store.raftKv.readIndex(kvContext, read),
    async splitRegion(kvContext, keys) {
      const snapshot = await store.kv.snapshot(kvContext)
      snapshot.release()
      return store.split(snapshot.region, keys)
    },
  }
  const maxBatchInFlight = context.config.current['server.batch-in-flight-max']
  const commandMethods = tikvService(deps, { maxBatchInFlight, isInProcess })
  const otherMethods = [...healthService(), ...(store.lockManager?.methods ?? [])]
  if (!isInProcess) modules.claimMethods('the store', [...commandMethods, ...otherMethods])
  const forwarded = [...otherMethods, ...modules.methods].map((method) => forwarder?.wrap(method) ?? method)
  return [...commandMethods, ...forwarded].map((method) => modules.intercept('storeMethod', method))
}

function createForwarder({ context, parts, stack, rpc }: NodeRuntime, { placementDriver }: Store): RequestForwarder {
  const ownRpc = parts.rpc === undefined ? stack.use(grpcRpc(context, clientTlsOptions(context.config.current))) : rpc
  return new RequestForwarder({ ...context, placementDriver, rpc: ownRpc })
}
