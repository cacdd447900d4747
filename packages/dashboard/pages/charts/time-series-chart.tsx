import { useMemo, useState } from 'preact/hooks'
import type uPlot from 'uplot'
import { Link } from '../shell/link.tsx'
import { navigate, updateUrl } from '../shell/url-state.ts'
import { Table } from '../ui/table.tsx'
import { axisStyle, cssColor, Plot, type PlotOptions, timeAxis, timeScale, zeroBasedScale } from './plot.tsx'
import { findPeak, isolatedIndexes, type SeriesSet, tableRows } from './series.ts'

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
  /** Links each point in time to a page other than the profile. */
  readonly link?: { readonly title: string; urlAt(timeMs: number): string }
  /** Shown when there are no series or no samples. */
  readonly emptyText: string
}

const maxRowCount = 20
const seriesColor = (index: number) => `var(--series-${index % 6})`

/**
 * A line chart with a legend and a data table. Dragging selects a time range for all charts; clicking opens a store's
 * profile for that time, or the page of `link`.
 */
export function TimeSeriesChart({ title, seriesSet, format, getProfileStore, link, emptyText }: TimeSeriesChartProps) {
  const [cursor, setCursor] = useState<number | undefined>()
  const peak = useMemo(() => findPeak(seriesSet), [seriesSet])
  const data = useMemo(
    (): uPlot.AlignedData => [[...seriesSet.times], ...seriesSet.series.map(({ values }) => [...values])],
    [seriesSet],
  )
  const urlAt = (timeMs: number) => {
    if (link !== undefined) return link.urlAt(timeMs)
    const storeId = getProfileStore?.(timeMs)
    return storeId === undefined
      ? undefined
      : `?page=profiles&node=${storeId}&from=${timeMs}&to=${timeMs + seriesSet.intervalMs}`
  }
  const summary =
    peak === undefined
      ? 'always 0'
      : `peak ${format(peak.value)} at ${formatClockTime(peak.timeMs)}, ${peak.seriesName}`
  const peakUrl = peak && urlAt(peak.timeMs)
  return (
    <figure class="time-series">
      <figcaption>{title}</figcaption>
      {seriesSet.series.length === 0 || seriesSet.times.length === 0 ? (
        <p class="muted">{emptyText}</p>
      ) : (
        <>
          <ul class="chart-legend">
            {seriesSet.series.map(({ name, values }, index) => (
              <li key={name}>
                <i class="series-color" style={{ background: seriesColor(index) }} />
                {name} <span class="muted">{formatValue(values[cursor ?? lastNonNullIndex(values)], format)}</span>
              </li>
            ))}
          </ul>
          <Plot
            key={seriesSet.series.length}
            class="chart-field"
            label={`${title}: ${summary}`}
            options={toPlotOptions(seriesSet, format)}
            data={data}
            onCursorMove={setCursor}
            onSelectRange={(from, to) => updateUrl({ from, to })}
            onSelectTime={(timeMs) => {
              const url = urlAt(timeMs)
              if (url !== undefined) navigate(url)
            }}
          />
          <p class="chart-foot muted">
            {peak === undefined ? 'Always 0' : `Peak: ${format(peak.value)}, ${formatClockTime(peak.timeMs)}`}
            {peakUrl && (
              <>
                {' · '}
                <Link to={peakUrl}>{link?.title ?? 'View profile'}</Link>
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

const isolatedPoints: uPlot.Series.Points = {
  show: false,
  filter: ({ data }, seriesIndex) => isolatedIndexes(data[seriesIndex] as (number | null)[]),
}

function toPlotOptions({ series }: SeriesSet, format: (value: number) => string): PlotOptions {
  return {
    cursor: {
      y: false,
      // All charts share the cursor position. Drags are not synchronized, because every chart would then update the
      // URL.
      sync: { key: 'charts', filters: { pub: (type) => type === 'mousemove' || type === 'mouseleave' } },
    },
    // Room for the label of a tick at the right edge.
    padding: [null, 32, null, null],
    scales: { x: timeScale, y: zeroBasedScale },
    axes: [
      { ...timeAxis, space: 70 },
      { ...axisStyle, size: 70, values: (_, ticks) => ticks.map((tick) => format(tick)) },
    ],
    series: [
      {},
      ...series.map((_, index) => ({ stroke: cssColor(seriesColor(index)), width: 1.5, points: isolatedPoints })),
    ],
  }
}

/** Returns the index of the last non-null value. The latest interval usually has no value yet. */
function lastNonNullIndex(values: readonly (number | null)[]): number {
  return values.findLastIndex((value) => value !== null)
}

function formatValue(value: number | null | undefined, format: (value: number) => string): string {
  return value === null || value === undefined ? '–' : format(value)
}

function formatClockTime(unixMs: number): string {
  const date = new Date(unixMs)
  const time = date.toLocaleTimeString(undefined, { hourCycle: 'h23' })
  return date.toDateString() === new Date().toDateString() ? time : `${date.toLocaleDateString()}, ${time}`
}
