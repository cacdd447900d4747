import type { HttpResponse } from '@stratakv/core'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-server'
import { updateClusterMetrics } from '@stratakv/pd-server/service'
import type { ModuleContext, ModuleRoute } from '@stratakv/server'
import { prometheusTelemetry } from '@stratakv/telemetry'

/** Prometheus 3 rejects metrics without this content type. TiKV 6.1 does not send it. */
const expositionContentType = 'text/plain; version=0.0.4; charset=utf-8'

/**
 * Serves `GET /metrics`: this process's metrics and, if it is the PD leader, the cluster metrics. The latter are
 * recomputed for each request, so a former leader does not export stale values.
 *
 * @param updateMetrics called before each response
 */
export function metricsRoute(
  { clock, config, telemetry, pdLeader }: Pick<ModuleContext, 'clock' | 'config' | 'telemetry' | 'pdLeader'>,
  updateMetrics: () => void,
): ModuleRoute {
  const render = async (): Promise<HttpResponse> => {
    updateMetrics()
    const pd = pdLeader() as EmbeddedPlacementDriver | undefined
    const clusterTelemetry = prometheusTelemetry({ clock }, { processMetrics: false })
    // PD's alerts on the cluster metrics apply only where this is 1.
    const isLeader = { name: 'etcd_server_is_leader', help: '1 if the PD member in this process is the leader' }
    if (config.current['pd.endpoints'].length === 0) clusterTelemetry.gauge(isLeader).set(Number(pd !== undefined))
    if (pd?.bootstrapped) await updateClusterMetrics(pd, clusterTelemetry)
    const texts = [await telemetry.exposition(), await clusterTelemetry.exposition()]
    return {
      status: 200,
      contentType: expositionContentType,
      body: texts.filter((text) => text.trim() !== '').join('\n'),
    }
  }
  return { method: 'GET', path: '/metrics', port: 'all', access: 'scrapers', handle: render }
}
