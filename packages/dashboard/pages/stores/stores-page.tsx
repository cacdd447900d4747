import type { ClusterStatus, StoreStatus } from '@stratakv/client/internal/cluster-status'
import { useCluster } from '../data/cluster.ts'
import { usePolled } from '../data/polled.ts'
import { Link } from '../shell/link.tsx'
import type { Page } from '../shell/page.ts'
import { urlParam } from '../shell/url-state.ts'
import { Panel } from '../ui/panel.tsx'
import { Table } from '../ui/table.tsx'
import { formatRemaining, parseOperator } from './operator.ts'
import { StorePanels } from './store-panels.tsx'
import { buildTopology, type TopologyNode } from './topology.ts'

export const storesPage: Page = { name: 'stores', title: 'Stores', Content: Stores }

/** Part of PD's response to `GET /pd/api/v1/config/replicate`. */
interface ReplicationConfig {
  /** Comma-separated label keys, from the broadest level to the narrowest. */
  readonly 'location-labels'?: string
}

/** Maximum number of operators in the table. The rest are shown as a count. */
const maxOperators = 50

function Stores() {
  const cluster = useCluster()
  const selectedStoreId = urlParam('store')
  if (selectedStoreId !== undefined) {
    return (
      <>
        <p>
          <Link to="?page=stores">All stores</Link>
        </p>
        <StorePanels storeId={Number(selectedStoreId)} cluster={cluster} />
      </>
    )
  }
  return (
    <>
      <Panel title="All stores" data={cluster}>
        {({ stores }) => (
          <Table
            caption="Stores of the cluster"
            columns={[
              { title: 'Store', cell: ({ id }) => <Link to={`?page=stores&store=${id}`}>{id}</Link> },
              { title: 'Address', cell: ({ address }) => address },
              { title: 'State', cell: (store) => <StoreState {...store} /> },
              { title: 'Leaders', cell: ({ leader_count }) => leader_count, isNumber: true },
              { title: 'Regions', cell: ({ region_count }) => region_count, isNumber: true },
              { title: 'Available', cell: ({ available }) => available, isNumber: true },
              { title: 'Capacity', cell: ({ capacity }) => capacity, isNumber: true },
              { title: 'Uptime', cell: ({ uptime }) => uptime.replace(/\.\d+s$/, 's'), isNumber: true },
            ]}
            rows={stores}
            keyOf={({ id }) => id}
            emptyText="No store has joined yet."
          />
        )}
      </Panel>
      <Topology stores={cluster.value?.stores ?? []} />
      <Operators />
      <Panel title="Schedulers" data={cluster}>
        {({ schedulers }) => <Schedulers schedulers={schedulers} />}
      </Panel>
    </>
  )
}

function StoreState({ state, notes }: Pick<StoreStatus, 'state' | 'notes'>) {
  return <span class={state === 'Up' ? '' : 'store-down'}>{[state, ...notes].join(', ')}</span>
}

function Topology({ stores }: { readonly stores: readonly StoreStatus[] }) {
  const replication = usePolled<ReplicationConfig>('pd/config/replicate', 60_000)
  return (
    <Panel title="Topology" data={replication}>
      {({ 'location-labels': text = '' }) => {
        const labels = text.split(',').filter(Boolean)
        if (labels.length > 0) return <TopologyList {...buildTopology(stores, labels)} />
        return (
          <p class="muted">
            No location labels are configured. List them in <code>replication.location-labels</code>, such as zone and
            host, and set each store's values in <code>server.labels</code>. PD then spreads each region's replicas
            across failure domains.
          </p>
        )
      }}
    </Panel>
  )
}

function TopologyList({ children, stores }: TopologyNode) {
  return (
    <ul class="places">
      {children.map((child) => (
        <li key={child.name}>
          {child.name}
          <TopologyList {...child} />
        </li>
      ))}
      {stores.map(({ id, address, leader_count, region_count, ...store }) => (
        <li key={id}>
          <Link to={`?page=stores&store=${id}`}>Store {id}</Link> {address} · <StoreState {...store} /> ·{' '}
          <span class="muted">
            {leader_count} leaders, {region_count} regions
          </span>
        </li>
      ))}
    </ul>
  )
}

function Operators() {
  const operators = usePolled<readonly string[] | null>('pd/operators')
  return (
    <Panel title="Running operators" data={{ ...operators, value: operators.value === null ? [] : operators.value }}>
      {(texts) => (
        <>
          <Table
            caption="Operators in progress"
            columns={[
              { title: 'Region', cell: ({ regionId }) => regionId },
              { title: 'Change', cell: ({ brief }) => brief },
              { title: 'Created by', cell: ({ desc }) => desc },
            ]}
            rows={texts.slice(0, maxOperators).flatMap((text) => parseOperator(text) ?? [])}
            keyOf={({ regionId }) => regionId}
            emptyText="No running operators: the cluster is balanced, or scheduling is blocked. See the schedulers below."
          />
          {texts.length > maxOperators && <p class="muted">and {texts.length - maxOperators} more</p>}
        </>
      )}
    </Panel>
  )
}

function Schedulers({ schedulers }: Pick<ClusterStatus, 'schedulers'>) {
  return (
    <Table
      caption="PD schedulers"
      columns={[
        { title: 'Scheduler', cell: ({ name }) => name.replace(/-scheduler$/, '') },
        { title: 'State', cell: ({ status }) => status ?? '–' },
        { title: 'Operators to create', cell: ({ waiting_moves }) => waiting_moves, isNumber: true },
        {
          title: 'Ends in',
          cell: ({ seconds_left }) => (seconds_left === undefined ? '–' : formatRemaining(seconds_left)),
          isNumber: true,
        },
        { title: 'Details', cell: ({ summary }) => summary },
      ]}
      rows={schedulers}
      keyOf={({ name }) => name}
      emptyText="No schedulers are enabled."
    />
  )
}
