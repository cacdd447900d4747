import { systemClock } from '@stratakv/core'
import { expect, it } from 'vitest'
import { remotePdQuery } from '../src/cluster-access.ts'
import { clusterHttp } from '../src/cluster-http.ts'
import { PdHttp } from '../src/pd-http/pd-http.ts'

it('reports the unreachable PD endpoint once', async () => {
  // Port 1 is closed.
  const serve = clusterHttp(systemClock(), remotePdQuery(new PdHttp({ endpoints: ['127.0.0.1:1'] })))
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
