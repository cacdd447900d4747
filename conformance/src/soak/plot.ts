import type { Sample } from './samples.ts'

const panels = [
  { resource: 'memory', title: 'Resident memory (MiB)' },
  { resource: 'descriptors', title: 'Open file descriptors' },
  { resource: 'disk', title: 'Disk space (MiB)' },
  { resource: 'latency', title: 'Latency (ms, logarithmic)' },
] as const
const colors = ['#1f6fd0', '#d0731f', '#2a9d55', '#9a4fc4', '#555']
const [left, width, panelHeight, plotHeight, headerHeight] = [60, 900, 210, 150, 50]

export interface Plot {
  readonly title: string
  readonly samples: readonly Sample[]
  readonly warmUpMinutes: number
  /** When each fault was injected. */
  readonly faultMinutes: readonly number[]
}

/** Returns an SVG document with one panel per resource. */
export function drawPlot(plot: Plot): string {
  const height = headerHeight + panels.length * panelHeight + 10
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1000 ${height}" font-family="sans-serif" font-size="12" role="img">
<title>${plot.title}</title>
<rect width="1000" height="${height}" fill="#fff"/>
<text x="${left}" y="22" font-size="14" font-weight="bold">${plot.title}</text>
<text x="${left}" y="40">Time in minutes. The warm-up is shaded, and red ticks mark faults.</text>
${panels.flatMap((panel, index) => drawPanel(plot, panel, headerHeight + index * panelHeight + 30)).join('\n')}
</svg>
`
}

function drawPanel(plot: Plot, { resource, title }: (typeof panels)[number], top: number): string[] {
  const { samples, warmUpMinutes, faultMinutes } = plot
  const names = Object.keys(samples[0]?.[resource] ?? {})
  const peak = Math.max(1, ...samples.flatMap((sample) => names.flatMap((name) => sample[resource][name] ?? [])))
  const endMinutes = Math.max(1, samples.at(-1)?.minutes ?? 0)
  const isLogarithmic = resource === 'latency'
  const scale = isLogarithmic ? (value: number) => Math.log10(Math.max(1, value)) : (value: number) => value
  const ticks = isLogarithmic ? steps(Math.max(1, scale(peak)), 1).map((power) => 10 ** power) : steps(peak)
  const bottom = top + plotHeight
  const x = (minutes: number) => Math.round(left + (width * Math.min(minutes, endMinutes)) / endMinutes)
  const y = (value: number) => (bottom - (plotHeight * scale(value)) / scale(ticks.at(-1)!)).toFixed(1)
  const curve = (name: string, index: number) => {
    const points = samples.flatMap(({ minutes, [resource]: { [name]: value } }) =>
      value === undefined ? [] : `${x(minutes)},${y(value)}`,
    )
    return `<polyline points="${points.join(' ')}" fill="none" stroke="${colors[index]}"/>
<text x="${left + 260 + 125 * index}" y="${top - 10}" fill="${colors[index]}">● ${name}</text>`
  }
  return [
    `<text x="${left}" y="${top - 10}" font-weight="bold">${title}</text>`,
    `<rect x="${left}" y="${top}" width="${x(warmUpMinutes) - left}" height="${plotHeight}" fill="#f2f2f2"/>`,
    ...ticks.map(
      (tick) =>
        `<path d="M${left} ${y(tick)}h${width}" stroke="#ddd"/><text x="${left - 6}" y="${y(tick)}" dy="4" text-anchor="end">${tick}</text>`,
    ),
    ...steps(endMinutes)
      .filter((minutes) => minutes <= endMinutes)
      .map((minutes) => `<text x="${x(minutes)}" y="${bottom + 20}" text-anchor="middle">${minutes}</text>`),
    `<path d="${faultMinutes.map((minutes) => `M${x(minutes)} ${bottom}v6`).join('')}" stroke="#d02020"/>`,
    ...names.map(curve),
  ]
}

/** Evenly spaced round numbers from 0 to at least `limit`. */
function steps(limit: number, step = roundStep(limit)): number[] {
  return Array.from({ length: Math.ceil(limit / step) + 1 }, (_, index) => index * step)
}

function roundStep(limit: number): number {
  const unit = 10 ** Math.max(0, Math.floor(Math.log10(limit / 7)))
  return [1, 2, 5, 10].map((factor) => factor * unit).find((step) => 7 * step >= limit)!
}
