import { useEffect, useRef } from 'preact/hooks'
import UPlot from 'uplot'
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

const heightPx = 150
const axisWidthPx = 76
/** Minimum spacing between ticks on the time axis: the width of a date and time label. */
const timeTickSpacingPx = 150
/** Tick increments that give round byte sizes. */
const powersOfTwo = Array.from({ length: 50 }, (_, power) => 2 ** power)

/** A step chart: each value holds until the next data point. All step charts on a page share the cursor. */
export function StepChart({ title, summary, times, values, formatValue }: StepChartProps) {
  const container = useRef<HTMLDivElement>(null)
  const plot = useRef<UPlot>()
  const format = useRef(formatValue)
  format.current = formatValue
  useEffect(() => {
    const element = container.current!
    // Colors depend on the light or dark theme, so they are read on every redraw.
    const color = (name: string) => getComputedStyle(element.querySelector(`.step-chart-${name}`)!).color
    const axis = {
      stroke: () => color('text'),
      grid: { stroke: () => color('edge'), width: 1 },
      ticks: { show: false },
    }
    const width = () => Math.max(200, element.clientWidth)
    const chart = new UPlot(
      {
        width: width(),
        height: heightPx,
        legend: { show: false },
        cursor: { sync: { key: 'flow-control' }, drag: { x: false, y: false } },
        scales: { y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.1 : 1] } },
        axes: [
          { ...axis, space: timeTickSpacingPx, values: (_plot, ticks) => ticks.map((tick) => formatTime(tick * 1000)) },
          {
            ...axis,
            size: axisWidthPx,
            incrs: powersOfTwo,
            values: (_plot, ticks) => ticks.map((tick) => format.current(tick)),
          },
        ],
        series: [
          {},
          {
            stroke: () => color('line'),
            width: 1.5,
            points: { show: false },
            ...(UPlot.paths.stepped && { paths: UPlot.paths.stepped({ align: 1 }) }),
          },
        ],
      },
      [[], []],
      element,
    )
    plot.current = chart
    const resizeObserver = new ResizeObserver(() => chart.setSize({ width: width(), height: heightPx }))
    resizeObserver.observe(element)
    const darkModeQuery = matchMedia('(prefers-color-scheme: dark)')
    const redraw = () => chart.redraw(false)
    darkModeQuery.addEventListener('change', redraw)
    return () => {
      resizeObserver.disconnect()
      darkModeQuery.removeEventListener('change', redraw)
      chart.destroy()
    }
  }, [])
  useEffect(() => {
    plot.current?.setData([[...times], [...values]])
  }, [times, values])
  return (
    <figure class="step-chart">
      <figcaption>{title}</figcaption>
      <div ref={container} role="img" aria-label={`${title}. ${summary}`}>
        <span class="step-chart-line" />
        <span class="step-chart-text" />
        <span class="step-chart-edge" />
      </div>
    </figure>
  )
}
