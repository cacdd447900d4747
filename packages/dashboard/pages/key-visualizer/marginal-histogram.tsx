import { bucketAt, type HeatmapModel } from './heatmap-model.ts'

/** Maximum number of histogram points, which gives roughly one point per pixel. */
const maxPointCount = 400

/** Returns the row totals from top to bottom. A point that covers several rows takes their maximum. */
export function rowPoints({ rowSums }: Pick<HeatmapModel, 'rowSums'>): number[] {
  const count = Math.min(rowSums.length, maxPointCount)
  return Array.from({ length: count }, (_, point) => {
    const [from, to] = [point, point + 1].map((index) => Math.floor((index * rowSums.length) / count))
    return Math.max(...rowSums.subarray(from, to))
  })
}

/** Returns the column totals at evenly spaced times. */
export function timePoints({ times, columnSums }: Pick<HeatmapModel, 'times' | 'columnSums'>): number[] {
  const [start, end] = [times[0]!, times.at(-1)!]
  return Array.from({ length: maxPointCount }, (_, point) => {
    return columnSums[bucketAt(times, start + ((point + 0.5) / maxPointCount) * (end - start))]!
  })
}

interface MarginalHistogramProps {
  readonly points: readonly number[]
  /** `rows` draws horizontal bars, stacked vertically. `columns` draws downward bars, side by side. */
  readonly axis: 'rows' | 'columns'
}

/** Row or column totals beside the heatmap. The table and the summary give the same information as text. */
export function MarginalHistogram({ points, axis }: MarginalHistogramProps) {
  const maxValue = Math.max(...points, 1)
  const [along, across, viewBox] =
    axis === 'rows' ? ['V', 'H', `0 0 100 ${points.length}`] : ['H', 'V', `0 0 ${points.length} 100`]
  const bars = points.map((value, index) => `${across}${((value / maxValue) * 100).toFixed(1)}${along}${index + 1}`)
  return (
    <svg class={`heatmap-sums heatmap-${axis}`} viewBox={viewBox} preserveAspectRatio="none" aria-hidden="true">
      <path d={`M0 0${bars.join('')}${across}0Z`} />
    </svg>
  )
}
