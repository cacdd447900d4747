import { describe, expect, it } from 'vitest'
import { drawChart } from '../src/flow-control/chart.ts'

describe('the chart', () => {
  it('has a column for each variant, and no line where there is no latency', () => {
    const series = { written: [5, 0, 5], p99Ms: [10, 0, 1000], memtables: [1, 5, 4], rejected: [0, 5, 0] }
    const rows = (['written', 'p99Ms', 'memtables', 'rejected'] as const).map((name) => ({
      title: name,
      series: name,
      ...(name === 'p99Ms' && { isLogarithmic: true as const }),
    }))
    const image = drawChart('Two variants', rows, [
      { name: 'adaptive', ...series },
      { name: 'off', ...series },
    ])
    expect(image.match(/class="side"/g)).toHaveLength(2)
    expect(image.match(/class="line"/g)).toHaveLength(8)
    expect(image).not.toMatch(/NaN|undefined|Infinity/)
  })
})
