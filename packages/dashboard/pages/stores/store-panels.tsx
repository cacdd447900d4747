import type { ClusterStatus } from '@stratakv/client/internal/cluster-status'
import { busiestCommands, findPeakStore, seriesByCommand } from '../charts/series.ts'
import { StoreCharts } from '../charts/store-charts.tsx'
import { parseTimeRange, spans } from '../charts/time-range.ts'
import { TimeRangePicker } from '../charts/time-range-picker.tsx'
import { TimeSeriesChart } from '../charts/time-series-chart.tsx'
import { type Polled, usePolled } from '../data/polled.ts'
import { type StoreHistory, useStoreHistories } from '../data/store-histories.ts'
import { formatBoundary } from '../key-visualizer/region-key.ts'
import { updateUrl, urlParam } from '../shell/url-state.ts'
import { formatCount, formatMs } from '../ui/number-format.ts'
import { Panel } from '../ui/panel.tsx'
import { Table } from '../ui/table.tsx'
import { flattenConfig } from './config-list.ts'

/** Part of PD's response to `GET /pd/api/v1/regions/store/{id}`. */
interface RegionList {
  readonly count: number
  readonly regions:
    | readonly {
        readonly id: number
        /** Hex-encoded. */
        readonly start_key: string
        readonly end_key: string
        readonly leader?: { readonly store_id?: number } | null
        readonly approximate_size?: number
      }[]
    | null
}

/** Maximum number of regions in the table. */
const maxRegions = 200

/** The detail view of one store. */
export function StorePanels({
  storeId,
  cluster,
}: {
  readonly storeId: number
  readonly cluster: Polled<ClusterStatus>
}) {
  const time = parseTimeRange(urlParam)
  const histories = useStoreHistories([storeId], spans[time.span].ms, time.fixed)
  return (
    <>
      <Panel title={`Store ${storeId}`} data={cluster}>
        {({ stores }) => {
          const store = stores.find(({ id }) => id === storeId)
          if (store === undefined) return <p>Store not found.</p>
          const version = histories.value?.[0]?.report?.version
          const details = {
            Address: store.address,
            State: [store.state, ...store.notes].join(', '),
            Uptime: store.uptime.replace(/\.\d+s$/, 's'),
            Version: `${version === undefined ? '' : `StrataKV ${version}, `}compatible with TiKV ${store.version}`,
            Leaders: store.leader_count,
            Regions: store.region_count,
            'Free space': `${store.available} of ${store.capacity}`,
            Labels:
              Object.entries(store.labels)
                .map(([key, value]) => `${key}=${value}`)
                .join(' ') || 'none',
          }
          return (
            <dl class="facts">
              {Object.entries(details).map(([name, value]) => (
                <div key={name}>
                  <dt>{name}</dt>
                  <dd>{value}</dd>
                </div>
              ))}
            </dl>
          )
        }}
      </Panel>
      <Panel title="Metrics" data={histories}>
        {(storeHistories) => (
          <>
            <TimeRangePicker time={time} />
            <Metrics histories={storeHistories} />
          </>
        )}
      </Panel>
      <Regions storeId={storeId} />
      <Configuration storeId={storeId} />
    </>
  )
}

function Metrics({ histories }: { readonly histories: readonly StoreHistory[] }) {
  const error = histories[0]?.error
  if (error !== undefined) return <p class="failure">The store is unreachable: {error}</p>
  const commands = busiestCommands(histories)
  const peakStoreFinder = (metric: string) => (timeMs: number) => findPeakStore(histories, metric, timeMs)
  const emptyText = 'No requests in this time range.'
  return (
    <div class="chart-grid">
      <TimeSeriesChart
        title="Requests per second"
        seriesSet={seriesByCommand(histories, commands, 'rate')}
        format={formatCount}
        getProfileStore={peakStoreFinder('rate:')}
        emptyText={emptyText}
      />
      <TimeSeriesChart
        title="P99 latency"
        seriesSet={seriesByCommand(histories, commands, 'p99_ms')}
        format={formatMs}
        getProfileStore={peakStoreFinder('p99_ms:')}
        emptyText={emptyText}
      />
      <StoreCharts histories={histories} />
    </div>
  )
}

function Regions({ storeId }: { readonly storeId: number }) {
  const regions = usePolled<RegionList>(`pd/regions/store/${storeId}`, 15_000)
  return (
    <Panel title="Regions" data={regions}>
      {({ count, regions: list }) => (
        <>
          <Table
            caption={`Regions with a replica on store ${storeId}`}
            columns={[
              { title: 'Region', cell: ({ id }) => id },
              { title: 'Start key', cell: ({ start_key }) => formatBoundary(start_key) },
              { title: 'End key', cell: ({ end_key }) => formatBoundary(end_key, true) },
              {
                title: 'Leader',
                cell: ({ leader }) => (leader?.store_id === storeId ? 'this store' : (leader?.store_id ?? '–')),
              },
              { title: 'Size', cell: ({ approximate_size }) => `${approximate_size ?? 0} MiB`, isNumber: true },
            ]}
            rows={(list ?? []).slice(0, maxRegions)}
            keyOf={({ id }) => id}
            emptyText="No regions."
          />
          {count > maxRegions && <p class="muted">and {count - maxRegions} more</p>}
        </>
      )}
    </Panel>
  )
}

function Configuration({ storeId }: { readonly storeId: number }) {
  const config = usePolled<unknown>(`stores/${storeId}/config`, 60_000)
  const search = urlParam('search') ?? ''
  return (
    <Panel title="Configuration" data={config}>
      {(values) => (
        <>
          <label>
            Search{' '}
            <input
              type="search"
              value={search}
              onInput={({ currentTarget }) => updateUrl({ search: currentTarget.value || undefined }, true)}
            />
          </label>
          <div class="store-config">
            <Table
              caption={`Configuration of store ${storeId}`}
              columns={[
                { title: 'Key', cell: ({ key }) => <code>{key}</code> },
                { title: 'Value', cell: ({ value }) => value },
              ]}
              rows={flattenConfig(values, search)}
              keyOf={({ key }) => key}
              emptyText="No matching keys or values."
            />
          </div>
        </>
      )}
    </Panel>
  )
}
