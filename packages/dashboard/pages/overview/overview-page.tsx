import type { ClusterProblem, ClusterStatus } from '@stratakv/client/internal/cluster-status'
import { busiestCommands, failureSeries, findPeakStore, seriesByCommand } from '../charts/series.ts'
import { StoreCharts } from '../charts/store-charts.tsx'
import { parseTimeRange, spans } from '../charts/time-range.ts'
import { TimeRangePicker } from '../charts/time-range-picker.tsx'
import { TimeSeriesChart } from '../charts/time-series-chart.tsx'
import { useCluster } from '../data/cluster.ts'
import { type StoreHistory, useStoreHistories } from '../data/store-histories.ts'
import { Link } from '../shell/link.tsx'
import type { Page } from '../shell/page.ts'
import { urlParam } from '../shell/url-state.ts'
import { formatCount, formatMs } from '../ui/number-format.ts'
import { Panel } from '../ui/panel.tsx'
import { KeyspacesPanel } from './keyspaces-panel.tsx'

export const overviewPage: Page = { name: 'overview', title: 'Overview', Content: Overview }

function Overview() {
  const time = parseTimeRange(urlParam)
  const cluster = useCluster()
  const storeIds = cluster.value?.stores.map(({ id }) => id) ?? []
  const chartHistories = useStoreHistories(storeIds, spans[time.span].ms, time.fixed)
  return (
    <>
      <Panel title="Cluster health" data={cluster}>
        {(status) => <Health status={status} isStale={cluster.error !== undefined} />}
      </Panel>
      {cluster.error !== undefined && (
        <ul class="advice">
          <ProblemItem {...pdUnavailable} />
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

/** The only problem that PD cannot report. */
const pdUnavailable: ClusterProblem = {
  type: 'pd-unavailable',
  severity: 'critical',
  message: 'This node or PD does not respond.',
  advice: { text: "Restart PD's members. Follow the runbook only if its data or most of them are lost." },
  runbook: 'docs/guides/recovery.md#pd-is-lost',
  store_ids: [],
  member_names: [],
}

interface HealthProps {
  /** True if the last request for `status` has failed. */
  readonly isStale: boolean
  readonly status: ClusterStatus
}

function Health({ status, isStale }: HealthProps) {
  const { stores, regions, operators, problems } = status
  const operatorCount = operators.reduce((sum, { count }) => sum + count, 0)
  return (
    <>
      {problems === undefined && <p class="muted">This PD does not report problems. Use its own monitoring.</p>}
      {problems?.length === 0 && !isStale ? (
        <p class="healthy">No issues found.</p>
      ) : (
        <ul class="advice">
          {problems?.map((problem) => (
            <ProblemItem key={problem.message} {...problem} />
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

const severityTitles = { critical: 'Critical', warning: 'Warning' }

function ProblemItem({ severity, message, advice, runbook, store_ids }: ClusterProblem) {
  return (
    <li class={`advice-${severity}`}>
      <strong class="advice-severity">{severityTitles[severity]}</strong> {message}{' '}
      <span class="muted">
        {advice.text} {advice?.command && <code>{advice.command}</code>} See <code>{runbook}</code>
      </span>{' '}
      {store_ids.length === 1 && <Link to={`?page=stores&store=${store_ids[0]}`}>Store {store_ids[0]}</Link>}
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
