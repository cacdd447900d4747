import {
  type ClusterId,
  type ClusterRecords,
  type HttpHandler,
  KiB,
  type Logger,
  type MethodBinding,
  type PlacementDriver,
  type RaftLogEngine,
  RpcStatusError,
  rpcStatus,
  StrataError,
} from '@stratakv/core'
import { withComponent } from '@stratakv/core/internal'
import { awaitPlacementDriver, healthService, PdConnection } from '@stratakv/grpc'
import { grpcRpc } from '@stratakv/grpc/channel'
import { createMemoryRaftLog } from '@stratakv/memory'
import {
  type EmbeddedPlacementDriver,
  logPdConfig,
  MemberError,
  openPlacementDriver,
  PdMemberLogger,
  type PlacementDriverDeps,
  PlacementDriverMember,
  type PlacementDriverOptions,
  ReplicationReporter,
  readPlacementDriverRecords,
} from '@stratakv/pd-server'
import { ConfigError } from '../config/config-error.ts'
import { memberEndpoints } from '../config/join-list.ts'
import { pdConfigOverrides } from '../config/raft-options.ts'
import { pdMemberTiming } from '../config/related-keys.ts'
import { checkMemberAddress } from '../config/remote-cluster.ts'
import { clientTlsOptions, isTlsEnabled } from '../config/security.ts'
import { StartCount } from '../data-directory/start-count.ts'
import { withPdLogLevelHandler } from '../http/log-level-http.ts'
import { logTruncations } from '../parts/log-truncations.ts'
import type { DisposalStack } from '../runtime/disposal-stack.ts'
import type { Ports } from '../runtime/ports.ts'
import type { CountedDirectory } from '../runtime/run-counter.ts'
import type { NodeRuntime } from '../runtime/runtime.ts'
import { createLeaderForwarder } from './leader-forwarding.ts'
import { checkMemberDirectory, waitBeforeReplacing } from './member-checks.ts'

/** The PD that a node uses: embedded with one member, embedded with several, or external. */
export interface NodePd {
  /** Set if the embedded PD has a single member. */
  readonly embedded?: EmbeddedPlacementDriver
  /** Set with `embedded`. Resolves when that can no longer write its metadata. */
  readonly storageFailed?: Promise<Error>
  /** Set if the embedded PD has several members. */
  readonly member?: PlacementDriverMember
  /** Set with `member`. */
  readonly counted?: CountedDirectory
  /** Waits until PD responds. @throws RpcStatusError CANCELLED if startup is aborted, PD_JOIN_LIST */
  connect(): Promise<PlacementDriver & { readonly records: ClusterRecords }>
  /** Runs a phase of startup after `connect`. Until startup is aborted, PD calls are retried until PD responds. */
  withStartupRetries<T>(phase: () => Promise<T>): Promise<T>
  /** Opens the PD port if it is not open yet, and returns its address. Missing if PD is external. */
  serve?(stack: DisposalStack): Promise<string>
}

/** The ID of the PD member in this process; `undefined` if PD is external. */
export function memberIdOf({ member, embedded }: NodePd): number | undefined {
  return member?.self.id ?? (embedded && Number(embedded.memberId))
}

/** How the PD of an embedded database treats the wall clock. */
export type PdTimeOptions = Pick<PlacementDriverOptions, 'ignoresWallClock'> & Pick<PlacementDriverDeps, 'onTimeJump'>

/**
 * Opens an embedded PD with its metadata in `directory`. It has several members if `embedded-pd.join` is set.
 * @param store the data directory of the node's store, if it has one
 */
export function openEmbeddedPd(
  runtime: NodeRuntime,
  ports: Ports,
  directory: string,
  time: PdTimeOptions = {},
  store?: { readonly clusterId: ClusterId | undefined },
): Promise<NodePd> {
  const isMultiMember = runtime.context.config.current['embedded-pd.join'].length > 0
  return isMultiMember
    ? openMember(runtime, ports, directory, store)
    : openSingleMember(runtime, ports, directory, time)
}

/** A PD that is reached over the network. @param expectedClusterId resolves to the cluster id, if it is known */
export function remotePd(
  runtime: NodeRuntime,
  endpoints: readonly string[],
  expectedClusterId: (signal: AbortSignal) => Promise<ClusterId | undefined>,
): NodePd {
  const deps = { ...runtime.context, rpc: runtime.rpc }
  const signal = runtime.startupSignal
  let connection: PdConnection | undefined
  runtime.stack.defer(() => connection?.client.close())
  return {
    async connect() {
      const clusterId = await awaitPlacementDriver(deps, endpoints, signal, await expectedClusterId(signal))
      connection = new PdConnection({ ...deps, closing: runtime.closing }, { endpoints, clusterId })
      runtime.pd.records = connection.client.records
      return connection.client
    },
    withStartupRetries: (phase) => connection!.withStartupRetries(phase, () => signal.aborted),
  }
}

/** Imported lazily, because a node without ports does not need PD's gRPC and HTTP APIs. */
const loadServices = () => import('@stratakv/pd-server/service')

async function openSingleMember(
  runtime: NodeRuntime,
  ports: Ports,
  directory: string,
  { ignoresWallClock, onTimeJump }: PdTimeOptions,
): Promise<NodePd> {
  const { deps, options, logger } = pdArguments(runtime, directory)
  let onStorageFailed: ((error: Error) => void) | undefined
  const storageFailed = new Promise<Error>((resolve) => (onStorageFailed = resolve))
  const embedded = await openPlacementDriver(
    { ...deps, onStorageFailed, onTimeJump },
    { ...options, ignoresWallClock },
  ).catch((error) => {
    throw error instanceof MemberError && error.code === 'PD_GROUP_DIRECTORY'
      ? new ConfigError(
          'SERVER_JOIN_MISSING',
          `${directory} belongs to a member of a multi-member PD: start this node with the same --join (embedded-pd.join) as before`,
          { cause: error },
        )
      : error
  })
  runtime.stack.use(embedded)

  logPdConfig(embedded, logger)
  runtime.stack.use(new ReplicationReporter({ placementDriver: embedded, clock: deps.clock, logger }))
  runtime.pd.records = embedded.records
  runtime.pd.leader = () => embedded

  let http: Promise<HttpHandler> | undefined
  addHttpApi(runtime, async (request) => {
    http ??= loadServices().then(({ pdHttp }) => pdHttp(embedded))
    return (await http)(request)
  })

  return {
    embedded,
    storageFailed,
    connect: async () => embedded,
    withStartupRetries: (phase) => phase(),
    async serve(stack) {
      const address = await listen(runtime, ports, (await loadServices()).pdServices(embedded, deps), stack)
      embedded.setClientUrls([clientUrl(runtime, address)])
      return address
    },
  }
}

/** Opens the member's port at once, because the other members can discover this one only through it. */
async function openMember(
  runtime: NodeRuntime,
  ports: Ports,
  directory: string,
  store: { readonly clusterId: ClusterId | undefined } | undefined,
): Promise<NodePd> {
  const { stack, rpc } = runtime
  const { memberHttp, memberServices } = await loadServices()
  const { deps, options, logger } = pdArguments(runtime, directory)
  const config = runtime.context.config.current
  const [join, endpoints] = [config['embedded-pd.join'], memberEndpoints(config)]
  const peerAddress = config['embedded-pd.advertise-peer-addr'] || config['embedded-pd.peer-addr']
  const memberOptions = {
    ...options,
    join,
    ...(peerAddress && { peerAddress }),
    ...pdMemberTiming(config),
  }
  if (runtime.parts.rpc === undefined) await checkMemberAddress(config)
  // Rejects a newer format before the log is opened, which writes to it.
  const saved = await readPlacementDriverRecords(deps.fs, directory)
  const startsOf = (id: bigint | number) => new StartCount(deps.fs, directory, 'member', id)
  if (saved) await checkMemberDirectory(runtime, { directory, ...saved, starts: startsOf(saved.memberId) })

  const checkReplacement = store && ((endpoint: string) => waitBeforeReplacing(runtime, endpoint, store.clusterId))
  const logEngine = stack.use(await openMemberLog(runtime, `${directory}/raft`))
  const member = stack.use(
    await PlacementDriverMember.open({ ...deps, rpc, logEngine, checkReplacement }, memberOptions),
  )
  runtime.closing.addEventListener('abort', () => member.beginShutdown())
  stack.use(new PdMemberLogger({ member, clock: deps.clock, logger }))
  // The port authenticates requests before this member has joined, so it reads the token through a client of its own.
  const connection = new PdConnection(
    { ...runtime.context, rpc, closing: runtime.closing },
    { endpoints, clusterId: member.clusterId },
  )
  runtime.pd.records = stack.use(connection.client).records
  runtime.pd.leader = () => member.current
  const forward = createLeaderForwarder({ name: member.self.name, ...clientTlsOptions(config) })
  addHttpApi(runtime, memberHttp(member, { rpc, forward }))
  // Forwarded etcd calls get their own connections, so that many or slow watchers cannot delay Raft messages.
  const etcdRpc = runtime.parts.rpc === undefined ? stack.use(grpcRpc(deps, clientTlsOptions(config))) : rpc
  const address = await listen(runtime, ports, memberServices(member, { ...deps, rpc: etcdRpc }), stack)
  if (config['embedded-pd.peer-addr'] !== '') await ports.listen('peer', ports.intercept(member.methods), stack)
  // The store always reaches the PD leader through the PD client, even if the leader is in this process.
  const remote = remotePd(runtime, endpoints, (signal) => waitUntilJoined(member, signal))
  const count = startsOf(member.self.id)
  let hasFailed = false
  void member.failed.then(() => (hasFailed = true))
  return {
    ...remote,
    async connect() {
      const client = await remote.connect()
      await remote.withStartupRetries(() => count.check(client.records))
      return client
    },
    counted: {
      count,
      records: connection.client.records,
      tickMs: memberOptions.tickIntervalMs,
      hasFailed: () => hasFailed,
      hasJoined: () => member.leader !== undefined,
    },
    member,
    serve: async () => address,
  }
}

function pdArguments(runtime: NodeRuntime, directory: string) {
  const { fileSystem: fs, clock, random, telemetry, logger } = runtime.context
  const config = runtime.context.config.current
  const options = {
    directory,
    ...(config['embedded-pd.name'] && { name: config['embedded-pd.name'] }),
    clientUrls: [clientUrl(runtime, config['embedded-pd.addr'])],
    version: config['server.advertise-version'],
    placement: pdConfigOverrides(config),
    keyVisualizer: { columnMs: config['embedded-pd.key-visualizer-interval'] },
    schedulers: runtime.options.schedulers ?? [],
  }

  const pdLogger = withComponent(logger, 'pd')
  const onSchedulerFailed = (scheduler: string, error: string) =>
    pdLogger.warn('scheduler failed', { scheduler, error })
  const onClockOffset = (offsetMs: number) =>
    offsetMs > 0
      ? pdLogger.warn('timestamps are ahead of the wall clock, which is behind or was ahead earlier', { offsetMs })
      : pdLogger.info('the wall clock has caught up with the timestamps')
  const onUntestedTidb = (server: Readonly<Record<string, string>>) =>
    pdLogger.warn('an untested TiDB version has registered, so queries may fail', server)

  return {
    deps: { fs, clock, random, telemetry, onSchedulerFailed, onClockOffset, onUntestedTidb },
    options,
    logger: pdLogger,
  }
}

function clientUrl({ context: { config } }: NodeRuntime, address: string): string {
  return `${isTlsEnabled(config.current) ? 'https' : 'http'}://${config.current['embedded-pd.advertise-addr'] || address}`
}

function addHttpApi({ modules, context, pd }: NodeRuntime, api: HttpHandler): void {
  const handle = modules.intercept('pdHttp', withPdLogLevelHandler(context.logger, api))
  pd.http = handle
  modules.addRoute('the embedded PD', { method: 'ALL', path: '/pd/*', port: 'pd', access: 'pd-clients', handle })
}

function listen(runtime: NodeRuntime, ports: Ports, methods: readonly MethodBinding[], stack: DisposalStack) {
  const intercepted = [...methods, ...healthService()].map((method) => runtime.modules.intercept('pdMethod', method))
  return ports.listen('pd', ports.intercept(intercepted), stack)
}

async function openMemberLog({ context }: NodeRuntime, directory: string): Promise<RaftLogEngine> {
  const { fileSystem, clock, telemetry } = context
  if (context.config.current['storage.engine'] === 'memory') return createMemoryRaftLog()
  const { openRaftEngine } = await import('@stratakv/raft-engine')
  await fileSystem.createDirectory(directory)
  // The files are small, because PD's log grows by only a few entries per minute.
  return openRaftEngine(
    { fileSystem, clock, telemetry, listeners: [logTruncations(context.logger)] },
    { directory, targetFileSize: KiB(128), purgeThreshold: KiB(512) },
  )
}

async function waitUntilJoined(member: PlacementDriverMember, signal: AbortSignal): Promise<ClusterId> {
  let check = () => {}
  const joined = new Promise<ClusterId>((resolve, reject) => {
    check = () => {
      // A node that has moved waits until PD has accepted its address, which PD does not do for a copy of a running node.
      const record = member.members.find(({ id }) => id === member.self.id) ?? member.self
      if (member.members.length > 0 && record.clientUrls[0] === member.self.clientUrls[0]) resolve(member.clusterId!)
      else if (signal.aborted) reject(new RpcStatusError(rpcStatus.cancelled, 'aborted while joining the PD cluster'))
    }
    const canGoOn = (error: Error) =>
      error instanceof MemberError && error.code === 'PD_MEMBER_REMOVED' && member.members.length > 0
    void member.failed.then((error) => (canGoOn(error) ? resolve(member.clusterId!) : reject(error)))
  })
  const unsubscribe = member.subscribe(check)
  signal.addEventListener('abort', check)
  check()
  try {
    return await joined
  } finally {
    unsubscribe()
    signal.removeEventListener('abort', check)
  }
}

/** Transfers PD leadership if `member` is the leader, so that the others need not hold an election when it closes. */
export async function transferPdLeadership(member: PlacementDriverMember | undefined, logger: Logger): Promise<void> {
  if (member?.current === undefined || member.members.length === 1) return
  try {
    await member.resign()
  } catch (error) {
    if (!(error instanceof StrataError)) throw error
    const fields = { component: 'pd', error: error.message }
    logger.warn('failed to transfer PD leadership; the other members will hold an election', fields)
  }
}
