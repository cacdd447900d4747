// @module-tag slow
import { columnFamilies, GiB, MiB } from '@stratakv/core'
import { forSeeds } from '@stratakv/testkit'
import { SimulatedLsmTree } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { AdaptivePolicy, adaptiveThresholds, noLimits } from '../src/index.ts'
import { defaultFlowThresholds } from '../src/thresholds.ts'
import { type LoadRun, type LoadSecond, meanBytes, minBytes, runLoad, variation } from './support/load-run.ts'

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

const fastDisk = { memtableBytes: MiB(32), bytesPerSecond: MiB(60) }
const mediumDisk = { memtableBytes: MiB(8), bytesPerSecond: MiB(20) }
const slowDisk = { memtableBytes: MiB(4), bytesPerSecond: MiB(10) }
const disks = [fastDisk, mediumDisk, slowDisk]

/** The seconds of a run after the first two minutes, in which the policy finds its rate. */
const steadyState = (run: LoadRun) => run.seconds.slice(120)
const stalled = (seconds: readonly LoadSecond[]) => seconds.filter(({ wasStopped }) => wasStopped)

describe('adaptive policy', () => {
  it.each(disks)('prevents write stalls when clients offer twice the sustainable rate: %o', (disk) => {
    const saturated = runLoad(grownTree(disk), { seconds: 900, policy: undefined, offeredBytes: () => MiB(30) })
    const sustainableBytes = meanBytes(steadyState(saturated))
    const load = { seconds: 900, offeredBytes: () => 2 * sustainableBytes }
    const policy = new AdaptivePolicy(thresholds, replicated)
    const unthrottled = steadyState(runLoad(grownTree(disk), { ...load, policy: undefined }))
    const adaptive = steadyState(runLoad(grownTree(disk), { ...load, policy }))

    expect(minBytes(unthrottled), 'worst second without the policy').toBe(0)
    expect(stalled(adaptive)).toEqual([])
    expect(minBytes(adaptive), 'worst second with the policy').toBeGreaterThan(meanBytes(adaptive) / 10)
    expect(variation(adaptive)).toBeLessThan(variation(unthrottled) / 2)
    expect(meanBytes(adaptive)).toBeGreaterThan(0.8 * meanBytes(unthrottled))
  })

  it('does not throttle clients below the sustainable rate', () => {
    const run = runLoad(grownTree(mediumDisk), {
      seconds: 900,
      policy: new AdaptivePolicy(thresholds, replicated),
      offeredBytes: () => MiB(0.5),
    })
    expect(run.actions).toEqual([])
  })

  it('shares the disk with what the store applies as a follower', () => {
    const run = runLoad(grownTree(fastDisk), {
      seconds: 900,
      policy: new AdaptivePolicy(thresholds, replicated),
      offeredBytes: () => MiB(10),
      replicatedBytesPerClientByte: 2,
    })
    expect(stalled(steadyState(run))).toEqual([])
  })

  it('neither throttles forever nor blocks clients when the disk slows down, stalls and recovers', async () => {
    await forSeeds(20, (_seed, random) => {
      const tree = grownTree(mediumDisk)
      const slowMiB = 1 + (random.uint32() % 8)
      const stillSeconds = random.uint32() % 30
      const [slowsAt, stopsAt] = [200, 300]
      const run = runLoad(tree, {
        seconds: 900,
        policy: new AdaptivePolicy(thresholds, replicated),
        offeredBytes: () => MiB(3),
        onSecond(second) {
          if (second === slowsAt) tree.bytesPerSecond = MiB(slowMiB)
          if (second === stopsAt) tree.bytesPerSecond = 0
          if (second === stopsAt + stillSeconds) tree.bytesPerSecond = MiB(200)
        },
      })

      // A slow disk may block clients for one second, but not for two in a row. When it is suddenly twenty times
      // slower, a memtable can fill up while the one before it is being flushed.
      const isBlocked = run.seconds.slice(0, stopsAt).map(({ writtenBytes }) => writtenBytes === 0)
      expect(isBlocked.some((blocked, second) => blocked && isBlocked[second + 1])).toBe(false)
      // After the recovery, throttling does not begin again, and the last five minutes have no limit.
      expect(run.actions.filter(({ action, second }) => action === 'begin' && second > stopsAt + 100)).toEqual([])
      expect(run.seconds.slice(-300).filter(({ bytesPerSecond }) => bytesPerSecond !== unlimited)).toEqual([])
    })
  })

  it('finds its rate when a store starts with a backlog, without blocking clients', () => {
    const tree = grownTree(mediumDisk)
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
    const secondHalf = run.seconds.slice(300)
    expect(stalled(secondHalf)).toEqual([])
    expect(minBytes(secondHalf)).toBeGreaterThan(0)
  })

  it('takes no action on a store that has only followers', () => {
    const policy = new AdaptivePolicy(thresholds, replicated)
    const level0Files = thresholds.maxLevel0Files + 1
    const backlogs = [{ columnFamilies, immutableMemtables: 0, level0Files, pendingCompactionBytes: MiB(500) }]
    for (let now = 0; now < 60_000; now += 100) {
      const seen = { now, backlogs, isDeletingRange: false, chargedBytes: 0, wasLimitReached: false }
      expect(policy.observe(seen)).toEqual({ limits: noLimits, actions: [] })
    }

    // The same backlog starts throttling as soon as a client writes.
    const seen = { now: 60_000, backlogs, isDeletingRange: false, chargedBytes: 1, wasLimitReached: false }
    expect(policy.observe(seen).actions).toMatchObject([{ action: 'begin' }])
  })

  it('does not slow clients down for the removal of a large table', () => {
    const policy = new AdaptivePolicy(thresholds, replicated)
    const limitAt = (second: number, engine: { pendingCompactionBytes: number; isDeletingRange: boolean }) => {
      const { pendingCompactionBytes, isDeletingRange } = engine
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
    const [deletionStart, deletionEnd, compactedAt] = [60, 70, 140]

    for (let second = 0; second < deletionStart; second++)
      expect(limitAt(second, { pendingCompactionBytes: 0, isDeletingRange: false })).toBe(unlimited)
    for (let second = deletionStart; second < deletionEnd; second++)
      expect(limitAt(second, { pendingCompactionBytes: second * MiB(1000), isDeletingRange: true })).toBe(unlimited)
    for (let second = deletionEnd; second < compactedAt; second++) {
      const pendingCompactionBytes = (compactedAt - second) * MiB(1000)
      expect(limitAt(second, { pendingCompactionBytes, isDeletingRange: false })).toBe(unlimited)
    }
  })

  it('follows thresholds that change while it slows clients down', () => {
    const tree = grownTree(mediumDisk)
    const policy = new AdaptivePolicy(thresholds, replicated)
    const lowered = { throttleStartFiles: 4, maxLevel0Files: 6 }
    const loweredAt = 600
    const run = runLoad(tree, {
      seconds: 1200,
      policy,
      offeredBytes: () => MiB(3),
      onSecond(second) {
        if (second === loweredAt) policy.thresholds = lowered
      },
    })

    const peakLevel0Files = (seconds: readonly LoadSecond[]) => Math.max(...seconds.map((each) => each.level0Files))
    expect(peakLevel0Files(run.seconds.slice(loweredAt - 300, loweredAt))).toBeGreaterThan(lowered.maxLevel0Files)
    expect(peakLevel0Files(run.seconds.slice(loweredAt + 300))).toBeLessThanOrEqual(lowered.maxLevel0Files + 1)
  })

  it('reports when throttling starts and ends, and why', () => {
    const tree = grownTree(mediumDisk)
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
    const level0CompactionTrigger = 4
    const maxLevel0Files = 1
    expect(adaptiveThresholds(maxLevel0Files, stalls).throttleStartFiles).toBe(level0CompactionTrigger)
  })

  it('stays below the slowdown trigger', () => {
    // The policy lets level 0 exceed its maximum by two files, which must still be below the trigger.
    const maxLevel0Files = stalls.level0Files.slow - 3
    expect(adaptiveThresholds(20, stalls)).toEqual({
      throttleStartFiles: Math.floor(0.6 * maxLevel0Files),
      maxLevel0Files,
      stallMemtables: stalls.immutableMemtables.slow,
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
      const stepCount = 6000
      let limit = unlimited
      for (let step = 1; step <= stepCount; step++) {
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

      const flushCapacityBytes = stepCount * ((diskBytesPerStep + diskBytesPerStep / 2) / 2)
      expect(state.maxWaiting).toBeLessThan(stalls.immutableMemtables.slow)
      expect(state.totalBytes).toBeGreaterThan(0.9 * flushCapacityBytes)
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
      const [memtableMiB, compactionMiB, diskMiBPerStep] = [2.5, 11, 0.145]
      const level0CompactionTrigger = 4

      this.#activeMiB += writtenMiB
      if (this.#activeMiB >= memtableMiB) {
        this.#activeMiB -= memtableMiB
        this.waiting++
      }
      this.maxWaiting = Math.max(this.maxWaiting, this.waiting)

      if (this.#flush.count === 0) this.#flush = { count: this.waiting, leftMiB: memtableMiB * this.waiting }
      if (this.#compaction.count === 0 && this.level0Files >= level0CompactionTrigger)
        this.#compaction = { count: this.level0Files, leftMiB: compactionMiB }
      const jobs = [this.#flush, this.#compaction].filter(({ count }) => count > 0)
      for (const job of jobs) {
        job.leftMiB -= diskMiBPerStep / jobs.length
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
    // Both stores get the same writes, but the policy sees only the leader's backlog.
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

    expect(leader.maxWaiting).toBeLessThan(defaultFlowThresholds.memtablesThreshold)
    expect(follower.maxWaiting).toBeLessThan(slow)
  })
})
