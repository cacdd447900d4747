import type { ClusterStatus } from '../../src/cluster-status.ts'
import { CurveChart } from '../curves/curve-chart.tsx'
import { curveTime, spans } from '../curves/curve-time.ts'
import { busiestKinds, curvesByKind, failureCurves, storeAt } from '../curves/curves.ts'
import { StoreCurves } from '../curves/store-curves.tsx'
import { TimeChoice } from '../curves/time-choice.tsx'
import { useCluster } from '../data/cluster.ts'
import { type StoreAnswer, useStoreAnswers } from '../data/store-answers.ts'
import { type StoreHistory, useStoreHistories } from '../data/store-histories.ts'
import { addressValue } from '../shell/address.ts'
import { Link } from '../shell/link.tsx'
import type { Page } from '../shell/page.ts'
import { countText, msText } from '../ui/amount.ts'
import { Panel } from '../ui/panel.tsx'
import { type Advice, adviceFor, type ProfileList } from './advice.ts'

export const overviewPage: Page = { name: 'overview', title: 'Overview', Content: Overview }

/** Health findings always use this recent window, regardless of the charts' time range. */
const adviceMs = 15 * 60_000
const minuteMs = 60_000
const hourMs = 60 * minuteMs

function Overview() {
  const time = curveTime(addressValue)
  const cluster = useCluster()
  const storeIds = cluster.value?.stores.map(({ id }) => id) ?? []
  const recent = useStoreHistories(storeIds, adviceMs)
  // Round to the hour, because changing the request would discard the current result.
  const since = Math.floor((Date.now() - adviceMs) / hourMs) * hourMs
  const profiles = useStoreAnswers<ProfileList>(`profiles?kind=cpu&thread=main&from=${since}`, minuteMs)
  const shown = useStoreHistories(storeIds, spans[time.span].ms, time.fixed)
  return (
    <>
      <Panel title="Cluster health" data={cluster}>
        {(status) => <Health status={status} histories={recent.value ?? []} profiles={profiles.value ?? []} />}
      </Panel>
      <Panel title="Metrics" data={shown}>
        {(histories) => (
          <>
            <TimeChoice time={time} />
            <MissingStores histories={histories} />
            <OverviewCurves histories={histories} />
          </>
        )}
      </Panel>
    </>
  )
}

interface HealthProps {
  readonly status: ClusterStatus
  readonly histories: readonly StoreHistory[]
  readonly profiles: readonly StoreAnswer<ProfileList>[]
}

function Health({ status, histories, profiles }: HealthProps) {
  const advice = adviceFor(status, histories, profiles)
  const { stores, regions, moves } = status
  const moveCount = moves.reduce((sum, { count }) => sum + count, 0)
  return (
    <>
      {advice.length === 0 ? (
        <p class="all-well">No issues found.</p>
      ) : (
        <ul class="advice">
          {advice.map((each) => (
            <AdviceLine key={each.says} {...each} />
          ))}
        </ul>
      )}
      <p class="quiet">
        {stores.length} {stores.length === 1 ? 'store' : 'stores'}, {regions.count}{' '}
        {regions.count === 1 ? 'region' : 'regions'}, {moveCount === 0 ? 'no' : moveCount}{' '}
        {moveCount === 1 ? 'operator' : 'operators'} running
      </p>
    </>
  )
}

const severityTitles = { danger: 'Critical', warning: 'Warning', note: 'Info' }

function AdviceLine({ severity, says, help, tool, link }: Advice) {
  return (
    <li class={`advice-${severity}`}>
      <strong class="advice-severity">{severityTitles[severity]}</strong> {says}{' '}
      <span class="quiet">
        {help} {tool && <code>{tool}</code>}
      </span>{' '}
      {link && <Link to={link.to}>{link.title}</Link>}
    </li>
  )
}

/** Warns that totals exclude unreachable stores, even for times when those were running. */
function MissingStores({ histories }: { readonly histories: readonly StoreHistory[] }) {
  const silent = histories.filter(({ error }) => error !== undefined).map(({ storeId }) => storeId)
  if (silent.length === 0) return null
  return (
    <p class="failure">
      {silent.length === 1 ? 'Store' : 'Stores'} {silent.join(', ')} did not respond, so the charts exclude{' '}
      {silent.length === 1 ? 'it' : 'them'}.
    </p>
  )
}

function OverviewCurves({ histories }: { readonly histories: readonly StoreHistory[] }) {
  const kinds = busiestKinds(histories)
  const explain = (figure: string) => (timeMs: number) => storeAt(histories, figure, timeMs)
  return (
    <div class="curve-charts">
      <CurveChart
        title="Requests per second"
        set={curvesByKind(histories, kinds, 'rate')}
        format={countText}
        storeAt={explain('rate:')}
        empty='No requests in this time range.'
      />
      <CurveChart
        title="P99 latency"
        set={curvesByKind(histories, kinds, 'p99_ms')}
        format={msText}
        storeAt={explain('p99_ms:')}
        empty='No requests in this time range.'
      />
      <CurveChart
        title="Failed requests per second"
        set={failureCurves(histories)}
        format={countText}
        storeAt={explain('failures:')}
        empty='No failed requests.'
      />
      <StoreCurves histories={histories} />
    </div>
  )
}
