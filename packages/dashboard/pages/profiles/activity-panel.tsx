import { Panel } from '../ui/panel.tsx'
import type { ProfilePanelProps } from './flame-panel.tsx'
import { ProfileControls } from './profile-controls.tsx'
import { readActivity, useAsyncValue } from './profile-data.ts'

/** Shows each store's activity report (active handles, memory, event loop delay) at the end of the selected range. */
export function ActivityPanel({ view, selected, storeIds, title }: ProfilePanelProps) {
  const selectedIds = storeIds.filter((id) => selected.storeId === undefined || selected.storeId === id)
  const texts = useAsyncValue(JSON.stringify([selectedIds, selected]), (signal) =>
    Promise.all(
      selectedIds.map(async (storeId) => {
        const text = await readActivity(storeId, selected, signal).catch((error: Error) => {
          signal.throwIfAborted()
          return error.message
        })
        return { storeId, text: text || 'no activity report' }
      }),
    ),
  )
  return (
    <Panel title={title} data={texts}>
      {(stores) => (
        <>
          <ProfileControls view={view} selected={selected} storeIds={storeIds} threads={[]} />
          {stores.map(({ storeId, text }) => (
            <section key={storeId} aria-label={`Store ${storeId}`}>
              <h3>Store {storeId}</h3>
              {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll it */}
              <pre class="scroll" tabIndex={0}>
                {text}
              </pre>
            </section>
          ))}
        </>
      )}
    </Panel>
  )
}
