import { useState } from 'preact/hooks'
import { changeAddress } from '../shell/address.ts'
import { Field } from '../ui/field.tsx'
import { Panel } from '../ui/panel.tsx'
import { FlameGraph } from './flame-graph.tsx'
import { FunctionTable } from './function-table.tsx'
import type { FileForm, ProfileAnswer } from './profile-analysis.ts'
import { ProfileControls } from './profile-controls.tsx'
import { readProfiles, useRead } from './profile-data.ts'
import { comparedProfiles, type ProfileChoice, type ProfileView } from './profile-view.ts'
import type { ValueKind } from './profile-words.ts'
import { askWorker, fileFromWorker } from './worker-client.ts'

export interface ChosenPanelProps {
  readonly view: ProfileView
  readonly chosen: ProfileChoice
  /** All stores of the cluster. */
  readonly storeIds: readonly number[]
  readonly title: string
}

interface ShownProfiles {
  /** Undefined if the selected time range has no profiles. */
  readonly answer: ProfileAnswer | undefined
  readonly threads: readonly string[]
  readonly problems: readonly string[]
}

/** Shows the selected profiles as a flame graph and a function table, optionally compared with other profiles. */
export function FlamePanel({ view, kind, chosen, storeIds, title }: ChosenPanelProps & { readonly kind: ValueKind }) {
  const { thread, search, zoom } = view
  const compared = comparedProfiles(view, chosen)
  const idsOf = ({ storeId, isWithout }: ProfileChoice & { readonly isWithout?: boolean }) =>
    storeIds.filter((id) => storeId === undefined || (id === storeId) !== (isWithout ?? false))
  const shown = useRead(
    JSON.stringify([kind, thread, storeIds, chosen, compared]),
    async (signal): Promise<ShownProfiles> => {
      const [found, before] = await Promise.all([
        readProfiles(chosen, { storeIds: idsOf(chosen), kind, thread }, signal),
        compared && readProfiles(compared, { storeIds: idsOf(compared), kind, thread }, signal),
      ])
      const problems = [...found.problems, ...(before?.problems ?? [])]
      if (found.stores.length === 0) return { answer: undefined, threads: found.threads, problems }
      const isCompared = before !== undefined && before.stores.length > 0
      if (before !== undefined && !isCompared) problems.push('There is no profile to compare with')
      const answer = await askWorker({ kind, stores: found.stores, before: isCompared ? before.stores : undefined })
      return { answer, threads: found.threads, problems }
    },
  )
  return (
    <Panel title={title} data={shown}>
      {({ answer, threads, problems }) => (
        <>
          <ProfileControls view={view} chosen={chosen} storeIds={storeIds} threads={threads} />
          {problems.map((problem) => (
            <p key={problem} class="failure" role="status">
              {problem}
            </p>
          ))}
          {answer === undefined ? (
            <p class="quiet">No profile for this time range. Profiles are saved at the end of each minute.</p>
          ) : (
            <div class={`profile ${shown.isReading ? 'profile-old' : ''}`} aria-busy={shown.isReading}>
              <div class="profile-tools">
                <Field label="Search">
                  <input
                    type="search"
                    value={search}
                    placeholder="function or file"
                    onInput={({ currentTarget }) => changeAddress({ search: currentTarget.value || undefined }, true)}
                  />
                </Field>
                <Saving title={title} kind={kind} />
              </div>
              <FlameGraph root={answer.root} kind={kind} zoom={zoom} search={search} />
              <FunctionTable answer={answer} kind={kind} search={search} />
            </div>
          )}
        </>
      )}
    </Panel>
  )
}

const fileEnds: Readonly<Record<FileForm, string>> = { pprof: 'pb.gz', collapsed: 'txt' }

/** Saves the shown profile as a file. */
function Saving({ title, kind }: { readonly title: string; readonly kind: ValueKind }) {
  const [error, setError] = useState<string>()
  const save = async (form: FileForm) => {
    try {
      const bytes = await fileFromWorker(form)
      const link = document.createElement('a')
      link.href = URL.createObjectURL(new Blob([bytes as Uint8Array<ArrayBuffer>]))
      link.download = `${kind} ${title}`.replaceAll(/\W+/g, '-').concat('.', fileEnds[form]).toLowerCase()
      link.click()
      URL.revokeObjectURL(link.href)
      setError(undefined)
    } catch (failure) {
      setError(failure instanceof Error ? failure.message : String(failure))
    }
  }
  return (
    <>
      <button type="button" title="For go tool pprof, speedscope and Pyroscope" onClick={() => save('pprof')}>
        Save as pprof
      </button>
      <button type="button" title="Collapsed stacks, one per line" onClick={() => save('collapsed')}>
        Save as text
      </button>
      {error !== undefined && <span role="alert">Failed to save: {error}</span>}
    </>
  )
}
