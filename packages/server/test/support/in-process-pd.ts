import { PdHttpClient } from '@stratakv/client/pd-http'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-server'
import { pdHttp } from '@stratakv/pd-server/service'

/** Calls an in-process PD's HTTP API without a socket. While `isDown` returns true, requests fail. */
export function inProcessPd(pd: EmbeddedPlacementDriver, isDown = () => false): PdHttpClient {
  const handle = pdHttp(pd)
  return new PdHttpClient({ endpoints: ['pd:2379'] }, async ({ method, path, body }) => {
    if (isDown()) throw new Error('connect ECONNREFUSED')
    const { pathname, searchParams: query } = new URL(path, 'http://pd')
    const response = await handle({
      method,
      path: pathname,
      query,
      body: body === undefined ? '' : JSON.stringify(body),
    })
    return { status: response?.status ?? 404, text: String(response?.body ?? '') }
  })
}
