import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import { changeAddress, go } from '../shell/address.ts'
import { Link } from '../shell/link.tsx'
import { Table } from '../ui/table.tsx'
import { type CurveSet, peakOf, tableRows } from './curves.ts'

interface CurveChartProps {
  readonly title: string
  readonly set: CurveSet
  /** Formats a value with its unit. */
  readonly format: (value: number) => string
  /** Returns the store whose profile best explains a point in time. If omitted, there are no profile links. */
  readonly storeAt?: (timeMs: number) => number | undefined
  /** Shown when there are no series. */
  readonly empty: string
}

const height = 160
const maxRowCount = 20

/**
 * A line chart with a legend and a data table. Dragging selects a time range for all charts; clicking opens the profile
 * for that time.
 */
export function CurveChart({ title, set, format, storeAt, empty }: CurveChartProps) {
  const [cursor, setCursor] = useState<number | undefined>()
  const peak = useMemo(() => peakOf(set), [set])
  const profileAt = (timeMs: number) => {
    const storeId = storeAt?.(timeMs)
    return storeId === undefined
      ? undefined
      : `?page=profiles&node=${storeId}&from=${timeMs}&to=${timeMs + set.intervalMs}`
  }
  const summary =
    peak === undefined ? 'always 0' : `peak ${format(peak.value)} at ${clockText(peak.timeMs)}, ${peak.curve}`
  const toProfile = peak && profileAt(peak.timeMs)
  return (
    <figure class="curve-chart">
      <figcaption>{title}</figcaption>
      {set.curves.length === 0 ? (
        <p class="quiet">{empty}</p>
      ) : (
        <>
          <ul class="curve-legend">
            {set.curves.map(({ name, values }, index) => (
              <li key={name}>
                <i class={`curve-colour curve-${index % 6}`} />
                {name} <span class="quiet">{valueText(values[cursor ?? lastIndex(values)], format)}</span>
              </li>
            ))}
          </ul>
          <Curves label={`${title}: ${summary}`} {...{ set, format, setCursor, profileAt }} />
          <p class="curve-foot quiet">
            {peak === undefined ? 'Always 0' : `Peak: ${format(peak.value)}, ${clockText(peak.timeMs)}`}
            {toProfile && (
              <>
                {' · '}
                <Link to={toProfile}>View profile</Link>
              </>
            )}
          </p>
          <details>
            <summary>Table</summary>
            <Table
              caption={`${title}, maximum per interval`}
              columns={[
                { title: 'From', cell: ({ timeMs }) => clockText(timeMs) },
                ...set.curves.map(({ name }, index) => ({
                  title: name,
                  cell: ({ values }: ReturnType<typeof tableRows>[number]) => valueText(values[index], format),
                  isNumber: true,
                })),
              ]}
              rows={tableRows(set, maxRowCount)}
              keyOf={({ timeMs }) => timeMs}
              empty={empty}
            />
          </details>
        </>
      )}
    </figure>
  )
}

interface CurvesProps extends Pick<CurveChartProps, 'set' | 'format'> {
  /** Accessible description for screen readers. */
  readonly label: string
  readonly setCursor: (index: number | undefined) => void
  readonly profileAt: (timeMs: number) => string | undefined
}

/** The plot itself, drawn by uPlot. */
function Curves({ label, set, format, setCursor, profileAt }: CurvesProps) {
  const field = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>()
  /** The plot outlives a render, so it must call the callbacks of the latest one. */
  const newest = useRef({ format, profileAt })
  newest.current = { format, profileAt }
  const names = set.curves.map(({ name }) => name).join()
  useLayoutEffect(() => {
    const element = field.current!
    const made = new uPlot(
      optionsOf(element, set.curves.length, {
        format: (value) => newest.current.format(value),
        onPoint: setCursor,
        onChoice: (fromMs, toMs) => changeAddress({ from: fromMs, to: toMs }),
      }),
      dataOf(set),
      element,
    )
    plot.current = made
    // uPlot suppresses the click that ends a drag.
    made.over.addEventListener('click', () => {
      const profile = newest.current.profileAt(timeAt(made, made.cursor.left ?? 0))
      if (profile !== undefined) go(profile)
    })
    const resized = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height }))
    resized.observe(element)
    const scheme = matchMedia('(prefers-color-scheme: dark)')
    const redraw = () => made.redraw()
    scheme.addEventListener('change', redraw)
    return () => {
      resized.disconnect()
      scheme.removeEventListener('change', redraw)
      made.destroy()
    }
  }, [names])
  useEffect(() => plot.current?.setData(dataOf(set)), [set])
  return <div ref={field} class="curve-field" role="img" aria-label={label} />
}

interface CurveEvents {
  readonly format: (value: number) => string
  readonly onPoint: (index: number | undefined) => void
  readonly onChoice: (fromMs: number, toMs: number) => void
}

/** Colors come from the style sheet: the axes use the container's, and the series use the legend's. */
function optionsOf(element: HTMLElement, curveCount: number, events: CurveEvents): uPlot.Options {
  const text = () => getComputedStyle(element).color
  const grid = { stroke: () => getComputedStyle(element).borderTopColor, width: 1 }
  const colour = (index: number) => () =>
    getComputedStyle(element.closest('figure')!.querySelectorAll('.curve-colour')[index] ?? element).color
  return {
    width: element.clientWidth,
    height,
    legend: { show: false },
    cursor: {
      y: false,
      // All charts share the cursor position. Drags are not synchronized, or every chart would update the URL.
      sync: { key: 'curves', filters: { pub: (type) => type === 'mousemove' || type === 'mouseleave' } },
      drag: { x: true, y: false, setScale: false },
    },
    scales: { y: { range: (_, __, highest) => [0, highest > 0 ? highest * 1.1 : 1] } },
    axes: [
      {
        stroke: text,
        grid,
        ticks: grid,
        size: 32,
        values: (_, ticks, __, ___, seconds) => ticks.map((tick) => tickText(tick * 1000, seconds)),
      },
      {
        stroke: text,
        grid,
        ticks: grid,
        size: 70,
        values: (_, ticks) => ticks.map((tick) => events.format(tick)),
      },
    ],
    series: [
      {},
      ...Array.from({ length: curveCount }, (_, index) => ({
        stroke: colour(index),
        width: 1.5,
        points: { show: false },
      })),
    ],
    hooks: {
      setCursor: [({ cursor }) => events.onPoint(cursor.idx ?? undefined)],
      setSelect: [
        (chart) => {
          const { left, width } = chart.select
          if (width > 0) events.onChoice(timeAt(chart, left), timeAt(chart, left + width))
        },
      ],
    },
  }
}

/** Returns the time at a pixel offset from the left edge, in Unix milliseconds. */
function timeAt(chart: uPlot, left: number): number {
  return Math.floor(chart.posToVal(left, 'x') * 1000)
}

function dataOf({ times, curves }: CurveSet): uPlot.AlignedData {
  return [times.map((time) => time / 1000), ...curves.map(({ values }) => [...values])]
}

/** Returns the index of the last value. The latest interval is usually still incomplete. */
function lastIndex(values: readonly (number | null)[]): number {
  return values.findLastIndex((value) => value !== null)
}

function valueText(value: number | null | undefined, format: (value: number) => string): string {
  return value === null || value === undefined ? '–' : format(value)
}

/** Formats a tick as a time, or as a date at midnight. @param seconds the tick spacing */
function tickText(unixMs: number, seconds: number): string {
  const moment = new Date(unixMs)
  const isMidnight = moment.getHours() === 0 && moment.getMinutes() === 0
  if (isMidnight || seconds >= 86_400) return moment.toLocaleDateString(undefined, { day: 'numeric', month: 'short' })
  const clock = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const
  return moment.toLocaleTimeString(undefined, seconds < 60 ? { ...clock, second: '2-digit' } : clock)
}

function clockText(unixMs: number): string {
  const moment = new Date(unixMs)
  const time = moment.toLocaleTimeString(undefined, { hourCycle: 'h23' })
  return moment.toDateString() === new Date().toDateString() ? time : `${moment.toLocaleDateString()}, ${time}`
}
