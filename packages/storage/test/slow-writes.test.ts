import { noTelemetry } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import { CommandScheduler } from '../src/command-scheduler.ts'
import { createConcurrencyManager } from '../src/concurrency-manager.ts'
import type { SlowWrite } from '../src/slow-writes.ts'
import { bytes } from './memory-kv.ts'
import { context, type ScriptedKv, scriptedAdmission, scriptedKv } from './scripted-kv.ts'

let clock: ReturnType<typeof simulatedClock>
let kv: ScriptedKv
let slow: SlowWrite[]
let scheduler: CommandScheduler

beforeEach(() => {
  clock = simulatedClock()
  kv = scriptedKv()
  slow = []
  scheduler = new CommandScheduler(
    {
      kv,
      clock,
      admission: scriptedAdmission(),
      concurrency: createConcurrencyManager(),
      telemetry: noTelemetry(),
      slowWrites: { thresholdMs: 100, add: (write) => slow.push(write) },
    },
    {
      latchSlotCount: 16,
      pendingWriteThresholdBytes: 1000,
      maxPendingCommandCount: 10,
      maxKeyBytes: 100,
      raftEntryMaxBytes: 100,
    },
  )
})

const wait = (ms: number) => new Promise<void>((resolve) => void clock.after(ms, resolve))

function put(name: string): Promise<void> {
  return scheduler.execute({
    name,
    kv: context,
    latchKeys: [bytes('k')],
    writeBytes: 10,
    purpose: 'normal',
    isHighPriority: false,
    process: () => ({
      changes: [{ type: 'put', cf: 'default', key: bytes('k'), value: bytes('v') }],
      response: undefined,
    }),
  })
}

describe('slow writes', () => {
  it('report where they waited', async () => {
    kv.onSnapshot = async (open) => {
      await wait(30)
      return open()
    }
    kv.onWrite = () => wait(90)
    const both = Promise.all([put('first'), put('second')])
    await clock.advance(240)
    await both
    expect(slow).toEqual([
      {
        name: 'first',
        regionId: context.regionId,
        startedAt: 0,
        durationMs: 120,
        waits: { latchesMs: 0, snapshotMs: 30, readMs: 0, flowControlMs: 0, raftMs: 90 },
      },
      {
        name: 'second',
        regionId: context.regionId,
        startedAt: 0,
        durationMs: 240,
        waits: { latchesMs: 120, snapshotMs: 30, readMs: 0, flowControlMs: 0, raftMs: 90 },
      },
    ])
  })

  it('exclude writes below the threshold', async () => {
    kv.onWrite = () => wait(99)
    const written = put('quick')
    await clock.advance(99)
    await written
    expect(slow).toEqual([])
  })
})
