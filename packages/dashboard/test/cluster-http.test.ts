import { PdHttpClient } from '@stratakv/client/pd-http'
import { systemClock } from '@stratakv/core'
import { routeHandler } from '@stratakv/grpc/http-router'
import { expect, it } from 'vitest'
import { clusterStatusRoute } from '../src/cluster-http.ts'

it('reports the unreachable PD endpoint once', async () => {
  // Port 1 is closed.
  const serve = routeHandler([clusterStatusRoute(systemClock(), new PdHttpClient({ endpoints: ['127.0.0.1:1'] }))])
  const response = await serve({
    method: 'GET',
    path: '/dashboard/api/cluster',
    query: new URLSearchParams(),
    body: '',
  })
  expect(response).toMatchObject({
    status: 502,
    body: expect.stringMatching(/^cannot connect to PD at 127\.0\.0\.1:1: [^:]*ECONNREFUSED/),
  })
})
