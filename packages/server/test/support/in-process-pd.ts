import type { EmbeddedPlacementDriver } from '@stratakv/pd-scheduler'
import { pdHttp } from '@stratakv/pd-scheduler/edge'
import { PdHttp } from '@stratakv/server'

/** Calls an in-process PD's HTTP API without a socket. While `isDown` returns true, requests fail. */
export function inProcessPd(pd: EmbeddedPlacementDriver, isAway = () => false): PdHttp {
  const handle = pdHttp(pd)
  return new PdHttp({ endpoints: ['pd:2379'] }, async ({ method, path, body }) => {
    if (isAway()) throw new Error('connect ECONNREFUSED')
    const { pathname, searchParams: query } = new URL(path, 'http://pd')
    const answer = await handle({ method, path: pathname, query, body: body === undefined ? '' : JSON.stringify(body) })
    return { status: answer?.status ?? 404, text: String(answer?.body ?? '') }
  })
}
