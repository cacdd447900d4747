// @module-tag slow
import { randomBelow } from '@stratakv/core'
import { Inflights, Progress } from '@stratakv/raft'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { Group } from './group.ts'

const seedCount = 100

describe('the in-flight window', () => {
  it('matches a list model: it fills by count or bytes, and frees the oldest first', async () => {
    await forSeeds(seedCount, (_seed, random) => {
      const maxCount = 1 + randomBelow(random, 600)
      const maxBytes = randomBelow(random, 2) === 0 ? Number.POSITIVE_INFINITY : 1 + randomBelow(random, 5000)
      let window = new Inflights(maxCount, maxBytes)
      let model: { readonly index: number; readonly bytes: number }[] = []
      let lastIndex = 0
      for (let step = 0; step < 1500; step++) {
        const what = randomBelow(random, 40)
        if (what === 0) {
          window.clear()
          model = []
        } else if (what === 1) window = window.copy()
        else if (what < 8) {
          const index = Math.max(0, lastIndex - randomBelow(random, 1 + 2 * model.length))
          window.freeTo(index)
          model = model.filter((append) => append.index > index)
        } else if (!window.isFull) {
          lastIndex += randomBelow(random, 3)
          const bytes = randomBelow(random, 40)
          window.add(lastIndex, bytes)
          model.push({ index: lastIndex, bytes })
        }
        const bytes = model.reduce((sum, append) => sum + append.bytes, 0)
        expect(window.count).toBe(model.length)
        expect(window.isFull).toBe(model.length >= maxCount || bytes >= maxBytes)
      }
    })
  })
})

describe("a follower's Progress", () => {
  it('the next index of a follower stays above its match index when a late rejection has a lower hint', () => {
    const progress = new Progress({
      match: 5,
      next: 6,
      isRecentlyActive: true,
      isLearner: false,
      inflights: new Inflights(1),
    })
    const [rejectedIndex, matchHint] = [5, 2]
    progress.reject(rejectedIndex, matchHint)
    expect(progress.next).toBe(progress.match + 1)
    expect(progress.match).toBe(5)
  })

  /** The follower agrees with the leader's log up to `commonIndex`. Its responses arrive late, twice, or never. */
  it('finds where the logs diverge and replicates from there, despite lost and duplicated messages', async () => {
    await forSeeds(seedCount, (_seed, random) => {
      const leaderLast = 1 + randomBelow(random, 60)
      const commonIndex = randomBelow(random, leaderLast + 1)
      let followerLast = commonIndex
      const maxCount = 1 + randomBelow(random, 4)
      const progress = new Progress({
        match: 0,
        next: leaderLast + 1,
        isRecentlyActive: true,
        isLearner: false,
        inflights: new Inflights(maxCount),
      })
      const responses: { readonly isAccepted: boolean; readonly index: number; readonly hint: number }[] = []
      const send = ({ isLost }: { isLost: boolean }) => {
        if (progress.isPaused) return
        const prevIndex = progress.next - 1
        const isFull = progress.state === 'replicate' && progress.inflights.isFull
        const count = isFull ? 0 : Math.min(randomBelow(random, 4), leaderLast - prevIndex)
        progress.recordSentEntries(count, count)
        expect(progress.inflights.count).toBeLessThanOrEqual(maxCount)
        if (isLost) return
        // The follower's log matches up to `followerLast`.
        if (prevIndex > followerLast) responses.push({ isAccepted: false, index: prevIndex, hint: followerLast })
        else {
          followerLast = Math.max(followerLast, prevIndex + count)
          responses.push({ isAccepted: true, index: prevIndex + count, hint: 0 })
        }
      }
      const respond = () => {
        if (responses.length === 0) return
        const at = randomBelow(random, responses.length)
        const { isAccepted, index, hint } = responses[at]!
        if (randomBelow(random, 4) > 0) responses.splice(at, 1)
        const before = progress.match
        if (!isAccepted) {
          if (progress.reject(index, hint) && progress.state === 'replicate') progress.becomeProbe()
        } else if (progress.acknowledge(index) || (progress.match === index && progress.state === 'probe')) {
          if (progress.state === 'probe') progress.becomeReplicate()
          else progress.inflights.freeTo(index)
        }
        expect(progress.match).toBeGreaterThanOrEqual(before)
      }
      for (let step = 0; step < 300; step++) {
        const what = randomBelow(random, 12)
        if (what === 0 && progress.state === 'replicate') progress.becomeProbe()
        else if (what < 6) send({ isLost: what === 1 })
        else respond()
        expect(progress.match).toBeLessThan(progress.next)
        expect(progress.match).toBeLessThanOrEqual(followerLast)
        expect(progress.next).toBeLessThanOrEqual(leaderLast + 1)
      }
      // No more messages are lost. Each heartbeat response lets one more append through.
      for (let step = 0; step < 300 && progress.match < leaderLast; step++) {
        while (responses.length > 0) respond()
        progress.isFlowPaused = false
        if (progress.state === 'replicate' && progress.inflights.isFull) progress.becomeProbe()
        send({ isLost: false })
      }
      expect(progress.match).toBe(leaderLast)
    })
  })
})

it("a leader keeps to a follower's window, and sends the rest when it opens", () => {
  const group = new Group(3)
  group.elect(1)
  const setWindow = (windowBytes: number) => {
    group.node(1).limitReplication(3, { windowBytes, allowsSnapshot: true })
    group.tick(1)
  }
  const [entryCount, entryBytes, windowBytes] = [10, 100, 250]
  // The entry that fills the window may exceed it.
  const sentCount = Math.ceil(windowBytes / entryBytes)

  group.slow.add(3)
  setWindow(windowBytes)
  for (let count = 0; count < entryCount; count++) group.node(1).propose(new Uint8Array(entryBytes))
  setWindow(0)
  expect(group.held.flatMap(({ entries }) => entries)).toHaveLength(sentCount)

  // A closed window stays closed when the follower acknowledges those entries.
  group.slow.clear()
  for (const message of group.held.splice(0)) group.node(3).step(message)
  setWindow(0)
  expect(group.node(1).lastIndex - group.node(3).lastIndex).toBe(entryCount - sentCount)

  setWindow(1)
  expect(group.log(3)).toEqual(group.log(1))
  expect(() => setWindow(-1)).toThrow('limits.windowBytes')
})
