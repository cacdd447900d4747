import { type MigrationState, parseMigrationState } from '@stratakv/api-v2'
import { describe, expect, it } from 'vitest'
import { initialMigrationState, type StoreReport } from '../src/migration-records.ts'
import { commitBlockers, enterPhase, type MigrationView, nextState } from '../src/migration-steps.ts'

const idleReport: Omit<StoreReport, 'step' | 'done'> = {
  v1Callers: [],
  watchedSeconds: 60,
  comparedCount: 0,
  copiedCount: 0,
  waitingCount: 0,
  obstacles: [],
}

/** Two stores, each with half of the keys, that have applied `state` and completed its work. */
function viewOf(state: MigrationState, changes: Partial<Record<1 | 2, Partial<StoreReport>>> = {}): MigrationView {
  const report = (id: 1 | 2, done: StoreReport['done']): [number, StoreReport] => [
    id,
    { ...idleReport, step: state.step, done, ...changes[id] },
  ]
  return { state, storeIds: [1, 2], reports: new Map([report(1, [['', '6D']]), report(2, [['6D', '']])]) }
}

describe('migration steps', () => {
  it('advance automatically from preparing to copying, and from stopping to the end', () => {
    const preparing = enterPhase(initialMigrationState, 'preparing')
    const copying = nextState(viewOf(preparing))!
    expect(copying).toEqual({ phase: 'copying', step: 2, move: 1 })
    expect(nextState(viewOf(copying))).toBeUndefined()
    const committed = nextState(viewOf(enterPhase(copying, 'stopping')))!
    expect(committed).toEqual({ phase: 'committed', step: 4, move: 1 })
    expect(nextState(viewOf(committed))!.phase).toBe('finished')
    const none = nextState(viewOf(enterPhase(copying, 'returning')))!
    expect(none).toEqual({ phase: 'none', step: 4, move: 1 })
    expect(enterPhase(none, 'preparing').move).toBe(2)
  })

  it('wait for every store, and for all keys', () => {
    const stopping = enterPhase({ phase: 'copying', step: 2, move: 1 }, 'stopping')
    expect(nextState(viewOf(stopping, { 2: { step: 2 } }))).toBeUndefined()
    expect(nextState(viewOf(stopping, { 2: { done: [['6D', 'FF']] } }))).toBeUndefined()
    expect(nextState(viewOf(stopping, { 1: { done: [['', '6C']] } }))).toBeUndefined()
    const joined = { ...viewOf(stopping), storeIds: [1, 2, 3] }
    expect(nextState(joined)).toBeUndefined()
  })

  it('are parsed from the record, and a corrupt record is rejected', () => {
    const state = enterPhase(initialMigrationState, 'preparing')
    expect(parseMigrationState(JSON.stringify(state))).toEqual(state)
    for (const text of ['', 'null', '{"phase":"gone","step":1,"move":1}', '{"phase":"none"}']) {
      expect(() => parseMigrationState(text)).toThrow('cannot parse the migration record')
    }
  })
})

describe('a commit', () => {
  const copying: MigrationState = { phase: 'copying', step: 2, move: 1 }

  it('is possible when all keys are copied and no V1 client has called lately', () => {
    const idleCaller = { v1Callers: [{ address: '10.0.0.7:5511', silentSeconds: 10 }] }
    expect(commitBlockers(viewOf(copying, { 1: idleCaller }))).toEqual([])
  })

  it('reports the addresses of V1 clients and all other blockers', () => {
    const blockers = commitBlockers(
      viewOf(copying, {
        1: { v1Callers: [{ address: '10.0.0.7:5511', silentSeconds: 3 }], watchedSeconds: 4 },
        2: { done: [], obstacles: ['7200'] },
      }),
    )
    expect(blockers).toEqual([
      '10.0.0.7:5511 sent an API V1 request to store 1, 3 s ago',
      'key 7200 cannot be migrated',
      'store 1 has monitored API V1 requests for only 4 s',
      'not all keys are copied',
    ])
    expect(commitBlockers(viewOf(copying, { 2: { step: 1 } }))).toEqual(['store 2 has not reported yet'])
    expect(commitBlockers(viewOf(initialMigrationState))).toEqual([
      'the migration is in phase none, but a commit requires phase copying',
    ])
  })
})
