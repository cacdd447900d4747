import type { SlowWrite } from '@stratakv/storage'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { defaultConfig } from '../../src/config/config.ts'
import { LiveConfig } from '../../src/config/live-config.ts'
import { LoopStallMonitor } from '../../src/slow/loop-stall-monitor.ts'
import { joinWaitTimes, SlowCommandLog } from '../../src/slow/slow-command-log.ts'
import type { SlowReport } from '../../src/slow/slow-http.ts'
import { rawPut, serveTestNode } from '../support/test-node.ts'

const waits = { latchesMs: 0, snapshotMs: 0, readMs: 0, flowControlMs: 0, raftMs: 5 }

function write(startedAt: number, durationMs: number, regionId = 1): SlowWrite {
  return { name: 'raw_put', regionId, startedAt, durationMs, waits: { ...waits, raftMs: durationMs } }
}

describe('joinWaitTimes', () => {
  it('joins each command with the write that ran within it', () => {
    const commands = [
      { name: 'raw_put', regionId: 1, startedAt: 0, durationMs: 300 },
      { name: 'raw_put', regionId: 2, startedAt: 1, durationMs: 300 },
      { name: 'kv_get', regionId: 1, startedAt: 400, durationMs: 300 },
    ]
    const found = joinWaitTimes(commands, [write(2, 250, 2), write(1, 200)])
    expect(found.map((command) => command.waits?.raftMs)).toEqual([200, 250, undefined])
  })

  it('lists a write of the embedded client on its own', () => {
    expect(joinWaitTimes([], [write(7, 200)])).toEqual([write(7, 200)])
  })
})

describe('SlowCommandLog', () => {
  it('keeps the last 500', () => {
    const slow = new SlowCommandLog(simulatedClock(), new LiveConfig(defaultConfig()))
    for (let at = 0; at < 600; at++) slow.recordCommand('kv_get', 1, at, 200)
    const kept = slow.list()
    expect([kept.length, kept[0]!.startedAt, kept.at(-1)!.startedAt]).toEqual([500, 100, 599])
  })
})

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
    const stalls = new LoopStallMonitor(held, new LiveConfig(defaultConfig()))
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
    await using served = await serveTestNode({ 'dashboard.slow-command-threshold': 0 })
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
