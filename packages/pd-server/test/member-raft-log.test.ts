import type { RaftLogEngine } from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import type { Entry, NumberedReady, Snapshot } from '@stratakv/raft'
import { openRaftEngine } from '@stratakv/raft-engine'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it, vi } from 'vitest'
import { bootstrapApplyState, emptyApplyState, type MemberApplyState } from '../src/member/group-records.ts'
import { MemberRaftLog } from '../src/member/member-raft-log.ts'

const noBytes = new Uint8Array(0)
const clock = simulatedClock()

async function openEngine(disk: MemoryDisk): Promise<RaftLogEngine> {
  return openRaftEngine({ fileSystem: disk, clock }, { directory: 'raft' })
}

const unexpectedSnapshot = (): Snapshot => {
  throw new Error('unexpected snapshot request')
}

/** A Ready with the entries `first` to `last` of a term. */
function written(term: number, first: number, last: number): NumberedReady {
  const entries = Array.from(
    { length: last - first + 1 },
    (_, at): Entry => ({ type: 'normal', term, index: first + at, data: Uint8Array.of(first + at), context: noBytes }),
  )
  const hardState = { term, vote: 7, commit: last }
  return {
    softState: undefined,
    hardState,
    readStates: [],
    entries,
    snapshot: undefined,
    committedEntries: [],
    mustSync: true,
    messages: [],
    number: 1,
    persistedMessages: [],
  }
}

const progressAt = (index: number, term: number): MemberApplyState => ({ ...bootstrapApplyState([7]), index, term })

describe('member Raft log', () => {
  it('writes no later entries after a write has failed', async () => {
    const engine = await openEngine(createMemoryDisk({ random: seededRandom(1) }))
    await MemberRaftLog.create(engine, bootstrapApplyState([7]))
    const log = await MemberRaftLog.open(engine, progressAt(1, 1), unexpectedSnapshot)
    vi.spyOn(engine, 'write').mockRejectedValueOnce(new Error('disk full'))
    await Promise.allSettled([log.write(written(2, 2, 3)), log.write(written(2, 4, 5))])
    await expect(log.write(written(2, 6, 6))).rejects.toThrow('disk full')
    expect((await MemberRaftLog.open(engine, progressAt(1, 1), unexpectedSnapshot)).storage.lastIndex()).toBe(1)
  })

  it.each(['before', 'after'])(
    'makes entries and a vote durable if a compaction is queued just %s them',
    async (order) => {
      const disk = createMemoryDisk({ random: seededRandom(1) })
      const engine = await openEngine(disk)
      await MemberRaftLog.create(engine, bootstrapApplyState([7]))
      const log = await MemberRaftLog.open(engine, progressAt(1, 1), unexpectedSnapshot)
      await log.write(written(2, 2, 5))
      const write = () => log.write(written(3, 6, 7))
      await Promise.all(order === 'before' ? [log.compact(3), write()] : [write(), log.compact(3)])
      // Unsynced bytes may survive a power failure by chance.
      for (let seed = 1; seed <= 5; seed++) {
        const reopened = await openEngine(disk.cloneAfterPowerFailure(seededRandom(seed)))
        const { storage } = await MemberRaftLog.open(reopened, progressAt(3, 2), unexpectedSnapshot)
        expect(storage.lastIndex()).toBe(7)
        expect(storage.initialState().hardState).toMatchObject({ term: 3, vote: 7 })
        await reopened.close()
      }
      await engine.close()
    },
  )

  it('recovers to the old log or the snapshot after a crash during a snapshot restore', async () => {
    const faultRandom = seededRandom(1)
    const disk = createMemoryDisk({ random: seededRandom(2) })
    const engine = await openEngine(disk)
    await MemberRaftLog.create(engine, bootstrapApplyState([7]))
    const log = await MemberRaftLog.open(engine, progressAt(1, 1), unexpectedSnapshot)
    await log.write(written(2, 2, 9))
    const cuts: { readonly disk: MemoryDisk; readonly progress: MemberApplyState }[] = []
    let progress = progressAt(4, 2)
    const stop = disk.onSync(() => cuts.push({ disk: disk.cloneAfterPowerFailure(faultRandom), progress }))
    const snapshot: Snapshot = { ...progressAt(6, 3), data: noBytes }
    await log.restore(snapshot, { term: 3, vote: 0, commit: 6 }, async () => {
      progress = progressAt(6, 3)
    })
    await log.write(written(3, 7, 8))
    stop()
    await engine.close()
    expect(cuts.length).toBeGreaterThan(4)
    const ends = new Set<number>()
    for (const cut of cuts) {
      const reopened = await openEngine(cut.disk)
      const { storage } = await MemberRaftLog.open(reopened, cut.progress, unexpectedSnapshot)
      // Either the old log, or a state that is consistent with the snapshot.
      if (cut.progress.index === 4) expect([storage.lastIndex(), storage.term(9)]).toEqual([9, 2])
      else expect(storage.term(6)).toBe(3)
      expect(storage.initialState().hardState.term).toBeGreaterThanOrEqual(cut.progress.term)
      ends.add(storage.lastIndex())
      await reopened.close()
    }
    expect([...ends].sort()).toEqual([6, 8, 9])
  })

  it('fails to open if applied entries are missing, or the metadata is older than the log', async () => {
    const disk = createMemoryDisk({ random: seededRandom(3) })
    const engine = await openEngine(disk)
    await expect(MemberRaftLog.open(engine, progressAt(5, 2), unexpectedSnapshot)).rejects.toHaveProperty(
      'code',
      'PD_MEMBER_LOG',
    )
    await MemberRaftLog.create(engine, bootstrapApplyState([7]))
    const log = await MemberRaftLog.open(engine, progressAt(1, 1), unexpectedSnapshot)
    await log.write(written(2, 2, 9))
    await log.compact(5)
    await expect(MemberRaftLog.open(engine, progressAt(10, 2), unexpectedSnapshot)).rejects.toThrow(
      /entries 6 to 9.*applied index of the metadata is 10/,
    )
    await expect(MemberRaftLog.open(engine, progressAt(3, 2), unexpectedSnapshot)).rejects.toThrow(
      /applied index of the metadata is 3/,
    )
    await expect(MemberRaftLog.open(engine, progressAt(7, 1), unexpectedSnapshot)).rejects.toThrow(/entry 7 has term 2/)
    expect((await MemberRaftLog.open(engine, progressAt(7, 2), unexpectedSnapshot)).storage.firstIndex()).toBe(6)
    await engine.close()
  })

  it('is discarded if group creation was interrupted', async () => {
    const engine = await openEngine(createMemoryDisk({ random: seededRandom(4) }))
    await MemberRaftLog.create(engine, bootstrapApplyState([7]))
    const log = await MemberRaftLog.open(engine, emptyApplyState, unexpectedSnapshot)
    expect(log.storage.lastIndex()).toBe(0)
    await engine.close()
  })
})
