import { entriesOf, useStoreAnswers } from '../data/store-answers.ts'
import { addressValue, changeAddress } from '../shell/address.ts'
import type { Page } from '../shell/page.ts'
import { Panel } from '../ui/panel.tsx'
import { ProfileLink } from '../ui/profile-link.tsx'
import { SilentStores } from '../ui/silent-stores.tsx'
import { Table } from '../ui/table.tsx'
import { durationText, momentText } from '../ui/time-words.ts'
import { type Slow, slowMoments } from './slow-moments.ts'

const maxShownCount = 200

export const slowPage: Page = { name: 'slow', title: 'Slow log', Content: SlowPage }

function SlowPage() {
  const slow = useStoreAnswers<Slow>('slow')
  const isLongestFirst = addressValue('order') === 'longest'
  return (
    <Panel title="Slow commands and stalls" data={slow}>
      {(answers) => {
        const all = entriesOf(answers, slowMoments).sort((one, other) =>
          isLongestFirst ? other.durationMs - one.durationMs : other.unixMs - one.unixMs,
        )
        const thresholds = answers.find(({ value }) => value !== undefined)?.value
        return (
          <>
            <SilentStores answers={answers} />
            <label class="slow-order">
              Order{' '}
              <select
                value={isLongestFirst ? 'longest' : 'newest'}
                onChange={({ currentTarget }) => changeAddress({ order: currentTarget.value })}
              >
                <option value="newest">Newest first</option>
                <option value="longest">Longest first</option>
              </select>
            </label>
            <Table
              caption='Slow commands and event loop stalls'
              columns={[
                { title: 'Time', cell: ({ unixMs }) => momentText(unixMs) },
                { title: 'Store', cell: ({ storeId }) => storeId, isNumber: true },
                {
                  title: 'Command',
                  cell: ({ kind, command }) => (kind === 'stall' ? 'event loop stall' : command),
                },
                { title: 'Duration', cell: ({ durationMs }) => durationText(durationMs), isNumber: true },
                {
                  title: 'Profile',
                  cell: ({ storeId, unixMs, durationMs }) => (
                    <ProfileLink storeId={storeId} from={unixMs} to={unixMs + durationMs} />
                  ),
                },
                { title: 'Breakdown', cell: ({ reason }) => reason },
                { title: 'Region', cell: ({ regionId }) => regionId, isNumber: true },
              ]}
              rows={all.slice(0, maxShownCount).map((moment, index) => ({ ...moment, index }))}
              keyOf={({ storeId, unixMs, index }) => `${storeId} ${unixMs} ${index}`}
              empty='No slow commands or stalls since the stores started.'
            />
            {thresholds !== undefined && (
              <p class="quiet">
                Thresholds: {durationText(thresholds.command_threshold_ms)} for commands and{' '}
                {durationText(thresholds.stall_threshold_ms)} for stalls. Each store keeps the last 500 of each.
              </p>
            )}
          </>
        )
      }}
    </Panel>
  )
}
