import { jsonAnswer } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { pagesSwitch } from '../src/pages-switch.ts'
import { serveTestNode } from './support/test-node.ts'

it('no node serves the dashboard when pd-server.dashboard-address is "none"', async () => {
  await using served = await serveTestNode({ 'pd-server.dashboard-address': 'none' })
  for (const address of [served.endpoints.status, served.endpoints.pd]) {
    for (const path of ['/dashboard/', '/dashboard/sign-in', '/dashboard/api/cluster', '/dashboard/api/data/keys']) {
      const answer = await fetch(`http://${address}${path}`)
      expect([answer.status, await answer.text()], path).toEqual([404, expect.stringContaining('switched off')])
    }
  }
})

it('a change takes effect within a second, and is kept while PD is unreachable', async () => {
  const clock = simulatedClock()
  let answer: string | Error = 'none'
  const areOff = pagesSwitch({
    clock,
    askPlacementDriver: async () => {
      if (answer instanceof Error) throw answer
      return jsonAnswer(200, { 'dashboard-address': answer })
    },
  })
  const afterSecond = async () => {
    await clock.advance(1000)
    return areOff()
  }
  expect(await areOff()).toBe(true)
  answer = new Error('PD is unreachable')
  expect(await afterSecond()).toBe(true)
  answer = 'http://127.0.0.1:2379'
  expect(await afterSecond()).toBe(false)
  answer = 'none'
  // While enabled, the check does not wait for PD, so only the next call sees the change.
  expect(await afterSecond()).toBe(false)
  expect(await areOff()).toBe(true)
})
