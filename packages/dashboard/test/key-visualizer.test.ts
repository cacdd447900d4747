import { describe, expect, it } from 'vitest'
import { describeHeatmap, formatKeyRange, formatRate } from '../pages/key-visualizer/heatmap-format.ts'
import { colorIndex, colorize, levelOf, paletteColors, pixelLevels } from '../pages/key-visualizer/heatmap-image.ts'
import { bucketAt, type HeatmapResponse, hottestRanges, toHeatmapModel } from '../pages/key-visualizer/heatmap-model.ts'
import { cellAt, moveCursor, rangeOf, rectOf, selectionAround } from '../pages/key-visualizer/heatmap-selection.ts'
import { keyTicks, timeTicks } from '../pages/key-visualizer/heatmap-ticks.ts'
import { heatmapPath, parseHeatmapView } from '../pages/key-visualizer/heatmap-view.ts'
import { decodeRegionKey, formatBoundary, keyGroups } from '../pages/key-visualizer/region-key.ts'

const hex = (text: string) => Buffer.from(text, 'latin1').toString('hex')

/** Two rows, and three columns of one, one and two minutes; the second one has no data. */
const response: HeatmapResponse = {
  timeAxis: [0, 60, 120, 240],
  keyAxis: [{ key: '' }, { key: hex('m') }, { key: '' }],
  data: {
    written_bytes: [
      [10, 0],
      [0, 0],
      [1, 20],
    ],
  },
  gaps: [1],
}
const model = toHeatmapModel(response)

describe('a region boundary key', () => {
  it('is shown as the user wrote it', () => {
    expect(decodeRegionKey(hex('users/17'))).toEqual({ keyspace: undefined, mode: undefined, text: 'users/17' })
    expect(decodeRegionKey(hex('users/17\xff')).text).toBe('users/17')
    expect(decodeRegionKey(hex('abc\0\0\0\0\0\xfa')).text).toBe('abc')
    expect(decodeRegionKey('00ff').text).toBe('0x00ff')
    expect(decodeRegionKey(hex('zwölf')).text).toBe('0x7a77f66c66')
  })

  it('has its keyspace in clusters with API V2', () => {
    expect(decodeRegionKey(hex('x\0\0\x07abcd\xff\0\0\0\0\0\0\0\0\xf7'))).toEqual({
      keyspace: 7,
      mode: 'txn',
      text: 'abcd',
    })
    expect(formatBoundary(hex('r\0\x01\0\0\0\0\0\xfb'))).toBe('keyspace 256: its first key')
    expect(decodeRegionKey(hex('row1\0\0\0\0\xfb'))).toMatchObject({ keyspace: undefined, text: 'row1' })
  })

  it('shows a keyspace ID above 65,535', () => {
    expect(formatBoundary(hex('x\x01\0\x02a\0\0\0\xfc'))).toBe('keyspace 65538: a')
    expect(decodeRegionKey(hex('row\0abc\0\xfe')).keyspace, 'a key of API V1').toBeUndefined()
  })

  it('has a label for the unbounded start and end', () => {
    expect([formatBoundary(''), formatBoundary('', true)]).toEqual(['the first key', 'the last key'])
  })
})

it('rows are grouped by key segments', () => {
  const names = (texts: string[]) =>
    keyGroups(texts, '/').map(({ label, startRow, endRow }) => [label, startRow, endRow])
  expect(names(['', 'a/1', 'a/2', 'b/1'])).toEqual([
    ['', 0, 1],
    ['a', 1, 3],
    ['b', 3, 4],
  ])
  expect(names(['', 'app/a/1', 'app/b/1', 'app/b/2'])).toEqual([
    ['', 0, 1],
    ['app/a', 1, 2],
    ['app/b', 2, 4],
  ])
  expect(names(['a', 'b'])).toHaveLength(2)
})

describe('the heatmap model', () => {
  it('sums rows over time and columns per minute', () => {
    expect([...model.rowSums]).toEqual([12, 40])
    expect([...model.columnSums]).toEqual([10, 0, 21])
    expect(model).toMatchObject({ maxRate: 20, columns: [[10, 0], undefined, [1, 20]] })
  })

  it('lists the hottest ranges', () => {
    expect(hottestRanges(model, 20)).toEqual([
      { row: 1, sum: 40, share: 40 / 52, peakColumn: 2 },
      { row: 0, sum: 12, share: 12 / 52, peakColumn: 0 },
    ])
    expect(hottestRanges(model, 1)).toHaveLength(1)
    expect(describeHeatmap(model, 'written_bytes')).toContain(
      'The hottest range is m … the last key with 77% of all traffic.',
    )
  })

  it('locates times and keys, clamping out-of-range values', () => {
    expect([-5, 0, 60_000, 200_000, 1e9].map((ms) => bucketAt(model.times, ms))).toEqual([0, 0, 1, 2, 2])
    expect(['', hex('a'), hex('m'), hex('z')].map((key) => bucketAt(model.keys, key))).toEqual([0, 0, 1, 1])
  })
})

describe('the heatmap image', () => {
  const draw = (width: number, height: number, brightness = 0) =>
    colorize(pixelLevels(model, { width, height }), { palette: 'fire', brightness })
  const table = paletteColors('fire')

  it('has a linear time axis and rows of equal height', () => {
    const [dark, light, low] = [table[1]!, table[255]!, table[colorIndex(levelOf(1, 20), 0)]!]
    const middle = table[colorIndex(levelOf(10, 20), 0)]!
    expect([...draw(4, 2)]).toEqual([middle, 0, low, low, dark, 0, light, light])
  })

  it('keeps the hottest cell when several share a pixel', () => {
    expect([...draw(1, 1)]).toEqual([table[255]])
  })

  it('responds to the brightness setting', () => {
    expect(draw(4, 2, 1)[0]).toBe(table[255])
    for (const name of ['fire', 'sea'] as const) {
      const lightness = [...paletteColors(name).subarray(1)].map((color) => {
        const [red, green, blue] = [0, 8, 16].map((shift) => (color >>> shift) & 255)
        return 0.2126 * red! + 0.7152 * green! + 0.0722 * blue!
      })
      for (let index = 1; index < 255; index++) expect(lightness[index]).toBeGreaterThan(lightness[index - 1]! - 0.5)
    }
  })
})

describe('a selection', () => {
  it('maps between points and cells', () => {
    const cell = cellAt(model, 0.9, 0.6)
    expect(cell).toEqual({ column: 2, row: 1 })
    expect(rectOf(model, { anchor: cell, cursor: cell })).toEqual({ left: 0.5, width: 0.5, top: 0.5, height: 0.5 })
    expect(rangeOf(model, { anchor: cell, cursor: { column: 1, row: 1 } })).toEqual({
      fromMs: 60_000,
      toMs: 240_000,
      startKey: hex('m'),
      endKey: '',
    })
  })

  it('moves within the map', () => {
    expect(moveCursor(model, { column: 0, row: 0 }, -1, -1)).toEqual({ column: 0, row: 0 })
    expect(moveCursor(model, { column: 0, row: 0 }, 1, 1)).toEqual({ column: 1, row: 1 })
    expect(selectionAround(model, { column: 1, row: 0 })).toEqual({
      anchor: { column: 1, row: 0 },
      cursor: { column: 1, row: 0 },
    })
  })
})

describe('the view in the URL', () => {
  const view = (query: string) => parseHeatmapView((name) => new URLSearchParams(query).get(name) ?? undefined)

  it('determines the request', () => {
    expect(heatmapPath(view(''), 7_200_000 * 3)).toBe(
      'keyvisual/heatmaps?starttime=0&endtime=21600&startkey=&endkey=&type=integration',
    )
    expect(heatmapPath(view('from=1500&to=2500&k0=61&k1=62&type=read_keys'), 0)).toBe(
      'keyvisual/heatmaps?starttime=1&endtime=3&startkey=61&endkey=62&type=read_keys',
    )
  })

  it('falls back to defaults for invalid values', () => {
    const odd = 'span=toString&from=9&to=3&k0=xyz&type=x&palette=&bright=99&at=-1'
    expect(view(odd)).toEqual({ ...view(''), brightness: 10 })
  })
})

it('axes have round times and as many keys as fit', () => {
  expect(timeTicks(30_000, 660_000, 6, 0).map(({ text }) => text)).toEqual([
    '00:02',
    '00:04',
    '00:06',
    '00:08',
    '00:10',
  ])
  expect(timeTicks(0, 3 * 86_400_000, 4, -60).map(({ text }) => text)).toEqual(['01-02', '01-03', '01-04'])
  expect(keyTicks(['', hex('a'), hex('b'), ''], '', 2)).toEqual([
    { position: 0, text: 'the first key' },
    { position: 2 / 3, text: 'b' },
  ])
})

it('amounts are formatted compactly', () => {
  expect(formatRate('written_bytes', 3_565_158)).toBe('3.40 MiB/min')
  expect(formatRate('read_keys', 999)).toBe('999 keys/min')
  expect(formatRate('read_keys', 1_250_000)).toBe('1.25 M keys/min')
  expect(formatKeyRange(model, 0)).toBe('the first key … m')
})
