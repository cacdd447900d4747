import { collectEntries, useStoreResponses } from '../data/store-responses.ts'
import type { Page } from '../shell/page.ts'
import { updateUrl, urlParam } from '../shell/url-state.ts'
import { Panel } from '../ui/panel.tsx'
import { ProfileLink } from '../ui/profile-link.tsx'
import { Table } from '../ui/table.tsx'
import { formatDuration, formatTime } from '../ui/time-format.ts'
import { UnreachableStores } from '../ui/unreachable-stores.tsx'
import { type SlowLogResponse, slowLogEntries } from './slow-log.ts'

const maxRows = 200

export const slowLogPage: Page = { name: 'slow', title: 'Slow log', Content: SlowLogPage }

function SlowLogPage() {
  const slowLogs = useStoreResponses<SlowLogResponse>('slow')
  const isLongestFirst = urlParam('order') === 'longest'
  return (
    <Panel title="Slow commands and stalls" data={slowLogs}>
      {(responses) => {
        const entries = collectEntries(responses, slowLogEntries).sort((left, right) =>
          isLongestFirst ? right.durationMs - left.durationMs : right.unixMs - left.unixMs,
        )
        const thresholds = responses.find(({ value }) => value !== undefined)?.value
        return (
          <>
            <UnreachableStores responses={responses} />
            <label class="slow-order">
              Order{' '}
              <select
                value={isLongestFirst ? 'longest' : 'newest'}
                onChange={({ currentTarget }) => updateUrl({ order: currentTarget.value })}
              >
                <option value="newest">Newest first</option>
                <option value="longest">Longest first</option>
              </select>
            </label>
            <Table
              caption="Slow commands and event loop stalls"
              columns={[
                { title: 'Time', cell: ({ unixMs }) => formatTime(unixMs) },
                { title: 'Store', cell: ({ storeId }) => storeId, isNumber: true },
                {
                  title: 'Command',
                  cell: ({ kind, command }) => (kind === 'stall' ? 'event loop stall' : command),
                },
                { title: 'Duration', cell: ({ durationMs }) => formatDuration(durationMs), isNumber: true },
                {
                  title: 'Profile',
                  cell: ({ storeId, unixMs, durationMs }) => (
                    <ProfileLink storeId={storeId} from={unixMs} to={unixMs + durationMs} />
                  ),
                },
                { title: 'Breakdown', cell: ({ breakdown }) => breakdown },
                { title: 'Keyspace', cell: ({ keyspace }) => keyspace },
                { title: 'Region', cell: ({ regionId }) => regionId, isNumber: true },
              ]}
              rows={entries.slice(0, maxRows).map((entry, index) => ({ ...entry, index }))}
              keyOf={({ storeId, unixMs, index }) => `${storeId} ${unixMs} ${index}`}
              emptyText="No slow commands or stalls since the stores started."
            />
            {thresholds !== undefined && (
              <p class="muted">
                Thresholds: {formatDuration(thresholds.command_threshold_ms)} for commands and{' '}
                {formatDuration(thresholds.stall_threshold_ms)} for stalls. Each store keeps the last 500 of each.
              </p>
            )}
          </>
        )
      }}
    </Panel>
  )
}
