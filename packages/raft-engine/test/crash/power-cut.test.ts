import { randomBelow } from '@stratakv/core'
import type { MemoryDisk } from '@stratakv/memory'
import { forSeeds } from '@stratakv/testkit'
import { InterceptedFileSystem } from '@stratakv/testkit/internal'
import { describe, it } from 'vitest'
import { openRaftEngine } from '../../src/index.ts'
import { anyOptions, clock, LogWorkload, newDisk } from './log-workload.ts'

/** Seeds per test run. To run more: STRATA_SEED=1..5000. */
const seedCount = 40
const roundCount = 40

describe('a power failure', () => {
  it('between any two calls recovers a prefix of the writes that includes the last synced one', {
    tags: 'long',
    timeout: 600_000,
  }, async () => {
    await forSeeds(seedCount, async (seed, random) => {
      const options = anyOptions(random.fork('options'))
      const cuts = random.fork('cuts')
      const workload = new LogWorkload(seed)
      const disk = newDisk(seed)
      const clones: { disk: MemoryDisk; syncedCount: number; knownCount: number }[] = []
      const cut = (): void => {
        const { syncedCount, states } = workload.written
        clones.push({ disk: disk.cloneAfterPowerFailure(cuts), syncedCount, knownCount: states.length })
      }
      // Between any two calls, and within a sync both before and after it persists the data.
      const fileSystem = new InterceptedFileSystem(disk, async (_call, run) => {
        const result = await run()
        if (randomBelow(cuts, 12) === 0) cut()
        return result
      })
      disk.onSync(() => {
        if (randomBelow(cuts, 6) === 0) cut()
      })
      const engine = await openRaftEngine({ fileSystem, clock }, options)
      for (let round = 0; round < roundCount; round++) {
        await workload.round(engine)
        for (const { disk: clone, syncedCount, knownCount } of clones.splice(0)) {
          // Throws unless the clone recovers a prefix of the writes that includes the first `syncedCount`.
          await workload.written.check(clone, options, { syncedCount, knownCount })
          // The recovered state is durable: a second power failure does not change it.
          if (randomBelow(cuts, 4) === 0) {
            const count = await workload.written.check(clone, options, { syncedCount, knownCount })
            await workload.written.check(clone.cloneAfterPowerFailure(cuts), options, {
              syncedCount: count,
              knownCount: count + 1,
            })
          }
        }
      }
      await engine.close()
      // A clean close loses nothing.
      await workload.written.check(disk, options, {
        syncedCount: workload.written.states.length - 1,
        knownCount: workload.written.states.length,
      })
    })
  })

  it('during recovery, even repeatedly, loses no further data', { timeout: 3_600_000 }, async () => {
    await forSeeds(seedCount / 2, async (seed, random) => {
      const options = anyOptions(random.fork('options'))
      const cuts = random.fork('cuts')
      const workload = new LogWorkload(seed)
      let disk = newDisk(seed)
      for (let life = 0; life < 5; life++) {
        const cutsDuringRecovery: MemoryDisk[] = []
        const stop = disk.onSync(() => {
          if (randomBelow(cuts, 3) === 0) cutsDuringRecovery.push(disk.cloneAfterPowerFailure(cuts))
        })
        const engine = await openRaftEngine({ fileSystem: disk, clock }, options)
        stop()
        const { states, syncedCount } = workload.written
        for (const clone of cutsDuringRecovery)
          await workload.written.check(clone, options, { syncedCount, knownCount: states.length })

        // The next life recovers from a power failure at the end of this one.
        for (let round = 0; round < roundCount / 4; round++) await workload.round(engine)
        const cut = disk.cloneAfterPowerFailure(cuts)
        const { syncedCount: synced, states: known } = workload.written
        await engine.close()
        const count = await workload.written.check(cut, options, { syncedCount: synced, knownCount: known.length })
        workload.resumeAfter(count)
        disk = cut
      }
    })
  })
})
