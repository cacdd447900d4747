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

export const slowPage: Page = { name: 'slow', title: 'Slow moments', Content: SlowPage }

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
                <option value="newest">The newest first</option>
                <option value="longest">The longest first</option>
              </select>
            </label>
            <Table
              caption="Commands that took long, and times in which a store answered nobody"
              columns={[
                { title: 'Time', cell: ({ unixMs }) => momentText(unixMs) },
                { title: 'Store', cell: ({ storeId }) => storeId, isNumber: true },
                {
                  title: 'What',
                  cell: ({ kind, command }) => (kind === 'stall' ? 'the whole store stood still' : command),
                },
                { title: 'Took', cell: ({ durationMs }) => durationText(durationMs), isNumber: true },
                {
                  title: 'What ran then',
                  cell: ({ storeId, unixMs, durationMs }) => (
                    <ProfileLink storeId={storeId} from={unixMs} to={unixMs + durationMs} />
                  ),
                },
                { title: 'Where the time went', cell: ({ reason }) => reason },
                { title: 'Region', cell: ({ regionId }) => regionId, isNumber: true },
              ]}
              rows={all.slice(0, maxShownCount).map((moment, index) => ({ ...moment, index }))}
              keyOf={({ storeId, unixMs, index }) => `${storeId} ${unixMs} ${index}`}
              empty="Everything was fast since the stores were started."
            />
            {thresholds !== undefined && (
              <p class="quiet">
                Commands are listed from {durationText(thresholds.command_threshold_ms)} on, and stalls from{' '}
                {durationText(thresholds.stall_threshold_ms)} on. Each store remembers its last 500 of both.
              </p>
            )}
          </>
        )
      }}
    </Panel>
  )
}
