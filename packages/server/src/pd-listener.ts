import type { Clock, HttpHandler, MethodBinding, Rpc } from '@stratakv/core'
import {
  healthService,
  type RpcServerDeps,
  type ServerSecurity,
  startRpcServer,
  type UnexpectedErrorHandler,
} from '@stratakv/grpc'
import type { EmbeddedPlacementDriver, PlacementDriverMember } from '@stratakv/pd-scheduler'
import { memberHttp, memberServices, pdHttp, pdServices } from '@stratakv/pd-scheduler/service'
import type { ClusterToken } from './access/cluster-token.ts'
import { createHttpAuthorizer } from './access/port-access.ts'
import type { Config } from './config/keys.ts'
import { withDashboard } from './dashboard-handler.ts'
import type { NodeFaults } from './faults/node-faults.ts'
import { createHttpListener } from './http-listener.ts'
import { createLeaderForwarder } from './leader-forwarding.ts'
import { boundAddress, closeGracePeriodMs, type ListenerLimits, listen } from './listen.ts'
import { withPdLogLevelHandler } from './log/log-level-http.ts'
import type { Logger } from './log/logger.ts'
import { createMetricsHandler } from './metrics-http.ts'
import { clientTlsOptions } from './node-security.ts'
import { createPprofHandler, type PprofHttpDeps } from './pprof/pprof-http.ts'
import type { PrometheusTelemetry } from './prometheus-telemetry.ts'
import { type RpcFaultInjector, withFreezeGate } from './service/rpc-fault-injector.ts'

export interface PdListenerDeps {
  readonly placementDriver: EmbeddedPlacementDriver
  readonly clock: Clock
  readonly telemetry: PrometheusTelemetry
  /** As in {@link PprofHttpDeps}. */
  readonly profiler: PprofHttpDeps['profiler']
  readonly security: ServerSecurity | undefined
  /** Authenticates requests to the dashboard, which this port also serves. */
  readonly token: ClusterToken
  readonly onUnexpectedError: UnexpectedErrorHandler
  readonly logger: Logger
  /** If omitted, no faults are injected. */
  readonly faultInjection?: { readonly faults: NodeFaults; readonly injector: RpcFaultInjector } | undefined
}

/** A listening port. */
export interface PortListener {
  /** `host:port`, with the bound port. */
  readonly address: string
  close(): Promise<void>
}

/** Listens on `embedded-pd.addr` and sets PD's advertised client URL. @throws ListenAddressInUseError, ListenError */
export async function openPdListener(
  deps: PdListenerDeps,
  config: Config,
  limits: ListenerLimits,
): Promise<PortListener> {
  const { clock, security, onUnexpectedError, placementDriver } = deps
  const server = await listen('embedded-pd.addr', config, (bindAddress) =>
    startRpcServer({ clock, security, onUnexpectedError, ...pdService(deps, config) }, { ...bindAddress, ...limits }),
  )
  const address = boundAddress(config['embedded-pd.addr'], server.port)
  const scheme = security === undefined ? 'http' : 'https'
  placementDriver.setClientUrls([`${scheme}://${config['embedded-pd.advertise-addr'] || address}`])
  return { address, close: () => server.close(closeGracePeriodMs) }
}

export interface MemberListenerDeps extends Omit<PdListenerDeps, 'placementDriver' | 'faultInjection'> {
  readonly member: PlacementDriverMember
  /** Used to reach the other members. */
  readonly rpc: Rpc
}

/** Listens on `embedded-pd.addr` for one member of a multi-member PD. @throws ListenAddressInUseError, ListenError */
export async function openMemberListener(
  deps: MemberListenerDeps,
  config: Config,
  limits: ListenerLimits,
): Promise<PortListener> {
  const { member, clock, rpc, security, onUnexpectedError, logger } = deps
  const forward = createLeaderForwarder({ name: member.self.name, ...clientTlsOptions(config) })
  const methods = [...memberServices(member, deps), ...healthService()]
  const metrics = createMetricsHandler({ clock, telemetry: deps.telemetry, placementDriver: () => member.current })
  const dashboard = withDashboard(withPdLogLevelHandler(logger, memberHttp(member, { rpc, forward })), deps, config)
  const pprof = createPdPprofHandler(deps)
  const http1 = createHttpListener({
    handle: (request) => metrics(request) ?? pprof(request) ?? dashboard(request),
    httpAuthorizer: createHttpAuthorizer(deps, config, 'pd'),
    onUnexpectedError,
  })
  const server = await listen('embedded-pd.addr', config, (bindAddress) =>
    startRpcServer({ clock, security, onUnexpectedError, methods, http1 }, { ...bindAddress, ...limits }),
  )
  return {
    address: boundAddress(config['embedded-pd.addr'], server.port),
    close: () => server.close(closeGracePeriodMs),
  }
}

function pdService(deps: PdListenerDeps, config: Config): Pick<RpcServerDeps, 'methods' | 'http1'> {
  const { placementDriver, faultInjection, onUnexpectedError } = deps
  const methods: readonly MethodBinding[] = [...pdServices(placementDriver, deps), ...healthService()]
  const api = withPdLogLevelHandler(deps.logger, pdHttp(placementDriver))
  const http = faultInjection === undefined ? api : withFreezeGate(faultInjection.faults.gates.pd, api)
  const metrics = createMetricsHandler({ ...deps, placementDriver: () => placementDriver })
  const dashboard = withDashboard(http, deps, config)
  const pprof = createPdPprofHandler(deps)
  return {
    methods: faultInjection?.injector.wrapPdMethods(methods) ?? methods,
    http1: createHttpListener({
      handle: (request) => metrics(request) ?? pprof(request) ?? dashboard(request),
      httpAuthorizer: createHttpAuthorizer(deps, config, 'pd'),
      onUnexpectedError,
    }),
  }
}

/** Serves profiles of this process at both of PD's pprof paths. */
function createPdPprofHandler(deps: PprofHttpDeps): HttpHandler {
  const pprof = createPprofHandler(deps, { defaultFormat: 'pprof' })
  return (request) => pprof({ ...request, path: request.path.replace(/^\/pd\/api\/v1(?=\/debug\/)/, '') })
}
