import { FileIoError, NoSpaceError, RaftLogError, randomBelow } from '@stratakv/core'
import { describeRaftLog, RaftLogGenerator, ReferenceRaftLog } from '@stratakv/core/internal/compliance'
import { type FileOperation, faultyFileSystem, forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { openRaftEngine } from '../../src/index.ts'
import { anyOptions, clock, newDisk } from './log-workload.ts'

/** Seeds per test run. To run more: STRATA_SEED=1..5000. */
const seedCount = 80
const writeCount = 60

const failing: readonly FileOperation[] = [
  'write',
  'sync',
  'allocate',
  'truncate',
  'open',
  'rename',
  'remove',
  'syncDirectory',
  'close',
]

const isTyped = (error: unknown): boolean =>
  error instanceof NoSpaceError ||
  error instanceof FileIoError ||
  (error instanceof RaftLogError && error.code === 'RAFT_LOG_POISONED')

describe('an I/O error at any call', () => {
  it('after an I/O error in any file operation, Raft Engine throws a typed error, stays readable and keeps acknowledged writes', {
    timeout: 3_600_000,
  }, async () => {
    await forSeeds(seedCount, async (seed, random) => {
      const options = anyOptions(random.fork('options'))
      const faults = random.fork('faults')
      const disk = newDisk(seed)
      const fileSystem = faultyFileSystem(disk, { random: faults })
      const engine = await openRaftEngine({ fileSystem, clock }, options)
      const generator = new RaftLogGenerator(seed)
      const model = new ReferenceRaftLog()
      const operation = failing[randomBelow(faults, failing.length)]!
      const armed = fileSystem.arm({
        on: operation,
        nth: 1 + randomBelow(faults, 40),
        times: 1 + randomBelow(faults, 3),
        fault: { type: 'error', errno: randomBelow(faults, 2) === 0 ? 'ENOSPC' : 'EIO' },
      })
      /** The log with the first write whose result is unknown. That write may or may not be there when the log is opened again. */
      let inDoubt: ReferenceRaftLog | undefined
      for (let count = 0; count < writeCount; count++) {
        const changes = generator.changes(model)
        const after = model.copy()
        const isValid = after.write(changes)
        try {
          await engine.write(changes, { sync: generator.below(2) === 0 })
          model.write(changes)
        } catch (error) {
          if (isValid && !isTyped(error)) throw error
          if (isValid && inDoubt === undefined && error instanceof RaftLogError && error.code === 'RAFT_LOG_POISONED')
            inDoubt = after
        }
        if (generator.below(6) === 0) {
          await engine.purge().catch((error: unknown) => {
            if (!isTyped(error)) throw error
          })
        }
        if (armed.firedCount > 0 || count % 20 === 0) {
          expect(await describeRaftLog(engine), `with a failing ${operation}`).toEqual(model.describe())
        }
      }
      await engine.close().catch((error: unknown) => {
        if (!isTyped(error)) throw error
      })
      armed.disarm()
      const again = await openRaftEngine({ fileSystem: disk, clock }, options)
      const found = await describeRaftLog(again)
      const possible = [model, ...(inDoubt === undefined ? [] : [inDoubt])].map((state) => state.describe())
      expect(possible, `reopened after a failing ${operation}`).toContainEqual(found)
      await again.close()
    })
  })

  it('fails only those writes of a group that do not fit on the disk', async () => {
    await forSeeds(20, async (seed, random) => {
      const disk = newDisk(seed)
      const fileSystem = faultyFileSystem(disk, { random })
      const options = { directory: '/log', batchCompressionThreshold: 0 }
      const engine = await openRaftEngine({ fileSystem, clock }, options)
      // The group's write fails, then one of the individual retries: that of `failingRegion`.
      fileSystem.arm({ on: 'write', nth: 1, times: 1, fault: { type: 'error', errno: 'ENOSPC' } })
      const failingRegion = 1 + randomBelow(random, 5)
      fileSystem.arm({ on: 'write', nth: failingRegion, times: 1, fault: { type: 'error', errno: 'ENOSPC' } })
      const outcomes = await Promise.allSettled(
        Array.from({ length: 5 }, (_, at) =>
          engine.write([{ type: 'append', regionId: at + 1, firstIndex: 1, entries: [new Uint8Array(100)] }], {
            sync: true,
          }),
        ),
      )
      expect(outcomes.map(({ status }) => status)).toEqual(
        Array.from({ length: 5 }, (_, at) => (at + 1 === failingRegion ? 'rejected' : 'fulfilled')),
      )
      const rejected = outcomes.find((outcome) => outcome.status === 'rejected')
      expect((rejected as PromiseRejectedResult).reason).toBeInstanceOf(NoSpaceError)
      const regions = [1, 2, 3, 4, 5].filter((id) => id !== failingRegion)
      expect(engine.regions()).toEqual(regions)
      await engine.close()
      const again = await openRaftEngine({ fileSystem: disk, clock }, options)
      expect(again.regions()).toEqual(regions)
      await again.close()
    })
  })
})
