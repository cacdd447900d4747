import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import { Link } from '../shell/link.tsx'
import { navigate, updateUrl } from '../shell/url-state.ts'
import { Table } from '../ui/table.tsx'
import { findPeak, type SeriesSet, tableRows } from './series.ts'

interface TimeSeriesChartProps {
  readonly title: string
  readonly seriesSet: SeriesSet
  /** Formats a value with its unit. */
  readonly format: (value: number) => string
  /**
   * Given a point in time, returns the ID of the store whose profile the chart should link to. If omitted, there are no
   * profile links.
   */
  readonly getProfileStore?: (timeMs: number) => number | undefined
  /** Shown when there are no series. */
  readonly emptyText: string
}

const height = 160
const maxRowCount = 20

/**
 * A line chart with a legend and a data table. Dragging selects a time range for all charts; clicking opens the profile
 * for that time.
 */
export function TimeSeriesChart({ title, seriesSet, format, getProfileStore, emptyText }: TimeSeriesChartProps) {
  const [cursor, setCursor] = useState<number | undefined>()
  const peak = useMemo(() => findPeak(seriesSet), [seriesSet])
  const profileUrlAt = (timeMs: number) => {
    const storeId = getProfileStore?.(timeMs)
    return storeId === undefined
      ? undefined
      : `?page=profiles&node=${storeId}&from=${timeMs}&to=${timeMs + seriesSet.intervalMs}`
  }
  const summary =
    peak === undefined
      ? 'always 0'
      : `peak ${format(peak.value)} at ${formatClockTime(peak.timeMs)}, ${peak.seriesName}`
  const peakProfileUrl = peak && profileUrlAt(peak.timeMs)
  return (
    <figure class="time-series">
      <figcaption>{title}</figcaption>
      {seriesSet.series.length === 0 ? (
        <p class="muted">{emptyText}</p>
      ) : (
        <>
          <ul class="chart-legend">
            {seriesSet.series.map(({ name, values }, index) => (
              <li key={name}>
                <i class={`series-color series-${index % 6}`} />
                {name} <span class="muted">{formatValue(values[cursor ?? lastNonNullIndex(values)], format)}</span>
              </li>
            ))}
          </ul>
          <Plot label={`${title}: ${summary}`} {...{ seriesSet, format, setCursor, profileUrlAt }} />
          <p class="chart-foot muted">
            {peak === undefined ? 'Always 0' : `Peak: ${format(peak.value)}, ${formatClockTime(peak.timeMs)}`}
            {peakProfileUrl && (
              <>
                {' · '}
                <Link to={peakProfileUrl}>View profile</Link>
              </>
            )}
          </p>
          <details>
            <summary>Table</summary>
            <Table
              caption={`${title}, maximum per interval`}
              columns={[
                { title: 'From', cell: ({ timeMs }) => formatClockTime(timeMs) },
                ...seriesSet.series.map(({ name }, index) => ({
                  title: name,
                  cell: ({ values }: ReturnType<typeof tableRows>[number]) => formatValue(values[index], format),
                  isNumber: true,
                })),
              ]}
              rows={tableRows(seriesSet, maxRowCount)}
              keyOf={({ timeMs }) => timeMs}
              emptyText={emptyText}
            />
          </details>
        </>
      )}
    </figure>
  )
}

interface PlotProps extends Pick<TimeSeriesChartProps, 'seriesSet' | 'format'> {
  /** Accessible description for screen readers. */
  readonly label: string
  readonly setCursor: (index: number | undefined) => void
  readonly profileUrlAt: (timeMs: number) => string | undefined
}

/** The plot itself, drawn by uPlot. */
function Plot({ label, seriesSet, format, setCursor, profileUrlAt }: PlotProps) {
  const container = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>()
  /** Holds the callbacks of the latest render, because the uPlot instance outlives a render. */
  const latest = useRef({ format, profileUrlAt })
  latest.current = { format, profileUrlAt }
  const seriesNames = seriesSet.series.map(({ name }) => name).join()
  useLayoutEffect(() => {
    const element = container.current!
    const chart = new uPlot(
      toPlotOptions(element, seriesSet.series.length, {
        format: (value) => latest.current.format(value),
        onCursorMove: setCursor,
        onSelectRange: (fromMs, toMs) => updateUrl({ from: fromMs, to: toMs }),
      }),
      toPlotData(seriesSet),
      element,
    )
    plot.current = chart
    // uPlot suppresses the click that ends a drag.
    chart.over.addEventListener('click', () => {
      const profileUrl = latest.current.profileUrlAt(timeAt(chart, chart.cursor.left ?? 0))
      if (profileUrl !== undefined) navigate(profileUrl)
    })
    const resizeObserver = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height }))
    resizeObserver.observe(element)
    const darkModeQuery = matchMedia('(prefers-color-scheme: dark)')
    const redraw = () => chart.redraw()
    darkModeQuery.addEventListener('change', redraw)
    return () => {
      resizeObserver.disconnect()
      darkModeQuery.removeEventListener('change', redraw)
      chart.destroy()
    }
  }, [seriesNames])
  useEffect(() => plot.current?.setData(toPlotData(seriesSet)), [seriesSet])
  return <div ref={container} class="chart-field" role="img" aria-label={label} />
}

interface PlotCallbacks {
  readonly format: (value: number) => string
  readonly onCursorMove: (index: number | undefined) => void
  readonly onSelectRange: (fromMs: number, toMs: number) => void
}

/**
 * Builds the uPlot options. Colors come from the style sheet: the axes use the container's colors, and the series use
 * the legend's.
 */
function toPlotOptions(element: HTMLElement, seriesCount: number, callbacks: PlotCallbacks): uPlot.Options {
  const textColor = () => getComputedStyle(element).color
  const grid = { stroke: () => getComputedStyle(element).borderTopColor, width: 1 }
  const color = (index: number) => () =>
    getComputedStyle(element.closest('figure')!.querySelectorAll('.series-color')[index] ?? element).color
  return {
    width: element.clientWidth,
    height,
    legend: { show: false },
    cursor: {
      y: false,
      // All charts share the cursor position. Drags are not synchronized, because every chart would then update the
      // URL.
      sync: { key: 'charts', filters: { pub: (type) => type === 'mousemove' || type === 'mouseleave' } },
      drag: { x: true, y: false, setScale: false },
    },
    scales: { y: { range: (_, __, highest) => [0, highest > 0 ? highest * 1.1 : 1] } },
    axes: [
      {
        stroke: textColor,
        grid,
        ticks: grid,
        size: 32,
        values: (_, ticks, __, ___, tickIntervalSeconds) =>
          ticks.map((tick) => formatTick(tick * 1000, tickIntervalSeconds)),
      },
      {
        stroke: textColor,
        grid,
        ticks: grid,
        size: 70,
        values: (_, ticks) => ticks.map((tick) => callbacks.format(tick)),
      },
    ],
    series: [
      {},
      ...Array.from({ length: seriesCount }, (_, index) => ({
        stroke: color(index),
        width: 1.5,
        points: { show: false },
      })),
    ],
    hooks: {
      setCursor: [({ cursor }) => callbacks.onCursorMove(cursor.idx ?? undefined)],
      setSelect: [
        (chart) => {
          const { left, width } = chart.select
          if (width > 0) callbacks.onSelectRange(timeAt(chart, left), timeAt(chart, left + width))
        },
      ],
    },
  }
}

/** Returns the time at a pixel offset from the left edge, in Unix milliseconds. */
function timeAt(chart: uPlot, left: number): number {
  return Math.floor(chart.posToVal(left, 'x') * 1000)
}

function toPlotData({ times, series }: SeriesSet): uPlot.AlignedData {
  return [times.map((time) => time / 1000), ...series.map(({ values }) => [...values])]
}

/** Returns the index of the last non-null value. The latest interval usually has no value yet. */
function lastNonNullIndex(values: readonly (number | null)[]): number {
  return values.findLastIndex((value) => value !== null)
}

function formatValue(value: number | null | undefined, format: (value: number) => string): string {
  return value === null || value === undefined ? '–' : format(value)
}

/** Formats a tick as a time of day, or as a date if it falls on midnight or the ticks are at least a day apart. */
function formatTick(unixMs: number, tickIntervalSeconds: number): string {
  const date = new Date(unixMs)
  const isMidnight = date.getHours() === 0 && date.getMinutes() === 0
  if (isMidnight || tickIntervalSeconds >= 86_400)
    return date.toLocaleDateString(undefined, { day: 'numeric', month: 'short' })
  const timeFormat = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const
  return date.toLocaleTimeString(
    undefined,
    tickIntervalSeconds < 60 ? { ...timeFormat, second: '2-digit' } : timeFormat,
  )
}

function formatClockTime(unixMs: number): string {
  const date = new Date(unixMs)
  const time = date.toLocaleTimeString(undefined, { hourCycle: 'h23' })
  return date.toDateString() === new Date().toDateString() ? time : `${date.toLocaleDateString()}, ${time}`
}
