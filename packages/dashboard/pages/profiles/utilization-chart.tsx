import { useState } from 'preact/hooks'
import { formatTimeRange } from '../key-visualizer/heatmap-format.ts'
import { timeTicks } from '../key-visualizer/heatmap-ticks.ts'
import { Link } from '../shell/link.tsx'
import { type UrlChange, updateUrl, urlWith } from '../shell/url-state.ts'
import { Table } from '../ui/table.tsx'
import type { StoreEntries } from './profile-data.ts'
import { formatPercent } from './profile-format.ts'
import type { ProfileSelection, TimeRange } from './profile-view.ts'
import { highDelayMs, sortBySeverity, type UtilizationBar, utilizationBars } from './utilization-bars.ts'

interface UtilizationChartProps {
  readonly stores: readonly StoreEntries[]
  readonly range: TimeRange
  readonly selected: ProfileSelection
}

const maxTickCount = 6

/**
 * Event loop utilization, with one row of bars per store. Clicking or dragging selects the profiles of a time range;
 * the table below is the accessible equivalent.
 */
export function UtilizationChart({ stores, range, selected }: UtilizationChartProps) {
  const rows = stores.map((store) => ({ ...store, bars: utilizationBars(store.entries, range) }))
  const ticks = timeTicks(range.fromMs, range.toMs, maxTickCount, new Date().getTimezoneOffset())
  return (
    <>
      <div class="busy">
        {rows.map(({ storeId, bars, error }) => (
          <UtilizationRow key={storeId} storeId={storeId} bars={bars} error={error} range={range} selected={selected} />
        ))}
        <div class="busy-axis" aria-hidden="true">
          {ticks.map(({ position, text }) => (
            <span key={position} style={{ left: `${position * 100}%` }}>
              {text}
            </span>
          ))}
        </div>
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

function UtilizationRow({ storeId, bars, error, range, selected }: UtilizationRowProps) {
  const [drag, setDrag] = useState<{ readonly beginMs: number; readonly endMs: number }>()
  const lengthMs = range.toMs - range.fromMs
  const timeAt = ({ currentTarget, clientX }: PointerEvent) => {
    const { left, width } = (currentTarget as Element).getBoundingClientRect()
    const fraction = Math.min(1, Math.max(0, (clientX - left) / width))
    return range.fromMs + fraction * lengthMs
  }
  const select = (beginMs: number, endMs: number) => {
    const [fromMs, toMs] = [Math.min(beginMs, endMs), Math.max(beginMs, endMs)]
    const selectedBars = bars.filter((bar) => bar.fromMs <= toMs && bar.toMs > fromMs)
    if (selectedBars.length > 0)
      updateUrl(selectTime(storeId, { fromMs: selectedBars[0]!.fromMs, toMs: selectedBars.at(-1)!.toMs }))
  }
  const isSelected = selected.storeId === undefined || selected.storeId === storeId
  const highlightedRange = drag
    ? { fromMs: Math.min(drag.beginMs, drag.endMs), toMs: Math.max(drag.beginMs, drag.endMs) }
    : isSelected && selected
  const toX = (ms: number) => ((Math.min(Math.max(ms, range.fromMs), range.toMs) - range.fromMs) / lengthMs) * 1000
  return (
    <>
      <span class="busy-name">Store {storeId}</span>
      {error === undefined ? (
        <svg
          class="busy-bars"
          viewBox="0 0 1000 100"
          preserveAspectRatio="none"
          role="img"
          aria-label={`Utilization of store ${storeId}. The table below has the same data.`}
          onPointerDown={(event) => {
            event.currentTarget.setPointerCapture(event.pointerId)
            setDrag({ beginMs: timeAt(event), endMs: timeAt(event) })
          }}
          onPointerMove={(event) => drag && setDrag({ ...drag, endMs: timeAt(event) })}
          onPointerUp={() => {
            if (drag) select(drag.beginMs, drag.endMs)
            setDrag(undefined)
          }}
          onPointerCancel={() => setDrag(undefined)}
        >
          {highlightedRange && (
            <rect
              class="busy-selected"
              x={toX(highlightedRange.fromMs)}
              width={Math.max(3, toX(highlightedRange.toMs) - toX(highlightedRange.fromMs))}
              height="100"
            />
          )}
          {bars.map((bar) => {
            const height = bar.missingReason === undefined ? Math.max(4, (bar.utilization ?? 0.1) * 100) : 100
            const className =
              bar.missingReason === undefined ? (bar.delayMs >= highDelayMs ? 'busy-late' : '') : 'busy-missing'
            return (
              <rect
                key={bar.fromMs}
                class={className}
                x={toX(bar.fromMs)}
                y={100 - height}
                width={Math.max(1, (toX(bar.toMs) - toX(bar.fromMs)) * 0.85)}
                height={height}
              >
                <title>{`${formatTimeRange(bar.fromMs, bar.toMs)}: ${describeBar(bar)}`}</title>
              </rect>
            )
          })}
        </svg>
      ) : (
        <p class="failure busy-error">{error}</p>
      )}
    </>
  )
}

/**
 * Returns the URL change that selects a store and time range. It also resets the flame graph zoom, which applied to the
 * previous selection.
 */
function selectTime(storeId: number, { fromMs, toMs }: TimeRange): UrlChange {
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
              <Link to={urlWith(selectTime(storeId, { fromMs, toMs }))}>{formatTimeRange(fromMs, toMs)}</Link>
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
