import { changeAddress } from '../shell/address.ts'
import { Choice, titlesOf } from '../ui/field.tsx'
import { comparisons, keptText, kinds, type ProfileChoice, type ProfileView, spans } from './profile-view.ts'

interface ProfileControlsProps {
  readonly view: ProfileView
  readonly chosen: ProfileChoice
  readonly storeIds: readonly number[]
  readonly threads: readonly string[]
}

/** Controls for what the page shows. Each one is a URL parameter. */
export function ProfileControls({ view, chosen, storeIds, threads }: ProfileControlsProps) {
  const { kind, storeId, thread, than, kept, time } = view
  const stores = storeIds.map((id) => [`${id}`, `store ${id}`] as const)
  const known = new Set(thread === undefined ? threads : [thread, ...threads])
  return (
    <form class="profile-controls" onSubmit={(event) => event.preventDefault()}>
      <Choice
        label="Store"
        value={storeId === undefined ? '' : `${storeId}`}
        options={[['', 'all stores'], ...stores]}
        change={(node) => ({ node: node || undefined })}
      />
      <Choice
        label="Type"
        value={kind}
        options={titlesOf(kinds)}
        change={(name) => ({ kind: name, zoom: undefined })}
      />
      {kind !== 'activity' && (
        <>
          <Choice
            label="Thread"
            value={thread ?? ''}
            options={[['', 'all threads'], ...Array.from(known, (name) => [name, name] as const)]}
            change={(name) => ({ thread: name || undefined })}
          />
          <Choice
            label="Compare with"
            value={than}
            options={[
              ...titlesOf(comparisons),
              ...stores.map(([id, title]) => [`store-${id}`, title] as const),
              ...(kept === undefined ? [] : ([['baseline', 'the baseline']] as const)),
            ]}
            change={(name) => ({ than: name === 'none' ? undefined : name })}
          />
          <button
            type="button"
            title='Then select another time range or store to compare with this one'
            onClick={() => changeAddress({ kept: keptText(chosen), than: 'baseline' })}
          >
            Set as baseline
          </button>
        </>
      )}
      {time !== undefined && (
        <button type="button" onClick={() => changeAddress({ from: undefined, to: undefined })}>
          Show latest
        </button>
      )}
    </form>
  )
}

/** Selects the time span of the utilization chart. */
export function SpanChoice({ view }: Pick<ProfileControlsProps, 'view'>) {
  return (
    <form class="profile-controls" onSubmit={(event) => event.preventDefault()}>
      <Choice
        label="Time"
        value={view.span ?? ''}
        options={[['', 'the last day'], ...titlesOf(spans)]}
        change={(span) => ({ span: span || undefined })}
      />
    </form>
  )
}
