import { describe, expect, it } from 'vitest'
import { type BacklogEvent, backlogEvents } from '../../src/tikv/backlog-events.ts'
import { treeBacklog } from '../support/observed-engine.ts'

const seen = (backlogs: Parameters<typeof treeBacklog>[0], { isDeletingRange = false } = {}) => ({
  backlogs: [treeBacklog(backlogs)],
  isDeletingRange,
})
const types = (events: readonly BacklogEvent[]) => events.map(({ type }) => type)

describe('events from two observations', () => {
  const before = seen({ immutableMemtables: 2, level0Files: 4, pendingCompactionBytes: 100 })

  it.each([
    ['nothing', {}, []],
    ['a full memtable', { immutableMemtables: 3 }, []],
    ['a flush: more files at level 0', { level0Files: 6 }, ['flush']],
    ['a flush whose file is compacted already: fewer memtables', { immutableMemtables: 1 }, ['flush']],
    ['a compaction of level 0', { level0Files: 0 }, ['level0-compaction']],
    ['a compaction elsewhere', { pendingCompactionBytes: 99 }, ['compaction']],
    [
      'all of them',
      { immutableMemtables: 0, level0Files: 1, pendingCompactionBytes: 101 },
      ['flush', 'level0-compaction', 'compaction'],
    ],
  ])('%s', (_, change, expected) => {
    expect(types(backlogEvents(before, seen({ ...before.backlogs[0], ...change })))).toEqual(expected)
  })

  it('has none for a tree that was not there before', () => {
    expect(backlogEvents(undefined, before)).toEqual([])
    expect(backlogEvents({ backlogs: [], isDeletingRange: false }, before)).toEqual([])
  })

  it('has the tree as it is now', () => {
    const trees = (level0Files: number) => ({
      backlogs: [treeBacklog({}, 'lock'), treeBacklog({ level0Files }, 'write', 'default')],
      isDeletingRange: false,
    })
    expect(backlogEvents(trees(1), trees(2))).toEqual([{ type: 'flush', tree: trees(2).backlogs[1] }])
  })

  it('puts the compactions of a range deletion between its begin and its end', () => {
    const [calm, deleting] = [seen({}), seen({ pendingCompactionBytes: 9 }, { isDeletingRange: true })]
    expect(types(backlogEvents(calm, deleting))).toEqual(['range-deletion-begins', 'compaction'])
    expect(backlogEvents(deleting, deleting)).toEqual([])
    expect(types(backlogEvents(deleting, calm))).toEqual(['compaction', 'range-deletion-ends'])
    expect(types(backlogEvents(undefined, deleting))).toEqual(['range-deletion-begins'])
  })
})
