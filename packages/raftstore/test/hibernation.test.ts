import { describe, expect, it } from 'vitest'
import { canFollowerHibernate, canLeaderHibernate, HibernateState } from '../src/replica/replica-hibernation.ts'

const leader = { lastIndex: 7, committed: 7, applied: 7, matches: [7, 7], hasWork: false }
const follower = { isFromCurrentLeader: true, leaderLastIndex: 7, lastIndex: 7, committed: 7, hasWork: false }

describe('a leader may hibernate', () => {
  it('when all peers have the whole log', () => {
    expect(canLeaderHibernate(leader)).toBe(true)
    expect(canLeaderHibernate({ ...leader, matches: [] })).toBe(true)
  })

  it('unless an entry is uncommitted, unapplied or unreplicated, or it has work', () => {
    expect(canLeaderHibernate({ ...leader, committed: 6 })).toBe(false)
    expect(canLeaderHibernate({ ...leader, applied: 6 })).toBe(false)
    expect(canLeaderHibernate({ ...leader, matches: [7, 6] })).toBe(false)
    expect(canLeaderHibernate({ ...leader, hasWork: true })).toBe(false)
  })
})

describe('a follower may hibernate', () => {
  it("when it has the leader's whole log", () => {
    expect(canFollowerHibernate(follower)).toBe(true)
  })

  it('unless the request is from another leader, its log differs or is uncommitted, or it has work', () => {
    expect(canFollowerHibernate({ ...follower, isFromCurrentLeader: false })).toBe(false)
    expect(canFollowerHibernate({ ...follower, leaderLastIndex: 8 })).toBe(false)
    expect(canFollowerHibernate({ ...follower, committed: 6 })).toBe(false)
    expect(canFollowerHibernate({ ...follower, hasWork: true })).toBe(false)
  })
})

describe('hibernation', () => {
  const tickIdle = (hibernation: HibernateState, count: number) =>
    Array.from({ length: count }, () => hibernation.tickIdle(false, () => true))

  it('is requested after an idle election timeout', () => {
    const hibernation = new HibernateState({ isEnabled: true, staleCheckTicks: 5 }, 3)
    expect(tickIdle(hibernation, 2)).toEqual([false, false])
    hibernation.onActivity()
    expect(tickIdle(hibernation, 3)).toEqual([false, false, true])
    expect(hibernation.tickIdle(true, () => true)).toBe(false)
    expect(tickIdle(new HibernateState({ isEnabled: false, staleCheckTicks: 5 }, 3), 9)).not.toContain(true)
  })

  it('begins when all peers agree to the same request', () => {
    const hibernation = new HibernateState({ isEnabled: true, staleCheckTicks: 5 }, 1)
    tickIdle(hibernation, 1)
    expect(hibernation.onHibernateResponse(2, [2, 3])).toBe(false)
    tickIdle(hibernation, 1)
    expect(hibernation.onHibernateResponse(3, [2, 3])).toBe(false)
    expect(hibernation.onHibernateResponse(2, [2, 3])).toBe(true)
  })

  it.each([
    ['a request', (hibernation: HibernateState) => hibernation.onActivity()],
    ['a heartbeat', (hibernation: HibernateState) => hibernation.onHeartbeatSent()],
  ])('does not begin when %s occurs between the request and the last response', (_, disturb) => {
    const hibernation = new HibernateState({ isEnabled: true, staleCheckTicks: 5 }, 1)
    tickIdle(hibernation, 1)
    expect(hibernation.onHibernateResponse(2, [2, 3])).toBe(false)
    disturb(hibernation)
    expect(hibernation.onHibernateResponse(3, [2, 3])).toBe(false)
  })

  it('ends after one stale check interval for a leader, and after two for a follower', () => {
    for (const [isLeader, ticks] of [
      [true, 5],
      [false, 10],
    ] as const) {
      const hibernation = new HibernateState({ isEnabled: true, staleCheckTicks: 5 }, 3)
      hibernation.hibernate()
      for (let tick = 1; tick < ticks; tick++) expect(hibernation.tickHibernating(isLeader)).toBe(false)
      expect(hibernation.tickHibernating(isLeader)).toBe(true)
      expect(hibernation.isHibernating).toBe(false)
    }
  })
})
