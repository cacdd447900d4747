import { describe, expect, it } from 'vitest'
import { reportComparison } from '../src/raft-engine/comparison.ts'
import type { Measurement, Ratio, Report } from '../src/report.ts'

function recorded(): { report: Report; measured: Measurement[]; ratios: Ratio[] } {
  const measured: Measurement[] = []
  const ratios: Ratio[] = []
  const report: Report = {
    begin() {},
    measure: (measurement) => measured.push(measurement),
    ratio: (ratio) => ratios.push(ratio),
    note() {},
    fail() {},
    hasFailed: false,
    end() {},
  }
  return { report, measured, ratios }
}

const resultsOf = (ours: number, leveldb: number, rocksdb: number, crate: number) =>
  new Map([
    ['raft-engine', ours],
    ['leveldb', leveldb],
    ['rocksdb', rocksdb],
    ['raft-engine-rs', crate],
  ])

describe('a Raft log comparison', () => {
  it('uses the better KV engine and the crate as baselines', () => {
    const { report, ratios } = recorded()
    const goals = { kvEngine: 2, crate: 0.7 }
    const missed = reportComparison(report, {
      case: 'c',
      unit: 'ops/s',
      better: 'higher',
      goals,
      values: resultsOf(90, 20, 30, 100),
    })
    expect(ratios.map(({ against, ratio }) => [against, ratio])).toEqual([
      ['rocksdb', 3],
      ['raft-engine-rs', 0.9],
    ])
    expect(missed).toEqual([])
  })

  it('respects whether higher or lower is better', () => {
    const { report, ratios } = recorded()
    const goals = { kvEngine: 0.5 }
    const missed = reportComparison(report, {
      case: 'c',
      unit: 'ms',
      better: 'lower',
      goals,
      values: resultsOf(12, 20, 30, 4),
    })
    expect(ratios.map(({ against, ratio }) => [against, ratio])).toEqual([
      ['leveldb', 0.6],
      ['raft-engine-rs', 3],
    ])
    expect(missed).toEqual(['c: 0.60 against leveldb, at most 0.5 is the goal'])
  })

  it('reports a missed goal against the crate', () => {
    const goals = { crate: 0.7 }
    const values = resultsOf(60, 1, 1, 100)
    const missed = reportComparison(recorded().report, { case: 'c', unit: 'ops/s', better: 'higher', goals, values })
    expect(missed).toEqual(['c: 0.60 against raft-engine-rs, at least 0.7 is the goal'])
  })
})
