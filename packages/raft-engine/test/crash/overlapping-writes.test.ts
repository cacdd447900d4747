import {
  type Clock,
  FileIoError,
  KiB,
  NoSpaceError,
  type RaftLogChange,
  RaftLogError,
  type Random,
  randomBelow,
  systemClock,
} from '@stratakv/core'
import { describeRaftLog, RaftLogGenerator, ReferenceRaftLog } from '@stratakv/core/internal/compliance'
import type { MemoryDisk } from '@stratakv/memory'
import { faultyFileSystem, forSeeds } from '@stratakv/testkit'
import { InterceptedFileSystem } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { openRaftEngine } from '../../src/index.ts'
import { indexRange } from '../index-range.ts'
import { anyOptions, LogWorkload, newDisk } from './log-workload.ts'

/** Seeds per test run. To run more: STRATA_SEED=1..5000. */
const seedCount = 40
const writeCount = 150

/**
 * A clock that randomly makes either the disk or batch assembly look slow, so that the engine pipelines some groups.
 */
function unsteadyClock(random: Random): Clock {
  let now = 0
  return { ...systemClock(), now: () => (now += randomBelow(random, 2) * (1 + randomBelow(random, 100))) }
}

async function waitTicks(count: number): Promise<void> {
  for (let tick = 0; tick < count; tick++) await undefined
}

describe('concurrent writes', () => {
  it('are applied in call order, whichever of them fail', { timeout: 3_600_000 }, async () => {
    await forSeeds(seedCount, async (seed, random) => {
      const options = anyOptions(random.fork('options'))
      const faults = random.fork('faults')
      const disk = newDisk(seed)
      const fileSystem = faultyFileSystem(disk, { random: faults })
      const clock = unsteadyClock(random.fork('clock'))
      const engine = await openRaftEngine({ fileSystem, clock }, options)
      const generator = new RaftLogGenerator(seed)
      /** The log as it would be if all writes so far succeeded. */
      const hoped = new ReferenceRaftLog()
      const calls: { changes: readonly RaftLogChange[]; done: Promise<PromiseSettledResult<number>> }[] = []
      for (let count = 0; count < writeCount; count++) {
        const changes = generator.changes(hoped)
        hoped.write(changes)
        const settled = Promise.allSettled([engine.write(changes, { sync: generator.below(2) === 0 })])
        calls.push({ changes, done: settled.then(([outcome]) => outcome) })
        if (count % 30 === 10) {
          const errno = randomBelow(faults, 2) === 0 ? 'ENOSPC' : 'EIO'
          const on = (['write', 'write', 'sync', 'truncate'] as const)[randomBelow(faults, 4)]!
          fileSystem.arm({
            on,
            nth: 1 + randomBelow(faults, 3),
            times: 1 + randomBelow(faults, 2),
            fault: { type: 'error', errno },
          })
        }
        if (generator.below(3) === 0) await waitTicks(generator.below(12))
        if (generator.below(12) === 0) await calls[generator.below(calls.length)]!.done
        if (generator.below(20) === 0) void engine.purge().catch(() => {})
      }
      const model = new ReferenceRaftLog()
      let inDoubt: ReferenceRaftLog | undefined
      for (const { changes, done } of calls) {
        const outcome = await done
        const after = model.copy()
        const isValid = after.write(changes)
        if (outcome.status === 'fulfilled') {
          expect(isValid).toBe(true)
          model.write(changes)
          continue
        }
        const { reason } = outcome
        const isOfDisk = [NoSpaceError, FileIoError, RaftLogError].some((kind) => reason instanceof kind)
        if (isValid && !isOfDisk) throw reason
        if (reason instanceof RaftLogError && reason.code === 'RAFT_LOG_POISONED' && isValid) {
          inDoubt ??= model.copy()
          inDoubt.write(changes)
        }
      }
      expect(await describeRaftLog(engine)).toEqual(model.describe())
      await engine.close().catch(() => {})
      if (inDoubt === undefined) {
        const again = await openRaftEngine({ fileSystem: disk, clock }, options)
        expect(await describeRaftLog(again)).toEqual(model.describe())
        await again.close()
      }
    })
  })

  it('recover to a prefix of the writes after a power failure', { timeout: 3_600_000 }, async () => {
    await forSeeds(seedCount / 2, async (seed, random) => {
      const options = anyOptions(random.fork('options'))
      const cuts = random.fork('cuts')
      const workload = new LogWorkload(seed)
      const disk = newDisk(seed)
      const clones: { disk: MemoryDisk; syncedCount: number; knownCount: number }[] = []
      const cut = (): void => {
        const { syncedCount, states } = workload.written
        clones.push({ disk: disk.cloneAfterPowerFailure(cuts), syncedCount, knownCount: states.length })
      }
      const fileSystem = new InterceptedFileSystem(disk, async (_call, run) => {
        const result = await run()
        // Delay some disk calls so that more writes arrive meanwhile.
        await waitTicks(randomBelow(cuts, 30))
        if (randomBelow(cuts, 10) === 0) cut()
        return result
      })
      const engine = await openRaftEngine({ fileSystem, clock: unsteadyClock(random.fork('clock')) }, options)
      const running: Promise<void>[] = []
      for (let round = 0; round < 40; round++) {
        running.push(workload.round(engine))
        await waitTicks(randomBelow(cuts, 20))
        if (randomBelow(cuts, 3) > 0) continue
        await Promise.all(running.splice(0))
        for (const { disk: clone, ...bounds } of clones.splice(0)) await workload.written.check(clone, options, bounds)
      }
      await Promise.all(running)
      await engine.close()
    })
  })
})

describe('a group that fails while the next is being assembled', () => {
  const append = (regionId: number, firstIndex: number, count = 1) =>
    ({
      type: 'append',
      regionId,
      firstIndex,
      entries: Array.from({ length: count }, () => new Uint8Array(KiB(1)).fill(firstIndex)),
    }) as const
  const synced = { sync: true }

  /**
   * An engine that contains `existing`. Its next write to the disk waits until the test calls `release`, and then has
   * the given outcome.
   */
  async function holdNextWrite(outcome: 'fails' | 'succeeds', existing?: RaftLogChange) {
    const disk = newDisk(1)
    let release = (): void => {}
    const gate = new Promise<void>((resolve) => {
      release = resolve
    })
    let isHeld = false
    const fileSystem = new InterceptedFileSystem(disk, async (call, run) => {
      if (!isHeld || call.operation !== 'write') return run()
      isHeld = false
      await gate
      if (outcome === 'fails') throw new NoSpaceError(call.path)
      return run()
    })
    const engine = await openRaftEngine({ fileSystem, clock: systemClock() }, { directory: '/log' })
    if (existing !== undefined) await engine.write([existing], synced)
    isHeld = true
    return { engine, release }
  }

  it('revalidates the writes that depended on it', async () => {
    const { engine, release } = await holdNextWrite('fails')
    const first = engine.write([append(1, 1)], synced)
    await waitTicks(20)
    const outcomes = Promise.allSettled([
      first,
      engine.write([append(1, 2)], synced),
      engine.write([append(2, 1)], synced),
    ])
    await waitTicks(20)
    release()
    // An empty log may start at any index, so the failed write leaves no gap.
    expect((await outcomes).map(({ status }) => status)).toEqual(['rejected', 'fulfilled', 'fulfilled'])
    expect(indexRange(engine, 1)).toEqual({ first: 2, last: 2 })
    expect(engine.lastIndex(2)).toBe(1)
    await engine.close()
  })

  it('causes a gap error for the append that would have followed it', async () => {
    const { engine, release } = await holdNextWrite('fails', append(1, 1))
    const failing = engine.write([append(1, 2)], synced)
    await waitTicks(20)
    const outcomes = Promise.allSettled([failing, engine.write([append(1, 3)], synced)])
    await waitTicks(20)
    release()

    expect(await outcomes).toMatchObject([{ reason: expect.any(NoSpaceError) }, { reason: { code: 'RAFT_LOG_GAP' } }])
    expect(indexRange(engine, 1)).toEqual({ first: 1, last: 1 })
    await engine.close()
  })

  it('causes no gap error if it leaves the log empty, which may then start at any index', async () => {
    const { engine, release } = await holdNextWrite('fails')
    const first = engine.write([append(1, 1, 3), append(2, 1)], synced)
    await waitTicks(20)
    const next = engine.write([{ type: 'compact', regionId: 1, index: 3 }, append(1, 4)], synced)
    const last = engine.write([append(1, 5)], synced)
    release()
    const outcomes = await Promise.allSettled([first, next, last])
    expect(outcomes.map(({ status }) => status)).toEqual(['rejected', 'fulfilled', 'fulfilled'])
    expect(indexRange(engine, 1)).toEqual({ first: 4, last: 5 })
    await engine.close()
  })

  it('defers validation of a write that is not valid yet', async () => {
    const { engine, release } = await holdNextWrite('fails')
    const first = engine.write([append(1, 1, 9), { type: 'compact', regionId: 1, index: 9 }], synced)
    await waitTicks(20)
    // The write is queued behind a compaction that will fail.
    const next = engine.write([append(1, 5)], synced)
    await waitTicks(20)
    release()
    expect((await Promise.allSettled([first, next])).map(({ status }) => status)).toEqual(['rejected', 'fulfilled'])
    expect(indexRange(engine, 1)).toEqual({ first: 5, last: 5 })
    await engine.close()
  })

  it('rejects a conflicting later write if it succeeds instead', async () => {
    const { engine, release } = await holdNextWrite('succeeds')
    const first = engine.write([append(1, 1, 9), { type: 'compact', regionId: 1, index: 9 }], synced)
    await waitTicks(20)
    const belowFirst = engine.write([append(1, 5)], synced)
    const gap = engine.write([append(1, 11)], synced)
    const good = engine.write([append(1, 10)], synced)
    await waitTicks(20)
    release()
    const outcomes = await Promise.allSettled([first, belowFirst, gap, good])
    expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'rejected', 'fulfilled'])
    expect(indexRange(engine, 1)).toEqual({ first: 9, last: 10 })
    await engine.close()
  })
})
