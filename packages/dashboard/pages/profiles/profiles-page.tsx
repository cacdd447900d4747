import { useEffect, useState } from 'preact/hooks'
import { type Polled, usePolled } from '../data/polled.ts'
import { formatTimeRange } from '../key-visualizer/heatmap-format.ts'
import type { Page } from '../shell/page.ts'
import { urlParam } from '../shell/url-state.ts'
import { Panel } from '../ui/panel.tsx'
import { ActivityPanel } from './activity-panel.tsx'
import { FlamePanel } from './flame-panel.tsx'
import { SpanSelect } from './profile-controls.tsx'
import { useMainThreadProfiles } from './profile-data.ts'
import { croppedRange, type ProfileSelection, profileView, selectedProfiles, shownRange } from './profile-view.ts'
import { UtilizationChart } from './utilization-chart.tsx'

export const profilesPage: Page = { name: 'profiles', title: 'Profiles', Content: Profiles }

/** Part of PD's response to `GET /pd/api/v1/stores`. */
interface StoreList {
  readonly stores: readonly { readonly store: { readonly id: number; readonly state_name: string } }[]
}

const minuteMs = 60_000

function Profiles() {
  const view = profileView(urlParam)
  const stores = usePolled<StoreList>('pd/stores', minuteMs)
  const nowMs = useMinute()
  const storeIds = (stores.value?.stores ?? [])
    .filter(({ store }) => store.state_name !== 'Tombstone')
    .map(({ store }) => store.id)
    .sort((left, right) => left - right)
  const requestedRange = shownRange(view, nowMs)
  const busy = useMainThreadProfiles(storeIds, requestedRange)
  const selected = selectedProfiles(view, nowMs)
  const begins = busy.flatMap(({ entries }) => entries.map(({ unixMs }) => unixMs))
  const firstMs = begins.reduce((first, each) => Math.min(first, each), selected.fromMs)
  const range = view.span === undefined ? croppedRange(requestedRange, firstMs) : requestedRange
  const list: Polled<typeof busy> = { ...stores, value: busy.length === 0 ? undefined : busy }
  return (
    <>
      <Panel title="Store utilization" data={list}>
        {(value) => (
          <>
            <SpanSelect view={view} />
            <UtilizationChart stores={value} range={range} selected={selected} />
          </>
        )}
      </Panel>
      {storeIds.length > 0 &&
        (view.kind === 'activity' ? (
          <ActivityPanel view={view} selected={selected} storeIds={storeIds} title={titleOf(selected)} />
        ) : (
          <FlamePanel view={view} kind={view.kind} selected={selected} storeIds={storeIds} title={titleOf(selected)} />
        ))}
    </>
  )
}

function titleOf({ storeId, fromMs, toMs }: ProfileSelection): string {
  return `${storeId === undefined ? 'All stores' : `Store ${storeId}`}, ${formatTimeRange(fromMs, toMs)}`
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
