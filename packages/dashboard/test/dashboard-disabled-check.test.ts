import { jsonResponse } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { createDashboardDisabledCheck } from '../src/dashboard-disabled-check.ts'
import { serveDashboardNode } from './dashboard-node.ts'

it('no node serves the dashboard when pd-server.dashboard-address is "none"', async () => {
  await using served = await serveDashboardNode({ 'pd-server.dashboard-address': 'none' })
  for (const address of [served.endpoints.status, served.endpoints.pd]) {
    for (const path of ['/dashboard/', '/dashboard/sign-in', '/dashboard/api/cluster', '/dashboard/api/data/keys']) {
      const response = await fetch(`http://${address}${path}`)
      expect([response.status, await response.text()], path).toEqual([
        404,
        expect.stringContaining('dashboard is disabled'),
      ])
    }
  }
})

it('a change takes effect within a second, and is kept while PD is unreachable', async () => {
  const clock = simulatedClock()
  let response: string | Error = 'none'
  const areOff = createDashboardDisabledCheck({
    clock,
    requestPlacementDriver: async () => {
      if (response instanceof Error) throw response
      return jsonResponse(200, { 'dashboard-address': response })
    },
  })
  const afterSecond = async () => {
    await clock.advance(1000)
    return areOff()
  }
  expect(await areOff()).toBe(true)
  response = new Error('PD is unreachable')
  expect(await afterSecond()).toBe(true)
  response = 'http://127.0.0.1:2379'
  expect(await afterSecond()).toBe(false)
  response = 'none'
  // While enabled, the check does not wait for PD, so only the next call sees the change.
  expect(await afterSecond()).toBe(false)
  expect(await areOff()).toBe(true)
})
