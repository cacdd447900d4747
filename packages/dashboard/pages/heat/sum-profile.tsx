import { type HeatModel, partAt } from './heat-model.ts'

/** Points of a profile. More would be finer than the pixels. */
const maxPointCount = 400

/** Sums of all rows, from top to bottom. A point that stands for several rows shows the largest. */
export function rowPoints({ rowSums }: Pick<HeatModel, 'rowSums'>): number[] {
  const count = Math.min(rowSums.length, maxPointCount)
  return Array.from({ length: count }, (_, point) => {
    const [from, to] = [point, point + 1].map((at) => Math.floor((at * rowSums.length) / count))
    return Math.max(...rowSums.subarray(from, to))
  })
}

/** Sums of all columns at even distances of time. */
export function timePoints({ times, columnSums }: Pick<HeatModel, 'times' | 'columnSums'>): number[] {
  const [start, end] = [times[0]!, times.at(-1)!]
  return Array.from({ length: maxPointCount }, (_, point) => {
    return columnSums[partAt(times, start + ((point + 0.5) / maxPointCount) * (end - start))]!
  })
}

interface SumProfileProps {
  readonly points: readonly number[]
  /** `rows`: the points are below each other, and their bars go to the right. `columns`: they are side by side, and go down. */
  readonly of: 'rows' | 'columns'
}

/** How much each row or each column took, beside the heat map. The table and the summary say the same in words. */
export function SumProfile({ points, of }: SumProfileProps) {
  const top = Math.max(...points, 1)
  const [along, across, box] =
    of === 'rows' ? ['V', 'H', `0 0 100 ${points.length}`] : ['H', 'V', `0 0 ${points.length} 100`]
  const bars = points.map((value, index) => `${across}${((value / top) * 100).toFixed(1)}${along}${index + 1}`)
  return (
    <svg class={`heat-sums heat-${of}`} viewBox={box} preserveAspectRatio="none" aria-hidden="true">
      <path d={`M0 0${bars.join('')}${across}0Z`} />
    </svg>
  )
}
