import type { HolderPeriod, MemoryHistoryReport } from '@stratakv/status-server/internal/reports'
import { useMemo } from 'preact/hooks'
import { parseTimeRange, spans } from '../charts/time-range.ts'
import { TimeRangePicker } from '../charts/time-range-picker.tsx'
import { useCluster } from '../data/cluster.ts'
import { type StoreHistory, useStoreHistories } from '../data/store-histories.ts'
import { Link } from '../shell/link.tsx'
import type { Page } from '../shell/page.ts'
import { updateUrl, urlParam, urlWith } from '../shell/url-state.ts'
import { formatBytes } from '../ui/number-format.ts'
import { Panel } from '../ui/panel.tsx'
import { formatTime } from '../ui/time-format.ts'
import { describeOwner, groupOf } from './memory-owners.ts'
import { holdersAt, type MemorySample, nearestIndex, toSamples } from './memory-samples.ts'
import { OwnerChart } from './owner-chart.tsx'

export const memoryPage: Page = { name: 'memory', title: 'Memory', Content: MemoryPage }

type MemoryHistory = StoreHistory<MemoryHistoryReport>

const maxHolderCount = 20
/** Smaller owners are listed in one line. */
const minRowBytes = 64 * 1024

function MemoryPage() {
  const cluster = useCluster()
  const storeIds = cluster.value?.stores.map(({ id }) => id) ?? []
  const time = parseTimeRange(urlParam)
  const atMs = /^\d{1,15}$/.test(urlParam('at') ?? '') ? Number(urlParam('at')) : undefined
  const spanMs = spans[time.span].ms
  // An old link still shows its moment, after that has left the relative time range.
  const isOld = atMs !== undefined && atMs < Date.now() - spanMs
  const range = time.fixed ?? (isOld ? { fromMs: Math.max(0, atMs - spanMs / 2), toMs: atMs + spanMs / 2 } : undefined)
  const histories = useStoreHistories<MemoryHistoryReport>(storeIds, spanMs, range, 'memory/history')
  const storeId = Number(urlParam('node') ?? storeIds[0])
  return (
    <>
      <div class="memory-controls">
        <label>
          Store{' '}
          <select value={storeId} onChange={({ currentTarget }) => updateUrl({ node: currentTarget.value })}>
            {storeIds.map((id) => (
              <option key={id} value={id}>
                store {id}
              </option>
            ))}
          </select>
        </label>
        <TimeRangePicker time={{ ...time, fixed: range }} />
      </div>
      {histories.value === undefined ? (
        <Panel title="Resident memory" data={{ ...histories, error: cluster.error }}>
          {() => null}
        </Panel>
      ) : (
        <StoreMemory histories={histories.value} storeId={storeId} atMs={atMs} />
      )}
    </>
  )
}

interface StoreMemoryProps {
  readonly histories: readonly MemoryHistory[]
  readonly storeId: number
  readonly atMs: number | undefined
}

function StoreMemory({ histories, storeId, atMs }: StoreMemoryProps) {
  const history = histories.find((each) => each.storeId === storeId)
  const report = history?.report
  const samples = useMemo(() => (report === undefined ? [] : toSamples(report)), [report])
  const recorded = samples.filter(({ owners }) => owners.length > 0)
  const index = nearestIndex(recorded, atMs)
  const selected = recorded[index]
  return (
    <>
      <section class="panel" aria-label="Resident memory">
        <h2>Resident memory</h2>
        {report === undefined ? (
          <p class="failure" role="status">
            No data from store {storeId}: {history?.error ?? 'it is not in the cluster'}
          </p>
        ) : selected === undefined ? (
          <p class="muted">No samples in this time range. A running store takes one every 10 seconds.</p>
        ) : (
          <>
            <OwnerChart samples={samples} selected={selected} />
            <label class="memory-time">
              Selected time
              <input
                type="range"
                max={recorded.length - 1}
                value={index}
                aria-valuetext={formatTime(selected.timeMs)}
                onInput={({ currentTarget }) => updateUrl({ at: recorded[currentTarget.valueAsNumber]!.timeMs }, true)}
              />
            </label>
          </>
        )}
      </section>
      <div class="memory-details">
        <Holders histories={histories} />
        {report && selected && <Breakdown storeId={storeId} report={report} sample={selected} />}
      </div>
    </>
  )
}

interface BreakdownProps {
  readonly storeId: number
  readonly report: MemoryHistoryReport
  readonly sample: MemorySample
}

function Breakdown({ storeId, report, sample: { timeMs, totalBytes, owners } }: BreakdownProps) {
  const holders = holdersAt(report, timeMs)
  const holdersOf = (owner: string) => holders.filter((holder) => holder.owner === owner)
  const rank = ({ owner, bytes }: (typeof owners)[number]) => (owner === 'unexplained' ? -1 : bytes)
  const sorted = [...owners].sort((left, right) => rank(right) - rank(left))
  const rows = sorted.filter((row) => row.bytes >= minRowBytes || rank(row) < 0 || holdersOf(row.owner).length > 0)
  const small = sorted.filter((row) => !rows.includes(row))
  const largestBytes = Math.max(1, ...owners.map(({ bytes }) => bytes))
  const profileUrl = `?page=profiles&node=${storeId}&kind=heap&from=${timeMs}&to=${timeMs + report.interval_ms}`
  return (
    <section class="panel" aria-label="Breakdown">
      <h2>
        Store {storeId} at {formatTime(timeMs)}: {formatBytes(totalBytes)}
        {report.interval_ms > 10_000 && <span class="muted"> (mean of {report.interval_ms / 60_000} minutes)</span>}
      </h2>
      <table class="owners">
        <caption class="visually-hidden">Memory by owner</caption>
        <thead>
          <tr>
            <th scope="col">Owner</th>
            <th scope="col" class="number">
              Size
            </th>
            <th scope="col" class="number">
              Share
            </th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ owner, bytes }) => (
            <tr key={owner}>
              <th scope="row">
                {describeOwner(owner).title} <small class="muted">{describeOwner(owner).hint}</small>
                <i
                  class="owner-bar"
                  style={{ width: `${(100 * bytes) / largestBytes}%`, background: groupOf(owner).color }}
                />
                {holdersOf(owner).map((holder) => (
                  <p key={keyOf(holder)} class="owner-holder">
                    <HolderName holder={holder} /> <small class="muted">{holder.description}</small>
                  </p>
                ))}
              </th>
              <td class="number">{formatBytes(bytes)}</td>
              <td class="number">{((100 * bytes) / totalBytes).toFixed(1)}%</td>
            </tr>
          ))}
        </tbody>
      </table>
      <p class="chart-foot muted">
        {small.length > 0 &&
          `Below ${formatBytes(minRowBytes)}: ${small.map(({ owner }) => describeOwner(owner).title).join(', ')}. `}
        <Link to={profileUrl}>View heap profile</Link>
      </p>
    </section>
  )
}

/** The holders of all stores, because a client that holds memory need not be on the store that uses the most. */
function Holders({ histories }: { readonly histories: readonly MemoryHistory[] }) {
  const holders = histories
    .flatMap(({ storeId, report }) => (report?.holders ?? []).map((holder) => ({ ...holder, storeId })))
    .sort((left, right) => Number(right.stalled) - Number(left.stalled) || right.bytes - left.bytes)
  const missing = histories.filter(({ report }) => report === undefined).map(({ storeId }) => storeId)
  return (
    <section class="panel" aria-label="Clients that held memory">
      <h2>Clients that held memory</h2>
      <p class="chart-foot muted">
        {holders.length === 0 ? 'None on any store' : 'On all stores,'} in this time range.
        {holders.length > maxHolderCount && ` The first ${maxHolderCount} of ${holders.length} are shown.`}
        {missing.length > 0 && ` No data from store ${missing.join(', ')}.`}
      </p>
      <ul class="holders">
        {holders.slice(0, maxHolderCount).map((holder) => (
          <li key={`${holder.storeId} ${keyOf(holder)}`}>
            <HolderName holder={holder} />
            {holder.description !== '' && <div>{holder.description}</div>}
            <div>
              <Link to={urlWith({ node: holder.storeId, at: holder.peak_ms })}>
                Up to {formatBytes(holder.bytes)} in {describeOwner(holder.owner).title}
              </Link>
            </div>
            <small class="muted">
              Store {holder.storeId}, {formatTime(holder.first_ms)}
              {holder.last_ms > holder.first_ms && ` to ${formatTime(holder.last_ms)}`}
            </small>
          </li>
        ))}
      </ul>
    </section>
  )
}

function HolderName({ holder: { name, stalled } }: { readonly holder: HolderPeriod }) {
  return (
    <>
      <code>{name}</code> {stalled && <strong class="stalled">stalled</strong>}
    </>
  )
}

function keyOf({ owner, name, description, first_ms }: HolderPeriod): string {
  return `${owner} ${name} ${description} ${first_ms}`
}
