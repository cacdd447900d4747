import type { ClusterStatus } from '@stratakv/client/internal/cluster-status'
import { busiestCommands, failureSeries, findPeakStore, seriesByCommand } from '../charts/series.ts'
import { StoreCharts } from '../charts/store-charts.tsx'
import { parseTimeRange, spans } from '../charts/time-range.ts'
import { TimeRangePicker } from '../charts/time-range-picker.tsx'
import { TimeSeriesChart } from '../charts/time-series-chart.tsx'
import { useCluster } from '../data/cluster.ts'
import { type StoreHistory, useStoreHistories } from '../data/store-histories.ts'
import { type StoreResponse, useStoreResponses } from '../data/store-responses.ts'
import { Link } from '../shell/link.tsx'
import type { Page } from '../shell/page.ts'
import { urlParam } from '../shell/url-state.ts'
import { formatCount, formatMs } from '../ui/number-format.ts'
import { Panel } from '../ui/panel.tsx'
import { checkClusterHealth, type HealthFinding, type ProfileList } from './health-findings.ts'
import { KeyspacesPanel } from './keyspaces-panel.tsx'

export const overviewPage: Page = { name: 'overview', title: 'Overview', Content: Overview }

/** Health findings always use this recent window, regardless of the charts' time range. */
const healthWindowMs = 15 * 60_000
const minuteMs = 60_000
const hourMs = 60 * minuteMs

function Overview() {
  const time = parseTimeRange(urlParam)
  const cluster = useCluster()
  const storeIds = cluster.value?.stores.map(({ id }) => id) ?? []
  const recent = useStoreHistories(storeIds, healthWindowMs)
  // Round down to the hour to keep the request path stable, because the polling hook discards its current result
  // whenever the path changes.
  const since = Math.floor((Date.now() - healthWindowMs) / hourMs) * hourMs
  const profiles = useStoreResponses<ProfileList>(`profiles?kind=cpu&thread=main&from=${since}`, minuteMs)
  const chartHistories = useStoreHistories(storeIds, spans[time.span].ms, time.fixed)
  return (
    <>
      <Panel title="Cluster health" data={cluster}>
        {(status) => (
          <Health
            status={status}
            histories={recent.value ?? []}
            profiles={profiles.value ?? []}
            isStale={cluster.error !== undefined}
          />
        )}
      </Panel>
      {cluster.error !== undefined && (
        <ul class="advice">
          <FindingItem {...pdUnavailable} />
        </ul>
      )}
      <Panel title="Metrics" data={chartHistories}>
        {(histories) => (
          <>
            <TimeRangePicker time={time} />
            <MissingStores histories={histories} />
            <OverviewCharts histories={histories} />
          </>
        )}
      </Panel>
      <KeyspacesPanel />
    </>
  )
}

const pdUnavailable: HealthFinding = {
  severity: 'danger',
  message: 'This node or PD does not respond.',
  help: "If PD's data or most of its members are lost, follow the runbook:",
  reference: 'docs/guides/recovery.md#pd-is-lost',
}

interface HealthProps {
  /** True if the last request for `status` has failed. */
  readonly isStale: boolean
  readonly status: ClusterStatus
  readonly histories: readonly StoreHistory[]
  readonly profiles: readonly StoreResponse<ProfileList>[]
}

function Health({ status, histories, profiles, isStale }: HealthProps) {
  const findings = checkClusterHealth(status, histories, profiles)
  const { stores, regions, operators } = status
  const operatorCount = operators.reduce((sum, { count }) => sum + count, 0)
  return (
    <>
      {findings.length === 0 && !isStale ? (
        <p class="healthy">No issues found.</p>
      ) : (
        <ul class="advice">
          {findings.map((finding) => (
            <FindingItem key={finding.message} {...finding} />
          ))}
        </ul>
      )}
      <p class="muted">
        {stores.length} {stores.length === 1 ? 'store' : 'stores'}, {regions.count}{' '}
        {regions.count === 1 ? 'region' : 'regions'}, {operatorCount === 0 ? 'no' : operatorCount}{' '}
        {operatorCount === 1 ? 'operator' : 'operators'} running
      </p>
    </>
  )
}

const severityTitles = { danger: 'Critical', warning: 'Warning', note: 'Info' }

function FindingItem({ severity, message, help, reference, link }: HealthFinding) {
  return (
    <li class={`advice-${severity}`}>
      <strong class="advice-severity">{severityTitles[severity]}</strong> {message}{' '}
      <span class="muted">
        {help} {reference && <code>{reference}</code>}
      </span>{' '}
      {link && <Link to={link.to}>{link.title}</Link>}
    </li>
  )
}

/** Warns that the totals exclude unreachable stores, including their data from before they became unreachable. */
function MissingStores({ histories }: { readonly histories: readonly StoreHistory[] }) {
  const unreachable = histories.filter(({ error }) => error !== undefined).map(({ storeId }) => storeId)
  if (unreachable.length === 0) return null
  return (
    <p class="failure">
      {unreachable.length === 1 ? 'Store' : 'Stores'} {unreachable.join(', ')} did not respond, so the charts exclude{' '}
      {unreachable.length === 1 ? 'it' : 'them'}.
    </p>
  )
}

function OverviewCharts({ histories }: { readonly histories: readonly StoreHistory[] }) {
  const commandTypes = busiestCommands(histories)
  const peakStoreFinder = (metric: string) => (timeMs: number) => findPeakStore(histories, metric, timeMs)
  return (
    <div class="chart-grid">
      <TimeSeriesChart
        title="Requests per second"
        seriesSet={seriesByCommand(histories, commandTypes, 'rate')}
        format={formatCount}
        getProfileStore={peakStoreFinder('rate:')}
        emptyText="No requests in this time range."
      />
      <TimeSeriesChart
        title="P99 latency"
        seriesSet={seriesByCommand(histories, commandTypes, 'p99_ms')}
        format={formatMs}
        getProfileStore={peakStoreFinder('p99_ms:')}
        emptyText="No requests in this time range."
      />
      <TimeSeriesChart
        title="Failed requests per second"
        seriesSet={failureSeries(histories)}
        format={formatCount}
        getProfileStore={peakStoreFinder('failures:')}
        emptyText="No failed requests."
      />
      <StoreCharts histories={histories} />
    </div>
  )
}
