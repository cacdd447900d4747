import {
  type ClusterRecords,
  checkArgument,
  checkNoExtraArguments,
  type HttpHandler,
  is,
  type MethodBinding,
  type StoreId,
  systemRandom,
} from '@stratakv/core'
import type { ClusterAccess } from '@stratakv/dashboard'
import {
  healthService,
  type RpcServer,
  type ServerSecurity,
  startRpcServer,
  type UnexpectedErrorHandler,
} from '@stratakv/grpc'
import { createMemoryClusterRecords } from '@stratakv/memory'
import { type EmbeddedPlacementDriver, etcdRecords } from '@stratakv/pd-scheduler'
import { ClusterToken } from './access/cluster-token.ts'
import { createHttpAuthorizer, dashboardUrl, reachableAddress } from './access/port-access.ts'
import { createRemotePdQuery } from './cluster-access.ts'
import { type ComposedNode, validComposedNode } from './composed-node.ts'
import { createDashboardHandler } from './dashboard-handler.ts'
import { createDataHandler } from './data/data-http.ts'
import { DrainWatcher } from './drain-watcher.ts'
import { createFaultsHandler } from './faults/faults-http.ts'
import type { NodeFaults } from './faults/node-faults.ts'
import { createFlowControlHandler } from './flow-http.ts'
import { type HistoryLocation, type HistoryService, openHistory } from './history/open-history.ts'
import { boundAddress, closeGracePeriodMs, createUnexpectedErrorLogger, listen, listenerLimits } from './listen.ts'
import { createLocksHandler } from './locks-http.ts'
import { createStoreLogLevelHandler } from './log/log-level-http.ts'
import { createMetricsHandler } from './metrics-http.ts'
import type { NodeProfiler } from './node-profiler.ts'
import { clientTlsOptions, openNodeSecurity } from './node-security.ts'
import { PdHttpClient } from './pd-http/pd-http.ts'
import { openPdListener, type PdListenerDeps } from './pd-listener.ts'
import { createPprofHandler } from './pprof/pprof-http.ts'
import { createProfilesHandler } from './profiles-http.ts'
import type { PrometheusTelemetry } from './prometheus-telemetry.ts'
import { createRegionHandler } from './region-http.ts'
import { RpcFaultInjector } from './service/rpc-fault-injector.ts'
import { tikvService } from './service/tikv-service.ts'
import { createSharedProfilesHandler } from './shared-profiles.ts'
import { openSlowLog, type SlowLogService } from './slow/slow-http.ts'
import { createStatusListener } from './status-server.ts'

/** The node's listen addresses, each as `host:port` with the bound port. */
export interface Endpoints {
  readonly store: string
  /** With an external PD, the first of `pd.endpoints`. */
  readonly pd: string
  /** `undefined` if `server.status-addr` is empty. */
  readonly status: string | undefined
  /**
   * The dashboard URL; `undefined` without a status server. It includes the cluster token if one is required, so show
   * it only to operators.
   */
  readonly dashboard: string | undefined
}

export interface ServedNode {
  readonly endpoints: Endpoints
  close(): Promise<void>
}

export interface ServeNodeDeps {
  readonly node: ComposedNode
  /** Omit it with an external PD (`pd.endpoints`). */
  readonly placementDriver?: EmbeddedPlacementDriver | undefined
  /** Address of this node's member in a multi-member PD. Its port is already open. */
  readonly memberAddress?: string | undefined
  /** Returns the PD instance while this node's member is the leader. Default: `placementDriver`. */
  readonly leaderPd?: (() => EmbeddedPlacementDriver | undefined) | undefined
  /**
   * Where the cluster token is persisted. Defaults to the embedded PD's etcd KV. If neither `records` nor
   * `placementDriver` is given, the token is kept in this node's memory.
   */
  readonly records?: ClusterRecords | undefined
  readonly telemetry: PrometheusTelemetry
  /** RPC methods that other stores call on this store, such as the `methods` of a `GrpcTransport`. */
  readonly storeMethods?: readonly MethodBinding[] | undefined
  /** @internal Created by StorageNode. If omitted, no faults are injected. */
  readonly faults?: NodeFaults | undefined
  /** @internal Where the metric history is saved. If omitted, it is not persisted. */
  readonly historyLocation?: HistoryLocation | undefined
  /** The process's profiler. Omit it if the process is not profiled, or is profiled by another node. */
  readonly profiler?: NodeProfiler | undefined
  /** @internal If another store in this process records the profiles of the process, the id of that store. */
  readonly profilingStoreId?: StoreId | undefined
}

const validDeps = is.having<Omit<ServeNodeDeps, 'faults' | 'historyLocation' | 'profilingStoreId'>>({
  node: validComposedNode,
  placementDriver: is.optional(is.implementing('EmbeddedPlacementDriver', 'setClientUrls', 'timestamps')),
  memberAddress: is.optional(is.string),
  leaderPd: is.optional(is.function),
  records: is.optional(is.implementing('ClusterRecords', 'read', 'replace')),
  telemetry: is.implementing('PrometheusTelemetry', 'exposition'),
  storeMethods: is.optional(is.arrayOf(is.record)),
  profiler: is.optional(is.implementing('NodeProfiler', 'close')),
})

/**
 * Opens the configured ports (store, PD, status) and registers their addresses with PD. The returned `close` terminates
 * in-flight RPCs and closes the ports; the caller then closes the node and PD.
 *
 * @throws ListenAddressInUseError with the config key, ListenError, SecurityFilesError, ConfigValueError. On failure,
 * all ports are closed.
 */
export async function serveNode(deps: ServeNodeDeps, ...extraArgs: []): Promise<ServedNode> {
  checkArgument('deps', deps, validDeps)
  checkNoExtraArguments(1, extraArgs)
  const { node, placementDriver } = deps
  const { clock, config, logger } = node
  const closers: (() => Promise<void>)[] = []
  const close = async () => {
    await Promise.all(closers.map((closer) => closer()))
  }
  const onUnexpectedError = createUnexpectedErrorLogger(logger)
  const limits = listenerLimits(config, node.responseQuota)
  const records = deps.records ?? (placementDriver ? etcdRecords(placementDriver.etcd) : createMemoryClusterRecords())
  const token = new ClusterToken({ records, clock, random: systemRandom() }, config['dashboard.token'])
  try {
    const security = await openNodeSecurity(config, logger)
    const services = createNodeServices(deps, onUnexpectedError)
    closers.push(services.close)
    const store = await listen('server.addr', config, (bindAddress) =>
      startRpcServer(
        { clock, methods: services.storeMethods, security, onUnexpectedError },
        { ...bindAddress, ...limits },
      ),
    )
    closers.push(() => store.close(closeGracePeriodMs))
    const pd =
      placementDriver &&
      (await openPdListener(
        {
          placementDriver,
          clock,
          telemetry: deps.telemetry,
          profiler: () => deps.profiler,
          security,
          token,
          onUnexpectedError,
          logger,
          faultInjection: services.faultInjection,
        },
        config,
        limits,
      ))
    if (pd !== undefined) closers.push(() => pd.close())
    const localPdAddress = pd?.address ?? deps.memberAddress
    const pdAddresses =
      localPdAddress === undefined ? config['pd.endpoints'] : [config['embedded-pd.advertise-addr'] || localPdAddress]
    const pdHttp = new PdHttpClient({ endpoints: pdAddresses, ...clientTlsOptions(config) })
    const requestPlacementDriver = createRemotePdQuery(pdHttp)
    const slowLog = openSlowLog(node)
    closers.push(async () => slowLog.close())
    const history =
      config['server.status-addr'] === '' ? undefined : await openHistory(node, deps.telemetry, deps.historyLocation)
    closers.push(async () => history?.close())
    const status = await startStatusServer(deps, {
      slowLog,
      history,
      security,
      token,
      requestPlacementDriver,
      onUnexpectedError,
    })
    if (status !== undefined) closers.push(() => status.close(0))
    const statusAddress = status && boundAddress(config['server.status-addr'], status.port)
    const endpoints: Endpoints = {
      store: boundAddress(config['server.addr'], store.port),
      pd: pd?.address ?? deps.memberAddress ?? config['pd.endpoints'][0]!,
      status: statusAddress,
      dashboard: statusAddress && (await dashboardUrl(token, config, 'status', statusAddress)),
    }
    await node.registerStore({
      address: config['server.advertise-addr'] || endpoints.store,
      statusAddress: statusAddress === undefined ? '' : reachableAddress(config, 'status', statusAddress),
    })
    const drainWatcher = new DrainWatcher({ clock, logger, pd: pdHttp }, node)
    closers.push(async () => drainWatcher.close())
    return { endpoints, close }
  } catch (error) {
    await close()
    throw error
  }
}

interface NodeServices {
  readonly storeMethods: readonly MethodBinding[]
  readonly faultInjection: PdListenerDeps['faultInjection']
  /** Clears injected faults, so that shutdown does not wait for RPCs that are blocked by a fault. */
  close(): Promise<void>
}

/** Creates the RPC methods that the store serves. */
function createNodeServices(deps: ServeNodeDeps, onUnexpectedError: UnexpectedErrorHandler): NodeServices {
  const { node, faults } = deps
  const { clock, storeId } = node
  const rpcFaultInjector =
    faults &&
    new RpcFaultInjector({
      faults,
      clock,
      node: {
        storeId,
        raftEntryMaxBytes: node.config['raftstore.raft-entry-max-size'],
        regionById: (id) => node.regions.find((region) => region.id === id),
      },
    })
  const methods = [
    ...tikvService({ node, rpcFaultInjector, onUnexpectedError }),
    ...healthService(),
    ...node.lockManager.methods,
    ...node.resolvedTs.methods,
    ...node.changeData.methods,
  ]
  return {
    storeMethods: [...(rpcFaultInjector?.wrapStoreMethods(methods) ?? methods), ...(deps.storeMethods ?? [])],
    faultInjection: faults && rpcFaultInjector && { faults, injector: rpcFaultInjector },
    async close() {
      faults?.close()
      rpcFaultInjector?.close()
    },
  }
}

interface StatusDeps {
  readonly security: ServerSecurity | undefined
  readonly token: ClusterToken
  readonly requestPlacementDriver: ClusterAccess['requestPlacementDriver']
  readonly slowLog: SlowLogService
  readonly history: HistoryService | undefined
  readonly onUnexpectedError: UnexpectedErrorHandler
}

async function startStatusServer(
  { node, telemetry, faults, profiler, profilingStoreId, placementDriver, leaderPd }: ServeNodeDeps,
  { security, token, requestPlacementDriver, slowLog, history, onUnexpectedError }: StatusDeps,
): Promise<RpcServer | undefined> {
  const { clock, config, liveConfig, responseQuota } = node
  if (config['server.status-addr'] === '') return undefined
  const locks = createLocksHandler(clock, node.lockManager, node.lockScanner)
  const flowControl = createFlowControlHandler(node.flowControl?.controller)
  const profiles =
    profilingStoreId === undefined
      ? createProfilesHandler(profiler && (async () => (await profiler.get()).profiles))
      : createSharedProfilesHandler(profilingStoreId)
  const pprof = createPprofHandler({ clock, telemetry, profiler: () => profiler }, { defaultFormat: 'image' })
  const region = createRegionHandler(node)
  const logLevel = createStoreLogLevelHandler(node.logger)
  const faultRules = faults && createFaultsHandler(faults)
  const dashboard = createDashboardHandler(
    { requestPlacementDriver, token, clock, data: createDataHandler(node) },
    config,
  )
  const extraRoutes: HttpHandler = (request) =>
    locks(request) ??
    flowControl(request) ??
    slowLog.http(request) ??
    history?.http(request) ??
    profiles(request) ??
    pprof(request) ??
    region(request) ??
    logLevel(request) ??
    faultRules?.(request) ??
    dashboard(request)
  const httpAuthorizer = createHttpAuthorizer({ token, clock, security }, config, 'status')
  const metrics = createMetricsHandler({ clock, telemetry, placementDriver: leaderPd ?? (() => placementDriver) })
  const http1 = createStatusListener({ metrics, config: liveConfig, httpAuthorizer, extraRoutes, onUnexpectedError })
  return listen('server.status-addr', config, (bindAddress) =>
    startRpcServer(
      { clock, methods: [], http1, http1AllowsUnauthenticated: true, security, onUnexpectedError },
      { ...bindAddress, ...listenerLimits(config, responseQuota) },
    ),
  )
}
