import { type Clock, type HttpHandler, type HttpResponse, textResponse } from '@stratakv/core'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-scheduler'
import { updateClusterMetrics } from '@stratakv/pd-scheduler/service'
import { type PrometheusTelemetry, prometheusTelemetry } from './prometheus-telemetry.ts'

/** Prometheus 3 rejects metrics without this content type. TiKV 6.1 does not send it. */
const expositionContentType = 'text/plain; version=0.0.4; charset=utf-8'

export interface MetricsHttpDeps {
  readonly clock: Clock
  readonly telemetry: PrometheusTelemetry
  /** Returns this process's PD, or `undefined` if PD is external or another member is the leader. */
  readonly placementDriver: () => EmbeddedPlacementDriver | undefined
}

/**
 * Serves `GET /metrics`: this process's metrics and, if it is the PD leader, the cluster metrics. The latter are
 * recomputed for each request, so a former leader does not export stale values.
 */
export function createMetricsHandler({ clock, telemetry, placementDriver }: MetricsHttpDeps): HttpHandler {
  const render = async (): Promise<HttpResponse> => {
    const pd = placementDriver()
    const clusterTelemetry = prometheusTelemetry({ clock }, { processMetrics: false })
    if (pd?.bootstrapped) await updateClusterMetrics(pd, clusterTelemetry)
    const texts = [await telemetry.exposition(), await clusterTelemetry.exposition()]
    return {
      status: 200,
      contentType: expositionContentType,
      body: texts.filter((text) => text.trim() !== '').join('\n'),
    }
  }
  return ({ method, path }) => {
    if (path !== '/metrics') return undefined
    return method === 'GET' || method === 'HEAD' ? render() : textResponse(405, 'method not allowed: use GET')
  }
}
