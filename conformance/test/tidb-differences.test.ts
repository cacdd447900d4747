import { seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import type { Kind } from '../src/tidb/random-expression.ts'
import { randomQuery } from '../src/tidb/random-query.ts'
import { randomTable } from '../src/tidb/random-table.ts'
import { type CallInRow, equivalentsOf, explainCall, reasons } from '../src/tidb/tikv-differences.ts'

/** A call whose arguments are columns of one kind. */
function call(template: string, kind: Kind, argKind: Kind, ...values: string[]): CallInRow {
  const column = { sql: 'c0', kind: argKind, template: '', args: [] }
  const args = values.map((value) => ({ kind: argKind, isBinary: false, value }))
  return { call: { sql: template, template, kind, args: values.map(() => column) }, kind, args }
}

describe('a known difference from TiDB', () => {
  const long = `1.${'0'.repeat(19)}1`

  it.each([
    [reasons.library, call('LN({real})', 'real', 'real', '3'), '1.0986122886681096', '1.0986122886681098'],
    [reasons.library, call('DEGREES({real})', 'real', 'real', '1e308'), 'error 1690', '0'],
    [reasons.tidbBug, call('{int} * {int}', 'int', 'int', '1', '-2'), 'error 1690', '18446744073709551614'],
    [reasons.invalidText, call('JSON_OBJECT({string}, {any})', 'json', 'string', '0xff', 'a'), 'error 1105', '{}'],
    [
      reasons.longDecimal,
      call('{decimal} * {decimal}', 'decimal', 'decimal', long, long),
      `1.${'0'.repeat(19)}2${'0'.repeat(16)}`,
      `1.${'0'.repeat(19)}2${'0'.repeat(11)}`,
    ],
  ])('covers only the result that it predicts: %s', (reason, row, predicted, theirs) => {
    const explain = (ours: string | null) => explainCall({ ...row, isWrite: false, ours, theirs })
    expect(explain(predicted)).toBe(reason)
    for (const wrong of [null, '-7', '1.09861228866811', 'error 1292']) expect(explain(wrong)).toBeUndefined()
  })

  it.each([
    [call('LN({real})', 'real', 'real', '3'), '1.0986122886681096', '1.0987'],
    [call('DATE({time})', 'time', 'string', '2024/05/06'), null, '2024-05-06'],
    [call('JSON_UNQUOTE({json})', 'string', 'json', '19.99'), '20.0', '19.99'],
    [call('JSON_OBJECT({string}, {any})', 'json', 'string', 'é', 'a'), 'error 1105', '{"é": "a"}'],
    [call('{int} * {int}', 'int', 'int', '1', '-2'), 'error 1690', '-2'],
  ])('does not cover ordinary values (%#)', (row, ours, theirs) => {
    const difference = { ...row, isWrite: false, ours, theirs }
    expect(explainCall(difference)).toBeUndefined()
    expect(
      equivalentsOf(difference).map(({ sql }) => sql),
      'what TiDB evaluates',
    ).toEqual([row.call.sql])
  })

  it('lets TiDB compute a function of a quotient from all of its digits', () => {
    const quotient = { sql: '(c0 / 3)', kind: 'decimal', template: '{int} / {int}', args: [] } as const
    const row = call('SQRT({real})', 'real', 'decimal', '0.333333333')
    const root = { ...row.call, sql: '(SQRT((c0 / 3)))', args: [quotient] }
    const difference = { ...row, call: root, isWrite: false, ours: '-7', theirs: '0.5773' }
    expect(explainCall(difference)).toBeUndefined()
    expect(equivalentsOf(difference)).toContainEqual({ reason: reasons.quotient, sql: '(SQRT((0.333333333)))' })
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
