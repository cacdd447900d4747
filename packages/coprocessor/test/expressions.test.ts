// @module-tag slow

import { Executor, Expr, FieldType, SelectResponse } from '@stratakv/proto/tipb'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { collationOf } from '../src/expression/collation.ts'
import { LikePattern } from '../src/expression/like.ts'
import { endStep } from '../src/step-budget.ts'
import { resultValues } from './support/datums.ts'
import { type Pair, runOnPairs } from './support/recording.ts'
import { aggregate, call, column, hashAgg, int, type Query, row, select, varchar, where } from './support/requests.ts'

const run = async (query: Query, pairs: readonly Pair[]) => resultValues((await runOnPairs(select(query), pairs)).data)
const numbered = (values: readonly (number | bigint | null)[]) => values.map((value, at) => row(100, at, value))
const like = (pattern: string, collation = 46) => new LikePattern(Buffer.from(pattern), 0x5c, collationOf(-collation))
const [equal, or, inList] = [140, 3102, 4001]

describe('LIKE', () => {
  it('matches what the equivalent regular expression matches', async () => {
    const textOf = (...units: string[]) => fc.array(fc.constantFrom(...units), { maxLength: 8 })
    const translate = (unit: string) => ({ '%': '.*', _: '.', '\\%': '%', '\\_': '_' })[unit] ?? unit
    await fc.assert(
      fc.property(
        textOf('a', 'b', 'é', '%', '%', '_', '\\%', '\\_'),
        textOf('a', 'a', 'b', 'é', '😀', '%'),
        (pattern, text) => {
          const expected = new RegExp(`^${pattern.map(translate).join('')}$`, 'u').test(text.join(''))
          expect(like(pattern.join('')).matches(Buffer.from(text.join('')))).toBe(expected)
        },
      ),
      { numRuns: 5000 },
    )
  })

  it('takes linear time for wildcards and a suffix', () => {
    const text = Buffer.alloc(100_000, 'a')
    const pattern = like(`%${'_'.repeat(1000)}%${'a'.repeat(1000)}b`)
    endStep()
    expect(pattern.matches(text)).toBe(false)
    expect(endStep(), 'the work beyond one pass').toBeLessThan(text.length)
  })
})

describe('collations', () => {
  it.each([
    [46, 'a ', 'a', 0],
    [46, 'a\t', 'a', 1],
    [63, 'a ', 'a', 1],
    [45, 'Ä', 'a', 0],
    [45, 'ß', 'ss', -1],
    [224, 'ß', 'SS ', 0],
    [224, '😀', '😁', 0],
    [87, '啊', '一', -1],
    [28, 'a', 'A', 0],
  ])('%d orders %j and %j as %d', (id, left, right, order) => {
    expect(Math.sign(collationOf(-id).compare(Buffer.from(left), Buffer.from(right)))).toBe(order)
  })

  it('are not guessed', () => {
    expect(() => collationOf(-255)).toThrow(/collation with the ID 255/)
  })
})

describe('a filter', () => {
  it('may be a chain of thousands of ORs', async () => {
    let condition = call(equal, [column(0), int(-1)])
    for (let value = 0; value < 3000; value++)
      condition = call(or, [condition, call(equal, [column(0), int(2 * value)])])
    expect(await run({ executors: [where(condition)] }, numbered([1, 2, 5998, 6000]))).toEqual(['2', '5998'])
  })

  it('treats NOT IN with a NULL as unknown', async () => {
    const notIn = (...list: Expr[]) => where(call(3104, [call(inList, [column(0), ...list])]))
    const nullValue = Expr.create({ fieldType: FieldType.create({ tp: 6 }) })
    expect(await run({ executors: [notIn(int(3), int(1))] }, numbered([1, 2, null]))).toEqual(['2'])
    expect(await run({ executors: [notIn(int(1), nullValue)] }, numbered([1, 2, null]))).toEqual([])
  })

  it('reports a string that is not a number as a warning or an error, as the statement asks', async () => {
    const query = { executors: [where(column(1, varchar()))] }
    const pairs = [row(100, 1, 1, '1x'), row(100, 2, 2, '0.0')]
    const { data } = await runOnPairs(select({ ...query, flags: 2 }), pairs)
    expect(resultValues(data)).toEqual(['1'])
    expect(SelectResponse.decode(data).warnings).toEqual([
      { code: 1292, msg: "Truncated incorrect DOUBLE value: '1x'" },
    ])
    await expect(run(query, pairs)).rejects.toThrow(/^1292/)
  })

  it('with an unknown function fails, even on an empty table', async () => {
    await expect(run({ executors: [where(call(213, [int(1), int(1)]))] }, [])).rejects.toThrow(
      /signature 213.*INSERT INTO mysql.expr_pushdown_blacklist/,
    )
  })
})

describe('executors', () => {
  it('sum integers exactly beyond 64 bits', async () => {
    const sum = hashAgg({ aggFunc: [aggregate(3002, column(0), FieldType.create({ tp: 246 }))] })
    const values = [2n ** 63n - 1n, 2 ** 53 - 1, 2n ** 63n - 1n, 2 ** 53 - 1, 3, null]
    expect(await run({ executors: [sum] }, numbered(values))).toEqual([`${2n ** 64n + 2n ** 54n - 1n}e-0`])
  })

  it('count every row once when the groups do not fit in memory', async () => {
    const count = hashAgg({ aggFunc: [aggregate(3001, int(1))], groupBy: [column(0)] })
    const pairs = numbered(Array.from({ length: 30_000 }, (_, at) => at % 10_000))
    const values = await run({ executors: [count], outputOffsets: [0, 1] }, pairs)
    expect(values.length).toBeGreaterThan(20_000)
    const counts = new Array<number>(10_000).fill(0)
    for (let at = 0; at < values.length; at += 2) counts[Number(values[at + 1])]! += Number(values[at])
    expect(new Set(counts)).toEqual(new Set([3]))
  })

  it('return the first rows of an order, with NULL as the smallest value', async () => {
    const values = fc.array(fc.option(fc.integer({ min: -9, max: 9 })), { maxLength: 40, size: 'max' })
    await fc.assert(
      fc.property(values, fc.nat(20), fc.boolean(), async (list, count, desc) => {
        const topN = Executor.create({ tp: 4, topN: { orderBy: [{ expr: column(0), desc }], limit: BigInt(count) } })
        const sorted = list.toSorted((a, b) => (desc ? -1 : 1) * ((a ?? -10) - (b ?? -10))).slice(0, count)
        expect(await run({ executors: [topN] }, numbered(list))).toEqual(sorted.map((value) => String(value ?? 'NULL')))
      }),
    )
  })
})
