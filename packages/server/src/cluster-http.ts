import { type Clock, type HttpHandler, jsonAnswer, textAnswer } from '@stratakv/core'
import type { ClusterAccess } from '@stratakv/dashboard'
import { textOf } from './cluster-access.ts'
import { clusterStatus } from './pd-http/cluster-status.ts'
import { PdHttp } from './pd-http/pd-http.ts'

/** Serves the state of the cluster at `GET /dashboard/api/cluster`, as `stratakv pd status --json` prints it. */
export function clusterHttp(clock: Clock, askPlacementDriver: ClusterAccess['askPlacementDriver']): HttpHandler {
  const pd = new PdHttp({ endpoints: ['the cluster'] }, async ({ path, signal }) => {
    const { status, body } = await askPlacementDriver(path, signal)
    return { status, text: textOf({ body }) }
  })
  return ({ method, path }) => {
    if (path !== '/dashboard/api/cluster') return undefined
    if (method !== 'GET' && method !== 'HEAD') return textAnswer(405, 'method not allowed: use GET\n')
    return clusterStatus(pd, Math.floor(clock.unixMs() / 1000)).then(
      (status) => jsonAnswer(200, status),
      (error) => textAnswer(502, `${error instanceof Error ? error.message : String(error)}\n`),
    )
  }
}
