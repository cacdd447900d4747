import { InvalidArgumentError } from '@stratakv/core'
import type { RpcServer } from '@stratakv/grpc'
import { MemberError } from '@stratakv/pd-server'
import { CompositionError } from '../config/composition-error.ts'
import { configKeys } from '../config/keys.ts'
import type { EmbeddedState, InternalStore } from '../contracts/internal-store.ts'
import {
  type DataDirectory,
  openDataDirectory,
  placementDriverDirectory,
  raftEngineDirectory,
  recordedEngine,
} from '../data-directory/data-directory.ts'
import type { SavedSettings } from '../data-directory/marker.ts'
import { RunHistory } from '../data-directory/run-history.ts'
import { serverSettings } from '../data-directory/saved-settings.ts'
import { reachableAddress } from '../http/port-access.ts'
import { selectEngine } from '../parts/default-engine.ts'
import type { EngineImplementation } from '../parts/implementations.ts'
import { lazyImports } from '../parts/lazy-imports.ts'
import { createPart } from '../parts/parts.ts'
import {
  memberIdOf,
  type NodePd,
  openEmbeddedPd,
  type PdTimeOptions,
  remotePd,
  transferPdLeadership,
} from '../pd/node-pd.ts'
import { type DirectoryWatch, watchDirectory } from '../runtime/directory-watch.ts'
import { DisposalStack } from '../runtime/disposal-stack.ts'
import { Ports } from '../runtime/ports.ts'
import { RunCounter } from '../runtime/run-counter.ts'
import { type NodeRuntime, setUpModules } from '../runtime/runtime.ts'
import { productVersion } from '../runtime/version.ts'
import { openEngines } from '../store/engines.ts'
import { type OpenStore, openStore } from '../store/open-store.ts'
import { watchAccessMode } from './access-mode.ts'
import { watchUnenforcedLimits } from './unenforced-limits.ts'

/** The node's listen addresses, each as `host:port` with the bound port. */
export interface Endpoints {
  readonly store: string
  /** With an external PD, the first of `pd.endpoints`. Empty if a custom part has replaced PD. */
  readonly pd: string
  /** `undefined` if `server.status-addr` is empty, or no module has a route on the status port. */
  readonly status: string | undefined
}

export interface AssembledNode {
  readonly store: InternalStore
  readonly engineImplementation: EngineImplementation
  readonly failed: Promise<Error>
  /** Serves the store and PD on sockets that the caller accepts. Call it at most once. */
  serveSockets(): Promise<Pick<RpcServer, 'accept'>>
  /** Idempotent. */
  serve(): Promise<Endpoints>
}

/** What an embedded database adds to a node. */
export interface Embedding extends EmbeddedState, PdTimeOptions {
  /**
   * Runs as soon as the data directory is locked, and returns the settings to save in it. What it defers runs right
   * before the lock is released.
   */
  onLocked(saved: SavedSettings | undefined): Promise<SavedSettings | undefined>
}

/**
 * Wires a storage node. Everything is registered on the runtime's disposal stack, so the node closes in the reverse
 * order of these steps.
 */
export async function assembleNode(runtime: NodeRuntime, embedding?: Embedding): Promise<AssembledNode> {
  const { context, modules, stack, drainStack } = runtime
  const directory = await openDirectory(runtime)
  const { schema, current } = context.config
  const settings =
    directory &&
    (embedding ? await embedding.onLocked(directory.settings) : serverSettings(schema, current, directory.settings))
  // The watchdog closes last, so that it also detects a disk that hangs during shutdown.
  const watchdogStack = new DisposalStack(context.logger)
  stack.defer(() => watchdogStack.dispose())
  const runs =
    embedding === undefined && directory
      ? await RunHistory.open(context.fileSystem, directory.path, context.clock)
      : undefined
  let isRunning = false
  stack.defer(() => (isRunning ? runs?.markStopped() : undefined))
  await setUpModules(runtime, { dataDir: directory?.path, hasStore: true, isEmbedded: embedding !== undefined })

  const ports = new Ports(runtime)
  const pdOpening = openPd(runtime, ports, directory, embedding)
  // Other nodes may be refused by their PD or have to wait for it, and create no engine before that.
  const enginesOpening = (embedding === undefined ? pdOpening : Promise.resolve()).then(() =>
    openEngines(runtime, directory),
  )
  // After a failure of one, the other must still register what it has opened before the stack is disposed.
  await Promise.allSettled([pdOpening, enginesOpening])
  const [{ pd, ...cluster }, engines] = [await pdOpening, await enginesOpening]
  const withRetries: NodePd['withStartupRetries'] = (phase) => pd?.withStartupRetries(phase) ?? phase()

  // Whoever opens an embedded database can read its files anyway.
  const access = embedding === undefined ? await withRetries(() => watchAccessMode(runtime)) : undefined

  // The ports open last but must not close first: other stores have to reach this one while it transfers its leaders.
  const portStack = new DisposalStack(context.logger)
  const closePorts = () => portStack.dispose()
  let directoryWatch: DirectoryWatch | undefined
  const opened = await withRetries(async () => {
    const opened = await openStore(runtime, {
      ...engines,
      ...cluster,
      directory,
      closePorts,
      nodeStats: () => ({ ...directoryWatch?.faults(), ...runs?.stats }),
      embedded: embedding,
      pdMemberId: pd && memberIdOf(pd),
    })
    const pdDirectories = pd?.serve === undefined ? [] : [placementDriverDirectory]
    await directory?.bindToCluster(opened.store.clusterId, await engines.requiredDirectories(pdDirectories), settings)
    await modules.run('onStart', opened.store)
    return opened
  })
  if (directory && !embedding) saveSettingsOnChange(runtime, directory)
  checkStatusPort(runtime)
  directoryWatch = directory && (await watchDirectory(runtime, directory, watchdogStack))
  if (embedding === undefined) watchUnenforcedLimits(runtime, opened.store)
  let served: Promise<Endpoints> | undefined
  // Shutdown waits for a `serve` in progress before it stops the modules, because `serve` runs their `onServe` hooks.
  drainStack.defer(() => served?.catch(() => {}))
  drainStack.defer(opened.watchQuorum)
  drainStack.defer(() =>
    modules.customCommands.drain(context.clock, context.config.current['server.graceful-shutdown-timeout'] / 2),
  )
  drainStack.defer(opened.transferLeaders)
  drainStack.defer(() => transferPdLeadership(pd?.member, context.logger))
  const runCounter = drainStack.use(new RunCounter(context, [opened.counted, pd?.counted]))

  // A member that was removed from PD is not a failure of the node, because the store uses the remaining members.
  const memberFailed = pd?.member?.failed.then((error) => {
    if (!(error instanceof MemberError && error.code === 'PD_MEMBER_REMOVED')) return error
    context.logger.warn(error.message)
    return new Promise<never>(() => {})
  })
  // A server still has a use without timestamps, and an operator. An embedded database has neither, and restarts its node.
  const pdFailed = embedding === undefined ? memberFailed : pd?.storageFailed
  const failed = Promise.race(
    [opened.failed, pdFailed, directoryWatch?.failed, access?.failed].filter((cause) => cause !== undefined),
  )
  await runs?.markStarted()
  isRunning = true
  void failed.then(() => {
    isRunning = false
  })
  return {
    store: opened.store,
    engineImplementation: engines.engineImplementation,
    async serveSockets() {
      const { pdServices } = await import('@stratakv/pd-server/service')
      const pdMethods = pdServices(runtime.pd.leader!()!, context).map((method) =>
        modules.intercept('pdMethod', method),
      )
      return ports.serveSockets(ports.intercept([...opened.methods, ...pdMethods]), portStack)
    },
    failed,
    serve() {
      served ??= withRetries(() => serve(runtime, { ports, portStack, pd, opened })).then(
        (endpoints) => {
          runCounter.start()
          return endpoints
        },
        async (error) => {
          await portStack.disposeAndLog()
          throw error
        },
      )
      return served
    },
  }
}

/** Opens and locks the data directory. Returns `undefined` for an in-memory node. */
async function openDirectory({ parts, context, stack }: NodeRuntime): Promise<DataDirectory | undefined> {
  const config = context.config.current
  if (config['storage.engine'] === 'memory') return undefined
  // An engine that cannot be used must fail the start before anything is written.
  if (parts.engine === undefined)
    await selectEngine(config, await recordedEngine(context.fileSystem, config['storage.data-dir']))

  const directory = await openDataDirectory(context.fileSystem, {
    path: config['storage.data-dir'],
    hasCustomEngine: parts.engine !== undefined,
    hasCustomPd: parts.placementDriver !== undefined,
    version: productVersion,
    raftEnginePath: config['raft-engine.dir'],
    usesExternalPd: config['pd.endpoints'].length > 0,
    isMultiMemberPd: config['embedded-pd.join'].length > 0,
  })
  stack.defer(() => directory.release())

  if (parts.fileSystem !== undefined) {
    const hasLog = directory.requiredDirectories.includes(raftEngineDirectory)
    const path = hasLog ? directory.raftEnginePath : directory.path
    const { verifyFileSystem } = await lazyImports.fileIoInternal()
    await verifyFileSystem(context.fileSystem, path).catch((cause) => {
      if (!(cause instanceof InvalidArgumentError)) throw cause
      throw new CompositionError('part fileSystem', cause.message, { cause })
    })
  }
  return directory
}

/** An application that opens the directory later must keep the history that an online change has asked for. */
function saveSettingsOnChange({ context: { config }, stack, closing }: NodeRuntime, directory: DataDirectory): void {
  let saving = Promise.resolve()
  const save = () => {
    const settings = serverSettings(config.schema, config.persistent, directory.settings)
    return directory.bindToCluster(directory.clusterId!, directory.requiredDirectories, settings)
  }
  config.onChange(() => {
    if (!closing.aborted) saving = saving.then(save, save)
    return saving
  })
  stack.defer(() => saving.catch(() => {}))
}

/** Creates the `placementDriver` part. `pd` is `undefined` if a custom factory did not call `createDefault`. */
async function openPd(runtime: NodeRuntime, ports: Ports, directory: DataDirectory | undefined, time?: PdTimeOptions) {
  const { parts, context, options } = runtime
  const { 'pd.endpoints': endpoints, 'embedded-pd.join': join } = context.config.current
  const checkNoSchedulers = () => {
    if (!options.schedulers?.length) return
    const reason = 'schedulers run inside PD, but this node has no embedded PD: pass them to the PD nodes instead'
    throw new CompositionError(`scheduler ${options.schedulers[0]!.name}`, reason)
  }
  if (endpoints.length > 0) checkNoSchedulers()
  let pd = undefined as NodePd | undefined
  const placementDriver = await createPart(parts, 'placementDriver', context, async () => {
    pd =
      endpoints.length > 0
        ? remotePd(runtime, endpoints, async () => directory?.clusterId)
        : await openEmbeddedPd(runtime, ports, directory?.placementDriverPath ?? '/pd', time, directory)
    return pd.connect()
  })
  runtime.pd.records = placementDriver.records ?? runtime.pd.records
  if (pd !== undefined) return { pd, placementDriver, records: runtime.pd.records }
  checkNoSchedulers()
  if (join.length > 0)
    throw new CompositionError('part placementDriver', 'it replaces the embedded PD, but embedded-pd.join is set')
  return { pd, placementDriver, records: placementDriver.records }
}

function checkStatusPort({ options, modules }: NodeRuntime): void {
  if (modules.hasRoutes('status')) return
  for (const key of ['server.status-addr', 'server.advertise-status-addr'] as const) {
    const address = options.config?.[key]
    if (!address || address === configKeys[key].default) continue
    const reason = `the config sets ${key}, but no module of the node has a route on the status port`
    throw new CompositionError('modules', reason)
  }
}

async function serve(
  runtime: NodeRuntime,
  {
    ports,
    portStack,
    pd,
    opened,
  }: { ports: Ports; portStack: DisposalStack; pd: NodePd | undefined; opened: OpenStore },
): Promise<Endpoints> {
  const { parts, context, modules } = runtime
  const config = context.config.current
  const methods = ports.intercept(opened.methods)
  const { address } = await createPart(
    parts,
    'listener',
    { ...context, methods, defer: portStack.defer },
    async () => ({
      address: await ports.listen('store', methods, portStack),
    }),
  )

  const pdAddress = await pd?.serve?.(portStack)
  const hasStatusPort = config['server.status-addr'] !== '' && modules.hasRoutes('status')
  const status = hasStatusPort ? await ports.listen('status', [], portStack) : undefined

  await opened.register({
    address: config['server.advertise-addr'] || address,
    statusAddress: status === undefined ? '' : reachableAddress(config, 'status', status),
  })

  await modules.run('onServe', {
    ...(status && { status: ports.url('status', status) }),
    ...(pdAddress && { pd: ports.url('pd', pdAddress) }),
  })
  runtime.logBackend()
  return { store: address, pd: pdAddress ?? config['pd.endpoints'][0] ?? '', status }
}
