import { type Clock, type HttpHandler, jsonResponse, textResponse } from '@stratakv/core'
import type { ClusterAccess } from '@stratakv/dashboard'
import { bodyText } from './cluster-access.ts'
import { fetchClusterStatus } from './pd-http/cluster-status.ts'
import { PdHttpClient } from './pd-http/pd-http.ts'

/** Serves the cluster status at `GET /dashboard/api/cluster`, in the format of `stratakv pd status --json`. */
export function createClusterStatusHandler(
  clock: Clock,
  requestPlacementDriver: ClusterAccess['requestPlacementDriver'],
): HttpHandler {
  const pd = new PdHttpClient({ endpoints: ['the cluster'] }, async ({ path, signal }) => {
    const { status, body } = await requestPlacementDriver(path, signal)
    return { status, text: bodyText({ body }) }
  })
  return ({ method, path }) => {
    if (path !== '/dashboard/api/cluster') return undefined
    if (method !== 'GET' && method !== 'HEAD') return textResponse(405, 'method not allowed: use GET\n')
    return fetchClusterStatus(pd, Math.floor(clock.unixMs() / 1000)).then(
      (status) => jsonResponse(200, status),
      (error) => textResponse(502, `${error instanceof Error ? error.message : String(error)}\n`),
    )
  }
}
