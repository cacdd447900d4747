import { rangeDeletionRecords } from '@stratakv/cluster-records'
import {
  compareBytes,
  composeTimestamp,
  maxTimestamp,
  NotLeaderError,
  ReadIndexNotReadyError,
  type StoreMeta,
  WriteOutcomeUnknownError,
} from '@stratakv/core'
import { createMemoryClusterRecords } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { RangeDeletionLog } from '../src/index.ts'

const range = { start: Uint8Array.of(1), end: Uint8Array.of(2) }

function createPd() {
  const clock = simulatedClock()
  const stored = createMemoryClusterRecords()
  const records = {
    read: (prefix: string) => (pd.isDown ? Promise.reject(new Error('down')) : stored.read(prefix)),
    replace: stored.replace.bind(stored),
  }
  const pd = { ts: composeTimestamp(1000, 0), isDown: false, meta: undefined as StoreMeta | undefined }
  const placementDriver = {
    timestamps: async () => (pd.isDown ? Promise.reject(new Error('down')) : ++pd.ts),
    gcSafePoint: async () => 0n,
    isBootstrapped: async () => true,
    store: async () => pd.meta,
    regionByKey: () => undefined,
  }
  const register = (startTimestamp: number) => {
    pd.meta = { startTimestamp } as StoreMeta
  }
  return Object.assign(pd, {
    clock,
    register,
    async start(startTimestamp: number, isEmpty = false) {
      const log = await RangeDeletionLog.open(
        { clock, records, placementDriver },
        { storeId: 7, startTimestamp, isEmpty },
      )
      register(startTimestamp)
      return log
    },
    read: async () => (await rangeDeletionRecords.readAll(stored)).get(7)!,
  })
}

describe('the range deletion log', () => {
  it('records a deletion before it runs, and keeps it open until a store that crashed meanwhile has restarted', async () => {
    const pd = createPd()
    const log = await pd.start(1, true)
    await new Promise<void>((onRunning) => void log.record(range, () => new Promise(() => onRunning())))
    expect((await pd.read()).deletions).toEqual([{ ...range, beforeTs: maxTimestamp }])
    pd.ts += composeTimestamp(3_600_000, 0)
    await pd.start(2)
    expect(await pd.read()).toMatchObject({ deletions: [{ ...range, beforeTs: pd.ts }], sinceTs: 0n })
  })

  it.each([
    ['commits', undefined, 'ended'],
    ['is decided by other replicas', new WriteOutcomeUnknownError(1, 'replica-gone'), 'ended'],
    ['is cut off by a failure of the store', new WriteOutcomeUnknownError(1, 'failure'), 'open'],
  ])('keeps a deletion open after its deadline, until it %s', async (_, outcome, state) => {
    const pd = createPd()
    const log = await pd.start(1, true)
    let settle = (_?: unknown) => {}
    const late = log.record(range, (onLateOutcome) => {
      settle = onLateOutcome
      return Promise.reject(new WriteOutcomeUnknownError(1, 'deadline'))
    })
    await expect(late).rejects.toThrow(WriteOutcomeUnknownError)
    expect((await pd.read()).deletions).toEqual([{ ...range, beforeTs: maxTimestamp }])
    settle(outcome)
    await pd.clock.advance(1)
    expect((await pd.read()).deletions).toEqual([{ ...range, beforeTs: state === 'open' ? maxTimestamp : pd.ts }])
  })

  it('ends a deletion when PD is available again', async () => {
    const pd = createPd()
    const log = await pd.start(1, true)
    await log.record(range, async () => {
      pd.isDown = true
    })
    await pd.clock.advance(5000)
    expect((await pd.read()).deletions).toEqual([{ ...range, beforeTs: maxTimestamp }])
    pd.isDown = false
    await pd.clock.advance(1000)
    expect((await pd.read()).deletions).toEqual([{ ...range, beforeTs: pd.ts }])
  })

  it('records when a deletion has ended, and forgets one that was rejected', async () => {
    const pd = createPd()
    const log = await pd.start(1, true)
    await expect(log.record(range, () => Promise.reject(new NotLeaderError(1, undefined)))).rejects.toThrow(
      NotLeaderError,
    )
    expect((await pd.read()).deletions).toEqual([])
    await log.record(range, async () => {})
    expect((await pd.read()).deletions).toEqual([{ ...range, beforeTs: pd.ts }])
  })

  it('deletes nothing while PD is unavailable', async () => {
    const pd = createPd()
    const log = await pd.start(1, true)
    pd.isDown = true
    await expect(log.record(range, () => expect.unreachable())).rejects.toThrow(ReadIndexNotReadyError)
  })

  it('is incomplete before an upgrade, and before the end of a downgrade', async () => {
    const pd = createPd()
    pd.register(1)
    await pd.start(2)
    const upgradedAt = pd.ts
    await pd.start(3)
    expect((await pd.read()).sinceTs).toBe(upgradedAt)
    pd.register(4)
    await pd.start(5)
    expect((await pd.read()).sinceTs).toBeGreaterThan(upgradedAt)
  })

  it('is incomplete for a store with data that PD does not know', async () => {
    const pd = createPd()
    await pd.start(1, false)
    expect((await pd.read()).sinceTs).toBe(pd.ts)
  })

  it('stays small, covers every deletion, and keeps keyspaces apart', async () => {
    const pd = createPd()
    const log = await pd.start(1, true)
    const key = (keyspace: number, index: number, fill: number) =>
      Uint8Array.of(0x72, 0, 0, keyspace, index, ...new Array(200).fill(fill))
    const ranges = Array.from({ length: 200 }, (_, index) => {
      const keyspace = index % 2 === 0 ? 1 : 3
      return { start: key(keyspace, index, 1), end: key(keyspace, index, 0xff) }
    })
    await Promise.all(ranges.map((each) => log.record(each, async () => {})))
    const { deletions } = await pd.read()
    expect(deletions.length).toBe(64)
    for (const { start, end } of ranges)
      expect(deletions.some((each) => compareBytes(each.start, start) <= 0 && compareBytes(each.end, end) >= 0)).toBe(
        true,
      )
    for (const { start, end } of deletions) expect(end[3]).toBe(start[3])
  })
})
