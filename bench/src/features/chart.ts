import { scaleLog } from 'd3-scale'
import type { Effect } from '../effects.ts'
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
const rowHeight = 34
const top = 84

/** A line of a results file. */
interface Line extends Partial<Effect> {
  readonly commit?: string
  readonly case?: string
  readonly better?: 'higher' | 'lower'
  readonly measurable?: boolean
}

/** Draws the ratios of the newest run in `jsonLines` that has the chart's workload, as an SVG document. */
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
  const run = runs.findLast((each) => find(each, 'all', 'throughput'))
  if (run === undefined) throw new Error(`no run has the cases of all/${workload}`)

  const rows = Object.entries(rowLabels).filter(([variant]) => find(run, variant, 'throughput'))
  const bottom = top + rows.length * rowHeight
  const rowY = (row: number) => top + row * rowHeight + 22
  const labels = rows.map(([, label], row) => `<text x="15" y="${rowY(row)}">${label}</text>`)

  // Not every machine counts the bytes on the device.
  const metrics = Object.entries(panelTitles).filter(([metric]) => find(run, 'all', metric))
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
      const { ratio, low, high, better, measurable } = find(run, variant, metric) as Required<Line>
      const isBetter = better === 'higher' ? ratio > 1 : ratio < 1
      const color = measurable ? colors[isBetter ? 'better' : 'worse'] : colors.unmeasurable
      const y = rowY(row)
      return (
        `<path d="M${x(low)} ${y}H${x(high)}" stroke="${color}" stroke-width="2"/>` +
        `<circle cx="${x(ratio)}" cy="${y}" r="4" fill="${measurable ? color : '#fff'}" stroke="${color}"/>` +
        `<text x="${x(ratio)}" y="${y - 8}" text-anchor="middle" fill="${color}">${ratio.toFixed(2)}</text>`
      )
    })
    return [
      `<text x="${x(1)}" y="${top - 10}" text-anchor="middle" font-weight="bold">${title}</text>`,
      ...grid,
      ...marks,
    ]
  })

  const title = 'Features of TiKV 6.1 on three stores: on, relative to off'
  const subtitle = `Pessimistic transactions through client-go, on a simulated cloud disk and two shared cores. Commit ${run[0]!.commit}.`
  const legend =
    'Blue: better. Orange: worse. Gray and hollow: no measurable difference. Lines are 95% confidence intervals.'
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
