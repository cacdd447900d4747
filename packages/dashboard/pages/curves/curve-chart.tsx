import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import { changeAddress, go } from '../shell/address.ts'
import { Link } from '../shell/link.tsx'
import { Table } from '../ui/table.tsx'
import { type CurveSet, peakOf, tableRows } from './curves.ts'

interface CurveChartProps {
  readonly title: string
  readonly set: CurveSet
  /** A value for people, with its unit. */
  readonly format: (value: number) => string
  /** The store whose profile explains a time. Absent: a profile does not help here. */
  readonly storeAt?: (timeMs: number) => number | undefined
  /** Shown instead of curves when there are none. */
  readonly empty: string
}

const height = 160
const maxRowCount = 20

/** Curves with a legend and a table. A drag chooses a time for all curves; a click leads to the profile of that moment. */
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
    peak === undefined ? 'always 0' : `highest ${format(peak.value)} at ${clockText(peak.timeMs)}, ${peak.curve}`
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
            {peak === undefined ? 'Always 0' : `Highest: ${format(peak.value)}, ${clockText(peak.timeMs)}`}
            {toProfile && (
              <>
                {' · '}
                <Link to={toProfile}>Profile of that moment</Link>
              </>
            )}
          </p>
          <details>
            <summary>Table</summary>
            <Table
              caption={`${title}, the highest value in each time`}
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
  /** What people hear who do not see the curves. */
  readonly label: string
  readonly setCursor: (index: number | undefined) => void
  readonly profileAt: (timeMs: number) => string | undefined
}

/** The drawing, which uPlot makes. */
function Curves({ label, set, format, setCursor, profileAt }: CurvesProps) {
  const field = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>()
  /** The drawing lives longer than one rendering, and must call the functions of the newest. */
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
    // uPlot lets no click through that ends a drag.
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

/** Colours come from the style sheet: those of the axes from the field, those of the curves from the legend. */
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
      // The charts share the place of the mouse. A drag is told to one chart only, or each would change the address.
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

/** The time at a distance from the left edge, Unix milliseconds. */
function timeAt(chart: uPlot, left: number): number {
  return Math.floor(chart.posToVal(left, 'x') * 1000)
}

function dataOf({ times, curves }: CurveSet): uPlot.AlignedData {
  return [times.map((time) => time / 1000), ...curves.map(({ values }) => [...values])]
}

/** Where a curve ends. The newest interval is mostly not over yet. */
function lastIndex(values: readonly (number | null)[]): number {
  return values.findLastIndex((value) => value !== null)
}

function valueText(value: number | null | undefined, format: (value: number) => string): string {
  return value === null || value === undefined ? '–' : format(value)
}

/** The time of a tick, or its day if it begins one. @param seconds from one tick to the next */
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
