import { useState } from 'preact/hooks'
import { updateUrl } from '../shell/url-state.ts'
import { Field } from '../ui/field.tsx'
import { Panel } from '../ui/panel.tsx'
import { FlameGraph } from './flame-graph.tsx'
import { FunctionTable } from './function-table.tsx'
import type { ExportFormat, ProfileReport } from './profile-analysis.ts'
import { ProfileControls } from './profile-controls.tsx'
import { readProfiles, useAsyncValue } from './profile-data.ts'
import type { ValueKind } from './profile-format.ts'
import { comparisonSelection, type ProfileSelection, type ProfileView } from './profile-view.ts'
import { analyzeInWorker, exportInWorker } from './worker-client.ts'

export interface ProfilePanelProps {
  readonly view: ProfileView
  readonly selected: ProfileSelection
  /** All stores of the cluster. */
  readonly storeIds: readonly number[]
  readonly title: string
}

interface FlamePanelData {
  /** `undefined` if the selected time range has no profiles. */
  readonly report: ProfileReport | undefined
  readonly threads: readonly string[]
  readonly warnings: readonly string[]
}

/** Shows the selected profiles as a flame graph and a function table, optionally compared with other profiles. */
export function FlamePanel({
  view,
  kind,
  selected,
  storeIds,
  title,
}: ProfilePanelProps & { readonly kind: ValueKind }) {
  const { thread, search, zoom } = view
  const baselineSelection = comparisonSelection(view, selected)
  const storeIdsOf = ({ storeId, isExcluded }: ProfileSelection & { readonly isExcluded?: boolean }) =>
    storeIds.filter((id) => storeId === undefined || (id === storeId) !== (isExcluded ?? false))
  const panelData = useAsyncValue(
    JSON.stringify([kind, thread, storeIds, selected, baselineSelection]),
    async (signal): Promise<FlamePanelData> => {
      const [current, baseline] = await Promise.all([
        readProfiles(selected, { storeIds: storeIdsOf(selected), kind, thread }, signal),
        baselineSelection &&
          readProfiles(baselineSelection, { storeIds: storeIdsOf(baselineSelection), kind, thread }, signal),
      ])
      const warnings = [...current.warnings, ...(baseline?.warnings ?? [])]
      if (current.stores.length === 0) return { report: undefined, threads: current.threads, warnings }
      const isCompared = baseline !== undefined && baseline.stores.length > 0
      if (baseline !== undefined && !isCompared) warnings.push('There is no profile to compare with')
      const report = await analyzeInWorker({
        kind,
        stores: current.stores,
        baseline: isCompared ? baseline.stores : undefined,
      })
      return { report, threads: current.threads, warnings }
    },
  )
  return (
    <Panel title={title} data={panelData}>
      {({ report, threads, warnings }) => (
        <>
          <ProfileControls view={view} selected={selected} storeIds={storeIds} threads={threads} />
          {warnings.map((warning) => (
            <p key={warning} class="failure" role="status">
              {warning}
            </p>
          ))}
          {report === undefined ? (
            <p class="muted">No profile for this time range. Profiles are saved at the end of each minute.</p>
          ) : (
            <div class={`profile ${panelData.isLoading ? 'profile-old' : ''}`} aria-busy={panelData.isLoading}>
              <div class="profile-tools">
                <Field label="Search">
                  <input
                    type="search"
                    value={search}
                    placeholder="function or file"
                    onInput={({ currentTarget }) => updateUrl({ search: currentTarget.value || undefined }, true)}
                  />
                </Field>
                <ExportButtons title={title} kind={kind} />
              </div>
              <FlameGraph root={report.root} kind={kind} zoom={zoom} search={search} />
              <FunctionTable report={report} kind={kind} search={search} />
            </div>
          )}
        </>
      )}
    </Panel>
  )
}

const fileExtensions: Readonly<Record<ExportFormat, string>> = { pprof: 'pb.gz', collapsed: 'txt' }

/** Buttons that save the displayed profile as a file. */
function ExportButtons({ title, kind }: { readonly title: string; readonly kind: ValueKind }) {
  const [error, setError] = useState<string>()
  const save = async (format: ExportFormat) => {
    try {
      const bytes = await exportInWorker(format)
      const link = document.createElement('a')
      link.href = URL.createObjectURL(new Blob([bytes as Uint8Array<ArrayBuffer>]))
      link.download = `${kind} ${title}`.replaceAll(/\W+/g, '-').concat('.', fileExtensions[format]).toLowerCase()
      link.click()
      URL.revokeObjectURL(link.href)
      setError(undefined)
    } catch (saveError) {
      setError(saveError instanceof Error ? saveError.message : String(saveError))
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
