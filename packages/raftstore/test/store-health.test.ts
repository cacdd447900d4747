import type { Clock, LoopDelayMonitor } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { type DiskSample, StoreHealth } from '../src/worker/store-health.ts'

function start({ loopDelay, timerDelayMs = 0 }: { loopDelay?: LoopDelayMonitor; timerDelayMs?: number } = {}) {
  const clock = simulatedClock()
  const state = { sample: {} as Partial<DiskSample>, hasCaughtUp: true, probeCount: 0 }
  const store = {
    takeDiskSample: () => ({
      logLatencyMs: 1,
      logDelayMs: 0,
      engineLatencyMs: 0,
      applyDelayMs: 0,
      isCompacting: false,
      ...state.sample,
    }),
    probeLog: () => state.probeCount++,
    hasCaughtUp: () => state.hasCaughtUp,
    takeCommitLatencyMs: () => 7,
  }
  const lateClock = { now: () => clock.now(), after: (ms, run) => clock.after(ms + timerDelayMs, run) } as Clock
  const reports: object[] = []
  const health: StoreHealth = new StoreHealth(
    { clock: lateClock, store, loopDelay, onChanged: () => reports.push(health.takeStats()) },
    { electionTimeoutMs: 10_000 },
  )
  const run = (ms: number, sample: Partial<DiskSample> = {}) => {
    state.sample = sample
    return clock.advance(ms)
  }
  return { clock, state, health, reports, run }
}

it.each(['logLatencyMs', 'engineLatencyMs', 'applyDelayMs'])(
  'reports a lasting %s, and its end, without waiting for a heartbeat',
  async (name) => {
    const { reports, run } = start()
    await run(4000, { [name]: 300 })
    expect(reports).toMatchObject([{ [name]: 300 }])
    await run(60_000, { [name]: 400 })
    await run(1000)
    expect(reports).toMatchObject([{ [name]: 300 }, { logLatencyMs: 1, applyDelayMs: 0 }])
  },
)

it('does not report brief pauses', async () => {
  const { reports, run } = start()
  for (let count = 0; count < 10; count++) {
    await run(2000, { logDelayMs: 2000, applyDelayMs: 2000 })
    await run(1000)
  }
  expect(reports).toEqual([])
})

it('does not blame the disk for a busy event loop', async () => {
  const { health, run } = start({ timerDelayMs: 40 })
  await run(10_000, { logLatencyMs: 150 })
  expect(health.takeStats().logLatencyMs).toBe(0)
})

it('does not blame the disk for the backlog after a restart, unless it lasts', async () => {
  const { state, health, run } = start()
  state.hasCaughtUp = false
  await run(50_000, { applyDelayMs: 5000 })
  expect(health.takeStats().applyDelayMs).toBe(0)
  await run(20_000, { applyDelayMs: 5000 })
  expect(health.takeStats().applyDelayMs).toBe(5000)
})

it('probes an idle log only if its last write was slow', async () => {
  const { state, run } = start()
  await run(10_000, { logLatencyMs: undefined })
  expect(state.probeCount).toBe(0)
  await run(250, { logLatencyMs: 200 })
  await run(1000, { logLatencyMs: undefined })
  expect(state.probeCount).toBe(1)
})

it('reports a hung disk while it hangs, and adds no probes to it', async () => {
  const { clock, state, health, run } = start()
  await run(30_000, { logLatencyMs: undefined, logDelayMs: 30_000 })
  expect(health.takeStats()).toMatchObject({ isBusy: true, slowScore: 100 })
  expect(health.takeStats().isBusy).toBe(true)
  expect(state.probeCount).toBe(0)
  await run(1000)
  expect(health.takeStats()).toMatchObject({ isBusy: false, slowScore: 1 })
  health.close()
  clock.assertIdle()
})

it('reports the commit latency and the event loop delay', () => {
  let isClosed = false
  const close = () => {
    isClosed = true
  }
  const { health } = start({ loopDelay: { take: () => ({ p99Ms: 3, maxMs: 12_000 }), close } })
  expect(health.takeStats()).toMatchObject({ isBusy: true, slowScore: 1, commitLatencyMs: 7, loopDelayMs: 3 })
  health.close()
  expect(isClosed).toBe(true)
})
