import { scaleLog } from 'd3-scale'
import { type Effect, geometricMean } from '../effects.ts'
import type { Variant } from './variants.ts'

/** The results that the chart shows. */
const workload = 'txn-lock/cloud'

const rowLabels: Readonly<Partial<Record<Variant, string>>> = {
  all: 'All features',
  'in-memory-locks': 'In-memory locks',
  'async-io': 'Asynchronous Raft I/O',
  'raft-engine': 'Raft Engine',
  'flow-control': 'Flow control',
  profiling: 'Continuous profiling',
  'api-v2': 'API V2',
  control: 'Control: equal clusters',
}

const panelTitles = {
  throughput: 'Throughput',
  cpu: 'CPU time',
  'bytes-written': 'Bytes written',
  'device-bytes': 'Bytes on the device',
  p50: 'Median latency',
  p99: 'p99 latency',
}

const colors = { better: '#1f6fd0', worse: '#d0731f', unmeasurable: '#888' }

const labelWidth = 160
const panelWidth = 140
const rowHeight = 42
const top = 84
/** The vertical distance between the marks of two runs. */
const runSpacing = 9

/** A line of a results file. */
interface Line extends Partial<Effect> {
  readonly commit?: string
  readonly case?: string
  readonly better?: 'higher' | 'lower'
  readonly measurable?: boolean
}

/**
 * Draws the ratios of the two newest runs in `jsonLines` that have the most features of the chart's workload, as an SVG
 * document. Among this many ratios, one run finds some measurable by chance. So a difference has a color only if every
 * drawn run finds it.
 */
export function drawChart(jsonLines: string): string {
  const runs: Line[][] = []
  for (const line of jsonLines
    .trim()
    .split('\n')
    .map((text): Line => JSON.parse(text))) {
    if (line.case === undefined) runs.push([])
    runs.at(-1)!.push(line)
  }
  const find = (run: readonly Line[], variant: string, metric: string) =>
    run.find((line) => line.case === `${variant}/${metric}/${workload}` && line.ratio !== undefined)
  const countRows = (run: readonly Line[]) =>
    Object.keys(rowLabels).filter((row) => find(run, row, 'throughput')).length
  const candidates = runs.filter((run) => find(run, 'all', 'throughput'))
  const maxRowCount = Math.max(...candidates.map(countRows))
  const drawn = candidates.filter((run) => countRows(run) === maxRowCount).slice(-2)
  if (drawn.length === 0) throw new Error(`no run has the cases of all/${workload}`)
  const hasCase = (variant: string, metric: string) => drawn.every((run) => find(run, variant, metric))

  const rows = Object.entries(rowLabels).filter(([variant]) => hasCase(variant, 'throughput'))
  const bottom = top + rows.length * rowHeight
  const rowY = (row: number) => top + row * rowHeight + 22
  const labels = rows.map(([, label], row) => `<text x="15" y="${rowY(row)}">${label}</text>`)

  // Not every machine counts the bytes on the device.
  const metrics = Object.entries(panelTitles).filter(([metric]) => hasCase('all', metric))
  const panels = metrics.flatMap(([metric, title], panel) => {
    const left = labelWidth + panel * panelWidth
    const scale = scaleLog([1 / 4, 4], [left + 8, left + panelWidth - 8]).clamp(true)
    const x = (ratio: number) => Math.round(scale(ratio))
    const grid = [0.5, 1, 2].map(
      (ratio) =>
        `<path d="M${x(ratio)} ${top}V${bottom}" stroke="${ratio === 1 ? '#bbb' : '#eee'}"/>` +
        `<text x="${x(ratio)}" y="${bottom + 16}" text-anchor="middle" fill="#555">${ratio}×</text>`,
    )
    const marks = rows.map(([variant], row) => {
      const results = drawn.map((run) => find(run, variant, metric) as Required<Line>)
      return drawMarks(results, x, rowY(row))
    })
    return [
      `<text x="${x(1)}" y="${top - 10}" text-anchor="middle" font-weight="bold">${title}</text>`,
      ...grid,
      ...marks,
    ]
  })

  const title = 'Features of TiKV 6.1 on three stores: on, relative to off'
  const commits = drawn.map(([header]) => header!.commit).join(' and ')
  const subtitle = `Pessimistic transactions through client-go, on a simulated cloud disk and two shared cores. One mark per run: ${commits}.`
  const legend =
    'Filled: measurable in that run. Blue: better in every run. Orange: worse. Gray: no measurable difference. Lines: 95% confidence intervals.'
  const width = labelWidth + metrics.length * panelWidth + 10
  const height = bottom + 52
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="12" role="img">
<title>${title}</title>
<rect width="${width}" height="${height}" fill="#fff"/>
<text x="15" y="25" font-size="14" font-weight="bold">${title}</text>
<text x="15" y="44" fill="#555">${subtitle}</text>
${[...labels, ...panels].join('\n')}
<text x="15" y="${height - 12}" fill="#555">${legend}</text>
</svg>
`
}

/** Draws the results of one case, the oldest on top, below their ratios. */
function drawMarks(results: readonly Required<Line>[], x: (ratio: number) => number, firstY: number): string {
  const verdicts = new Set(results.map(verdictOf))
  const color = colors[verdicts.size === 1 ? verdictOf(results[0]!) : 'unmeasurable']
  const marks = results.map(({ ratio, low, high, measurable }, index) => {
    const y = firstY + index * runSpacing
    return (
      `<path d="M${x(low)} ${y}H${x(high)}" stroke="${color}" stroke-width="2"/>` +
      `<circle cx="${x(ratio)}" cy="${y}" r="3.5" fill="${measurable ? color : '#fff'}" stroke="${color}"/>`
    )
  })

  const ratios = results.map(({ ratio }) => ratio)
  const label = ratios.map((ratio) => ratio.toFixed(2)).join(', ')
  return `${marks.join('')}<text x="${x(geometricMean(ratios))}" y="${firstY - 8}" text-anchor="middle" fill="${color}">${label}</text>`
}

function verdictOf({ ratio, better, measurable }: Required<Line>): keyof typeof colors {
  if (!measurable) return 'unmeasurable'
  const isBetter = better === 'higher' ? ratio > 1 : ratio < 1
  return isBetter ? 'better' : 'worse'
}
