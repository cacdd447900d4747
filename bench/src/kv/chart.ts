// Draws docs/benchmarks.svg from results of `bench kv --json`:
//   node bench/dist/kv/chart.js bench/results/kv.jsonl > docs/benchmarks.svg
import { readFileSync } from 'node:fs'

const labels: Readonly<Record<string, string>> = {
  'raw-get': 'Get',
  'raw-put': 'Put',
  'txn-1pc': 'Transaction, one-phase commit',
  'txn-rmw': 'Transaction, two-phase commit',
}

const lines = process.argv.slice(2).flatMap((path) => readFileSync(path, 'utf8').trim().split('\n'))
const results = lines.map((line): { case?: string; ratio?: number; against?: string } => JSON.parse(line))
const bars = Object.entries(labels).flatMap(([name, label]) =>
  results.flatMap((result) => {
    const match = new RegExp(`^${name}/(\\d+)$`).exec(result.case ?? '')
    if (match === null || result.against !== 'etcd') return []
    return { label: `${label}, ${match[1]} callers`, ratio: result.ratio! }
  }),
)

const [top, rowHeight, axis, octaveWidth] = [50, 20, 490, 85]
const height = top + bars.length * rowHeight + 30
/** A logarithmic scale. Bars beyond it are cut off. */
const x = (ratio: number) => Math.round(axis + octaveWidth * Math.min(2.4, Math.max(-2, Math.log2(ratio))))
const grid = [0.25, 0.5, 1, 2, 4].map(
  (ratio) =>
    `<path d="M${x(ratio)} ${top - 6}V${height - 28}" stroke="${ratio === 1 ? '#333' : '#ddd'}"/><text x="${x(ratio)}" y="${height - 12}" text-anchor="middle">${ratio}×</text>`,
)
const rows = bars.map(({ label, ratio }, index) => {
  const [y, left, right] = [top + index * rowHeight, Math.min(axis, x(ratio)), Math.max(axis, x(ratio))]
  const bar = `<rect x="${left}" y="${y}" width="${right - left}" height="14" fill="${ratio < 1 ? '#d0731f' : '#1f6fd0'}"/>`
  return `<text x="15" y="${y + 11}">${label}</text>${bar}<text x="${right + 5}" y="${y + 11}">${ratio.toFixed(2)}</text>`
})
const title = 'Throughput relative to etcd 3.7.4 on two shared cores (below 1, etcd is faster)'
console.log(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 750 ${height}" font-family="sans-serif" font-size="12" role="img">
<title>${title}</title>
<rect width="750" height="${height}" fill="#fff"/>
<text x="15" y="25" font-size="14" font-weight="bold">${title}</text>
${[...grid, ...rows].join('\n')}
</svg>`)
