import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { randomFraction } from '@stratakv/core'
import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { estimateEffects, isMeasurable } from '../src/effects.ts'
import { drawChart } from '../src/features/chart.ts'
import { features, settingsOf } from '../src/features/variants.ts'

const read = (path: string) => readFileSync(join(import.meta.dirname, '..', '..', path), 'utf8')

describe('the effects of features', () => {
  it('have the interval of a paired t-test', () => {
    // The logarithms of the ratios have a mean of 0.2 and a standard deviation of 0.1.
    const [effect] = estimateEffects([[0.1, 0.2, 0.3].map(Math.exp)])

    expect(Math.log(effect!.ratio)).toBeCloseTo(0.2)
    expect(Math.log(effect!.high)).toBeCloseTo(0.2 + (4.303 * 0.1) / Math.sqrt(3))
  })

  it('share their noise, so that rounds which agree by chance do not give a narrow interval', () => {
    const [, steady] = estimateEffects([
      [0.8, 1, 1.25],
      [1.1, 1.1, 1.1],
    ])

    expect(steady!.low).toBeLessThan(1)
  })

  it('are not measurable if their own rounds disagree', () => {
    const steady = [0.99, 1, 1.01]
    const [control, ...effects] = estimateEffects([steady, steady, steady, steady, steady, [1, 1.3, 1.6]])

    expect(isMeasurable(effects.at(-1)!, control!)).toBe(false)
  })

  it('have intervals that contain the true ratio in at least 95% of runs, and are rarely measurable by chance', () => {
    const random = seededRandom(1)
    const noise = () => Math.exp(0.2 * (randomFraction(random) + randomFraction(random) + randomFraction(random) - 1.5))
    const runs = Array.from({ length: 2000 }, () =>
      estimateEffects([1, 1, 1.5].map((truth) => [1, 2, 3].map(() => truth * noise()))),
    )

    const covering = runs.filter(([, , effect]) => effect!.low < 1.5 && effect!.high > 1.5)
    expect(covering.length / runs.length).toBeGreaterThan(0.95)
    expect(covering.length / runs.length).toBeLessThan(0.99)
    const falsePositives = runs.filter(([control, effect]) => isMeasurable(effect!, control!))
    expect(falsePositives.length / runs.length).toBeLessThan(0.05)
  })

  it('are not measurable if the control is as far from 1 in the other direction', () => {
    const control = { ratio: 0.9, low: 0.8, high: 1.01 }

    expect(isMeasurable({ ratio: 1.2, low: 1.07, high: 1.35 }, control)).toBe(false)
    expect(isMeasurable({ ratio: 1.3, low: 1.16, high: 1.46 }, control)).toBe(true)
    expect(isMeasurable({ ratio: 0.7, low: 0.62, high: 0.79 }, control)).toBe(true)
    expect(isMeasurable(control, control)).toBe(false)
  })
})

describe('the settings of a feature', () => {
  // A node only warns about an unknown key, so a renamed one would leave the feature on.
  it.each(features)('%s: have documented keys, and differ from the defaults', (feature) => {
    const rows = [...read('docs/configuration.md').matchAll(/^\| `([^`]+)` +\| `([^`]+)`/gm)]
    const defaults = new Map(rows.map(([, key, value]) => [key!, value!]))
    const valueIn = (variant: typeof feature | 'on', key: string) =>
      JSON.stringify(settingsOf(variant)[key]) ?? defaults.get(key)
    const keys = Object.keys(settingsOf(feature))

    expect([...defaults.keys()]).toEqual(expect.arrayContaining(keys))
    expect(keys.filter((key) => valueIn(feature, key) !== valueIn('on', key))).not.toEqual([])
  })
})

describe("the README's chart", () => {
  it('shows the recorded runs', () => {
    expect(read('docs/features.svg')).toBe(drawChart(read('bench/results/features.jsonl')))
  })

  it('keeps its rows after a run of only some features', () => {
    const recorded = read('bench/results/features.jsonl')
    const partial = [{ commit: 'abc' }, { case: 'all/throughput/txn-lock/cloud', ratio: 2, low: 1.9, high: 2.1 }]

    expect(drawChart(recorded + partial.map((line) => JSON.stringify(line)).join('\n'))).toBe(drawChart(recorded))
  })

  it('colors only a difference that the two newest runs both find', () => {
    const run = (ratio: number, measurable: boolean) => [
      { commit: 'abc' },
      {
        case: 'all/throughput/txn-lock/cloud',
        ratio,
        low: ratio * 0.9,
        high: ratio * 1.1,
        better: 'higher',
        measurable,
      },
    ]
    const labelColor = (...runs: object[][]) => {
      const lines = runs.flat().map((line) => JSON.stringify(line))
      return drawChart(lines.join('\n')).match(/fill="(#\w+)">\d\.\d\d[,<]/)![1]
    }
    const [better, worse, none] = [run(1.5, true), run(0.5, true), run(1.1, false)]
    const gray = labelColor(none)

    expect(new Set([gray, labelColor(better), labelColor(worse)]).size).toBe(3)
    expect(labelColor(none, better, better)).toBe(labelColor(better))
    expect([labelColor(none, better), labelColor(better, none), labelColor(worse, better)]).toEqual([gray, gray, gray])
  })
})
