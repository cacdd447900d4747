import { expiredLocks, type LocksReport } from '@stratakv/status-server/internal/reports'
import type { Polled } from '../data/polled.ts'
import { collectEntries, type StoreResponse, useStoreResponses } from '../data/store-responses.ts'
import type { Page } from '../shell/page.ts'
import { Panel } from '../ui/panel.tsx'
import { ProfileLink } from '../ui/profile-link.tsx'
import { Table } from '../ui/table.tsx'
import { formatDuration, formatTime, timestampMs } from '../ui/time-format.ts'
import { UnreachableStores } from '../ui/unreachable-stores.tsx'
import { formatLockType } from './lock-type.ts'
import { findRootBlockers } from './lock-waits.ts'
import { LockedKey } from './locked-key.tsx'

type PolledLocks = Polled<readonly StoreResponse<LocksReport>[]>

/** Maximum number of rows per table. */
const maxRows = 200

export const transactionsPage: Page = { name: 'transactions', title: 'Transactions', Content: Transactions }

function Transactions() {
  const locks: PolledLocks = useStoreResponses<LocksReport>('locks', 2000)
  return (
    <>
      <Blockers locks={locks} />
      <Waits locks={locks} />
      <HeldLocks locks={locks} />
      <Deadlocks locks={locks} />
    </>
  )
}

function Blockers({ locks }: { readonly locks: PolledLocks }) {
  return (
    <Panel title="Blocking transactions" data={locks}>
      {(responses) => (
        <>
          <UnreachableStores responses={responses} />
          <Table
            caption="Transactions that others wait for"
            columns={[
              { title: 'Transaction', cell: ({ startTs }) => <TransactionLabel startTs={startTs} /> },
              { title: 'Blocked transactions', cell: ({ blockedCount }) => blockedCount, isNumber: true },
              { title: 'Longest wait', cell: ({ maxWaitedMs }) => formatDuration(maxWaitedMs), isNumber: true },
              {
                title: 'Contended keys',
                cell: ({ keys }) => (
                  <>
                    {keys.slice(0, 3).map((key) => (
                      <div key={key}>
                        <LockedKey text={key} />
                      </div>
                    ))}
                    {keys.length > 3 && <span class="muted">and {keys.length - 3} more</span>}
                  </>
                ),
              },
            ]}
            rows={findRootBlockers(collectEntries(responses, ({ waits }) => waits)).slice(0, maxRows)}
            keyOf={({ startTs }) => startTs}
            emptyText="No lock waits."
          />
        </>
      )}
    </Panel>
  )
}

function Waits({ locks }: { readonly locks: PolledLocks }) {
  return (
    <Panel title="Lock waits" data={locks}>
      {(responses) => (
        <Table
          caption="Transactions waiting for a lock, longest wait first"
          columns={[
            { title: 'Transaction', cell: ({ start_ts }) => <TransactionLabel startTs={start_ts} /> },
            { title: 'Waits for', cell: ({ waits_for_ts }) => <TransactionLabel startTs={waits_for_ts} /> },
            { title: 'Key', cell: ({ key }) => <LockedKey text={key} /> },
            { title: 'Wait time', cell: ({ waited_ms }) => formatDuration(waited_ms), isNumber: true },
            { title: 'Store', cell: ({ storeId }) => storeId, isNumber: true },
          ]}
          rows={collectEntries(responses, ({ waits }) => waits)
            .sort((left, right) => right.waited_ms - left.waited_ms)
            .slice(0, maxRows)}
          keyOf={({ storeId, start_ts, key }) => `${storeId} ${start_ts} ${key}`}
          emptyText="No lock waits."
        />
      )}
    </Panel>
  )
}

function HeldLocks({ locks }: { readonly locks: PolledLocks }) {
  return (
    <Panel title="Locked keys" data={locks}>
      {(responses) => {
        const allLocks = collectEntries(responses, (value) => value.locks).sort(
          (left, right) => right.age_ms - left.age_ms,
        )
        const expired = expiredLocks(allLocks)
        return (
          <>
            <p class="muted">
              {truncationNote(responses.flatMap(({ value }) => value ?? []))} A lock expires when its transaction has
              sent no heartbeat within the lock's TTL. The store, or the next transaction that needs the key, then
              resolves it.
            </p>
            <Table
              caption="Locked keys, oldest transaction first"
              columns={[
                { title: 'Key', cell: ({ key }) => <LockedKey text={key} /> },
                { title: 'Transaction', cell: ({ start_ts }) => <TransactionLabel startTs={start_ts} /> },
                {
                  title: 'Age',
                  cell: (lock) => (
                    <>
                      {formatDuration(lock.age_ms)}
                      {expired.has(lock) && <div class="expired">expired</div>}
                    </>
                  ),
                  isNumber: true,
                },
                { title: 'Type', cell: formatLockType },
                { title: 'Primary key', cell: ({ primary }) => <LockedKey text={primary} /> },
                { title: 'Region', cell: ({ region_id }) => region_id, isNumber: true },
                { title: 'Store', cell: ({ storeId }) => storeId, isNumber: true },
              ]}
              rows={allLocks.slice(0, maxRows)}
              keyOf={({ storeId, place, key }) => `${storeId} ${place} ${key}`}
              emptyText="No locks."
            />
          </>
        )
      }}
    </Panel>
  )
}

/** Returns a note with the total number of locks if the table cannot show them all. */
function truncationNote(reports: readonly LocksReport[]): string {
  const count = reports.reduce((sum, { lock_count }) => sum + lock_count, 0)
  if (count <= maxRows) return ''
  const more = reports.every(({ is_complete }) => is_complete) ? '' : 'more than '
  return `Showing the oldest ${maxRows} of ${more}${count} locks.`
}

function Deadlocks({ locks }: { readonly locks: PolledLocks }) {
  return (
    <Panel title="Deadlocks" data={locks}>
      {(responses) => (
        <Table
          caption="Recent deadlocks, newest first"
          columns={[
            { title: 'Time', cell: ({ time }) => formatTime(Date.parse(time)) },
            {
              title: 'Wait chain',
              cell: ({ chain }) => (
                <ol class="wait-chain">
                  {chain.map(({ start_ts, waits_for_ts, key }) => (
                    <li key={start_ts}>
                      <TransactionLabel startTs={start_ts} /> waited for <TransactionLabel startTs={waits_for_ts} /> at{' '}
                      <LockedKey text={key} />
                    </li>
                  ))}
                </ol>
              ),
            },
            { title: 'Store', cell: ({ storeId }) => storeId, isNumber: true },
            {
              title: 'Profile',
              cell: ({ storeId, time }) => (
                <ProfileLink storeId={storeId} from={Date.parse(time)} to={Date.parse(time) + 1} />
              ),
            },
          ]}
          rows={collectEntries(responses, ({ deadlocks }) => deadlocks)
            .sort((left, right) => Date.parse(right.time) - Date.parse(left.time))
            .slice(0, maxRows)}
          keyOf={({ storeId, time, chain }) => `${storeId} ${time} ${chain[0]?.start_ts}`}
          emptyText="No deadlocks since the stores started."
        />
      )}
    </Panel>
  )
}

/** Shows a transaction's start timestamp with the corresponding wall-clock time. */
function TransactionLabel({ startTs }: { readonly startTs: string }) {
  return (
    <>
      <span class="key">{startTs}</span> <span class="muted">({formatTime(timestampMs(startTs))})</span>
    </>
  )
}
