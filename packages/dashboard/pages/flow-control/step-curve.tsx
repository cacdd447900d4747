import { useEffect, useRef } from 'preact/hooks'
import UPlot from 'uplot'
import { momentText } from '../ui/time-words.ts'

interface StepCurveProps {
  readonly title: string
  /** Accessible description for screen readers. */
  readonly summary: string
  /** Unix seconds, ascending. */
  readonly times: readonly number[]
  /** `null` is a gap. */
  readonly values: readonly (number | null)[]
  readonly textOf: (value: number) => string
}

const heightPx = 150
const axisWidthPx = 76
/** Width of a date and time label. */
const timeSpacePx = 150
/** Tick increments that give round byte sizes. */
const powersOfTwo = Array.from({ length: 50 }, (_, power) => 2 ** power)

/** A chart whose values hold until the next one. All step charts on a page share the cursor. */
export function StepCurve({ title, summary, times, values, textOf }: StepCurveProps) {
  const box = useRef<HTMLDivElement>(null)
  const plot = useRef<UPlot>()
  const format = useRef(textOf)
  format.current = textOf
  useEffect(() => {
    const element = box.current!
    // Colors depend on the light or dark theme, so they are read on every redraw.
    const colour = (name: string) => getComputedStyle(element.querySelector(`.curve-${name}`)!).color
    const axis = {
      stroke: () => colour('text'),
      grid: { stroke: () => colour('edge'), width: 1 },
      ticks: { show: false },
    }
    const width = () => Math.max(200, element.clientWidth)
    const drawn = new UPlot(
      {
        width: width(),
        height: heightPx,
        legend: { show: false },
        cursor: { sync: { key: 'flow-control' }, drag: { x: false, y: false } },
        scales: { y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.1 : 1] } },
        axes: [
          { ...axis, space: timeSpacePx, values: (_plot, ticks) => ticks.map((tick) => momentText(tick * 1000)) },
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
            stroke: () => colour('line'),
            width: 1.5,
            points: { show: false },
            ...(UPlot.paths.stepped && { paths: UPlot.paths.stepped({ align: 1 }) }),
          },
        ],
      },
      [[], []],
      element,
    )
    plot.current = drawn
    const resized = new ResizeObserver(() => drawn.setSize({ width: width(), height: heightPx }))
    resized.observe(element)
    const scheme = matchMedia('(prefers-color-scheme: dark)')
    const redraw = () => drawn.redraw(false)
    scheme.addEventListener('change', redraw)
    return () => {
      resized.disconnect()
      scheme.removeEventListener('change', redraw)
      drawn.destroy()
    }
  }, [])
  useEffect(() => {
    plot.current?.setData([[...times], [...values]])
  }, [times, values])
  return (
    <figure class="curve">
      <figcaption>{title}</figcaption>
      <div ref={box} role="img" aria-label={`${title}. ${summary}`}>
        <span class="curve-line" />
        <span class="curve-text" />
        <span class="curve-edge" />
      </div>
    </figure>
  )
}
