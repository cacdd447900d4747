import { useMemo, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import { barePlot, cssColor, Plot, type PlotOptions, timeAxis } from '../charts/plot.tsx'
import { formatTimeRange } from '../key-visualizer/heatmap-format.ts'
import { Link } from '../shell/link.tsx'
import { type UrlChange, updateUrl, urlWith } from '../shell/url-state.ts'
import { Table } from '../ui/table.tsx'
import type { StoreProfileEntries } from './profile-data.ts'
import { formatPercent } from './profile-format.ts'
import type { ProfileSelection, TimeRange } from './profile-view.ts'
import { highDelayMs, sortBySeverity, type UtilizationBar, utilizationBars } from './utilization-bars.ts'

interface UtilizationChartProps {
  readonly stores: readonly StoreProfileEntries[]
  readonly range: TimeRange
  readonly selected: ProfileSelection
}

const barColors = ['var(--accent)', 'var(--danger)', 'var(--edge)'] as const

const axisOptions: PlotOptions = {
  ...barePlot,
  cursor: { show: false },
  axes: [{ ...timeAxis, space: 100, align: 1 }, { show: false }],
  series: [{}],
}

/**
 * Event loop utilization, with one row of bars per store. Clicking or dragging selects the profiles of a time range;
 * the table below is the accessible equivalent.
 */
export function UtilizationChart({ stores, range, selected }: UtilizationChartProps) {
  const rows = stores.map((store) => ({ ...store, bars: utilizationBars(store.entries, range) }))
  return (
    <>
      <div class="busy">
        {rows.map(({ storeId, bars, error }) => (
          <UtilizationRow key={storeId} storeId={storeId} bars={bars} error={error} range={range} selected={selected} />
        ))}
        <Plot class="busy-axis" options={axisOptions} data={[[range.fromMs, range.toMs]]} />
      </div>
      <UtilizationTable bars={rows.flatMap(({ storeId, bars }) => bars.map((bar) => ({ ...bar, storeId })))} />
    </>
  )
}

interface UtilizationRowProps extends Omit<UtilizationChartProps, 'stores'> {
  readonly storeId: number
  readonly bars: readonly UtilizationBar[]
  readonly error: string | undefined
}

function UtilizationRow(props: UtilizationRowProps) {
  const { storeId, bars, error, range, selected } = props
  const [hovered, setHovered] = useState<UtilizationBar>()
  const latest = useRef(props)
  latest.current = props
  // The plot also shows the range and the selection, so it needs new data to redraw when they change.
  const data = useMemo(() => toPlotData(bars), [bars, range, selected])
  const barsWithin = (fromMs: number, toMs: number) => bars.filter((bar) => bar.fromMs <= toMs && bar.toMs > fromMs)
  const select = (fromMs: number, toMs = fromMs) => {
    const selectedBars = barsWithin(fromMs, toMs)
    if (selectedBars.length > 0)
      updateUrl(selectionUrlChange(storeId, { fromMs: selectedBars[0]!.fromMs, toMs: selectedBars.at(-1)!.toMs }))
  }
  return (
    <>
      <span class="busy-name">Store {storeId}</span>
      {error === undefined ? (
        <Plot
          class="busy-bars"
          label={`Utilization of store ${storeId}. The table below has the same data.`}
          title={hovered ? `${formatTimeRange(hovered.fromMs, hovered.toMs)}: ${describeBar(hovered)}` : ''}
          options={toPlotOptions(latest)}
          data={data}
          onCursorMove={(_, timeMs) => setHovered(barsWithin(timeMs, timeMs).at(-1))}
          onSelectTime={select}
          onSelectRange={select}
        />
      ) : (
        <p class="failure busy-error">{error}</p>
      )}
    </>
  )
}

function toPlotOptions(row: { readonly current: UtilizationRowProps }): PlotOptions {
  const highlightSelected = (chart: uPlot) => {
    const { storeId, selected } = row.current
    if (selected.storeId !== undefined && selected.storeId !== storeId) return
    const [left, right] = [chart.valToPos(selected.fromMs, 'x', true), chart.valToPos(selected.toMs, 'x', true)]
    chart.ctx.save()
    chart.ctx.fillStyle = cssColor('color-mix(in srgb, var(--accent) 15%, transparent)')(chart)
    chart.ctx.fillRect(left, 0, Math.max(3, right - left), chart.bbox.height)
    chart.ctx.restore()
  }
  return {
    ...barePlot,
    // Rounding to whole pixels would close some of the gaps between bars.
    pxAlign: 0,
    cursor: { y: false, points: { show: false } },
    scales: { x: { range: () => [row.current.range.fromMs, row.current.range.toMs] }, y: { range: [0, 1] } },
    series: [
      {},
      ...barColors.map((color) => ({
        fill: cssColor(color),
        paths: uPlot.paths.stepped!({ align: 1 }),
        width: 0,
        points: { show: false },
      })),
    ],
    hooks: { drawClear: [highlightSelected] },
  }
}

/**
 * Returns one step series per color, which rises at the start of a bar and falls shortly before its end. uPlot's own
 * bars all have the same width, but an hourly aggregate is wider than the other bars.
 */
function toPlotData(bars: readonly UtilizationBar[]): uPlot.AlignedData {
  const times = bars.flatMap(({ fromMs, toMs }, index) => [
    fromMs,
    fromMs + (Math.min(toMs, bars[index + 1]?.fromMs ?? toMs) - fromMs) * 0.85,
  ])
  return [times, ...barColors.map((color) => bars.flatMap((bar) => [barColor(bar) === color ? barHeight(bar) : 0, 0]))]
}

function barHeight({ utilization = 0.1, missingReason }: UtilizationBar): number {
  return missingReason === undefined ? Math.max(0.04, utilization) : 1
}

function barColor({ delayMs, missingReason }: UtilizationBar): (typeof barColors)[number] {
  if (missingReason !== undefined) return 'var(--edge)'
  return delayMs >= highDelayMs ? 'var(--danger)' : 'var(--accent)'
}

/**
 * Returns the URL change that selects a store and time range. It also resets the flame graph zoom, which applied to the
 * previous selection.
 */
function selectionUrlChange(storeId: number, { fromMs, toMs }: TimeRange): UrlChange {
  return { node: storeId, from: fromMs, to: toMs, zoom: undefined }
}

function describeBar({ utilization, delayMs, missingReason }: UtilizationBar): string {
  if (missingReason !== undefined) return `no profile: ${missingReason}`
  if (utilization === undefined) return 'hourly aggregate'
  return `utilization ${formatPercent(utilization)}${delayMs >= highDelayMs ? `, event loop delay ${delayMs} ms` : ''}`
}

const initialRowCount = 12

function UtilizationTable({ bars }: { readonly bars: readonly (UtilizationBar & { readonly storeId: number })[] }) {
  const [count, setCount] = useState(initialRowCount)
  return (
    <details class="busy-table">
      <summary>Table (worst first)</summary>
      <Table
        caption="Store utilization"
        columns={[
          {
            title: 'Time',
            cell: ({ storeId, fromMs, toMs }) => (
              <Link to={urlWith(selectionUrlChange(storeId, { fromMs, toMs }))}>{formatTimeRange(fromMs, toMs)}</Link>
            ),
          },
          { title: 'Store', cell: ({ storeId }) => storeId, isNumber: true },
          {
            title: 'Utilization',
            cell: ({ utilization }) => (utilization === undefined ? '' : formatPercent(utilization)),
            isNumber: true,
          },
          { title: 'Event loop delay', cell: ({ delayMs }) => `${delayMs} ms`, isNumber: true },
          { title: 'Profile', cell: ({ missingReason }) => missingReason ?? 'available' },
        ]}
        rows={sortBySeverity(bars).slice(0, count)}
        keyOf={({ storeId, fromMs }) => `${storeId} ${fromMs}`}
        emptyText="No profiles in this time range. The first one appears a minute after a store starts."
      />
      {bars.length > count && (
        <button type="button" onClick={() => setCount(count * 4)}>
          Show more
        </button>
      )}
    </details>
  )
}
