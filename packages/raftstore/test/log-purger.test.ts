import { FileIoError, NoSpaceError, type RegionId } from '@stratakv/core'
import { createMemoryRaftLog } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { LogPurger } from '../src/store/log-purger.ts'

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
    { intervalMs: 100 },
  )
  purger.start()
  return { clock, events, purger }
}

describe('purging the log', () => {
  it('runs every interval, and reports the regions that block it', async () => {
    let rounds = 0
    const { clock, events, purger } = startPurger(async () => (rounds++ === 0 ? [7] : []))
    await clock.advance(350)
    expect(rounds).toBe(3)
    expect(events).toEqual([[7]])
    purger.close()
    await clock.advance(1000)
    expect(rounds).toBe(3)
    clock.assertIdle()
  })

  it('is retried on a full disk, while any other error stops the store', async () => {
    const broken = new FileIoError('sync', '/raft', 'EIO')
    let rounds = 0
    const { clock, events, purger } = startPurger(async () => {
      throw rounds++ === 0 ? new NoSpaceError('/raft') : broken
    })
    await clock.advance(100)
    expect(events).toEqual([])
    await clock.advance(100)
    expect(events).toEqual([broken])
    purger.close()
  })
})
