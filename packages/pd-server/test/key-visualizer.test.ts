// @module-tag slow
import { compareBytes } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { pdHttp } from '@stratakv/pd-server/service'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { pdBusyError } from '../src/errors.ts'
import { mergeRows } from '../src/key-visualizer/heatmap.ts'
import { KeyVisualizer } from '../src/key-visualizer/key-visualizer.ts'
import type { Metadata } from '../src/metadata.ts'
import { MetadataStore } from '../src/metadata-store.ts'
import { bootstrap, key, region, report, sampleDriver, wholeRange } from './sample-driver.ts'

const minuteMs = 60_000
const startMs = Date.UTC(2026, 0, 5)
const written = (bytesWritten: number) => ({ bytesWritten, bytesRead: 0, keysWritten: 0, keysRead: 0 })
const range = (start: string, end: string) => ({ startKey: key(start), endKey: key(end) })
const everything = {
  ...range('', ''),
  fromMs: 0,
  toMs: Number.MAX_SAFE_INTEGER,
  kinds: ['bytesWritten'],
  maxRowCount: 1536,
} as const

async function sampleVisualizer(columnMs = minuteMs) {
  const clock = simulatedClock({ unixMs: startMs })
  const metadata = await MetadataStore.open(createMemoryDisk({ random: seededRandom(1) }), {
    directory: '.',
    rewriteAfterBytes: 2 ** 22,
  })
  const open = () => new KeyVisualizer({ clock, metadata }, { columnMs })
  return { clock, metadata, open, visualizer: open() }
}

/** Bytes of each row and column, rounded. A gap is `?`. */
async function format(visualizer: KeyVisualizer, query = {}): Promise<string> {
  const { keys, columns } = await visualizer.query({ ...everything, ...query })
  const names = keys.slice(0, -1).map((each) => new TextDecoder().decode(each) || '-')
  return `${names.join(' ')} | ${columns.map((column) => column?.map(Math.round).join(' ') ?? '?').join(' | ')}`
}

describe('Key Visualizer history', () => {
  it('attributes traffic to the minutes in which it occurred, not those in which it was reported', async () => {
    const { clock, visualizer } = await sampleVisualizer()
    visualizer.record(range('', ''), written(0), 0)
    await clock.advance(90_000)
    // A third of it was in the first minute, and two thirds are from the second one.
    visualizer.record(range('', ''), written(300), 45)
    await clock.advance(2 * minuteMs)
    visualizer.record(range('', ''), written(0), 1)
    expect(await format(visualizer)).toBe('- | 100 | 200')
  })

  it('follows splits and merges', async () => {
    const { clock, visualizer } = await sampleVisualizer()
    const minute = async (...regions: [string, string, number][]) => {
      await clock.advance(minuteMs - 1)
      for (const [start, end, bytes] of regions) visualizer.record(range(start, end), written(bytes), 59)
      await clock.advance(1)
    }
    visualizer.record(range('', ''), written(0), 0)
    await minute(['', '', 60])
    await minute(['', 'm', 10], ['m', '', 70])
    await minute(['', '', 50])
    await minute(['', '', 0])
    await minute(['', '', 0])
    // The distribution of the first and third minute's traffic within the range is unknown.
    expect(await format(visualizer)).toBe('- m | 30 30 | 10 70 | 25 25')
  })

  it('aligns columns to seconds, so that none is empty in the HTTP API', async () => {
    const { clock, visualizer } = await sampleVisualizer(1000)
    await clock.advance(700)
    for (let report = 0; report < 4; report++) {
      visualizer.record(range('', ''), written(60), 1)
      await clock.advance(1100)
    }
    await visualizer.close()
    const boundaries = visualizer.history.columns.flatMap(({ startMs, endMs }) => [startMs, endMs])
    expect(boundaries.length).toBeGreaterThan(4)
    for (const ms of boundaries) expect(ms % 1000).toBe(0)
  })

  it('has a gap for a period without heartbeats', async () => {
    const { clock, visualizer } = await sampleVisualizer()
    for (const waitMs of [0, minuteMs, minuteMs, 10 * minuteMs, minuteMs, minuteMs]) {
      await clock.advance(waitMs)
      visualizer.record(range('', ''), written(60), 60)
    }
    expect(await format(visualizer)).toMatch(/^- \| [\d| ]+ \| \? \| [\d| ]+$/)
  })

  it('continues after the clock has stepped backward', async () => {
    const { clock, visualizer } = await sampleVisualizer()
    const minutes = async (count: number) => {
      for (let minute = 0; minute < count; minute++) {
        await clock.advance(minuteMs)
        visualizer.record(range('', ''), written(60), 60)
      }
    }
    await minutes(30)
    clock.stepWallClock(-20 * minuteMs)
    await minutes(30)
    const { columns } = visualizer.history
    for (let at = 1; at < columns.length; at++) {
      expect(columns[at]!.startMs).toBeGreaterThanOrEqual(columns[at - 1]!.endMs)
    }
    expect(columns.at(-1)!.endMs).toBeGreaterThan(clock.unixMs() - 3 * minuteMs)
  })

  it('is compacted into wider columns that preserve the mean', async () => {
    const { clock, visualizer } = await sampleVisualizer()
    for (let minute = 0; minute <= 36 * 60; minute++) {
      visualizer.record(range('', 'm'), written(100), 60)
      visualizer.record(range('m', ''), written(minute % 2 === 0 ? 1000 : 3000), 60)
      clock.stepWallClock(minuteMs)
    }
    const { columns } = visualizer.history
    const counts = new Map<number, number>()
    for (const [at, column] of columns.entries()) {
      const minutes = (column.endMs - column.startMs) / minuteMs
      counts.set(minutes, (counts.get(minutes) ?? 0) + 1)
      if (at > 0) expect(column.startMs).toBe(columns[at - 1]!.endMs)
    }
    expect([...counts.keys()].sort((left, right) => left - right)).toEqual([1, 2, 6, 30])
    for (const [minutes, count] of Object.entries({ 1: 60, 2: 210, 6: 160, 30: 24 })) {
      expect(Math.abs(counts.get(Number(minutes))! - count), minutes).toBeLessThanOrEqual(4)
    }
    const [cold, hot] = columns[1]!.rates(0)
    expect(cold).toBeCloseTo(100, 0)
    expect(Math.abs(hot! - 2000)).toBeLessThan(10)
  })

  it('is kept for 5 weeks', async () => {
    const { clock, visualizer } = await sampleVisualizer()
    for (let half = 0; half <= 40 * 48; half++) {
      visualizer.record(range('', ''), written(3000), 30 * 60)
      clock.stepWallClock(30 * minuteMs)
    }
    const { columns } = visualizer.history
    const days = (columns.at(-1)!.endMs - columns[0]!.startMs) / 86_400_000
    expect(days).toBeGreaterThan(34.9)
    expect(days).toBeLessThan(35.2)
    expect(columns[0]!.endMs - columns[0]!.startMs).toBe(240 * minuteMs)
    expect(columns[0]!.rates(0)[0]).toBeCloseTo(100, 0)
  })

  it('uses bounded memory with 300,000 constantly changing regions', async () => {
    const { clock, visualizer } = await sampleVisualizer()
    const random = seededRandom(7)
    const count = 300_000
    const name = (index: number) => key(`table/${index.toString().padStart(8, '0')}`)
    for (let minute = 0; minute < 12; minute++) {
      // One region in a hundred reports in each minute, which takes a hundredth of the time.
      for (let each = 0; each < count / 100; each++) {
        const index = random.uint32() % count
        visualizer.record({ startKey: name(index), endKey: name(index + 1) }, written(random.uint32() % 10_000), 60)
      }
      clock.stepWallClock(minuteMs)
    }
    const { columns, boundaries } = visualizer.history
    for (const { rowCount } of columns) expect(rowCount).toBeLessThanOrEqual(2048)
    expect(boundaries.all.length).toBeLessThanOrEqual(8192)
    const maxColumnBytes = Math.max(...columns.map(({ bytes }) => bytes.length))
    expect(920 * maxColumnBytes + boundaries.sizeBytes).toBeLessThan(16 * 2 ** 20)
  })
})

describe('Key Visualizer history after a restart', () => {
  it('continues where it stopped', async () => {
    const { clock, visualizer, open } = await sampleVisualizer()
    visualizer.record(range('', 'm'), written(0), 0)
    for (let minute = 0; minute < 5; minute++) {
      await clock.advance(minuteMs)
      visualizer.record(range('', 'm'), written(60), 60)
      visualizer.record(range('m', ''), written(600), 60)
    }
    await clock.advance(minuteMs / 2)
    await visualizer.close()
    const before = await format(visualizer)
    const again = open()
    expect(await format(again)).toBe(before)
    await clock.advance(minuteMs)
    again.record(range('m', ''), written(600), 60)
    await clock.advance(2 * minuteMs)
    again.record(range('m', ''), written(600), 60)
    // The rest of the minute of the restart joins the part before it.
    expect(await format(again)).toContain(before.slice(0, before.lastIndexOf('|')))
  })

  it('loses at most a few minutes in a crash', async () => {
    const { clock, visualizer, open } = await sampleVisualizer()
    for (let minute = 0; minute < 100; minute++) {
      await clock.advance(minuteMs)
      visualizer.record(range('', `${minute % 10}`), written(60), 60)
    }
    const [saved, all] = [open().history.columns, visualizer.history.columns]
    expect(all.at(-1)!.endMs - saved.at(-1)!.endMs).toBeLessThanOrEqual(5 * minuteMs)
    expect(saved[0]!.startMs).toBe(all[0]!.startMs)
  })

  it('retries a failed save', async () => {
    const { clock, metadata } = await sampleVisualizer()
    let isBusy = true
    const busy: Metadata = {
      path: metadata.path,
      get: (name) => metadata.get(name),
      entries: (prefix) => metadata.entries(prefix),
      checkLeadership: () => {},
      commit: (changes) => (isBusy ? Promise.reject(pdBusyError('metadata commits', 1)) : metadata.commit(changes)),
    }
    const visualizer = new KeyVisualizer({ clock, metadata: busy }, { columnMs: minuteMs })
    visualizer.record(range('', 'a'), written(60), 0)
    await clock.advance(minuteMs)
    await visualizer.close()
    expect(metadata.entries('key_heat')).toEqual([])
    isBusy = false
    await visualizer.close()
    expect(await format(new KeyVisualizer({ clock, metadata }, { columnMs: minuteMs }))).toBe(await format(visualizer))
  })
})

describe('a heatmap with a row limit', () => {
  it('keeps hot rows separate and merges cold ones', () => {
    const rows = mergeRows(Float64Array.of(1, 1, 100, 1, 1, 1, 1, 100), 4)
    expect([...rows]).toEqual([0, 0, 1, 2, 2, 2, 2, 3])
    expect(Math.max(...mergeRows(new Float64Array(1000), 10))).toBeLessThan(10)
  })

  it('can be restricted to a key range', async () => {
    const { clock, visualizer } = await sampleVisualizer()
    for (let minute = 0; minute < 4; minute++) {
      for (const [at, start] of [...'abcdef'].entries())
        visualizer.record(range(start, 'bcdefg'[at]!), written(60 * at), 60)
      await clock.advance(minuteMs)
    }
    expect((await format(visualizer, range('c', 'e'))).split(' | ').at(-1)).toBe('120 180')
    const { keys } = await visualizer.query({ ...everything, maxRowCount: 3 })
    expect(keys.length).toBeLessThanOrEqual(4)
    for (let at = 1; at < keys.length - 1; at++) expect(compareBytes(keys[at - 1]!, keys[at]!)).toBeLessThan(0)
  })
})

describe('GET /pd/api/v1/keyvisual/heatmaps', () => {
  async function send(pd: Parameters<typeof pdHttp>[0], search = '') {
    const response = await pdHttp(pd)({
      method: 'GET',
      path: '/pd/api/v1/keyvisual/heatmaps',
      query: new URLSearchParams(search),
      body: '',
    })
    return { status: response!.status, json: JSON.parse(String(response!.body)) }
  }

  it('responds in the format of TiDB Dashboard', async () => {
    const { pd, clock } = await sampleDriver({ clock: simulatedClock({ unixMs: startMs }) })
    await bootstrap(pd)
    const seconds = startMs / 1000
    expect((await send(pd)).json).toMatchObject({ data: { integration: [[0]] }, gaps: [0] })
    pd.reportRegion(report(region(2, wholeRange), { bytesWritten: 0 }))
    await clock.advance(minuteMs - 1000)
    const flows = { bytesWritten: 5900, bytesRead: 59, intervalStart: 1, intervalEnd: 60 }
    pd.reportRegion(report(region(2, ['', 'm'], { version: 2 }), flows))
    pd.reportRegion(report(region(3, ['m', ''], { version: 2 }), { ...flows, bytesWritten: 0 }))
    await clock.advance(2 * minuteMs)
    pd.reportRegion(report(region(3, ['m', ''], { version: 2 })))
    expect((await send(pd)).json).toEqual({
      timeAxis: [seconds, seconds + 60],
      keyAxis: ['', '6d', ''].map((each) => ({ key: each, labels: [each] })),
      data: { integration: [[expect.closeTo(5959, -1), 59]] },
      gaps: [],
    })
    expect((await send(pd, 'type=read_bytes&startkey=6D')).json).toMatchObject({
      keyAxis: [{ key: '6d' }, { key: '' }],
      data: { read_bytes: [[59]] },
    })
    await pd.close()
  })

  it('rejects invalid parameters', async () => {
    const { pd } = await sampleDriver()
    await bootstrap(pd)
    for (const search of ['type=x', 'startkey=zz', 'starttime=9&endtime=3', 'startkey=62&endkey=61', 'endtime=soon']) {
      expect((await send(pd, search)).status, search).toBe(400)
    }
    await pd.close()
  })
})
