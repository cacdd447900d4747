import { StaleCommandError, WriteOutcomeUnknownError } from '@stratakv/core'
import { beforeEach, describe, expect, it } from 'vitest'
import { Proposals } from '../src/replica/proposals.ts'

let proposals: Proposals
/** The outcome of each proposal, by the `index@term` of its entry. */
let outcomes: Record<string, string>

beforeEach(() => {
  proposals = new Proposals()
  outcomes = {}
})

function propose(index: number, term: number): void {
  const settle = (error?: Error) => {
    outcomes[`${index}@${term}`] ??= error?.constructor.name ?? 'written'
  }
  proposals.push({ index, term, proposedAt: { at: 0, unixMs: 0 }, command: undefined, onStage: undefined, settle })
}

function apply(index: number, term: number): void {
  proposals.takeApplied({ index, term })?.settle()
}

const lost = StaleCommandError.name
const unknown = WriteOutcomeUnknownError.name

describe('proposals of a leader that was deposed', () => {
  it('are all lost when an entry of a later term is applied at the index of the first', () => {
    for (const index of [7, 8, 9]) propose(index, 5)
    apply(7, 6)
    expect(outcomes).toEqual({ '7@5': lost, '8@5': lost, '9@5': lost })
    expect(proposals.count).toBe(0)
  })

  it('succeed as far as the next leader has them', () => {
    for (const index of [7, 8, 9]) propose(index, 5)
    apply(7, 5)
    apply(8, 6)
    expect(outcomes).toEqual({ '7@5': 'written', '8@5': lost, '9@5': lost })
  })

  it('stay pending when it leads again with a shorter log, because a third peer may still have them and win', () => {
    for (const index of [7, 8]) propose(index, 5)
    propose(7, 7)
    expect(outcomes).toEqual({})
    expect(proposals.count).toBe(3)

    apply(7, 5)
    expect(outcomes).toEqual({ '7@5': 'written', '7@7': lost })
    apply(8, 5)
    expect(outcomes['8@5']).toBe('written')
    expect(proposals.count).toBe(0)
  })

  it('are lost when it leads again and its new entry is applied in their place', () => {
    for (const index of [7, 8]) propose(index, 5)
    propose(7, 7)
    apply(7, 7)
    expect(outcomes).toEqual({ '7@5': lost, '8@5': lost, '7@7': 'written' })
  })
})

it('are unknown if a snapshot covers them, and lost if they cannot follow it', () => {
  for (const index of [7, 8, 9]) propose(index, 5)
  proposals.onSnapshotApplied({ index: 8, term: 6 }, new WriteOutcomeUnknownError(1, 'replica-gone'))
  expect(outcomes).toEqual({ '7@5': unknown, '8@5': lost, '9@5': lost })
})
