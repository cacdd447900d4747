import {
  type LockRemoval,
  type MemoryLocks,
  type Modify,
  NotLeaderError,
  noMemoryLocks,
  noTelemetry,
  type WriteStage,
} from '@stratakv/core'
import { flushPromises, type SimulatedClock, simulatedClock } from '@stratakv/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import type { WriteCommand, WriteResult } from '../src/command.ts'
import { CommandScheduler } from '../src/command-scheduler.ts'
import { createConcurrencyManager } from '../src/concurrency-manager.ts'
import { bytes, text } from './memory-kv.ts'
import { context, deferred, type ScriptedKv, scriptedAdmission, scriptedKv } from './scripted-kv.ts'

let kv: ScriptedKv
let clock: SimulatedClock
let scheduler: CommandScheduler
/** What has happened, in order. */
let events: string[]

beforeEach(() => {
  kv = scriptedKv()
  clock = simulatedClock()
  events = []
  const deps = { kv, admission: scriptedAdmission(), clock, concurrency: createConcurrencyManager() }
  scheduler = new CommandScheduler(
    { ...deps, telemetry: noTelemetry() },
    {
      latchSlotCount: 16,
      pendingWriteThresholdBytes: 1000,
      maxPendingCommandCount: 50,
      maxKeyBytes: 100,
      raftEntryMaxBytes: 500,
    },
  )
})

const change = (type: 'put' | 'delete', cf: 'lock' | 'write', key: string): Modify =>
  type === 'put' ? { type, cf, key: bytes(key), value: bytes('v') } : { type, cf, key: bytes(key) }

function writing(changes: readonly Modify[], more: Partial<WriteResult<string>> = {}): WriteCommand<string> {
  return {
    name: 'test',
    kv: context,
    latchKeys: [bytes('k')],
    writeBytes: 1,
    purpose: 'normal',
    isHighPriority: false,
    process: () => ({ changes, response: 'done', ...more }),
  }
}

describe('in-memory locks that a write replaces or removes', () => {
  const locks: MemoryLocks = {
    ...noMemoryLocks(),
    supports: { holds: true },
    beginRemoval(keys): LockRemoval {
      events.push(`begin ${keys.map(text)}`)
      return { finish: () => events.push('finish'), undo: () => events.push('undo') }
    },
  }
  const changes = [change('put', 'lock', 'a'), change('put', 'write', 'b'), change('delete', 'lock', 'c')]

  beforeEach(() => {
    kv.locks = locks
  })

  it('are marked when the write is submitted, and removed before the next command', async () => {
    const write = deferred<void>()
    kv.onWrite = () => {
      events.push('write')
      return write.promise
    }
    const running = scheduler.execute(writing(changes))
    const next = scheduler.execute(writing([change('put', 'write', 'b')]))
    expect(events).toEqual(['begin a,c', 'write'])
    write.resolve()
    await Promise.all([running, next])
    expect(events).toEqual(['begin a,c', 'write', 'finish', 'write'])
  })

  it.each([
    ['stay when the write is rejected', new NotLeaderError(1, undefined), 'undo'],
    ['are removed when the outcome is unknown', new Error('the disk is gone'), 'finish'],
  ])('%s', async (_, error, end) => {
    kv.onWrite = () => Promise.reject(error)
    await expect(scheduler.execute(writing(changes))).rejects.toThrow()
    expect(events).toEqual(['begin a,c', end])
  })

  it('stay until the Kv responds, even if the client has timed out', async () => {
    const write = deferred<void>()
    kv.onWrite = () => write.promise
    const notified = expect(scheduler.execute(writing(changes), { deadline: clock.now() + 5 })).rejects.toThrow()
    await clock.advance(5)
    await notified
    expect(events).toEqual(['begin a,c'])
    write.reject(new NotLeaderError(1, undefined))
    await flushPromises()
    expect(events).toEqual(['begin a,c', 'undo'])
  })
})

describe('a command that responds when its write is proposed', () => {
  const pipelined = () => writing([change('put', 'lock', 'k')], { respondAt: 'proposed' })
  let onStage: (stage: WriteStage) => void
  let write: ReturnType<typeof deferred<void>>

  beforeEach(() => {
    write = deferred()
    kv.onWrite = (_, listen) => {
      onStage = listen!
      return write.promise
    }
  })

  it('keeps its latches until the write is applied', async () => {
    const first = scheduler.execute(pipelined(), { deadline: clock.now() + 5 })
    const second = scheduler.execute(writing([]))
    onStage('proposed')
    expect(await first).toBe('done')
    // The deadline applies to the response, which the client already has.
    await clock.advance(10)
    onStage('applied')
    expect(scheduler.pendingCommandCount()).toBe(2)
    write.resolve()
    expect(await second).toBe('done')
    expect(scheduler.pendingCommandCount()).toBe(0)
    clock.assertIdle()
  })

  it('keeps its response regardless of the outcome of the write', async () => {
    const running = scheduler.execute(pipelined())
    onStage('proposed')
    write.reject(new NotLeaderError(1, undefined))
    expect(await running).toBe('done')
    await flushPromises()
    expect(scheduler.pendingCommandCount()).toBe(0)
  })

  it('responds at the latest when the write has finished', async () => {
    const pipelinedWrite = scheduler.execute(pipelined())
    write.resolve()
    expect(await pipelinedWrite).toBe('done')
    write = deferred()
    const rejected = scheduler.execute(pipelined())
    write.reject(new NotLeaderError(1, undefined))
    await expect(rejected).rejects.toBeInstanceOf(NotLeaderError)
  })

  it('does not hold up closing', async () => {
    const running = scheduler.execute(pipelined())
    const closing = scheduler.close()
    onStage('proposed')
    expect(await running).toBe('done')
    await closing
  })
})
