import { updateUrl } from '../shell/url-state.ts'
import { toSelectOptions, UrlSelect } from '../ui/field.tsx'
import { comparisons, encodeBaseline, kinds, type ProfileSelection, type ProfileView, spans } from './profile-view.ts'

interface ProfileControlsProps {
  readonly view: ProfileView
  readonly selected: ProfileSelection
  readonly storeIds: readonly number[]
  readonly threads: readonly string[]
}

/** Controls that select which profiles the page shows. Each control maps to a URL parameter. */
export function ProfileControls({ view, selected, storeIds, threads }: ProfileControlsProps) {
  const { kind, storeId, thread, compareWith, baseline, time } = view
  const stores = storeIds.map((id) => [`${id}`, `store ${id}`] as const)
  const threadNames = new Set(thread === undefined ? threads : [thread, ...threads])
  return (
    <form class="profile-controls" onSubmit={(event) => event.preventDefault()}>
      <UrlSelect
        label="Store"
        value={storeId === undefined ? '' : `${storeId}`}
        options={[['', 'all stores'], ...stores]}
        toUrlChange={(node) => ({ node: node || undefined })}
      />
      <UrlSelect
        label="Type"
        value={kind}
        options={toSelectOptions(kinds)}
        toUrlChange={(name) => ({ kind: name, zoom: undefined })}
      />
      {kind !== 'activity' && (
        <>
          <UrlSelect
            label="Thread"
            value={thread ?? ''}
            options={[['', 'all threads'], ...Array.from(threadNames, (name) => [name, name] as const)]}
            toUrlChange={(name) => ({ thread: name || undefined })}
          />
          <UrlSelect
            label="Compare with"
            value={compareWith}
            options={[
              ...toSelectOptions(comparisons),
              ...stores.map(([id, title]) => [`store-${id}`, title] as const),
              ...(baseline === undefined ? [] : ([['baseline', 'the baseline']] as const)),
            ]}
            toUrlChange={(name) => ({ compareWith: name === 'none' ? undefined : name })}
          />
          <button
            type="button"
            title="Saves this selection as the baseline. Then select another time range or store to compare with it."
            onClick={() => updateUrl({ baseline: encodeBaseline(selected), compareWith: 'baseline' })}
          >
            Set as baseline
          </button>
        </>
      )}
      {time !== undefined && (
        <button type="button" onClick={() => updateUrl({ from: undefined, to: undefined })}>
          Show latest
        </button>
      )}
    </form>
  )
}

/** Selects the time span of the utilization chart. */
export function SpanSelect({ view }: Pick<ProfileControlsProps, 'view'>) {
  return (
    <form class="profile-controls" onSubmit={(event) => event.preventDefault()}>
      <UrlSelect
        label="Time"
        value={view.span ?? ''}
        options={[['', 'the last day'], ...toSelectOptions(spans)]}
        toUrlChange={(span) => ({ span: span || undefined })}
      />
    </form>
  )
}
