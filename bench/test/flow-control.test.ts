import { describe, expect, it } from 'vitest'
import { drawChart } from '../src/flow-control/chart.ts'
import { maxLevel0FilesPerSecond, parseLevel0Counts } from '../src/flow-control/level0-files.ts'

const log = `2026/12/21-10:00:00.100000 7f01 Level-0 table #5: started
2026/12/21-10:00:00.900000 7f01 Level-0 table #5: 33554432 bytes OK
2026/12/21-10:00:02.100000 7f01 Level-0 table #7: 33554432 bytes OK
2026/12/21-10:00:02.200000 7f01 Level-0 table #8: 0 bytes OK
2026/12/21-10:00:02.300000 7f01 Compacting 2@0 + 0@1 files
2026/12/21-10:00:02.500000 7f01 compacted to: files[ 0 8 0 0 0 0 0 ]
`

describe('files at level 0', () => {
  it('are counted from the log of LevelDB', () => {
    expect(parseLevel0Counts(log).map(({ count }) => count)).toEqual([1, 2, 0])
  })

  it('are the maximum of each second', () => {
    const began = new Date(2026, 11, 21, 10, 0, 1).getTime()
    expect(maxLevel0FilesPerSecond(parseLevel0Counts(log), began, 3)).toEqual([1, 2, 0])
  })
})

describe('the chart', () => {
  it('has a column for each variant, and no line where there is no latency', () => {
    const series = { written: [5, 0, 5], p99Ms: [10, 0, 1000], level0Files: [1, 12, 4], rejected: [0, 5, 0] }
    const image = drawChart('Two variants', [
      { name: 'adaptive', ...series },
      { name: 'off', ...series },
    ])
    expect(image.match(/class="side"/g)).toHaveLength(2)
    expect(image.match(/class="line"/g)).toHaveLength(8)
    expect(image).not.toMatch(/NaN|undefined|Infinity/)
  })
})
