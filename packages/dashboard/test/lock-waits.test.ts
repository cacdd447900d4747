import { expiredLocks, type LockReport } from '@stratakv/status-server/internal/reports'
import { describe, expect, it } from 'vitest'
import { findRootBlockers } from '../pages/transactions/lock-waits.ts'

const wait = (start_ts: string, waits_for_ts: string, key: string, waited_ms = 10) => ({
  storeId: 1,
  start_ts,
  waits_for_ts,
  key,
  waited_ms,
})

describe('findRootBlockers', () => {
  it('finds the root blocker of each wait chain', () => {
    const waits = [
      wait('12', '11', 'b', 50),
      wait('11', '10', 'a', 70),
      wait('13', '10', 'c'),
      wait('21', '20', 'x', 900),
    ]
    expect(findRootBlockers(waits)).toEqual([
      { startTs: '10', blockedCount: 3, maxWaitedMs: 70, keys: ['a', 'c'] },
      { startTs: '20', blockedCount: 1, maxWaitedMs: 900, keys: ['x'] },
    ])
  })

  it('terminates on a cycle and picks its oldest transaction', () => {
    const waits = [wait('9', '10', 'a'), wait('10', '9', 'b'), wait('11', '10', 'c')]
    expect(findRootBlockers(waits).map(({ startTs, blockedCount }) => [startTs, blockedCount])).toEqual([['9', 3]])
  })
})

describe('expiredLocks', () => {
  const lock = (start_ts: string, key: string, primary: string, ttl_ms: number): LockReport => ({
    start_ts,
    key,
    primary,
    ttl_ms,
    region_id: 1,
    kind: 'put',
    place: 'disk',
    age_ms: 5000,
  })

  it('uses the TTL of the primary lock, which the client extends', () => {
    const locks = [
      lock('10', 'a', 'a', 20_000),
      lock('10', 'b', 'a', 3000),
      lock('11', 'c', 'd', 20_000),
      lock('11', 'd', 'd', 3000),
    ]
    expect([...expiredLocks(locks)].map(({ key }) => key)).toEqual(['c', 'd'])
  })

  it("uses a lock's own TTL when the primary is missing", () => {
    const locks = [lock('10', 'b', 'a', 3000), lock('11', 'c', 'a', 20_000)]
    expect([...expiredLocks(locks)].map(({ key }) => key)).toEqual(['b'])
  })
})
