import type { Clock, HttpHandler, MethodBinding, Rpc } from '@stratakv/core'
import {
  healthService,
  type ReportUnexpected,
  type RpcServerDeps,
  type ServerSecurity,
  startRpcServer,
} from '@stratakv/grpc'
import type { EmbeddedPlacementDriver, PlacementDriverMember } from '@stratakv/pd-scheduler'
import { memberHttp, memberServices, pdHttp, pdServices } from '@stratakv/pd-scheduler/service'
import type { ClusterToken } from './access/cluster-token.ts'
import { portGate } from './access/port-access.ts'
import type { Config } from './config/keys.ts'
import { withDashboardPages } from './dashboard-pages.ts'
import type { NodeFaults } from './faults/node-faults.ts'
import { httpListener } from './http-listener.ts'
import { leaderForwarder } from './leader-forwarding.ts'
import { bound, graceMs, listen, type ServingLimits } from './listen.ts'
import { logLevelHttp } from './log/log-level-http.ts'
import type { Logger } from './log/logger.ts'
import { metricsHttp } from './metrics-http.ts'
import { channelSecurityOf } from './node-security.ts'
import { type PprofHttpDeps, pprofHttp } from './pprof/pprof-http.ts'
import type { PrometheusTelemetry } from './prometheus-telemetry.ts'
import { type FaultyCalls, gated } from './service/faulty-calls.ts'

export interface PdListenerDeps {
  readonly placementDriver: EmbeddedPlacementDriver
  readonly clock: Clock
  readonly telemetry: PrometheusTelemetry
  /** As in {@link PprofHttpDeps}. */
  readonly profiler: PprofHttpDeps['profiler']
  readonly security: ServerSecurity | undefined
  /** Authenticates requests to the dashboard, which this port also serves. */
  readonly token: ClusterToken
  readonly onUnexpectedError: ReportUnexpected
  readonly logger: Logger
  /** If omitted, no faults are injected. */
  readonly faultInjection?: { readonly faults: NodeFaults; readonly calls: FaultyCalls } | undefined
}

/** A listening port. */
export interface OpenListener {
  /** `host:port`, with the bound port. */
  readonly address: string
  close(): Promise<void>
}

/** Listens on `embedded-pd.addr` and sets PD's advertised client URL. @throws AddressTakenError, ListenError */
export async function openPdListener(
  deps: PdListenerDeps,
  config: Config,
  limits: ServingLimits,
): Promise<OpenListener> {
  const { clock, security, onUnexpectedError, placementDriver } = deps
  const server = await listen('embedded-pd.addr', config, (at) =>
    startRpcServer({ clock, security, onUnexpectedError, ...pdService(deps, config) }, { ...at, ...limits }),
  )
  const address = bound(config['embedded-pd.addr'], server.port)
  const scheme = security === undefined ? 'http' : 'https'
  placementDriver.setClientUrls([`${scheme}://${config['embedded-pd.advertise-addr'] || address}`])
  return { address, close: () => server.close(graceMs) }
}

export interface MemberListenerDeps extends Omit<PdListenerDeps, 'placementDriver' | 'failing'> {
  readonly member: PlacementDriverMember
  /** Used to reach the other members. */
  readonly rpc: Rpc
}

/** Listens on `embedded-pd.addr` for one member of a multi-member PD. @throws AddressTakenError, ListenError */
export async function openMemberListener(
  deps: MemberListenerDeps,
  config: Config,
  limits: ServingLimits,
): Promise<OpenListener> {
  const { member, clock, rpc, security, onUnexpectedError, logger } = deps
  const forward = leaderForwarder({ name: member.self.name, ...channelSecurityOf(config) })
  const methods = [...memberServices(member, deps), ...healthService()]
  const metrics = metricsHttp({ clock, telemetry: deps.telemetry, placementDriver: () => member.current })
  const dashboard = withDashboardPages(logLevelHttp(logger, memberHttp(member, { rpc, forward })), deps, config)
  const pprof = pdPprof(deps)
  const http1 = httpListener({
    handle: (request) => metrics(request) ?? pprof(request) ?? dashboard(request),
    gate: portGate(deps, config, 'pd'),
    report: onUnexpectedError,
  })
  const server = await listen('embedded-pd.addr', config, (at) =>
    startRpcServer({ clock, security, onUnexpectedError, methods, http1 }, { ...at, ...limits }),
  )
  return { address: bound(config['embedded-pd.addr'], server.port), close: () => server.close(graceMs) }
}

function pdService(deps: PdListenerDeps, config: Config): Pick<RpcServerDeps, 'methods' | 'http1'> {
  const { placementDriver, faultInjection, onUnexpectedError } = deps
  const methods: readonly MethodBinding[] = [...pdServices(placementDriver, deps), ...healthService()]
  const api = logLevelHttp(deps.logger, pdHttp(placementDriver))
  const http = faultInjection === undefined ? api : gated(faultInjection.faults.gates.pd, api)
  const metrics = metricsHttp({ ...deps, placementDriver: () => placementDriver })
  const dashboard = withDashboardPages(http, deps, config)
  const pprof = pdPprof(deps)
  return {
    methods: faultInjection?.calls.placementDriverMethods(methods) ?? methods,
    http1: httpListener({
      handle: (request) => metrics(request) ?? pprof(request) ?? dashboard(request),
      gate: portGate(deps, config, 'pd'),
      report: onUnexpectedError,
    }),
  }
}

/** Serves profiles of this process at both of PD's pprof paths. */
function pdPprof(deps: PprofHttpDeps): HttpHandler {
  const pprof = pprofHttp(deps, { defaultFormat: 'pprof' })
  return (request) => pprof({ ...request, path: request.path.replace(/^\/pd\/api\/v1(?=\/debug\/)/, '') })
}
