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
import { chartRange, cropRange, type ProfileSelection, parseProfileView, selectedProfiles } from './profile-view.ts'
import { UtilizationChart } from './utilization-chart.tsx'

export const profilesPage: Page = { name: 'profiles', title: 'Profiles', Content: Profiles }

/** Part of PD's response to `GET /pd/api/v1/stores`. */
interface StoreList {
  readonly stores: readonly { readonly store: { readonly id: number; readonly state_name: string } }[]
}

const minuteMs = 60_000

function Profiles() {
  const view = parseProfileView(urlParam)
  const stores = usePolled<StoreList>('pd/stores', minuteMs)
  const nowMs = useCurrentMinute()
  const storeIds = (stores.value?.stores ?? [])
    .filter(({ store }) => store.state_name !== 'Tombstone')
    .map(({ store }) => store.id)
    .sort((left, right) => left - right)
  const requestedRange = chartRange(view, nowMs)
  const mainThreadProfiles = useMainThreadProfiles(storeIds, requestedRange)
  const selected = selectedProfiles(view, nowMs)
  const startTimes = mainThreadProfiles.flatMap(({ entries }) => entries.map(({ unixMs }) => unixMs))
  const firstMs = startTimes.reduce((first, time) => Math.min(first, time), selected.fromMs)
  const range = view.span === undefined ? cropRange(requestedRange, firstMs) : requestedRange
  const utilizationData: Polled<typeof mainThreadProfiles> = {
    ...stores,
    value: mainThreadProfiles.length === 0 ? undefined : mainThreadProfiles,
  }
  return (
    <>
      <Panel title="Store utilization" data={utilizationData}>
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

/** Returns the current time. It is updated once per minute, which is how often new profiles appear. */
function useCurrentMinute(): number {
  const [nowMs, setNowMs] = useState(Date.now)
  useEffect(() => {
    const timer = setInterval(() => document.hidden || setNowMs(Date.now()), minuteMs)
    return () => clearInterval(timer)
  }, [])
  return nowMs
}
