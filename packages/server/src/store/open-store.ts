import type { MethodBinding, Timer } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { RaftStore, StoreDescription } from '@stratakv/raftstore'
import { deletedRangeFinder } from '@stratakv/storage'
import { readContext } from '@stratakv/tikv-service'
import { decodeDataChanges } from '../contracts/data-changes.ts'
import type { InternalStore } from '../contracts/internal-store.ts'
import type { CountedDirectory } from '../runtime/run-counter.ts'
import { createPdHttpClient, type NodeRuntime } from '../runtime/runtime.ts'
import { enableRawWriteCaching } from './api-version.ts'
import { clientMethods } from './client-methods.ts'
import { EmbeddedClient } from './embedded-client.ts'
import { HealthStats } from './health-stats.ts'
import { type JoinedStore, joinStore } from './join-store.ts'
import { regionObserverCheck } from './observer-check.ts'
import { type Commands, openCommands } from './open-commands.ts'
import { openReplication, type Replication } from './open-replication.ts'
import { PdReporter } from './pd-reporter.ts'
import type { StoreDeps } from './store-deps.ts'

const appliedWriteCheck = is.having({ changes: is.array })
const quorumPollMs = 100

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
  /** From now on, the shutdown stops waiting as soon as all pending requests have lost their quorum. */
  watchQuorum(): void
}

/**
 * Opens the layers of a store from the bottom up, and runs the modules' `beforeStart` hooks. The layers close in the
 * reverse order of their places on the disposal stack.
 */
export async function openStore(runtime: NodeRuntime, deps: StoreDeps): Promise<OpenStore> {
  const { context, modules, stack, rpc } = runtime
  const { placementDriver, records } = deps
  const joined = await joinStore(runtime, deps)

  const health = stack.use(new HealthStats(runtime, deps))
  const replication = await openReplication(runtime, deps, joined)
  const { raftStore } = replication
  const reporter = new PdReporter(runtime, deps, joined, replication, () => ({
    ...health.read(),
    ...deps.nodeStats(),
  }))
  stack.defer(deps.closePorts)
  const watchQuorum = limitShutdownTime(runtime, raftStore)

  const clientDeps = { ...context, placementDriver, apiVersion: joined.apiVersion, remoteRpc: rpc }
  const client = new EmbeddedClient(clientDeps, joined.description.address)
  const commands = await openCommands(runtime, deps, joined, replication, client)
  health.observe(commands.flowController)
  const layers = { joined, replication, reporter, commands, client }
  await prepareToServe(deps, layers)

  const store = createStore(runtime, deps, layers)
  stack.use(client).attach({ store, methods: () => clientMethods(runtime, store, { isInProcess: true }) })
  await modules.run('beforeStart', store)

  const methods = [...clientMethods(runtime, store, { isInProcess: false }), ...replication.methods]
  if (joined.generation) methods.push(joined.generation.method)
  client.enable()
  await reporter.start()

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
      client.ownAddress = addresses.address
      raftStore.broadcastWakeUp()
    },
    transferLeaders() {
      reporter.heartbeater.reportShutdown()
      // Leader transfer gets half of the timeout, and in-flight commands get the rest.
      return raftStore.evictLeaders(context.config.current['server.graceful-shutdown-timeout'] / 2)
    },
    watchQuorum,
  }
}

interface Layers {
  readonly joined: JoinedStore
  readonly replication: Replication
  readonly reporter: PdReporter
  readonly commands: Commands
  readonly client: EmbeddedClient
}

/** Waits for what a command needs from PD: `max_ts` and the GC safe point. */
async function prepareToServe(
  { placementDriver }: StoreDeps,
  { joined, replication, commands }: Layers,
): Promise<void> {
  const { raftStore, raftKv, recordCache } = replication
  const { storage, safePointGuard } = commands

  await raftStore.waitForSoleVoterLeaders()
  // The observer is registered only after the single-voter regions have elected their leaders, so that all current
  // leaders share one TSO request to update `max_ts`.
  raftStore.observe(storage.observer)
  if (recordCache) raftStore.observe(deletedRangeFinder(raftKv))

  await Promise.all([storage.awaitMaxTsSync(), safePointGuard.start()])
  if (recordCache && joined.apiVersion.rawVersions) enableRawWriteCaching(recordCache, placementDriver)
}

/** The store as modules see it. */
function createStore(runtime: NodeRuntime, deps: StoreDeps, layers: Layers): InternalStore {
  const { placementDriver, records, checksum } = deps
  const { joined, replication, reporter, client } = layers
  const { safePointGuard, ...commands } = layers.commands
  const { raftStore, raftKv } = replication

  return {
    ...joined.identity,
    ...commands,
    async scanRanges({ context, version, ranges, reverse = false, timeoutMs = 0, signal }, consume) {
      const limits = { maxExecutionDurationMs: context?.maxExecutionDurationMs || timeoutMs, signal }
      const request = { context: Object.assign(readContext(context, version), limits), version, ranges, reverse }
      return commands.storage.scanRanges(request, consume)
    },
    raftStore,
    raftKv,
    diskSpaceGuard: replication.disks.diskSpaceGuard,
    checksum,
    placementDriver,
    records,
    pdLog: reporter.log,
    rpc: runtime.rpc,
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
      return reporter.heartbeater.diskSpace
    },
    get client() {
      return client.get()
    },
    keyspace: (name) => client.keyspace(name),
    keyspaceById: (keyspace) => client.keyspaceById(keyspace),
    decideTxn: (lock, signal) => client.decideTxn(lock, signal),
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
      return reporter.worker().split(region, keys)
    },
    gcSafePoint: () => safePointGuard.gcSafePoint(),
  }
}

/**
 * Limits the shutdown steps that are registered after this call. Without a quorum a write would block forever, and so
 * would these steps. Closing the Raft store fails such writes. That happens on timeout, or, once the returned function
 * has been called, as soon as all pending requests have lost their quorum.
 */
function limitShutdownTime({ context, closing, stack }: NodeRuntime, raftStore: RaftStore): () => void {
  const { clock, config, logger } = context
  let timeout: Timer | undefined
  let poll: Timer | undefined
  const stopWaiting = () => void raftStore.close().catch(() => {})
  closing.addEventListener('abort', () => {
    const afterMs = config.current['server.graceful-shutdown-timeout']
    timeout = clock.after(afterMs, () => {
      logger.warn('graceful shutdown timed out', { afterMs })
      stopWaiting()
    })
  })
  stack.defer(() => {
    timeout?.cancel()
    poll?.cancel()
  })

  return function watchQuorum() {
    poll = clock.after(quorumPollMs, () => {
      if (!raftStore.isWaitingForLostQuorum()) return watchQuorum()
      logger.info('shutting down without waiting for requests whose region has lost its quorum')
      stopWaiting()
    })
  }
}
