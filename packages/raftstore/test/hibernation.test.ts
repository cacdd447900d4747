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
  const staleCheckTicks = 5
  const newState = ({ electionTicks = 3, isEnabled = true } = {}) =>
    new HibernateState({ isEnabled, staleCheckTicks }, electionTicks)
  /** Returns for each tick whether the leader asks its peers to hibernate. */
  const tickIdle = (hibernation: HibernateState, count: number, { isSending = false } = {}) =>
    Array.from({ length: count }, () => hibernation.tickIdle(isSending, () => true))
  /** Delivers the response of peer 2 or 3. Returns true if the region then hibernates. */
  const agree = (hibernation: HibernateState, peerId: number) => hibernation.onHibernateResponse(peerId, [2, 3])

  it('is requested after an idle election timeout', () => {
    const hibernation = newState({ electionTicks: 3 })
    expect(tickIdle(hibernation, 2)).toEqual([false, false])
    hibernation.onActivity()
    expect(tickIdle(hibernation, 3), 'activity restarts the timeout').toEqual([false, false, true])
    expect(tickIdle(hibernation, 1, { isSending: true })).toEqual([false])
    expect(tickIdle(newState({ isEnabled: false }), 9)).not.toContain(true)
  })

  it('begins when all peers agree to the same request', () => {
    const hibernation = newState({ electionTicks: 1 })
    tickIdle(hibernation, 1)
    expect(agree(hibernation, 2)).toBe(false)

    tickIdle(hibernation, 1)
    expect(agree(hibernation, 3), 'peer 2 has agreed only to the previous request').toBe(false)
    expect(agree(hibernation, 2)).toBe(true)
  })

  it.each([
    ['a request', (hibernation: HibernateState) => hibernation.onActivity()],
    ['a heartbeat', (hibernation: HibernateState) => hibernation.onHeartbeatSent()],
  ])('does not begin when %s occurs between the request and the last response', (_, disturb) => {
    const hibernation = newState({ electionTicks: 1 })
    tickIdle(hibernation, 1)
    expect(agree(hibernation, 2)).toBe(false)
    disturb(hibernation)
    expect(agree(hibernation, 3)).toBe(false)
  })

  it('ends after one stale check interval for a leader, and after two for a follower', () => {
    for (const { isLeader, ticks } of [
      { isLeader: true, ticks: staleCheckTicks },
      { isLeader: false, ticks: 2 * staleCheckTicks },
    ]) {
      const hibernation = newState()
      hibernation.hibernate()
      for (let tick = 1; tick < ticks; tick++) expect(hibernation.tickHibernating(isLeader)).toBe(false)
      expect(hibernation.tickHibernating(isLeader), 'wakes up').toBe(true)
      expect(hibernation.isHibernating).toBe(false)
    }
  })
})
