import { describe, expect, it } from 'vitest'
import { Hibernation, mayFollowerSleep, mayLeaderSleep } from '../src/replica/replica-sleep.ts'

const leader = { lastIndex: 7, committed: 7, applied: 7, matches: [7, 7], hasWork: false }
const follower = { isLeadersOfTerm: true, leaderLastIndex: 7, lastIndex: 7, committed: 7, hasWork: false }

describe('a leader may hibernate', () => {
  it('when all peers have the whole log', () => {
    expect(mayLeaderSleep(leader)).toBe(true)
    expect(mayLeaderSleep({ ...leader, matches: [] })).toBe(true)
  })

  it('unless an entry is uncommitted, unapplied or unreplicated, or it has work', () => {
    expect(mayLeaderSleep({ ...leader, committed: 6 })).toBe(false)
    expect(mayLeaderSleep({ ...leader, applied: 6 })).toBe(false)
    expect(mayLeaderSleep({ ...leader, matches: [7, 6] })).toBe(false)
    expect(mayLeaderSleep({ ...leader, hasWork: true })).toBe(false)
  })
})

describe('a follower may hibernate', () => {
  it("when it has the leader's whole log", () => {
    expect(mayFollowerSleep(follower)).toBe(true)
  })

  it('unless the request is from another leader, its log differs or is uncommitted, or it has work', () => {
    expect(mayFollowerSleep({ ...follower, isLeadersOfTerm: false })).toBe(false)
    expect(mayFollowerSleep({ ...follower, leaderLastIndex: 8 })).toBe(false)
    expect(mayFollowerSleep({ ...follower, committed: 6 })).toBe(false)
    expect(mayFollowerSleep({ ...follower, hasWork: true })).toBe(false)
  })
})

describe('hibernation', () => {
  const quiet = (hibernation: Hibernation, count: number) =>
    Array.from({ length: count }, () => hibernation.beQuiet(false, () => true))

  it('is requested after an idle election timeout', () => {
    const hibernation = new Hibernation({ isOn: true, staleCheckTicks: 5 }, 3)
    expect(quiet(hibernation, 2)).toEqual([false, false])
    hibernation.stir()
    expect(quiet(hibernation, 3)).toEqual([false, false, true])
    expect(hibernation.beQuiet(true, () => true)).toBe(false)
    expect(quiet(new Hibernation({ isOn: false, staleCheckTicks: 5 }, 3), 9)).not.toContain(true)
  })

  it('begins when all peers agree to the same request', () => {
    const hibernation = new Hibernation({ isOn: true, staleCheckTicks: 5 }, 1)
    quiet(hibernation, 1)
    expect(hibernation.agree(2, [2, 3])).toBe(false)
    quiet(hibernation, 1)
    expect(hibernation.agree(3, [2, 3])).toBe(false)
    expect(hibernation.agree(2, [2, 3])).toBe(true)
  })

  it.each([
    ['a request', (hibernation: Hibernation) => hibernation.stir()],
    ['a heartbeat', (hibernation: Hibernation) => hibernation.spoke()],
  ])('does not begin when %s occurs between the request and the last response', (_, disturb) => {
    const hibernation = new Hibernation({ isOn: true, staleCheckTicks: 5 }, 1)
    quiet(hibernation, 1)
    expect(hibernation.agree(2, [2, 3])).toBe(false)
    disturb(hibernation)
    expect(hibernation.agree(3, [2, 3])).toBe(false)
  })

  it('ends after one stale check interval for a leader, and after two for a follower', () => {
    for (const [isLeader, ticks] of [
      [true, 5],
      [false, 10],
    ] as const) {
      const hibernation = new Hibernation({ isOn: true, staleCheckTicks: 5 }, 3)
      hibernation.sleep()
      for (let tick = 1; tick < ticks; tick++) expect(hibernation.sleepOn(isLeader)).toBe(false)
      expect(hibernation.sleepOn(isLeader)).toBe(true)
      expect(hibernation.isAsleep).toBe(false)
    }
  })
})
