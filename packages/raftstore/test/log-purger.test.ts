import { FileIoError, NoSpaceError, type RegionId } from '@stratakv/core'
import { createMemoryRaftLog } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { LogPurger } from '../src/store/log-purger.ts'

const intervalMs = 100

/** `events` gets each list of regions that need a log compaction, and each error that stops the store. */
function startPurger(purge: () => Promise<RegionId[]>) {
  const clock = simulatedClock()
  const events: unknown[] = []
  const purger = new LogPurger(
    {
      logEngine: Object.assign(createMemoryRaftLog(), { purge }),
      clock,
      onCompactionNeeded: (regions) => events.push(regions),
      onFailed: (error) => events.push(error),
    },
    { intervalMs },
  )
  purger.start()
  return { clock, events, purger }
}

describe('purging the log', () => {
  it('runs every interval, and reports the regions that block it', async () => {
    let rounds = 0
    const blockingRegions = [7]
    const { clock, events, purger } = startPurger(async () => (rounds++ === 0 ? blockingRegions : []))
    await clock.advance(3.5 * intervalMs)
    expect(rounds).toBe(3)
    expect(events).toEqual([blockingRegions])

    purger.close()
    await clock.advance(10 * intervalMs)
    expect(rounds).toBe(3)
    clock.assertIdle()
  })

  it('is retried on a full disk, while any other error stops the store', async () => {
    const broken = new FileIoError('sync', '/raft', 'EIO')
    let rounds = 0
    const { clock, events, purger } = startPurger(async () => {
      throw rounds++ === 0 ? new NoSpaceError('/raft') : broken
    })
    await clock.advance(intervalMs)
    expect(events).toEqual([])
    await clock.advance(intervalMs)
    expect(events).toEqual([broken])
    purger.close()
  })
})
