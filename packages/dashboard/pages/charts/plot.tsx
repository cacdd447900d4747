import type { HTMLAttributes } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import { axisRange } from './time-range.ts'

/** uPlot options without the size, which comes from the style sheet. */
export type PlotOptions = Omit<uPlot.Options, 'width' | 'height'>

interface PlotProps extends Pick<HTMLAttributes<HTMLDivElement>, 'class' | 'title'> {
  /** Accessible name. Without it, the plot is hidden from screen readers. */
  readonly label?: string
  /** Read once, when the plot is mounted. Change the plot's `key` to apply other options. */
  readonly options: PlotOptions
  /** Times are in Unix milliseconds. The plot is redrawn whenever this is a different array. */
  readonly data: uPlot.AlignedData
  /** Receives the index of the nearest data point (`undefined` when the pointer leaves) and the time at the pointer. */
  readonly onCursorMove?: (index: number | undefined, timeMs: number) => void
  readonly onSelectTime?: (timeMs: number) => void
  /** Receives the time range that the user selects by dragging. If omitted, dragging is disabled. */
  readonly onSelectRange?: (fromMs: number, toMs: number) => void
}

/** A uPlot chart that fills its element and follows the light or dark theme. The element needs a CSS height. */
export function Plot(props: PlotProps) {
  const { label, options, data } = props
  const container = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>(undefined)
  /** Holds the callbacks of the latest render, because the uPlot instance outlives a render. */
  const latest = useRef(props)
  latest.current = props
  useLayoutEffect(() => {
    const element = container.current!
    const size = () => ({ width: element.clientWidth, height: element.clientHeight })
    const timeAt = (left = 0) => Math.floor(chart.posToVal(left, 'x'))
    const clearSelection = () => chart.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false)
    let wasDragged = false
    const onSelect = ({ select: { left, width } }: uPlot) => {
      wasDragged = width > 0
      clearSelection()
      if (wasDragged) latest.current.onSelectRange?.(timeAt(left), timeAt(left + width))
    }
    const onCursor = ({ cursor }: uPlot) => latest.current.onCursorMove?.(cursor.idx ?? undefined, timeAt(cursor.left))
    // By default, uPlot drops a click if the pointer moved at all, even vertically.
    const drag = { x: props.onSelectRange !== undefined, y: false, setScale: false, click: () => {} }
    const chart = new uPlot(
      {
        ...options,
        ...size(),
        ms: 1,
        legend: { show: false },
        cursor: { ...options.cursor, drag },
        hooks: { ...options.hooks, setCursor: [onCursor], setSelect: [onSelect] },
      },
      data,
      element,
    )
    plot.current = chart
    const { over } = chart
    over.addEventListener('pointerdown', () => (wasDragged = false))
    over.addEventListener('click', () => wasDragged || latest.current.onSelectTime?.(timeAt(chart.cursor.left)))
    over.addEventListener('pointercancel', clearSelection)
    // uPlot listens only to mouse events, which a touch drag does not produce.
    for (const type of ['enter', 'down', 'move', 'up'] as const) {
      over.addEventListener(`pointer${type}`, (event) => {
        if (event.pointerType === 'touch') over.dispatchEvent(new MouseEvent(`mouse${type}`, event))
      })
    }
    const resizeObserver = new ResizeObserver(() => chart.setSize(size()))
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
  useLayoutEffect(() => plot.current!.setData(data), [data])
  return (
    <div ref={container} class={props.class} title={props.title} role="img" aria-label={label} aria-hidden={!label} />
  )
}

/**
 * Returns a function that resolves a CSS color, such as `var(--accent)`, in the current theme. Needed because a canvas
 * does not resolve CSS variables.
 */
export function cssColor(color: string): (chart: uPlot) => string {
  return ({ root }) => {
    root.style.color = color
    return getComputedStyle(root).color
  }
}

const grid = { stroke: cssColor('var(--edge)'), width: 1 }

export const axisStyle: uPlot.Axis = { stroke: cssColor('var(--muted)'), grid, ticks: grid }

/** Labels a tick with the time of day, or with the date if it falls on midnight or the ticks are a day apart. */
export const timeAxis: uPlot.Axis = {
  ...axisStyle,
  size: 32,
  values: (_, ticks, __, ___, intervalMs) =>
    ticks.map((unixMs) => {
      const date = new Date(unixMs)
      const isMidnight = date.getHours() === 0 && date.getMinutes() === 0
      if (isMidnight || intervalMs >= 86_400_000)
        return date.toLocaleDateString(undefined, { day: 'numeric', month: 'short' })
      const format = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const
      return date.toLocaleTimeString(undefined, intervalMs < 60_000 ? { ...format, second: '2-digit' } : format)
    }),
}

/** A time scale that fits the data. By default, uPlot spreads a single sample over years. */
export const timeScale: uPlot.Scale = {
  range: ({ data: [times] }) => axisRange(times[0] ?? 0, times[times.length - 1] ?? 0),
}

/** A value scale that starts at 0 and leaves some room above the highest value. */
export const zeroBasedScale: uPlot.Scale = { range: (_, __, highest) => [0, highest > 0 ? highest * 1.1 : 1] }

/** Options for a plot without axes and margins. */
export const barePlot: Partial<PlotOptions> = { axes: [{ show: false }, { show: false }], padding: [0, 0, 0, 0] }
