import { type Clock, MiB } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { ReplicationFlow, type ReplicationFlowDeps } from '../src/store/replication-flow.ts'

const backloggedFollower = {
  region: { peers: [{}, {}, {}] },
  peerTracker: { hasLiveLeader: () => true },
  progress: { applied: { index: 1 } },
  log: { lastIndex: () => 100, bytesBetween: () => MiB(10) },
}

it.each([
  { cause: 'its engine', timerDelayMs: 0, isLimited: true },
  { cause: 'its event loop', timerDelayMs: 100, isLimited: false },
])('a store whose backlog waits for $cause is limited: $isLimited', async ({ timerDelayMs, isLimited }) => {
  const clock = simulatedClock()
  const deps = {
    clock: { now: () => clock.now(), after: (ms, run) => clock.after(ms + timerDelayMs, run) } as Clock,
    engine: {},
    replicas: [backloggedFollower],
    writer: { delayMs: 0 },
    applyLoop: () => ({ delayMs: () => 3000, batchAgeMs: 200 }),
  } as unknown as ReplicationFlowDeps
  const flow = new ReplicationFlow(deps, { electionTimeoutMs: 10_000, maxLogBytes: MiB(72) })

  flow.start()
  await clock.advance(30_000)
  expect(flow.limits !== undefined).toBe(isLimited)
  await flow.close()
})
