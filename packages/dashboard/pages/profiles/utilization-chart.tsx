import { useState } from 'preact/hooks'
import { formatTimeRange } from '../key-visualizer/heatmap-format.ts'
import { timeTicks } from '../key-visualizer/heatmap-ticks.ts'
import { Link } from '../shell/link.tsx'
import { type UrlChange, updateUrl, urlWith } from '../shell/url-state.ts'
import { Table } from '../ui/table.tsx'
import type { StoreEntries } from './profile-data.ts'
import { formatPercent } from './profile-format.ts'
import type { ProfileSelection, TimeRange } from './profile-view.ts'
import { highDelayMs, type UtilizationBar, utilizationBars, worstFirst } from './utilization-bars.ts'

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
  const rows = stores.map((store) => ({ ...store, times: utilizationBars(store.entries, range) }))
  const ticks = timeTicks(range.fromMs, range.toMs, maxTickCount, new Date().getTimezoneOffset())
  return (
    <>
      <div class="busy">
        {rows.map(({ storeId, times, error }) => (
          <UtilizationRow
            key={storeId}
            storeId={storeId}
            times={times}
            error={error}
            range={range}
            selected={selected}
          />
        ))}
        <div class="busy-axis" aria-hidden="true">
          {ticks.map(({ at, text }) => (
            <span key={at} style={{ left: `${at * 100}%` }}>
              {text}
            </span>
          ))}
        </div>
      </div>
      <WorstTimes times={rows.flatMap(({ storeId, times }) => times.map((time) => ({ ...time, storeId })))} />
    </>
  )
}

interface UtilizationRowProps extends Omit<UtilizationChartProps, 'stores'> {
  readonly storeId: number
  readonly times: readonly UtilizationBar[]
  readonly error: string | undefined
}

function UtilizationRow({ storeId, times, error, range, selected }: UtilizationRowProps) {
  const [drag, setDrag] = useState<{ readonly beginMs: number; readonly endMs: number }>()
  const lengthMs = range.toMs - range.fromMs
  const timeAt = ({ currentTarget, clientX }: PointerEvent) => {
    const { left, width } = (currentTarget as Element).getBoundingClientRect()
    const part = Math.min(1, Math.max(0, (clientX - left) / width))
    return range.fromMs + part * lengthMs
  }
  const select = (beginMs: number, endMs: number) => {
    const [fromMs, toMs] = [Math.min(beginMs, endMs), Math.max(beginMs, endMs)]
    const touched = times.filter((time) => time.fromMs <= toMs && time.toMs > fromMs)
    if (touched.length > 0) updateUrl(selectTime(storeId, { fromMs: touched[0]!.fromMs, toMs: touched.at(-1)!.toMs }))
  }
  const isSelected = selected.storeId === undefined || selected.storeId === storeId
  const marked = drag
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
          {marked && (
            <rect
              class="busy-selected"
              x={toX(marked.fromMs)}
              width={Math.max(3, toX(marked.toMs) - toX(marked.fromMs))}
              height="100"
            />
          )}
          {times.map((time) => {
            const height = time.problem === undefined ? Math.max(4, (time.busy ?? 0.1) * 100) : 100
            const className =
              time.problem === undefined ? (time.delayMs >= highDelayMs ? 'busy-late' : '') : 'busy-missing'
            return (
              <rect
                key={time.fromMs}
                class={className}
                x={toX(time.fromMs)}
                y={100 - height}
                width={Math.max(1, (toX(time.toMs) - toX(time.fromMs)) * 0.85)}
                height={height}
              >
                <title>{`${formatTimeRange(time.fromMs, time.toMs)}: ${describeBar(time)}`}</title>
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

function describeBar({ busy, delayMs, problem }: UtilizationBar): string {
  if (problem !== undefined) return `no profile: ${problem}`
  if (busy === undefined) return 'hourly aggregate'
  return `utilization ${formatPercent(busy)}${delayMs >= highDelayMs ? `, event loop delay ${delayMs} ms` : ''}`
}

const initialRowCount = 12

function WorstTimes({ times }: { readonly times: readonly (UtilizationBar & { readonly storeId: number })[] }) {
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
          { title: 'Utilization', cell: ({ busy }) => (busy === undefined ? '' : formatPercent(busy)), isNumber: true },
          { title: 'Event loop delay', cell: ({ delayMs }) => `${delayMs} ms`, isNumber: true },
          { title: 'Profile', cell: ({ problem }) => problem ?? 'available' },
        ]}
        rows={worstFirst(times).slice(0, count)}
        keyOf={({ storeId, fromMs }) => `${storeId} ${fromMs}`}
        empty="No profiles in this time range. The first one appears a minute after a store starts."
      />
      {times.length > count && (
        <button type="button" onClick={() => setCount(count * 4)}>
          Show more
        </button>
      )}
    </details>
  )
}
