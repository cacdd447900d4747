import { usePolled } from '../data/polled.ts'
import { addressWith, changeAddress } from '../shell/address.ts'
import { Link } from '../shell/link.tsx'
import { bytesText } from '../ui/amount.ts'
import { Panel } from '../ui/panel.tsx'
import { Table } from '../ui/table.tsx'
import { momentText, timestampMs } from '../ui/time-words.ts'
import { KeyEditor } from './key-editor.tsx'
import { formats, type KeysView, keyPath } from './keys-view.ts'
import { LockNote } from './lock-note.tsx'
import { type StoredValue, shortText, valueText } from './value-text.ts'

/** The response to `GET data/key`. */
export interface KeyDetails {
  /** Whether the node allows editing data from the dashboard. */
  readonly can_change: boolean
  readonly value: StoredValue | null
  readonly lock: { readonly kind: string; readonly start_ts: string; readonly primary: string } | null
  readonly versions: readonly {
    readonly kind: string
    readonly start_ts: string
    readonly commit_ts: string
    readonly value: StoredValue | null
  }[]
  readonly version_count: number
}

interface OpenedKeyProps {
  readonly view: KeysView
  /** The key, with escapes. */
  readonly text: string
}

const refreshMs = 15_000

/** Shows a key's value and, for a transactional key, its lock and versions. */
export function OpenedKey({ view, text }: OpenedKeyProps) {
  const asked = keyPath(view, text, 'key')
  const whole = keyPath(view, text, 'value')
  const polled = usePolled<KeyDetails>('path' in asked ? asked.path : undefined, refreshMs)
  const details = 'error' in asked ? { ...polled, value: undefined, error: asked.error } : polled
  return (
    <Panel title={`Key ${text}`} data={details}>
      {({ value, lock, versions, version_count, can_change }) => (
        <>
          {lock !== null && <LockNote lock={lock} />}
          {value === null ? (
            <p>The key has no value.</p>
          ) : (
            <>
              <p class="value-bar">
                <label>
                  Show as{' '}
                  <select
                    value={view.format}
                    onChange={({ currentTarget }) => changeAddress({ format: currentTarget.value })}
                  >
                    {Object.entries(formats).map(([format, { title }]) => (
                      <option key={format} value={format}>
                        {title}
                      </option>
                    ))}
                  </select>
                </label>
                <span>{bytesText(value.byte_count)}</span>
                {'path' in whole && <a href={`api/${whole.path}`}>Download value</a>}
              </p>
              {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll it */}
              <section class="value" tabIndex={0} aria-label="Value">
                <pre>{valueText(value, view.format)}</pre>
              </section>
              {value.start.length / 2 < value.byte_count && (
                <p class="quiet">
                  Showing the first {bytesText(value.start.length / 2)}. Download the value to see all of it.
                </p>
              )}
            </>
          )}
          {view.mode === 'txn' && (
            <Table
              caption='Versions of the key, newest first'
              columns={[
                { title: 'Committed', cell: ({ commit_ts }) => momentText(timestampMs(commit_ts)) },
                { title: 'Type', cell: ({ kind }) => kind },
                { title: 'Commit timestamp', cell: ({ commit_ts }) => <span class="key">{commit_ts}</span> },
                { title: 'Start timestamp', cell: ({ start_ts }) => <span class="key">{start_ts}</span> },
                { title: 'Size', cell: ({ value: old }) => old && bytesText(old.byte_count), isNumber: true },
                { title: 'Value', cell: ({ value: old }) => old && <span class="value-start">{shortText(old)}</span> },
              ]}
              rows={versions}
              keyOf={({ commit_ts, start_ts }) => `${commit_ts} ${start_ts}`}
              empty="No transaction has committed this key."
            />
          )}
          {version_count > versions.length && (
            <p class="quiet">
              Showing the newest {versions.length} of {version_count} versions.
            </p>
          )}
          {can_change && <KeyEditor view={view} text={text} value={value} />}
          <p>
            <Link to={addressWith({ key: undefined })}>Close</Link>
          </p>
        </>
      )}
    </Panel>
  )
}
