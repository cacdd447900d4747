import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { rawPut } from '../../../server/test/support/test-node.ts'
import { LoopStallMonitor } from '../../src/slow/loop-stall-monitor.ts'
import type { SlowReport } from '../../src/slow/slow-http.ts'
import { serveStatusNode } from '../status-node.ts'

describe('LoopStallMonitor', () => {
  it('records only timers that fire late', async () => {
    const clock = simulatedClock()
    let lateMs = 0
    // Simulates a timer delayed by a blocked event loop.
    const held = {
      ...clock,
      now: () => clock.now() + lateMs,
      unixMs: () => clock.unixMs() + lateMs,
      after: clock.after,
    }
    const stalls = new LoopStallMonitor(held, () => 100)
    await clock.advance(500)
    expect(stalls.list()).toEqual([])
    lateMs = 250
    const begunAt = clock.unixMs() + 50
    await clock.advance(50)
    expect(stalls.list()).toEqual([{ unixMs: begunAt, durationMs: 250 }])
    stalls.close()
    expect(clock.pendingTimers()).toEqual([])
  })
})

describe('GET /slow', () => {
  it("reports where a client's command spent its time", async () => {
    await using served = await serveStatusNode({ 'dashboard.slow-command-threshold': 0 })
    await rawPut(served.store, served.route, 'k', 'v')
    const response = await fetch(`http://${served.endpoints.status}/slow`)
    const { commands, stalls } = (await response.json()) as SlowReport
    expect(commands).toContainEqual({
      unix_ms: expect.any(Number),
      command: 'raw_put',
      region_id: served.route.context.regionId,
      duration_ms: expect.any(Number),
      waits: expect.objectContaining({ log_ms: expect.any(Number) }),
    })
    expect(stalls).toBeInstanceOf(Array)
    expect((await fetch(`http://${served.endpoints.status}/slow`, { method: 'POST' })).status).toBe(405)
  })
})
