// @module-tag slow
import { dashboard } from '@stratakv/dashboard'
import { PlacementDriverNode, productVersion } from '@stratakv/server'
import { profiler, statusServer } from '@stratakv/status-server'
import { expect, it } from 'vitest'
import { anyPorts } from '../../server/test/support/test-node.ts'
import { serveDashboardNode } from './dashboard-node.ts'

it('serves the cluster status and store metrics to the dashboard', async () => {
  await using served = await serveDashboardNode()
  const status = (path: string, init?: RequestInit) => fetch(`http://${served.endpoints.status}${path}`, init)
  const cluster = await (await status('/dashboard/api/cluster')).json()
  expect(cluster).toMatchObject({
    stores: [{ id: 1, state: 'Up', region_count: 1, leader_count: 1, version: '6.1.0' }],
    // One store has one of three replicas.
    regions: { count: 1, missing_peer_count: 1 },
  })
  const history = await (await status('/dashboard/api/stores/1/history')).json()
  expect(history).toMatchObject({ interval_ms: 10_000, version: productVersion })
  expect((await status('/dashboard/api/cluster', { method: 'POST' })).status).toBe(405)
  expect((await status('/dashboard/', { method: 'POST' })).status).toBe(405)
})

it('a node serves its profiles to the dashboard', async () => {
  await using served = await serveDashboardNode({}, profiler())
  // Starts the profiler, which the dashboard would not wait for.
  expect((await fetch(`http://${served.endpoints.status}/profiles`)).status).toBe(200)
  const at = `http://${served.endpoints.status}/dashboard/api/stores/${served.route.storeId}/profiles`
  expect(await (await fetch(at)).json()).toMatchObject({ profiles: [] })
  expect((await fetch(`${at}/data?kind=cpu&thread=main&at=1&duration=1`)).status).toBe(404)
})

it('reports that the stores have no profiling settings without the profiler module', async () => {
  await using served = await serveDashboardNode()
  const response = await fetch(`http://${served.endpoints.pd}/config`)
  expect(await response.json()).toEqual({ status: 'error', message: 'store 1 has no profiler module' })
})

it('a standalone PD serves the dashboard on its own port', async () => {
  const config = { ...anyPorts, 'storage.engine': 'memory' } as const
  await using pd = await PlacementDriverNode.open({ config, modules: [statusServer(), dashboard()] })
  const { address } = await pd.serve()
  const { url } = pd.module(dashboard())
  expect(url).toBe(`http://${address}/dashboard/`)
  expect((await fetch(`${url}api/pd/members`)).status).toBe(200)
})
