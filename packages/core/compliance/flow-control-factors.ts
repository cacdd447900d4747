import { columnFamilies } from '../src/column-family.ts'
import type { CompactionBacklog, FlowControlFactors, WriteStallThreshold } from '../src/flow-control-factors.ts'
import type { TestApi } from './test-api.ts'

/** Builds up a compaction backlog in an engine, and lets it drain. */
export interface EngineLoad {
  /** Writes about one memtable of new data. Called until the engine has a backlog, at most 1,000 times. */
  write(): void | Promise<void>
  /** Leaves the engine idle for a short time. Called until the backlog has drained, at most 10,000 times. */
  idle(): void | Promise<void>
}

/**
 * The {@link FlowControlFactors} under test and the engine that they describe. The engine starts with no compaction backlog.
 */
export interface FlowControlFactorsFixture {
  readonly signals: FlowControlFactors
  /** Calls `deleteRange` of the engine. */
  deleteRange(): Promise<void>
  /**
   * Calls the engine's `deleteRange` and injects a failure after the deletion has started. The engine may be unusable
   * afterwards. Omit if the fixture cannot inject such a failure.
   */
  deleteRangeWithFault?(): Promise<void>
  /** Omit if the fixture cannot build up a backlog. */
  readonly load?: EngineLoad
  close(): void | Promise<void>
  /** Closes the engine if it is still open, and removes its data. */
  dispose?(): Promise<void>
}

/** Tells `flowControlFactorsCompliance` how to create the implementation under test. */
export interface FlowControlFactorsComplianceOptions {
  /** Called once for each test. */
  create(): FlowControlFactorsFixture | Promise<FlowControlFactorsFixture>
}

/** Compliance suite for {@link FlowControlFactors}. */
export function flowControlFactorsCompliance(t: TestApi, options: FlowControlFactorsComplianceOptions): void {
  const { describe, it, expect } = t

  const test = (name: string, body: (fixture: FlowControlFactorsFixture) => Promise<void>): void =>
    it(name, async () => {
      const fixture = await options.create()
      try {
        await body(fixture)
      } finally {
        await fixture.dispose?.()
      }
    })

  /**
   * Reads the backlogs and checks their invariants. If `baseline` (the result of an earlier call) is given, also checks
   * that the LSM trees are listed in the same order as in `baseline`.
   */
  const readBacklogs = (
    signals: FlowControlFactors,
    baseline?: readonly CompactionBacklog[],
  ): readonly CompactionBacklog[] => {
    const backlogs = signals.backlogs()
    const trees = backlogs.map((backlog) => backlog.columnFamilies)
    expect([...trees.flat()].sort()).toEqual([...columnFamilies].sort())
    if (baseline !== undefined) expect(trees).toEqual(baseline.map((backlog) => backlog.columnFamilies))
    for (const { immutableMemtables, level0Files, pendingCompactionBytes } of backlogs) {
      expect([immutableMemtables, level0Files].map(isCount)).toEqual([true, true])
      expect(Number.isFinite(pendingCompactionBytes) && pendingCompactionBytes >= 0).toBe(true)
    }
    return backlogs
  }

  describe('flow control factors compliance', () => {
    test('list each column family in exactly one tree, and the trees in a stable order', async ({
      signals,
      deleteRange,
    }) => {
      const baseline = readBacklogs(signals)
      readBacklogs(signals, baseline)
      await deleteRange()
      readBacklogs(signals, baseline)
    })

    test('have slowdown thresholds no higher than the stop thresholds', async ({ signals }) => {
      const { immutableMemtables, level0Files, pendingCompactionBytes } = signals.stallThresholds
      for (const threshold of [immutableMemtables, level0Files, pendingCompactionBytes]) {
        if (threshold !== undefined) expect(isValidThreshold(threshold)).toBe(true)
      }
    })

    test('report a backlog that grows under load and drains afterwards', async ({ signals, load }) => {
      if (load === undefined) return
      const baseline = readBacklogs(signals)
      expect(pendingBytesOf(baseline)).toBe(0)
      let peakBytes = 0
      for (let writes = 0; writes < 1_000 && peakBytes === 0; writes++) {
        await load.write()
        peakBytes = pendingBytesOf(readBacklogs(signals, baseline))
      }
      expect(peakBytes).toBeGreaterThan(0)
      const hasCaughtUp = () => {
        const backlogs = readBacklogs(signals, baseline)
        // The last flush can add to the backlog after the writes have stopped.
        peakBytes = Math.max(peakBytes, pendingBytesOf(backlogs))
        const slowdownThreshold = signals.stallThresholds.level0Files?.slow ?? Number.POSITIVE_INFINITY
        return (
          pendingBytesOf(backlogs) <= peakBytes / 100 &&
          backlogs.every((backlog) => backlog.immutableMemtables === 0 && backlog.level0Files < slowdownThreshold)
        )
      }
      let caughtUp = hasCaughtUp()
      for (let idleRounds = 0; idleRounds < 10_000 && !caughtUp; idleRounds++) {
        await load.idle()
        caughtUp = hasCaughtUp()
      }
      expect(caughtUp).toBe(true)
    })

    test('count in-flight deleteRange calls', async ({ signals, deleteRange }) => {
      expect(signals.rangeDeletionCount).toBe(0)
      const deletion = deleteRange()
      expect(signals.rangeDeletionCount).toBe(1)
      await deletion
      expect(signals.rangeDeletionCount).toBe(0)
      const deletions = [deleteRange(), deleteRange()]
      expect(signals.rangeDeletionCount).toBe(2)
      await Promise.all(deletions)
      expect(signals.rangeDeletionCount).toBe(0)
    })

    test('do not count a deleteRange that has failed', async ({ signals, deleteRangeWithFault }) => {
      if (deleteRangeWithFault === undefined) return
      const outcome = await deleteRangeWithFault().then(
        () => 'succeeded',
        () => 'failed',
      )
      expect(outcome).toBe('failed')
      expect(signals.rangeDeletionCount).toBe(0)
    })

    test('are empty when the engine is closed', async ({ signals, deleteRange, close }) => {
      readBacklogs(signals)
      const deletion = deleteRange().catch(() => {})
      await close()
      await deletion
      expect(signals.backlogs()).toEqual([])
      await deleteRange().catch(() => {})
      expect(signals.rangeDeletionCount).toBe(0)
      expect(signals.backlogs()).toEqual([])
    })
  })
}

const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0

const isValidThreshold = ({ slow, stop }: WriteStallThreshold): boolean => slow > 0 && slow <= stop

const pendingBytesOf = (backlogs: readonly CompactionBacklog[]): number =>
  backlogs.reduce((sum, backlog) => sum + backlog.pendingCompactionBytes, 0)
