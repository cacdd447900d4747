import { type Clock, MiB } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { ReplicationFlow, type ReplicationFlowDeps } from '../src/health/replication-flow.ts'
import { StoreHealth, type StoreHealthDeps } from '../src/health/store-health.ts'
import type { Replica } from '../src/replica/replica.ts'

const electionTimeoutMs = 10_000
const failureTimeoutMs = 2000
/** The interval at which the store samples its disk. */
const sampleMs = 250
const fastDisk = { logLatencyMs: 1 as number | undefined, logDelayMs: 0, engineLatencyMs: 0, applyDelayMs: 0 }

/** A store with one follower, whose disk behaves as `run` says. */
function start({ timerDelayMs = 0, backlogBytes = 0 } = {}) {
  const clock = simulatedClock()
  const lateClock = { now: () => clock.now(), after: (ms, run) => clock.after(ms + timerDelayMs, run) } as Clock
  const state = { disk: fastDisk, probeCount: 0, stallCount: 0 }
  const follower = {
    region: { peers: [{}, {}, {}] },
    peerTracker: { hasLiveLeader: (): boolean => true },
    progress: { applied: { index: 1 } },
    log: { lastIndex: () => 100, bytesBetween: () => backlogBytes },
    status: { state: 'current', lagMs: 0 },
  }
  const writer = {
    takeLatencyMs: () => state.disk.logLatencyMs,
    get delayMs() {
      return state.disk.logDelayMs
    },
    get pendingLatencyMs() {
      return state.disk.logDelayMs
    },
    add: () => state.probeCount++,
    flush() {},
  }
  const applyLoop = {
    delayMs: () => state.disk.applyDelayMs,
    get batchAgeMs() {
      return state.disk.engineLatencyMs
    },
  }

  const flowDeps = { clock, engine: {}, replicas: [follower] }
  const flow = new ReplicationFlow(flowDeps as unknown as ReplicationFlowDeps, {
    electionTimeoutMs,
    maxLogBytes: MiB(72),
  })
  const deps = { clock: lateClock, writer, applyLoop, flow, canProbe: () => true }
  const health = new StoreHealth(deps as unknown as StoreHealthDeps, { electionTimeoutMs, failureTimeoutMs })
  const reports: object[] = []
  health.watchStats(() => reports.push(health.stats.take()))
  health.start([follower as unknown as Replica], () => state.stallCount++)

  const run = (ms: number, disk: Partial<typeof fastDisk> = {}) => {
    state.disk = { ...fastDisk, ...disk }
    return clock.advance(ms)
  }
  return { clock, state, follower, flow, health, reports, run }
}

it.each(['logLatencyMs', 'engineLatencyMs', 'applyDelayMs'])(
  'reports a lasting %s, and its end, without waiting for a heartbeat',
  async (name) => {
    const { reports, run } = start()
    await run(4000, { [name]: 300 })
    expect(reports).toMatchObject([{ [name]: 300 }])

    // A small change is not reported. The return to a fast disk is.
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
  expect(health.stats.take().logLatencyMs).toBe(0)
})

it('does not blame the disk for the backlog after a restart, unless it lasts', async () => {
  const { follower, health, run } = start()
  follower.status.state = 'behind'
  // For the first minute, a backlog counts as what the store has missed.
  await run(50_000, { applyDelayMs: 5000 })
  expect(health.stats.take().applyDelayMs).toBe(0)
  await run(20_000, { applyDelayMs: 5000 })
  expect(health.stats.take().applyDelayMs).toBe(5000)
})

it('probes an idle log only if its last write was slow', async () => {
  const { state, run } = start()
  await run(10_000, { logLatencyMs: undefined })
  expect(state.probeCount).toBe(0)
  await run(sampleMs, { logLatencyMs: 200 })
  await run(1000, { logLatencyMs: undefined })
  expect(state.probeCount).toBe(1)
})

it('reports a hung disk while it hangs, and adds no probes to it', async () => {
  const { clock, state, health, run } = start()
  await run(30_000, { logLatencyMs: undefined, logDelayMs: 30_000 })
  expect(health.stats.take()).toMatchObject({ longestWriteMs: 30_000, slowScore: 100 })
  expect(health.stats.take().longestWriteMs, 'in the next report').toBe(30_000)
  expect(state.probeCount).toBe(0)
  await run(1000)
  expect(health.stats.take()).toMatchObject({ longestWriteMs: 1, slowScore: 1 })
  health.close()
  clock.assertIdle()
})

it.each([
  { cause: 'its engine', timerDelayMs: 0, isLimited: true },
  { cause: 'its event loop', timerDelayMs: 100, isLimited: false },
])('a store whose backlog waits for $cause is limited: $isLimited', async ({ timerDelayMs, isLimited }) => {
  const { flow, run } = start({ timerDelayMs, backlogBytes: MiB(10) })
  await run(30_000, { applyDelayMs: 3000, engineLatencyMs: 200 })
  expect(flow.limits !== undefined).toBe(isLimited)
})

it('catches up once, is backlogged whenever entries wait, and stays stopping', async () => {
  const { follower, health, run } = start()
  follower.status.state = 'unknown'
  expect(health.state).toBe('catching-up')

  follower.status.state = 'current'
  expect(health.state).toBe('normal')

  follower.status.state = 'behind'
  await run(sampleMs, { applyDelayMs: 2000 })
  expect(health.state).toBe('backlogged')

  health.markStopping()
  await run(sampleMs)
  expect(health.state).toBe('stopping')
})

it('is stalled while a write to its log takes the failure timeout, even during a shutdown', async () => {
  const { health, run } = start()
  health.markStopping()
  await run(sampleMs, { logDelayMs: failureTimeoutMs })
  expect(health.state).toBe('stalled')
  await run(sampleMs)
  expect(health.state).toBe('stopping')
})

it('announces a stall once, with the first sample that shows it', async () => {
  const { state, run } = start()
  await run(sampleMs, { logDelayMs: failureTimeoutMs })
  expect(state.stallCount).toBe(1)
  await run(1000, { logDelayMs: failureTimeoutMs + 1000 })
  expect(state.stallCount).toBe(1)
})

it('gives a write longer on a disk that is always slow, but at most three timeouts', async () => {
  const { health, run } = start()
  await run(10_000, { logLatencyMs: 1000 })
  await run(sampleMs, { logLatencyMs: undefined, logDelayMs: 3 * failureTimeoutMs - 100 })
  expect(health.state).not.toBe('stalled')
  await run(sampleMs, { logLatencyMs: undefined, logDelayMs: 3 * failureTimeoutMs })
  expect(health.state).toBe('stalled')
})

it('is not stalled by a write that has only waited for a pause of the process', async () => {
  const pauseMs = 1.5 * failureTimeoutMs
  const { health, run } = start({ timerDelayMs: pauseMs })
  await run(pauseMs + sampleMs, { logDelayMs: pauseMs })
  expect(health.state).toBe('normal')
})
