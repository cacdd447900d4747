import { compareBytes } from '@stratakv/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type HeatmapRange, HeatmapRows } from '../src/key-visualizer/heatmap-rows.ts'
import { projectRows } from '../src/key-visualizer/row-projection.ts'
import { decodeRate, encodeRate } from '../src/key-visualizer/traffic.ts'
import { key } from './sample-driver.ts'

const start = key('')
const written = (bytesWritten: number) => ({ bytesWritten, bytesRead: 0, keysWritten: 0, keysRead: 0 })
const range = (startKey: string, endKey: string): HeatmapRange => ({ startKey: key(startKey), endKey: key(endKey) })

function rowsWith(reports: readonly (readonly [start: string, end: string, bytes: number])[], maxRowCount = 100) {
  const rows = new HeatmapRows([start], maxRowCount)
  for (const [from, to, bytes] of reports) rows.record(range(from, to), written(bytes), 1, 0)
  return rows
}

/** The rows with their bytes, as text. */
function format(rows: HeatmapRows): string {
  const keys = rows.startKeys.map((each) => new TextDecoder().decode(each) || '-')
  const [bytes] = rows.closeColumn()
  return keys.map((name, at) => `${name}:${bytes![at]}`).join(' ')
}

describe('heatmap rows', () => {
  it('are the regions that have reported', () => {
    expect(
      format(
        rowsWith([
          ['', 'b', 1],
          ['b', 'c', 2],
          ['c', '', 4],
        ]),
      ),
    ).toBe('-:1 b:2 c:4')
  })

  it('follow a split and a merge without losing traffic', () => {
    expect(
      format(
        rowsWith([
          ['', '', 10],
          ['', 'm', 1],
          ['m', '', 2],
        ]),
      ),
    ).toBe('-:6 m:7')
    // The column in which two regions merge still has both rows.
    const merged = rowsWith([
      ['', 'm', 1],
      ['m', '', 2],
      ['', '', 4],
    ])
    expect([format(merged), format(merged)]).toEqual(['-:3 m:4', '-:0'])
  })

  it('divide traffic among both open columns', () => {
    const rows = new HeatmapRows([start], 10)
    rows.record(range('', ''), written(8), 0.25, 0.75)
    expect(format(rows)).toBe('-:2')
    expect(format(rows)).toBe('-:6')
  })

  it('are assigned to the hottest regions at the row limit', () => {
    const rows = new HeatmapRows([start], 8)
    const names = [...'abcdefghijklmnopqrst']
    for (let column = 0; column < 20; column++) {
      names.forEach((name, at) => {
        rows.record(range(name, names[at + 1] ?? ''), written(name === 'p' ? 1000 : 1), 1, 0)
      })
      rows.closeColumn()
      rows.rebalanceRows()
    }
    const keys = rows.startKeys.map((each) => new TextDecoder().decode(each))
    expect(keys).toContain('p')
    expect(keys).toContain('q')
    expect(keys.length).toBeLessThanOrEqual(8)
  })

  it('keep the sum and their order, whatever regions report', async () => {
    const text = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), maxLength: 3 })
    const report = fc.tuple(text, text, fc.nat(1000))
    await fc.assert(
      fc.property(fc.array(report, { maxLength: 60 }), fc.integer({ min: 1, max: 12 }), (reports, maxRowCount) => {
        const valid = reports.filter(([from, to]) => to === '' || from < to)
        const rows = rowsWith(valid, maxRowCount)
        rows.rebalanceRows()
        const keys = rows.startKeys
        expect(keys.length).toBeLessThanOrEqual(maxRowCount)
        expect(keys[0]).toHaveLength(0)
        for (let at = 1; at < keys.length; at++) expect(compareBytes(keys[at - 1]!, keys[at]!)).toBeLessThan(0)
        const sum = rows.closeColumn()[0]!.reduce((total, each) => total + each, 0)
        expect(sum).toBeCloseTo(valid.reduce((total, [, , bytes]) => total + bytes, 0))
      }),
    )
  })

  it('truncate long keys', () => {
    const long = 'x'.repeat(5000)
    const rows = rowsWith([
      ['', long, 1],
      [long, `${long}y`, 2],
      [`${long}y`, '', 4],
    ])
    expect(rows.startKeys.map(({ length }) => length)).toEqual([0, 126])
    expect(rows.closeColumn()[0]!.reduce((total, each) => total + each, 0)).toBe(7)
  })
})

describe('row projection', () => {
  const keysOf = (text: string) => [start, ...[...text].map(key)]

  it('sums merged rows and divides split rows equally', () => {
    expect([...projectRows(keysOf('bd'), Float64Array.of(1, 2, 4), keysOf('d'))]).toEqual([3, 4])
    expect([...projectRows(keysOf('d'), Float64Array.of(3, 4), keysOf('bcd'))]).toEqual([1, 1, 1, 4])
    expect([...projectRows(keysOf('c'), Float64Array.of(4, 4), keysOf('bd'))]).toEqual([2, 4, 2])
  })

  it('preserves the sum', async () => {
    const boundaries = fc.uniqueArray(fc.constantFrom(...'abcdefghij')).map((list) => keysOf(list.sort().join('')))
    await fc.assert(
      fc.property(
        boundaries,
        boundaries,
        fc.array(fc.nat(100), { minLength: 11, maxLength: 11 }),
        (from, to, values) => {
          const moved = projectRows(from, Float64Array.from(values.slice(0, from.length)), to)
          const sum = values.slice(0, from.length).reduce((total, each) => total + each, 0)
          expect(moved.reduce((total, each) => total + each, 0)).toBeCloseTo(sum)
        },
      ),
    )
  })
})

it('a 16-bit rate has an error below 0.1%', () => {
  for (const rate of [0, 1, 7, 1000, 123_456_789, 2 ** 50]) {
    expect(Math.abs(decodeRate(encodeRate(rate)) - rate)).toBeLessThanOrEqual(rate / 1000)
  }
})
