// Draws docs/scale.svg from results of `bench scale --json`:
//   node bench/dist/scale/chart.js bench/results/scale.jsonl > docs/scale.svg
import { readFileSync } from 'node:fs'

const sizeLabels = { '20k': '20,000', '1m': '1 million', '10m': '10 million' }
const panels = [
  { name: 'load-cpu', title: 'Load, per row' },
  { name: 'get-cpu', title: 'Get' },
  { name: 'scan-100-cpu', title: 'Scan of 100 rows' },
  { name: 'update-cpu', title: 'Update' },
]
const series = [
  { impl: 'rocksdb', label: 'StrataKV', color: '#1f6fd0' },
  { impl: 'etcd', label: 'etcd', color: '#777' },
]
const [panelWidth, top, bottom] = [250, 80, 250]

const lines = process.argv.slice(2).flatMap((path) => readFileSync(path, 'utf8').trim().split('\n'))
const results = lines.map((line): { case?: string; impl?: string; value?: number } => JSON.parse(line))
const find = (name: string, size: string, impl: string) =>
  results.findLast((result) => result.case === `${name}/${size}` && result.impl === impl)?.value
const sizes = (['20k', '1m', '10m'] as const).filter((size) => find('get-cpu', size, 'rocksdb') !== undefined)

function drawPanel({ name, title }: (typeof panels)[number], index: number): string {
  const left = 55 + index * panelWidth
  const x = (sizeIndex: number) => left + 10 + (160 * sizeIndex) / Math.max(1, sizes.length - 1)
  const values = series.flatMap(({ impl }) => sizes.flatMap((size) => find(name, size, impl) ?? []))
  const [low, high] = [Math.floor(Math.log10(Math.min(...values))), Math.ceil(Math.log10(Math.max(...values)))]
  const y = (value: number) => (bottom - ((Math.log10(value) - low) / (high - low)) * (bottom - top)).toFixed(1)
  const grid = Array.from({ length: high - low + 1 }, (_, step) => 10 ** (low + step)).map(
    (value) =>
      `<path d="M${left} ${y(value)}h180" stroke="#ddd"/><text x="${left - 5}" y="${y(value)}" dy="4" text-anchor="end">${value.toLocaleString('en')}</text>`,
  )
  const curves = series.map(({ impl, color }) => {
    const points = sizes.flatMap((size, at) => {
      const value = find(name, size, impl)
      return value === undefined ? [] : [[x(at), y(value)]]
    })
    const dots = points.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="3" fill="${color}"/>`).join('')
    return `<polyline points="${points.join(' ')}" fill="none" stroke="${color}" stroke-width="2"/>${dots}`
  })
  const labels = sizes.map(
    (size, at) => `<text x="${x(at)}" y="${bottom + 20}" text-anchor="middle">${sizeLabels[size]}</text>`,
  )
  return [`<text x="${left}" y="${top - 14}" font-weight="bold">${title}</text>`, ...grid, ...curves, ...labels].join(
    '\n',
  )
}

const title = 'Server CPU time per operation in microseconds, by number of rows (lower is better)'
const legend = series.map(
  ({ label, color }, at) => `<text x="${55 + 170 * at}" y="42" fill="${color}">● ${label}</text>`,
)
console.log(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1020 285" font-family="sans-serif" font-size="12" role="img">
<title>${title}</title>
<rect width="1020" height="285" fill="#fff"/>
<text x="55" y="22" font-size="14" font-weight="bold">${title}</text>
${[...legend, ...panels.map(drawPanel)].join('\n')}
</svg>`)
