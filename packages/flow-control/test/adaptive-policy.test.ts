// @module-tag slow
import { columnFamilies, GiB, MiB } from '@stratakv/core'
import { forSeeds } from '@stratakv/testkit'
import { SimulatedLsmTree } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { AdaptivePolicy, adaptiveThresholds, noLimits } from '../src/index.ts'
import { meanBytes, runLoad, variation } from './support/load-run.ts'

const thresholds = { throttleStartFiles: 6, maxLevel0Files: 10 }
const replicated = { isReplicated: true }
const unlimited = Number.POSITIVE_INFINITY

/** A tree whose levels are as full as they get. */
function grownTree(options: { memtableBytes: number; bytesPerSecond: number }): SimulatedLsmTree {
  const tree = new SimulatedLsmTree(options)
  for (let second = 0; second < 600; second++) {
    for (let bytes = 0; bytes < MiB(30) && tree.write(4096); bytes += 4096);
    tree.advance(1000)
  }
  tree.advance(600_000)
  return tree
}

const disks = [
  { memtableBytes: MiB(32), bytesPerSecond: MiB(60) },
  { memtableBytes: MiB(8), bytesPerSecond: MiB(20) },
  { memtableBytes: MiB(4), bytesPerSecond: MiB(10) },
]

describe('adaptive policy', () => {
  it.each(disks)('prevents write stalls when clients offer twice the sustainable rate: %o', (disk) => {
    const sustained = meanBytes(
      runLoad(grownTree(disk), { seconds: 900, policy: undefined, offeredBytes: () => MiB(30) }).seconds.slice(120),
    )
    const load = { seconds: 900, offeredBytes: () => 2 * sustained }
    const off = runLoad(grownTree(disk), { ...load, policy: undefined }).seconds.slice(120)
    const adaptive = runLoad(grownTree(disk), {
      ...load,
      policy: new AdaptivePolicy(thresholds, replicated),
    }).seconds.slice(120)

    expect(off.some(({ writtenBytes }) => writtenBytes === 0)).toBe(true)
    expect(adaptive.some(({ wasStopped }) => wasStopped)).toBe(false)
    expect(Math.min(...adaptive.map(({ writtenBytes }) => writtenBytes))).toBeGreaterThan(meanBytes(adaptive) / 10)
    expect(variation(adaptive)).toBeLessThan(variation(off) / 2)
    expect(meanBytes(adaptive)).toBeGreaterThan(0.8 * meanBytes(off))
  })

  it('does not throttle clients below the sustainable rate', () => {
    const run = runLoad(grownTree(disks[1]!), {
      seconds: 900,
      policy: new AdaptivePolicy(thresholds, replicated),
      offeredBytes: () => MiB(0.5),
    })
    expect(run.actions).toEqual([])
  })

  it('shares the disk with what the store applies as a follower', () => {
    const run = runLoad(grownTree(disks[0]!), {
      seconds: 900,
      policy: new AdaptivePolicy(thresholds, replicated),
      offeredBytes: () => MiB(10),
      followedShare: 2,
    })
    expect(run.seconds.slice(120).some(({ wasStopped }) => wasStopped)).toBe(false)
  })

  it('neither throttles forever nor blocks clients when the disk slows down, stalls and recovers', async () => {
    await forSeeds(20, (_seed, random) => {
      const tree = grownTree(disks[1]!)
      const slowMiB = 1 + (random.uint32() % 8)
      const stillSeconds = random.uint32() % 30
      const run = runLoad(tree, {
        seconds: 900,
        policy: new AdaptivePolicy(thresholds, replicated),
        offeredBytes: () => MiB(3),
        onSecond(second) {
          if (second === 200) tree.bytesPerSecond = MiB(slowMiB)
          if (second === 300) tree.bytesPerSecond = 0
          if (second === 300 + stillSeconds) tree.bytesPerSecond = MiB(200)
        },
      })
      // When the disk is suddenly twenty times slower, a memtable can be full while the one before it is being written. That costs a second.
      const isIdle = run.seconds.slice(0, 300).map(({ writtenBytes }) => writtenBytes === 0)
      expect(isIdle.some((idle, second) => idle && isIdle[second + 1])).toBe(false)
      expect(run.seconds.slice(600).every(({ bytesPerSecond }) => bytesPerSecond === unlimited)).toBe(true)
      expect(run.actions.filter(({ action, second }) => action === 'begin' && second > 400)).toHaveLength(0)
    })
  })

  it('finds its rate when a store starts with a backlog, without blocking clients', () => {
    const tree = grownTree(disks[1]!)
    while (tree.backlogs()[0]!.level0Files < thresholds.maxLevel0Files) {
      for (let bytes = 0; bytes < MiB(1) && tree.write(4096); bytes += 4096);
      tree.advance(100)
    }
    const run = runLoad(tree, {
      seconds: 600,
      policy: new AdaptivePolicy(thresholds, replicated),
      offeredBytes: () => MiB(3),
    })
    expect(run.actions[0]).toMatchObject({ action: 'begin', second: 0 })
    expect(run.seconds.slice(300).some(({ wasStopped }) => wasStopped)).toBe(false)
    expect(run.seconds.slice(300).every(({ writtenBytes }) => writtenBytes > 0)).toBe(true)
  })

  it('takes no action on a store that has only followers', () => {
    const policy = new AdaptivePolicy(thresholds, replicated)
    const backlogs = [{ columnFamilies, immutableMemtables: 0, level0Files: 11, pendingCompactionBytes: MiB(500) }]
    for (let now = 0; now < 60_000; now += 100) {
      const seen = { now, backlogs, isDeletingRange: false, chargedBytes: 0, wasLimitReached: false }
      expect(policy.observe(seen)).toEqual({ limits: noLimits, actions: [] })
    }
    const seen = { now: 60_000, backlogs, isDeletingRange: false, chargedBytes: 1, wasLimitReached: false }
    expect(policy.observe(seen).actions).toMatchObject([{ action: 'begin' }])
  })

  it('does not slow clients down for the removal of a large table', () => {
    const policy = new AdaptivePolicy(thresholds, replicated)
    const observe = (second: number, pendingCompactionBytes: number, isDeletingRange: boolean) => {
      const backlog = { columnFamilies, immutableMemtables: 0, level0Files: second % 4, pendingCompactionBytes }
      const seen = {
        now: second * 1000,
        backlogs: [backlog],
        isDeletingRange,
        chargedBytes: MiB(8),
        wasLimitReached: false,
      }
      return policy.observe(seen).limits.bytesPerSecond
    }
    for (let second = 0; second < 60; second++) expect(observe(second, 0, false)).toBe(unlimited)
    for (let second = 60; second < 70; second++) expect(observe(second, second * MiB(1000), true)).toBe(unlimited)
    for (let second = 70; second < 140; second++) {
      expect(observe(second, (140 - second) * MiB(1000), false)).toBe(unlimited)
    }
  })

  it('follows thresholds that change while it slows clients down', () => {
    const tree = grownTree(disks[1]!)
    const policy = new AdaptivePolicy(thresholds, replicated)
    const peakOf = (from: number, to: number) =>
      Math.max(...run.seconds.slice(from, to).map((each) => each.level0Files))
    const run = runLoad(tree, {
      seconds: 1200,
      policy,
      offeredBytes: () => MiB(3),
      onSecond(second) {
        if (second === 600) policy.thresholds = { throttleStartFiles: 4, maxLevel0Files: 6 }
      },
    })
    expect(peakOf(300, 600)).toBeGreaterThan(6)
    expect(peakOf(900, 1200)).toBeLessThanOrEqual(7)
  })

  it('reports when throttling starts and ends, and why', () => {
    const tree = grownTree(disks[1]!)
    const run = runLoad(tree, {
      seconds: 300,
      policy: new AdaptivePolicy(thresholds, replicated),
      offeredBytes: (second) => (second < 60 ? MiB(4) : 0),
    })
    expect(run.actions[0]).toMatchObject({ action: 'begin', cf: 'default' })
    expect(run.actions[0]!.cause).toMatch(/^\d files at level 0, compaction backlog equivalent to \d+ files$/)
    expect(run.actions.at(-1)).toMatchObject({ action: 'end' })
    expect(run.seconds.at(-1)!.bytesPerSecond).toBe(unlimited)
  })
})

describe('adaptive policy on RocksDB', () => {
  const stalls = {
    level0Files: { slow: 20, stop: 36 },
    immutableMemtables: { slow: 4, stop: 5 },
    isSlowdownSevere: true,
  }

  it('does not throttle before the engine starts to compact level 0', () => {
    expect(adaptiveThresholds(1, stalls).throttleStartFiles).toBe(4)
  })

  it('stays below the slowdown trigger', () => {
    expect(adaptiveThresholds(20, stalls)).toEqual({
      throttleStartFiles: 10,
      maxLevel0Files: 17,
      stallMemtables: 4,
      stallPendingBytes: GiB(192),
    })
  })

  // A model of RocksDB's flushes: each writes all memtables that wait when it starts. Three column families stay idle.
  it.each([1.5, 2, 4])(
    'keeps the flushes busy without a stall when clients offer %d times their throughput',
    (factor) => {
      const policy = new AdaptivePolicy(adaptiveThresholds(20, stalls), replicated)
      const [memtableBytes, diskBytesPerStep] = [MiB(4), MiB(0.1)]
      const state = { active: 0, waiting: 0, flushing: 0, flushedBytes: 0, totalBytes: 0, maxWaiting: 0 }
      let limit = unlimited
      for (let step = 1; step <= 6000; step++) {
        const chargedBytes = Math.min(factor * diskBytesPerStep, limit / 10)
        state.totalBytes += chargedBytes
        state.active += chargedBytes
        if (state.active >= memtableBytes)
          [state.active, state.waiting] = [state.active - memtableBytes, state.waiting + 1]
        state.flushing ||= state.waiting
        // For one minute in two, a compaction takes half of the disk.
        state.flushedBytes += state.flushing === 0 ? 0 : step % 1200 < 600 ? diskBytesPerStep : diskBytesPerStep / 2
        if (state.flushing > 0 && state.flushedBytes >= state.flushing * memtableBytes)
          Object.assign(state, { waiting: state.waiting - state.flushing, flushing: 0, flushedBytes: 0 })
        state.maxWaiting = Math.max(state.maxWaiting, state.waiting)
        const backlogs = columnFamilies.map((cf) => ({
          columnFamilies: [cf],
          immutableMemtables: cf === 'default' ? state.waiting : 0,
          level0Files: 0,
          pendingCompactionBytes: 0,
        }))
        const observation = {
          now: 100 * step,
          backlogs,
          chargedBytes,
          isDeletingRange: false,
          wasLimitReached: limit < unlimited,
        }
        limit = policy.observe(observation).limits.bytesPerSecond
      }
      expect(state.maxWaiting).toBeLessThan(4)
      expect(state.totalBytes).toBeGreaterThan(0.9 * 0.75 * 6000 * diskBytesPerStep)
    },
  )

  /** Flushes and compactions share a disk of 1.45 MiB/s. Each flush writes all waiting memtables to one L0 file. */
  class SlowStore {
    waiting = 0
    maxWaiting = 0
    level0Files: number
    #activeMiB = 0
    #flush = { count: 0, leftMiB: 0 }
    #compaction = { count: 0, leftMiB: 0 }

    constructor(level0Files: number) {
      this.level0Files = level0Files
    }

    /** Advances by 100 ms. */
    step(writtenMiB: number): void {
      this.#activeMiB += writtenMiB
      if (this.#activeMiB >= 2.5) [this.#activeMiB, this.waiting] = [this.#activeMiB - 2.5, this.waiting + 1]
      this.maxWaiting = Math.max(this.maxWaiting, this.waiting)
      if (this.#flush.count === 0) this.#flush = { count: this.waiting, leftMiB: 2.5 * this.waiting }
      if (this.#compaction.count === 0 && this.level0Files >= 4)
        this.#compaction = { count: this.level0Files, leftMiB: 11 }
      const jobs = [this.#flush, this.#compaction].filter(({ count }) => count > 0)
      for (const job of jobs) {
        job.leftMiB -= 0.145 / jobs.length
        if (job.leftMiB > 0) continue
        if (job === this.#flush) this.waiting -= job.count
        this.level0Files += job === this.#flush ? 1 : -job.count
        job.count = 0
      }
    }
  }

  it.each([1, 2, 3])('leaves headroom for a follower that compacts %d flushes before its leader', (lead) => {
    const slow = 11
    const policy = new AdaptivePolicy(
      adaptiveThresholds(20, { ...stalls, immutableMemtables: { slow, stop: 12 } }),
      replicated,
    )
    const [leader, follower] = [new SlowStore(0), new SlowStore(lead)]
    for (let step = 1, limit = unlimited; step <= 6000; step++) {
      const chargedBytes = Math.min(MiB(0.2), limit / 10)
      for (const store of [leader, follower]) store.step(chargedBytes / MiB(1))
      const backlogs = (['default', 'lock'] as const).map((cf) => ({
        columnFamilies: [cf],
        immutableMemtables: cf === 'default' ? leader.waiting : 0,
        level0Files: cf === 'default' ? leader.level0Files : 0,
        pendingCompactionBytes: 0,
      }))
      const wasLimitReached = limit < unlimited
      limit = policy.observe({ now: 100 * step, backlogs, chargedBytes, isDeletingRange: false, wasLimitReached })
        .limits.bytesPerSecond
    }
    expect(leader.maxWaiting).toBeLessThan(5)
    expect(follower.maxWaiting).toBeLessThan(slow)
  })
})
