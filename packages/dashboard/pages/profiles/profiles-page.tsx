import { useEffect, useState } from 'preact/hooks'
import { type Polled, usePolled } from '../data/polled.ts'
import { timeText } from '../heat/heat-words.ts'
import { addressValue } from '../shell/address.ts'
import type { Page } from '../shell/page.ts'
import { Panel } from '../ui/panel.tsx'
import { ActivityPanel } from './activity-panel.tsx'
import { BusyChart } from './busy-chart.tsx'
import { FlamePanel } from './flame-panel.tsx'
import { SpanChoice } from './profile-controls.tsx'
import { useBusyStores } from './profile-data.ts'
import { chosenProfiles, croppedRange, type ProfileChoice, profileView, shownRange } from './profile-view.ts'

export const profilesPage: Page = { name: 'profiles', title: 'Profiles', Content: Profiles }

/** Part of PD's response to `GET /pd/api/v1/stores`. */
interface StoreList {
  readonly stores: readonly { readonly store: { readonly id: number; readonly state_name: string } }[]
}

const minuteMs = 60_000

function Profiles() {
  const view = profileView(addressValue)
  const stores = usePolled<StoreList>('pd/stores', minuteMs)
  const nowMs = useMinute()
  const storeIds = (stores.value?.stores ?? [])
    .filter(({ store }) => store.state_name !== 'Tombstone')
    .map(({ store }) => store.id)
    .sort((left, right) => left - right)
  const asked = shownRange(view, nowMs)
  const busy = useBusyStores(storeIds, asked)
  const chosen = chosenProfiles(view, nowMs)
  const begins = busy.flatMap(({ entries }) => entries.map(({ unixMs }) => unixMs))
  const firstMs = begins.reduce((first, each) => Math.min(first, each), chosen.fromMs)
  const range = view.span === undefined ? croppedRange(asked, firstMs) : asked
  const list: Polled<typeof busy> = { ...stores, value: busy.length === 0 ? undefined : busy }
  return (
    <>
      <Panel title="Store utilization" data={list}>
        {(value) => (
          <>
            <SpanChoice view={view} />
            <BusyChart stores={value} range={range} chosen={chosen} />
          </>
        )}
      </Panel>
      {storeIds.length > 0 &&
        (view.kind === 'activity' ? (
          <ActivityPanel view={view} chosen={chosen} storeIds={storeIds} title={titleOf(chosen)} />
        ) : (
          <FlamePanel view={view} kind={view.kind} chosen={chosen} storeIds={storeIds} title={titleOf(chosen)} />
        ))}
    </>
  )
}

function titleOf({ storeId, fromMs, toMs }: ProfileChoice): string {
  return `${storeId === undefined ? 'All stores' : `Store ${storeId}`}, ${timeText(fromMs, toMs)}`
}

/** Returns the current time, updated once per minute, when new profiles appear. */
function useMinute(): number {
  const [nowMs, setNowMs] = useState(Date.now)
  useEffect(() => {
    const timer = setInterval(() => document.hidden || setNowMs(Date.now()), minuteMs)
    return () => clearInterval(timer)
  }, [])
  return nowMs
}
