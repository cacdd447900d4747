import { systemClock } from '@stratakv/core'
import { expect, it } from 'vitest'
import { createRemotePdQuery } from '../src/cluster-access.ts'
import { createClusterStatusHandler } from '../src/cluster-http.ts'
import { PdHttpClient } from '../src/pd-http/pd-http.ts'

it('reports the unreachable PD endpoint once', async () => {
  // Port 1 is closed.
  const serve = createClusterStatusHandler(
    systemClock(),
    createRemotePdQuery(new PdHttpClient({ endpoints: ['127.0.0.1:1'] })),
  )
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
