import { ProfileBuilder } from '@stratakv/profiler/internal'
import { encodeProfile, type StackNode } from '@stratakv/profiler/stacks'
import { describe, expect, it } from 'vitest'
import { type FlameNode, findNeighborBox, flameLayout, matchedFraction } from '../pages/profiles/flame-layout.ts'
import { analyzeProfiles, exportProfile } from '../pages/profiles/profile-analysis.ts'
import { describeBox, formatChange } from '../pages/profiles/profile-format.ts'
import {
  chartRange,
  comparisonSelection,
  cropRange,
  encodeBaseline,
  parseProfileView,
  selectedProfiles,
} from '../pages/profiles/profile-view.ts'
import type { StoredProfile } from '../pages/profiles/stored-profile.ts'
import { sortBySeverity, utilizationBars } from '../pages/profiles/utilization-bars.ts'

const minute = 60_000
const hour = 60 * minute
const now = 1000 * hour

function entry(unixMs: number, more: Partial<StoredProfile> = {}): StoredProfile {
  return { kind: 'cpu', thread: 'main', unixMs, durationMs: minute, state: 'finished', ...more }
}

const viewOf = (query: string) => {
  const values = new URLSearchParams(query)
  return parseProfileView((name) => values.get(name) ?? undefined)
}

describe('the view in the URL', () => {
  it('ignores invalid values', () => {
    const fallback = viewOf('')
    expect(fallback).toMatchObject({
      span: undefined,
      kind: 'cpu',
      compareWith: 'none',
      time: undefined,
      storeId: undefined,
    })
    expect(viewOf('span=2h&kind=toString&compareWith=store-x&from=5&to=4&node=one&baseline=7')).toEqual(fallback)
    expect(viewOf('compareWith=baseline').compareWith).toBe('none')
  })

  it('selects the last ten minutes, a time range, or the profile that covers an instant', () => {
    const selected = (query: string) => selectedProfiles(viewOf(query), now + 1)
    expect(selected('')).toEqual({ fromMs: now - 9 * minute, toMs: now + minute, storeId: undefined })
    expect(selected('from=5&to=9&node=3')).toEqual({ fromMs: 5, toMs: 9, storeId: 3 })
    expect(selected('from=5&to=5')).toMatchObject({ fromMs: 5, toMs: 6 })
  })

  it('determines the comparison target', () => {
    const selected = { fromMs: now, toMs: now + minute, storeId: 2 }
    const compared = (query: string) => comparisonSelection(viewOf(query), selected)
    expect(compared('')).toBeUndefined()
    expect(compared('compareWith=day')).toEqual({ fromMs: now - 24 * hour, toMs: now - 24 * hour + minute, storeId: 2 })
    expect(compared('compareWith=before')).toEqual({ fromMs: now - minute, toMs: now, storeId: 2 })
    expect(compared('compareWith=others')).toEqual({ ...selected, isExcluded: true })
    expect(compared('compareWith=store-7')).toEqual({ ...selected, storeId: 7 })
    expect(compared(`compareWith=baseline&baseline=${encodeBaseline(selected)}`)).toEqual(selected)
  })

  it('keeps the selection on the chart, which does not shift for a nearby selection', () => {
    const range = (query: string) => chartRange(viewOf(`span=1h&${query}`), now)
    expect(range('')).toEqual({ fromMs: now - hour, toMs: now })
    expect(range(`from=${now - 5 * minute}&to=${now}`)).toEqual(range(''))
    for (let ago = 61; ago < 300; ago += 7) {
      const fromMs = now - ago * minute
      const shown = range(`from=${fromMs}&to=${fromMs + minute}`)
      expect(shown.fromMs <= fromMs && shown.toMs >= fromMs + minute, `${ago} minutes ago`).toBe(true)
    }
    const at = now - 200 * minute
    expect(range(`from=${at}&to=${at + 1}`)).toEqual(range(`from=${at + minute}&to=${at + minute + 1}`))
  })
})

it('the chart of a new cluster shows only its last hours', () => {
  const day = chartRange(viewOf(''), now)
  expect(day).toEqual({ fromMs: now - 24 * hour, toMs: now })
  const begins = [10 * minute, 11 * minute, 2 * hour, 7 * hour].map((age) => cropRange(day, now - age).fromMs)
  expect(begins).toEqual([now - 10 * minute, now - hour, now - 6 * hour, now - 24 * hour])
})

describe('utilization bars', () => {
  const load = (utilization: number, delayP99Ms = 0) => ({ load: { utilization, delayP99Ms } })

  it('show one profile each, or the busiest of several', () => {
    const entries = [entry(now, load(0.2)), entry(now + minute, load(0.9, 300))]
    expect(utilizationBars(entries, { fromMs: now, toMs: now + hour }).map(({ utilization }) => utilization)).toEqual([
      0.2, 0.9,
    ])
    const [bar, ...others] = utilizationBars(entries, { fromMs: now, toMs: now + 24 * hour })
    expect([bar, others]).toEqual([
      { fromMs: now, toMs: now + 6 * minute, utilization: 0.9, delayMs: 300, missingReason: undefined },
      [],
    ])
  })

  it('are sorted by severity', () => {
    const times = utilizationBars(
      [
        entry(now, load(1)),
        entry(now + minute, { state: 'skipped', reason: 'overload' }),
        entry(now + 2 * minute, load(0.5, 200)),
        entry(now + 3 * minute, load(0.1)),
      ],
      { fromMs: now, toMs: now + hour },
    )
    expect(sortBySeverity(times).map(({ fromMs }) => (fromMs - now) / minute)).toEqual([2, 1, 0, 3])
  })
})

/** Nanoseconds by stack. */
function profileOf(stacks: Readonly<Record<string, number>>, durationMs = 10_000): Promise<Uint8Array> {
  const sampleType = { type: 'cpu', unit: 'nanoseconds' }
  const builder = new ProfileBuilder([sampleType])
  for (const [text, value] of Object.entries(stacks)) {
    const frames = text.split(';').map((name) => builder.frame({ name, file: 'a.js', line: 1 }))
    builder.add(
      frames.reduce((caller, frame) => builder.stack(caller, frame), 0),
      [value],
    )
  }
  return encodeProfile(builder.build({ unixMs: now, durationMs }, { sampleType, amount: 1e7 }))
}

describe('an analysis', () => {
  it('averages per store, independent of the time span', async () => {
    const busy = await profileOf({ 'main;read': 5e9 })
    const idle = await profileOf({ 'main;read': 1e9 })
    const busyForLonger = await profileOf({ 'main;read': 10e9 }, 20_000)
    const total = async (stores: Uint8Array[][]) =>
      (await analyzeProfiles({ kind: 'cpu', stores, baseline: undefined })).report.root.total
    expect(await total([[busy]])).toBe(0.5)
    expect(await total([[busyForLonger]])).toBe(0.5)
    expect(await total([[busy], [idle]])).toBeCloseTo(0.3)
  })

  it('prunes invisible nodes but lists all functions', async () => {
    const file = await profileOf({ 'main;read': 1e9, 'main;dust': 1000 })
    const { report: response } = await analyzeProfiles({ kind: 'cpu', stores: [[file]], baseline: undefined })
    const [main] = response.root.callees.values()
    expect(Array.from(main!.callees.values(), ({ name }) => name)).toEqual(['read'])
    expect(response.functions.map(({ name }) => name)).toEqual(['read', 'dust', 'main'])
  })

  it('identifies new functions and can be exported', async () => {
    const slow = await profileOf({ 'main;read': 1e9, 'main;burn': 6e9 })
    const fallback = await profileOf({ 'main;read': 1e9 })
    const { report: response, merged } = await analyzeProfiles({
      kind: 'cpu',
      stores: [[slow]],
      baseline: [[fallback], [fallback]],
    })
    expect(response.functions[0]).toMatchObject({ name: 'burn', self: 0.6, selfBefore: 0, isSelfNoise: false })
    expect(response.functions[1]).toMatchObject({ isSelfNoise: true })
    const text = new TextDecoder().decode(await exportProfile(merged, 'cpu', 'collapsed'))
    expect(text).toContain('main (a.js);burn (a.js) 6000000000\n')
    expect((await exportProfile(merged, 'cpu', 'pprof')).subarray(0, 2)).toEqual(new Uint8Array([0x1f, 0x8b]))
  })
})

describe('a flame graph', () => {
  const node = (name: string, total: number, ...callees: StackNode[]): StackNode => ({
    name,
    file: '',
    kind: 'source',
    self: total - callees.reduce((sum, callee) => sum + callee.total, 0),
    total,
    callees: new Map(callees.map((callee) => [callee.name, callee])),
  })
  const root = node(
    '',
    10,
    node('small', 2),
    node('large', 8, node('deep', 4, node('deepest', 4)), node('dust', 0.001)),
  )
  const drawn = (boxes: ReturnType<typeof flameLayout>) =>
    boxes.map((box) => [box.node.name, box.depth, box.left, box.width])

  it('has a box for each visible call, largest on the left', () => {
    expect(drawn(flameLayout(root))).toEqual([
      ['', 0, 0, 1],
      ['large', 1, 0, 0.8],
      ['small', 1, 0.8, 0.2],
      ['deep', 2, 0, 0.4],
      ['deepest', 3, 0, 0.4],
    ])
  })

  it('gives a zoomed call the full width, below its callers', () => {
    const { id } = flameLayout(root).find((box) => box.node.name === 'deep')!
    const expected = ['', 'large', 'deep', 'deepest'].map((name, depth) => [name, depth, 0, 1])
    expect(drawn(flameLayout(root, id))).toEqual(expected)
    expect(flameLayout(root, 'gone')).toEqual(flameLayout(root))
  })

  it('can be navigated with the arrow keys', () => {
    const boxes = flameLayout(root)
    const way = ['callee', 'next', 'next', 'callee', 'previous', 'callee', 'caller', 'previous', 'first'] as const
    let at = 0
    const names = way.map((step) => {
      at = findNeighborBox(boxes, at, step)
      return boxes[at]!.node.name
    })
    expect(names).toEqual(['large', 'small', 'small', 'small', 'large', 'deep', 'large', 'large', ''])
  })

  it('reports the share that matches a search, counting nested calls once', () => {
    expect(matchedFraction(root, 'DEEP')).toBe(0.4)
    expect(matchedFraction(root, '')).toBe(0)
  })

  it('describes each box in text', () => {
    expect(describeBox('cpu', root.callees.get('large')!, root)).toBe(
      'large: 80.0% of the profile, 800% of a core, self 400%',
    )
    const changed: FlameNode = { ...node('read', 0.5), totalBefore: 0.2, isNoise: false }
    expect(describeBox('cpu', changed, changed)).toBe(
      'read +30.0%: 100% of the profile, 50.0% of a core, 20.0% in the baseline profile',
    )
    expect(describeBox('cpu', { ...node('(anonymous)', 5), file: 'node:events' }, root)).toMatch(
      /^function in node:events: /,
    )
    expect(describeBox('cpu', { ...node('(anonymous)', 5), file: 'a/get.ts' }, root)).toMatch(
      /^function in get.ts: a\/get.ts, /,
    )
    expect(formatChange('heap', -1024)).toBe('−1 KiB')
  })
})
