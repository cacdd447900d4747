import { seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import type { Kind } from '../src/tidb/random-expression.ts'
import { randomQuery } from '../src/tidb/random-query.ts'
import { randomTable } from '../src/tidb/random-table.ts'
import { type CallInRow, explainCall, explainHiddenDifference, reasons } from '../src/tidb/tikv-differences.ts'

/** A call whose arguments are columns of one kind. */
function call(template: string, kind: Kind, argKind: Kind, ...values: string[]): CallInRow {
  const column = { sql: 'c0', kind: argKind, template: '', args: [] }
  const args = values.map((value) => ({ kind: argKind, isBinary: false, value }))
  return { call: { sql: template, template, kind, args: values.map(() => column) }, kind, args }
}

describe('a known difference from TiDB', () => {
  const asTime = (text: string) => call('CAST({any} AS TIME({precision}))', 'duration', 'string', text)

  it.each([
    [call('LN({real})', 'real', 'real', '3'), '1.0986122886681096', '1.0986122886681098', reasons.library],
    [call('LN({real})', 'real', 'real', '3'), '1.0986', '1.0986122886681098', undefined],
    [asTime('1x'), null, '00:00:01', reasons.unusualTime],
    [asTime('1x'), '00:00:02', '00:00:01', undefined],
    [asTime('12:30:00'), null, '12:30:00', undefined],
    [call('LENGTH({any})', 'int', 'json', '2'), '3', '1', reasons.jsonText],
    [call('{same} < {same}', 'int', 'json', '1', '2'), '0', '1', undefined],
    [call('CAST({any} AS SIGNED)', 'int', 'json', '2'), '0', '2', undefined],
  ])('does not cover a wrong result nearby (%#)', (row, ours, theirs, reason) => {
    expect(explainCall({ ...row, isWrite: false, ours, theirs })).toBe(reason)
  })

  it.each([
    [reasons.emptyCondition, (value: string) => call('{any} IS TRUE', 'int', 'string', value), '', '1'],
    [reasons.unsignedBits, (value: string) => call('{int} | 0', 'int', 'decimal', value), '9'.repeat(20), '9'],
    [
      reasons.longDecimal,
      (value: string) => call('{decimal} * {decimal}', 'decimal', 'decimal', value, value),
      '9'.repeat(40),
      '9.5',
    ],
  ])('covers only the affected rows: %s', (reason, rowWith, affected, other) => {
    expect(explainHiddenDifference(rowWith(affected), true)).toBe(reason)
    expect(explainHiddenDifference(rowWith(other), true)).toBeUndefined()
  })
})

it('a random statement can be restricted to some rows, and is otherwise the same', () => {
  const random = seededRandom(1)
  const tables = ['t0', 't1', 't2'].map((name) => randomTable(random, name))
  for (let count = 0; count < 500; count++) {
    const query = randomQuery(random, tables)
    const { sql } = query.restrictTo('wanted')
    expect(sql).toContain('WHERE wanted')
    expect(sql.replaceAll('wanted AND ', '').replaceAll(' WHERE wanted', '')).toBe(query.sql)
  }
})
