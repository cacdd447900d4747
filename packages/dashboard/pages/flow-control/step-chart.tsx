import uPlot from 'uplot'
import { axisStyle, cssColor, Plot, type PlotOptions, timeScale, zeroBasedScale } from '../charts/plot.tsx'
import { formatTime } from '../ui/time-format.ts'

interface StepChartProps {
  readonly title: string
  /** Accessible description for screen readers. */
  readonly summary: string
  /** Unix seconds, ascending. */
  readonly times: readonly number[]
  /** `null` is a gap. */
  readonly values: readonly (number | null)[]
  readonly formatValue: (value: number) => string
}

const axisWidthPx = 76
/** Minimum spacing between ticks on the time axis: the width of a date and time label. */
const timeTickSpacingPx = 150
/** Tick increments that give round byte sizes. */
const powersOfTwo = Array.from({ length: 50 }, (_, power) => 2 ** power)

/** A step chart: each value holds until the next data point. All step charts on a page share the cursor. */
export function StepChart({ title, summary, times, values, formatValue }: StepChartProps) {
  const axis = { ...axisStyle, ticks: { show: false } }
  const options: PlotOptions = {
    cursor: { sync: { key: 'flow-control' } },
    scales: { x: timeScale, y: zeroBasedScale },
    axes: [
      { ...axis, space: timeTickSpacingPx, values: (_, ticks) => ticks.map((tick) => formatTime(tick)) },
      { ...axis, size: axisWidthPx, incrs: powersOfTwo, values: (_, ticks) => ticks.map((tick) => formatValue(tick)) },
    ],
    series: [
      {},
      {
        stroke: cssColor('var(--accent)'),
        width: 1.5,
        points: { show: false },
        paths: uPlot.paths.stepped!({ align: 1 }),
      },
    ],
  }
  const data: uPlot.AlignedData = [times.map((seconds) => seconds * 1000), [...values]]
  return (
    <figure class="step-chart">
      <figcaption>{title}</figcaption>
      <Plot class="chart-field" label={`${title}. ${summary}`} options={options} data={data} />
    </figure>
  )
}
