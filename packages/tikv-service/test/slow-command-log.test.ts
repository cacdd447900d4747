import type { SlowWrite } from '@stratakv/storage'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { joinWaitTimes, SlowCommandLog } from '../src/slow-command-log.ts'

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
    const slow = new SlowCommandLog(simulatedClock(), () => 100)
    for (let at = 0; at < 600; at++) slow.recordCommand('kv_get', 1, at, 200)
    const kept = slow.list()
    expect([kept.length, kept[0]!.startedAt, kept.at(-1)!.startedAt]).toEqual([500, 100, 599])
  })
})
