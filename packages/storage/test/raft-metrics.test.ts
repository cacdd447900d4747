import { type Kv, NotLeaderError, noTelemetry, RegionNotFoundError, type Telemetry } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { beforeEach, expect, it } from 'vitest'
import { createWriteTimerFactory, withSnapshotMetrics } from '../src/raft-metrics.ts'
import { context } from './scripted-kv.ts'

let noted: string[]
let telemetry: Telemetry
beforeEach(() => {
  noted = []
  telemetry = {
    ...noTelemetry(),
    counter: ({ name }) => ({ add: (count, ...labels) => noted.push([name, ...labels, count].join(' ')) }),
    histogram: ({ name }) => ({ observe: (value, ...labels) => noted.push([name, ...labels, value].join(' ')) }),
  }
})

it("measures each write stage from the previous one, with TiKV's metric names", async () => {
  const clock = simulatedClock()
  const timer = createWriteTimerFactory({ clock, telemetry })()
  for (const [stage, durationMs] of [
    ['proposed', 1],
    ['committed', 20],
    ['applied', 300],
  ] as const) {
    await clock.advance(durationMs)
    timer.recordStage(stage)
  }
  expect(timer.end()).toBe(321)
  expect(noted).toEqual([
    'tikv_raftstore_request_wait_time_duration_secs 0.001',
    'tikv_raftstore_commit_log_duration_seconds 0.02',
    'tikv_raftstore_apply_log_duration_seconds 0.3',
    'tikv_storage_engine_async_request_duration_seconds write 0.321',
  ])
})

it("counts failures with TiKV's status labels", () => {
  const clock = simulatedClock()
  const rejecting: Kv = {
    snapshot() {
      throw new RegionNotFoundError(2)
    },
    write: () => Promise.resolve(),
  }
  expect(() => withSnapshotMetrics(rejecting, { clock, telemetry }).snapshot(context)).toThrow(RegionNotFoundError)
  createWriteTimerFactory({ clock, telemetry })().end(new NotLeaderError(2, undefined))
  expect(noted).toEqual([
    'tikv_storage_engine_async_request_total snapshot err_region_not_found 1',
    'tikv_storage_engine_async_request_total write err_not_leader 1',
  ])
})
