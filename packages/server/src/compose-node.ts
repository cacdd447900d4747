import { v2 } from '@stratakv/api-v2'
import type { ClientOptions } from '@stratakv/client'
import {
  type ApiVersionName,
  ByteQuota,
  checkArgument,
  checkNoExtraArguments,
  columnFamilies,
  compareBytes,
  type DiskSpace,
  emptyBytes,
  type KvEngine,
  noTelemetry,
  type RaftLogEngine,
  StrataError,
  systemClock,
  systemRandom,
  unlimitedAdmission,
} from '@stratakv/core'
import { createMemoryDisk, createMemoryRaftLog } from '@stratakv/memory'
import { openRecordCache } from '@stratakv/mvcc'
import {
  DiskSpaceGuard,
  dataEndKey,
  dataKey,
  joinCluster,
  PdWorker,
  type PeerTransport,
  RaftKv,
  RaftStore,
  replicaStatus,
  type StoreDescription,
  StoreTransport,
} from '@stratakv/raftstore'
import { defaultStorageOptions, GcWorker, SafePointGuard, Storage } from '@stratakv/storage'
import { createChecksum, createKernels, findNativeChecksum } from '@stratakv/wasm'
import {
  checkRangeDeletion,
  gcApiVersion,
  migrationAwareVersion,
  resolveEffectiveVersion,
} from './api-migration/effective-version.ts'
import { type ApiMigrationHandle, openApiMigration } from './api-migration/open-api-migration.ts'
import { apiVersionFromConfig, enableRawWriteCaching, rawTimestampOptions, rawVersionKeyRange } from './api-version.ts'
import { openCdcService } from './cdc-service.ts'
import { claimClusterApiVersion, publishClusterApiVersion } from './cluster-api-version.ts'
import { type ComposedNode, validStoreAddresses } from './composed-node.ts'
import { checkConfigArgument } from './config/config.ts'
import type { Config } from './config/keys.ts'
import { LiveConfig } from './config/live-config.ts'
import { EmbeddedClient } from './embedded-client.ts'
import { openFlowControl } from './flow-manager.ts'
import { GcCoordinator } from './gc/gc-coordinator.ts'
import { logGcEvent } from './gc/gc-log.ts'
import { openTtlChecker } from './gc/ttl-checker.ts'
import { LockCfScanner } from './lock-cf-scanner.ts'
import { openLockManager } from './lock-manager.ts'
import { silentLogger, withComponent } from './log/logger.ts'
import { machineMemoryBytes } from './machine-memory.ts'
import { memoryBudgets } from './memory-budgets.ts'
import { type NodeParts, validNodeParts } from './node-parts.ts'
import { PdErrorLog } from './pd-error-log.ts'
import { pdWorkerOptions, raftStoreOptions } from './raft-options.ts'
import { ResolvedTsManager } from './resolved-ts-manager.ts'
import type { ReadIndex } from './service/read-index.ts'
import { RpcFaultInjector } from './service/rpc-fault-injector.ts'
import type { SplitRegion } from './service/split-region.ts'
import { type ShutdownStep, shutDown } from './shutdown.ts'
import { SlowCommandLog } from './slow/slow-command-log.ts'
import { StoreHeartbeater } from './store-heartbeater.ts'

/** The TiKV version reported to clients, which use it for feature detection. */
export const tikvVersion = '6.1.0'

/** A durable KV engine was provided without a durable Raft log, so a restart would keep the data but lose the log. */
export class LogEngineMissingError extends StrataError {
  readonly code = 'SERVER_LOG_ENGINE_MISSING'
  constructor() {
    super(
      'a durable engine requires a durable NodeParts.logEngine: create one with openRaftEngine from @stratakv/raft-engine',
    )
  }
}

/**
 * Assembles a storage node from its dependencies (`parts`).
 *
 * @throws InvalidArgumentError, or ConfigValueError for an invalid config key, before any dependency is used. The KV
 * engine and the Raft log engine stay open.
 * @throws LogEngineMissingError, ClusterIdMismatchError, ClusterApiVersionError, StoreNotEmptyError,
 * ApiVersionSwitchError, StateRecordError, RaftLogLostError, or any error from a dependency. In these cases both
 * engines are closed.
 */
export async function composeNode(parts: NodeParts, config: Config, ...extraArgs: []): Promise<ComposedNode> {
  checkArgument('parts', parts, validNodeParts)
  checkConfigArgument(config)
  checkNoExtraArguments(2, extraArgs)
  const { engine } = parts
  const cleanupSteps: ShutdownStep[] = [() => engine.close()]
  try {
    if (engine.supports.durable && !parts.logEngine?.supports.durable) throw new LogEngineMissingError()
    const logEngine = parts.logEngine ?? createMemoryRaftLog()
    cleanupSteps.push(() => logEngine.close())
    return await compose({ ...parts, logEngine }, config, cleanupSteps)
  } catch (error) {
    // Cleanup errors are ignored so that they do not mask the original error.
    await shutDown(cleanupSteps.reverse()).catch(() => {})
    throw error
  }
}

async function compose(
  parts: NodeParts & { readonly logEngine: RaftLogEngine },
  config: Config,
  cleanupSteps: ShutdownStep[],
): Promise<ComposedNode> {
  const { logEngine, placementDriver } = parts
  const liveConfig = new LiveConfig(config, parts.saveConfig, parts.loadConfig)
  const budgets = memoryBudgets(config, machineMemoryBytes())
  const responseQuota = new ByteQuota(budgets.maxResponseBytes)
  const clock = parts.clock ?? systemClock()
  const random = parts.random ?? systemRandom()
  const telemetry = parts.telemetry ?? noTelemetry()
  const logger = parts.logger ?? silentLogger()
  const raftLogger = withComponent(logger, 'raftstore')
  const gcLogger = withComponent(logger, 'gc')
  const { apiVersion, canMigrate, hasMigrated } = await resolveEffectiveVersion(
    { engine: parts.engine, records: parts.records, logger: withComponent(logger, 'api-migration') },
    parts.apiVersion ?? apiVersionFromConfig(config),
  )
  const recordCache =
    budgets.maxRecordCacheBytes === 0
      ? undefined
      : openRecordCache(
          { engine: parts.engine, telemetry },
          { maxBytes: budgets.maxRecordCacheBytes, rawVersions: rawVersionKeyRange(apiVersion) },
        )
  const engine = recordCache ?? parts.engine
  const checksum = parts.checksum ?? createChecksum({ kernels: createKernels(), native: findNativeChecksum() })
  const snapshots = parts.snapshots ?? { fileSystem: createMemoryDisk({ random }), directory: '/snap' }
  const workerOptions = pdWorkerOptions(config)
  const description: StoreDescription = {
    address: config['server.advertise-addr'] || config['server.addr'],
    peerAddress: '',
    statusAddress: config['server.advertise-status-addr'] || config['server.status-addr'],
    version: tikvVersion,
    gitHash: '',
    state: 'up',
    labels: Object.entries(config['server.labels']).map(([key, value]) => ({ key, value })),
    startTimestamp: Math.floor(clock.unixMs() / 1000),
    deployPath: '',
  }
  const { records } = parts
  if (records !== undefined && !hasMigrated) await claimClusterApiVersion(engine, records, apiVersion.name)
  const identity = await joinCluster(engine, placementDriver, description, apiVersion.name, logEngine)
  if (records !== undefined) await publishClusterApiVersion(records, apiVersion.name)
  const { storeId } = identity
  const transport = parts.transport?.(identity)
  if (transport !== undefined) cleanupSteps.push(() => transport.close())
  const storeTransport =
    transport &&
    new StoreTransport(transport, {
      onRejected: (from, error) =>
        raftLogger.warn('rejected a message from another store', { from, error: String(error) }),
    })
  const isMemoryEngine = config['storage.engine'] === 'memory'
  const diskSpaceGuard = new DiskSpaceGuard({
    reserveBytes: () => liveConfig.current['storage.reserve-space'],
    // The memory engine stores each key and value only once, so it has no write amplification.
    ...(isMemoryEngine ? { writeAmplification: 1 } : {}),
  })
  const raftStore = await RaftStore.open(
    {
      engine,
      logEngine,
      transport: storeTransport ?? noTransport,
      clock,
      random,
      checksum,
      fileSystem: snapshots.fileSystem,
      // Do not acknowledge a write before it is applied if the disk is nearly full: the engine might run out of space
      // while applying it.
      canAckEarly: () => diskSpaceGuard.hasDiskHeadroom,
      onSnapshotCorrupted: (regionId, error) =>
        raftLogger.warn('snapshot file is corrupted; requesting it again (check the disk)', {
          regionId,
          error: String(error),
        }),
      ...(parts.schedule === undefined ? {} : { schedule: parts.schedule }),
    },
    raftStoreOptions(config, { storeId, snapshotDirectory: snapshots.directory }),
  )
  cleanupSteps.push(() => raftStore.close())
  storeTransport?.deliverTo(raftStore)
  const lockManager = openLockManager({ clock, telemetry, placementDriver, rpc: parts.rpc, config: liveConfig })
  const memoryLocks = parts.memoryLocks ?? lockManager.table
  const raftKv = new RaftKv(
    {
      store: raftStore,
      diskSpace: diskSpaceGuard,
      locks: memoryLocks,
      safeTs: (regionId, appliedIndex) => resolvedTs.safeTimestamps.getSafeTs(regionId, appliedIndex),
    },
    { raftEntryMaxBytes: config['raftstore.raft-entry-max-size'] },
  )
  const lockObservers = parts.memoryLocks ? [parts.memoryLocks.observer] : []
  for (const observer of [...lockManager.observers, ...lockObservers]) raftStore.observe(observer)
  const { flowSignals: signals } = engine
  const flowControl =
    signals && !parts.admission
      ? openFlowControl({
          signals,
          clock,
          random,
          telemetry,
          logger: withComponent(logger, 'flow-control'),
          config: liveConfig,
        })
      : undefined
  cleanupSteps.push(async () => flowControl?.close())
  const kv = parts.faults?.wrapKv(raftKv, storeId) ?? raftKv
  const slowCommands = new SlowCommandLog(clock, liveConfig)
  const safePointGuard = new SafePointGuard({ clock, placementDriver }, config['gc.life-time'])
  cleanupSteps.push(async () => safePointGuard.close())
  const storage = new Storage(
    {
      checkSafePoint: (timestamp) => safePointGuard.check(timestamp),
      slowWrites: slowCommands,
      kv,
      clock,
      telemetry,
      placementDriver,
      apiVersion: migrationAwareVersion(apiVersion, () => apiMigration),
      admission: parts.admission ?? flowControl?.controller ?? unlimitedAdmission(),
      checksum,
      responseQuota,
      lockWaits: parts.lockWaits ?? lockManager.waiterManager,
      destroyRange: async (cf, start, end) => {
        if (apiMigration?.isMigrating) checkRangeDeletion({ start, end })
        await raftStore.awaitApplied()
        // Delete one region at a time: the range can be arbitrarily large, and the engine may block other writes
        // during each call.
        const boundaries = raftStore
          .views()
          .map(({ region }) => region.startKey)
          .filter((key) => compareBytes(start, key) < 0 && compareBytes(key, end) < 0)
        let from = start
        for (const boundary of boundaries.sort(compareBytes)) {
          await engine.deleteRange(cf, dataKey(from), dataEndKey(boundary), { sync: false })
          from = boundary
        }
        await engine.deleteRange(cf, dataKey(from), dataEndKey(end), { sync: true })
        if (cf !== 'lock') return
        memoryLocks.removeRange(start, end)
        resolvedTs.timestamps.onLocksDestroyed(start, end)
      },
    },
    {
      ...defaultStorageOptions,
      maxKeyBytes: config['storage.max-key-size'],
      latchSlotCount: config['storage.scheduler-concurrency'],
      get pendingWriteThresholdBytes() {
        return liveConfig.current['storage.scheduler-pending-write-threshold']
      },
      raftEntryMaxBytes: config['raftstore.raft-entry-max-size'],
      rawTimestamps: rawTimestampOptions(config),
      pessimisticLocks: {
        get pipelined() {
          return liveConfig.current['pessimistic-txn.pipelined']
        },
        get inMemory() {
          return liveConfig.current['pessimistic-txn.in-memory']
        },
        get maxWaitMs() {
          return liveConfig.current['pessimistic-txn.wait-for-lock-timeout']
        },
      },
    },
  )
  raftStore.setReadGuard(storage.replicaReadGuard)
  const resolvedTs: ResolvedTsManager = new ResolvedTsManager({
    ...{
      store: raftStore,
      kv: raftKv,
      storage,
      clock,
      telemetry,
      logger: withComponent(logger, 'resolved-ts'),
      placementDriver,
      config: liveConfig,
      storeId,
    },
    rpc: parts.rpc,
    resolveLocks: (region, maxTs, signal) => client.resolveRegionLocks(region, maxTs, signal),
  })
  cleanupSteps.push(async () => resolvedTs.close())
  const readIndex: ReadIndex = (context, read) => raftKv.readIndex(context, read)
  const diskSpace =
    parts.diskSpace ?? (isMemoryEngine ? memoryEngineSpace(engine, budgets.maxMemoryEngineBytes) : undefined)
  const pdLog = new PdErrorLog(withComponent(logger, 'pd-client'))
  const cdcService = openCdcService(
    {
      ...{
        clock,
        telemetry,
        logger: withComponent(logger, 'cdc'),
        placementDriver,
        pdLog,
        clusterId: identity.clusterId,
        kv: raftKv,
      },
      apiVersion: () => (apiMigration?.isCommitted ? v2() : apiVersion),
      store: raftStore,
      resolvedTimestamps: resolvedTs.timestamps,
      trackRegions: () => resolvedTs.trackRegions(),
    },
    config,
  )
  cleanupSteps.push(async () => cdcService.close())
  const heartbeater = new StoreHeartbeater(
    {
      ...{ clock, telemetry, placementDriver, store: raftStore, kv: raftKv, engine, diskSpaceGuard, diskSpace },
      logAvailableBytes: parts.logAvailableBytes,
      ...{ logger: raftLogger, pdLog },
      openLoopDelay: parts.openLoopDelay,
    },
    {
      storeIntervalMs: config['raftstore.pd-store-heartbeat-tick-interval'],
      electionTimeoutMs: config['raftstore.raft-base-tick-interval'] * config['raftstore.raft-election-timeout-ticks'],
      startTimestamp: description.startTimestamp,
    },
  )
  const leaderRegions = () =>
    raftStore
      .views()
      .filter(({ isLeader }) => isLeader)
      .map(({ region }) => region)
  const ttlSweeper = openTtlChecker(
    {
      storage,
      kv,
      clock,
      telemetry,
      apiVersion,
      leaderRegions: () => (apiMigration?.hasCopies ? [] : leaderRegions()),
    },
    { logger: gcLogger, config: liveConfig },
  )
  const { faults } = parts
  const rpcFaultInjector =
    faults &&
    new RpcFaultInjector({
      faults,
      clock,
      node: {
        storeId,
        raftEntryMaxBytes: config['raftstore.raft-entry-max-size'],
        regionById: (id) => raftStore.view(id)?.region,
      },
    })
  const splitRegion: SplitRegion = async (context, keys) => {
    const snapshot = await kv.snapshot(context)
    snapshot.release()
    return pdWorker.split(snapshot.region, keys)
  }
  let ownAddress = description.address
  const createClient = (apiVersion: () => ApiVersionName, options: ClientOptions = {}) =>
    new EmbeddedClient({
      changeDataMethods: cdcService.methods,
      rpcFaultInjector,
      store: {
        clock,
        telemetry,
        logger,
        storage,
        clusterId: identity.clusterId,
        config,
        splitRegion,
        readIndex,
        apiMigration,
      },
      apiVersion,
      placementDriver,
      random,
      remoteRpc: parts.rpc,
      ownAddress: () => ownAddress,
      options,
    })
  const apiMigration: ApiMigrationHandle | undefined =
    parts.records && canMigrate
      ? openApiMigration({
          ...{
            kv,
            clock,
            checksum,
            placementDriver,
            storage,
            storeId,
            logger: withComponent(logger, 'api-migration'),
            raftStore,
          },
          createClient: (options) => createClient(() => 'V1', options),
          records: parts.records,
          split: (region, keys) => pdWorker.split(region, keys),
        })
      : undefined
  const gcWorker = new GcWorker({
    storage,
    kv,
    clock,
    telemetry,
    placementDriver: safePointGuard,
    get apiVersion() {
      return gcApiVersion(apiVersion, apiMigration)
    },
    leaderRegions,
    onEvent: (event) => logGcEvent({ logger: gcLogger, pdLog }, event),
  })
  const client = createClient(() => apiMigration?.clientVersion ?? storage.apiVersion.name)
  const gcCoordinator = new GcCoordinator(
    {
      clock,
      placementDriver,
      logger: gcLogger,
      telemetry,
      records,
      // Exactly one store has the leader of the first region, so that store is chosen as the GC leader.
      isGcLeader: () => raftStore.views().some(({ isLeader, region }) => isLeader && region.startKey.length === 0),
      resolveLocksBefore: (...args) => client.resolveLocksBefore(...args),
    },
    { lifeTimeMs: config['gc.life-time'], runIntervalMs: config['gc.run-interval'] },
  )
  cleanupSteps.push(() => storage.close())
  const failed = raftStore.failed.then((error) => {
    raftLogger.error('the store has stopped: fix the cause, usually a failed or full disk, and restart it', {
      error: String(error),
    })
    return error
  })
  await raftStore.waitForSoleVoterLeaders()
  // The observer is registered only after the single-voter regions have elected their leaders, so that all current
  // leaders share one TSO request to update `max_ts`.
  raftStore.observe(storage.observer)
  await Promise.all([storage.awaitMaxTsSync(), safePointGuard.start()])
  if (recordCache !== undefined && apiVersion.rawVersions !== undefined)
    enableRawWriteCaching(recordCache, placementDriver)
  resolvedTs.start()
  const pdWorker = new PdWorker(
    {
      store: raftStore,
      placementDriver,
      clock,
      onError: (error, regionId) => pdLog.recordFailure('failed to report to PD', error, { regionId }),
    },
    workerOptions,
  )
  cleanupSteps.push(() => pdWorker.close())
  if (apiMigration !== undefined) await apiMigration.start()
  // Once the regions are reported, PD can route clients to them.
  await pdWorker.reportAll()
  cleanupSteps.push(() => heartbeater.close())
  await heartbeater.start()
  gcWorker.start()
  ttlSweeper?.start()
  if (config['gc.enable']) gcCoordinator.start()
  let draining: Promise<void> | undefined
  const drain = async () => {
    const timeoutMs = liveConfig.current['server.graceful-shutdown-timeout']
    // Without a quorum, a write would block forever, and so would the shutdown steps. Closing the store fails such
    // writes.
    const timeout = clock.after(timeoutMs, () => {
      logger.warn('graceful shutdown timed out', { afterMs: timeoutMs })
      void raftStore.close().catch(() => {})
    })
    try {
      await stopServices(timeoutMs)
    } finally {
      timeout.cancel()
    }
  }
  const stopServices = (timeoutMs: number) =>
    shutDown([
      // Clear injected faults first, because calls that they block or delay would hold up the other steps.
      async () => {
        faults?.close()
        rpcFaultInjector?.close()
      },
      async () => heartbeater.reportShutdown(),
      // Leader transfer gets half of the timeout, and in-flight commands get the rest.
      () => raftStore.evictLeaders(timeoutMs / 2),
      async () => gcCoordinator.close(),
      async () => cdcService.close(),
      async () => resolvedTs.close(),
      async () => apiMigration?.close(),
      () => client.close(),
      () => gcWorker.close(),
      async () => safePointGuard.close(),
      async () => ttlSweeper?.close(),
      // `storage.close` does not wait for lock waiters, so they are canceled first by closing the lock manager.
      async () => lockManager.close(),
      async () => flowControl?.close(),
      () => storage.close(),
    ])
  let closing: Promise<void> | undefined
  const close = () =>
    shutDown([
      () => node.drain(),
      () => pdWorker.close(),
      () => heartbeater.close(),
      async () => transport?.close(),
      () => raftStore.close(),
      () => logEngine.close(),
      () => engine.close(),
    ])
  const node: ComposedNode = {
    clusterId: identity.clusterId,
    storeId,
    startTimestamp: description.startTimestamp,
    storage,
    failed,
    get regions() {
      return raftStore.views().map(({ region }) => region)
    },
    replicaStatus: (regionId) => replicaStatus(raftStore, regionId),
    get leaderCount() {
      return leaderRegions().length
    },
    get diskSpace() {
      return heartbeater.diskSpace
    },
    clock,
    telemetry,
    logger,
    get config() {
      return liveConfig.current
    },
    liveConfig,
    lockManager,
    lockScanner: new LockCfScanner({ engine, clock, regions: () => raftStore.views() }),
    resolvedTs,
    changeData: cdcService,
    flowControl,
    slowCommands,
    apiMigration,
    responseQuota,
    splitRegion,
    readIndex,
    get raw() {
      return client.get().raw
    },
    txn: (...args) => client.get().txn(...args),
    begin: (...args) => client.get().begin(...args),
    snapshot: (...args) => client.get().snapshot(...args),
    changes: (...args) => client.get().changes(...args),
    versions: (...args) => client.get().versions(...args),
    keyspace: (...args) => client.keyspace(...args),
    async registerStore(addresses) {
      checkArgument('addresses', addresses, validStoreAddresses)
      await placementDriver.putStore({ ...description, ...addresses, id: storeId })
      ownAddress = addresses.address
      raftStore.broadcastWakeUp()
    },
    drain() {
      draining ??= drain()
      return draining
    },
    close() {
      closing ??= close()
      return closing
    },
  }
  return node
}

/** Transport for a single-store node: it drops messages and reports every snapshot as failed. */
const noTransport: PeerTransport = {
  send() {},
  sendSnapshot(_message, _chunks, done) {
    done(false)
  },
}

/**
 * Returns a function that reports a memory engine's usage as disk space: the capacity is `capacityBytes`, and the
 * available space is the capacity minus the size of the stored keys and values.
 */
function memoryEngineSpace(engine: KvEngine, capacityBytes: number): () => Promise<DiskSpace> {
  return async () => {
    const sizes = await Promise.all(columnFamilies.map((cf) => engine.approximateSizeBytes(cf, emptyBytes, emptyBytes)))
    const usedBytes = sizes.reduce((sum, size) => sum + size, 0)
    return { capacityBytes, availableBytes: Math.max(0, capacityBytes - usedBytes) }
  }
}
