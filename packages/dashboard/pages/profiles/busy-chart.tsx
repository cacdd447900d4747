import { useState } from 'preact/hooks'
import { timeTicks } from '../heat/heat-ticks.ts'
import { timeText } from '../heat/heat-words.ts'
import { type AddressChange, addressWith, changeAddress } from '../shell/address.ts'
import { Link } from '../shell/link.tsx'
import { Table } from '../ui/table.tsx'
import { type BusyTime, busyTimes, lateMs, worstFirst } from './busy-times.ts'
import type { StoreEntries } from './profile-data.ts'
import type { ProfileChoice, TimeRange } from './profile-view.ts'
import { shareText } from './profile-words.ts'

interface BusyChartProps {
  readonly stores: readonly StoreEntries[]
  readonly range: TimeRange
  readonly chosen: ProfileChoice
}

const maxTickCount = 6

/**
 * Event loop utilization, with one row of bars per store. Clicking or dragging selects the profiles of a time range;
 * the table below is the accessible equivalent.
 */
export function BusyChart({ stores, range, chosen }: BusyChartProps) {
  const rows = stores.map((store) => ({ ...store, times: busyTimes(store.entries, range) }))
  const ticks = timeTicks(range.fromMs, range.toMs, maxTickCount, new Date().getTimezoneOffset())
  return (
    <>
      <div class="busy">
        {rows.map(({ storeId, times, error }) => (
          <BusyRow key={storeId} storeId={storeId} times={times} error={error} range={range} chosen={chosen} />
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

interface BusyRowProps extends Omit<BusyChartProps, 'stores'> {
  readonly storeId: number
  readonly times: readonly BusyTime[]
  readonly error: string | undefined
}

function BusyRow({ storeId, times, error, range, chosen }: BusyRowProps) {
  const [drag, setDrag] = useState<{ readonly beginMs: number; readonly endMs: number }>()
  const lengthMs = range.toMs - range.fromMs
  const timeAt = ({ currentTarget, clientX }: PointerEvent) => {
    const { left, width } = (currentTarget as Element).getBoundingClientRect()
    const part = Math.min(1, Math.max(0, (clientX - left) / width))
    return range.fromMs + part * lengthMs
  }
  const choose = (beginMs: number, endMs: number) => {
    const [fromMs, toMs] = [Math.min(beginMs, endMs), Math.max(beginMs, endMs)]
    const touched = times.filter((time) => time.fromMs <= toMs && time.toMs > fromMs)
    if (touched.length > 0)
      changeAddress(chosenTime(storeId, { fromMs: touched[0]!.fromMs, toMs: touched.at(-1)!.toMs }))
  }
  const isChosen = chosen.storeId === undefined || chosen.storeId === storeId
  const marked = drag
    ? { fromMs: Math.min(drag.beginMs, drag.endMs), toMs: Math.max(drag.beginMs, drag.endMs) }
    : isChosen && chosen
  const place = (ms: number) => ((Math.min(Math.max(ms, range.fromMs), range.toMs) - range.fromMs) / lengthMs) * 1000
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
            if (drag) choose(drag.beginMs, drag.endMs)
            setDrag(undefined)
          }}
          onPointerCancel={() => setDrag(undefined)}
        >
          {marked && (
            <rect
              class="busy-chosen"
              x={place(marked.fromMs)}
              width={Math.max(3, place(marked.toMs) - place(marked.fromMs))}
              height="100"
            />
          )}
          {times.map((time) => {
            const height = time.problem === undefined ? Math.max(4, (time.busy ?? 0.1) * 100) : 100
            const look = time.problem === undefined ? (time.delayMs >= lateMs ? 'busy-late' : '') : 'busy-missing'
            return (
              <rect
                key={time.fromMs}
                class={look}
                x={place(time.fromMs)}
                y={100 - height}
                width={Math.max(1, (place(time.toMs) - place(time.fromMs)) * 0.85)}
                height={height}
              >
                <title>{`${timeText(time.fromMs, time.toMs)}: ${stateText(time)}`}</title>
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

/** Selects the profiles of a store and time range, and resets the zoom, which belonged to other profiles. */
function chosenTime(storeId: number, { fromMs, toMs }: TimeRange): AddressChange {
  return { node: storeId, from: fromMs, to: toMs, zoom: undefined }
}

function stateText({ busy, delayMs, problem }: BusyTime): string {
  if (problem !== undefined) return `no profile: ${problem}`
  if (busy === undefined) return 'hourly aggregate'
  return `utilization ${shareText(busy)}${delayMs >= lateMs ? `, event loop delay ${delayMs} ms` : ''}`
}

const shownAtFirst = 12

function WorstTimes({ times }: { readonly times: readonly (BusyTime & { readonly storeId: number })[] }) {
  const [count, setCount] = useState(shownAtFirst)
  return (
    <details class="busy-table">
      <summary>Table (worst first)</summary>
      <Table
        caption='Store utilization'
        columns={[
          {
            title: 'Time',
            cell: ({ storeId, fromMs, toMs }) => (
              <Link to={addressWith(chosenTime(storeId, { fromMs, toMs }))}>{timeText(fromMs, toMs)}</Link>
            ),
          },
          { title: 'Store', cell: ({ storeId }) => storeId, isNumber: true },
          { title: 'Utilization', cell: ({ busy }) => (busy === undefined ? '' : shareText(busy)), isNumber: true },
          { title: 'Event loop delay', cell: ({ delayMs }) => `${delayMs} ms`, isNumber: true },
          { title: 'Profile', cell: ({ problem }) => problem ?? 'available' },
        ]}
        rows={worstFirst(times).slice(0, count)}
        keyOf={({ storeId, fromMs }) => `${storeId} ${fromMs}`}
        empty='No profiles in this time range. The first one appears a minute after a store starts.'
      />
      {times.length > count && (
        <button type="button" onClick={() => setCount(count * 4)}>
          Show more
        </button>
      )}
    </details>
  )
}
