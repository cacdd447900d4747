import { useMemo } from 'preact/hooks'
import type { Polled } from '../data/polled.ts'
import { type StoreResponse, useStoreResponses } from '../data/store-responses.ts'
import { Link } from '../shell/link.tsx'
import type { Page } from '../shell/page.ts'
import { urlParam, urlWith } from '../shell/url-state.ts'
import { formatBytes } from '../ui/number-format.ts'
import { Panel } from '../ui/panel.tsx'
import { ProfileLink } from '../ui/profile-link.tsx'
import { Table } from '../ui/table.tsx'
import { formatTime } from '../ui/time-format.ts'
import { UnreachableStores } from '../ui/unreachable-stores.tsx'
import { formatLimit } from './flow-format.ts'
import { type FlowControlStatus, maxLevel0FileCount, toFlowSeries, totalPendingBytes } from './flow-series.ts'
import { StepChart } from './step-chart.tsx'

type PolledFlowControl = Polled<readonly StoreResponse<FlowControlStatus>[]>

const maxShownEventCount = 200

export const flowControlPage: Page = { name: 'flow-control', title: 'Flow control', Content: FlowControl }

function FlowControl() {
  const statuses: PolledFlowControl = useStoreResponses<FlowControlStatus>('flow-control')
  const reachable = statuses.value?.filter(({ value }) => value !== undefined) ?? []
  const selected = reachable.find(({ storeId }) => String(storeId) === urlParam('store')) ?? reachable[0]
  return (
    <>
      <Stores statuses={statuses} selectedId={selected?.storeId} />
      {selected?.value !== undefined && (
        <>
          <FlowCharts flow={selected.value} storeId={selected.storeId} receivedAtMs={statuses.receivedAtMs!} />
          <FlowControlEvents flow={selected.value} storeId={selected.storeId} />
        </>
      )}
    </>
  )
}

function Stores({
  statuses,
  selectedId,
}: {
  readonly statuses: PolledFlowControl
  readonly selectedId: number | undefined
}) {
  return (
    <Panel title="Current write limits" data={statuses}>
      {(responses) => (
        <>
          <UnreachableStores responses={responses} />
          <Table
            caption="Write limit and compaction backlog per store"
            columns={[
              {
                title: 'Store',
                cell: ({ storeId }) => (
                  <Link to={urlWith({ store: storeId })} isCurrent={storeId === selectedId}>
                    Store {storeId}
                  </Link>
                ),
              },
              { title: 'Limit', cell: ({ flow }) => formatLimit(flow) },
              { title: 'Policy', cell: ({ flow }) => flow.policy ?? 'off' },
              {
                title: 'Pending compaction bytes',
                cell: ({ flow }) => formatBytes(totalPendingBytes(flow.backlogs)),
                isNumber: true,
              },
              { title: 'L0 files', cell: ({ flow }) => maxLevel0FileCount(flow.backlogs), isNumber: true },
            ]}
            rows={responses.flatMap(({ storeId, value }) => (value === undefined ? [] : [{ storeId, flow: value }]))}
            keyOf={({ storeId }) => storeId}
            emptyText="No store responded."
          />
        </>
      )}
    </Panel>
  )
}

interface StoreFlowControlProps {
  readonly flow: FlowControlStatus
  readonly storeId: number
}

/**
 * Charts of one store's write limit and compaction backlog.
 *
 * @param receivedAtMs when `flow` was received, in Unix milliseconds
 */
function FlowCharts({ flow, storeId, receivedAtMs }: StoreFlowControlProps & { readonly receivedAtMs: number }) {
  const { times, bytesPerSecond, pendingBytes, level0Files } = useMemo(
    () => toFlowSeries(flow, receivedAtMs),
    [flow, receivedAtMs],
  )
  if (times.length < 2) return null
  const limits = bytesPerSecond.filter((limit) => limit !== null)
  const max = (values: readonly number[]) => Math.max(...values)
  return (
    <section class="panel" aria-label={`Charts of store ${storeId}`}>
      <h2>
        Store {storeId} since {formatTime(times[0]! * 1000)}
      </h2>
      <StepChart
        title="Write limit"
        summary={
          limits.length === 0 ? 'There was no limit.' : `The lowest limit was ${formatBytes(Math.min(...limits))}/s.`
        }
        times={times}
        values={bytesPerSecond}
        formatValue={(value) => `${formatBytes(value)}/s`}
      />
      <StepChart
        title="Pending compaction bytes"
        summary={`At most ${formatBytes(max(pendingBytes))}.`}
        times={times}
        values={pendingBytes}
        formatValue={formatBytes}
      />
      <StepChart
        title="L0 files"
        summary={`At most ${max(level0Files)}.`}
        times={times}
        values={level0Files}
        formatValue={String}
      />
    </section>
  )
}

function FlowControlEvents({ flow: { steps }, storeId }: StoreFlowControlProps) {
  const shown = steps
    .map((event, index) => ({ ...event, index }))
    .slice(-maxShownEventCount)
    .reverse()
  return (
    <section class="panel" aria-label={`Flow control events of store ${storeId}`}>
      <h2>Flow control events of store {storeId}</h2>
      <Table
        caption="Flow control events, newest first"
        columns={[
          { title: 'Time', cell: ({ time }) => formatTime(Date.parse(time)) },
          { title: 'Action', cell: ({ action }) => action },
          { title: 'Cause', cell: ({ cause }) => cause },
          { title: 'Column family', cell: ({ column_family }) => column_family },
          { title: 'New limit', cell: formatLimit },
          {
            title: 'Profile',
            cell: ({ time }) => <ProfileLink storeId={storeId} from={Date.parse(time)} to={Date.parse(time) + 1} />,
          },
        ]}
        rows={shown}
        keyOf={({ index }) => index}
        emptyText="No flow control events since the store started: writes are not throttled."
      />
    </section>
  )
}
