import { usePolled } from '../data/polled.ts'
import { Link } from '../shell/link.tsx'
import { updateUrl, urlWith } from '../shell/url-state.ts'
import { formatBytes } from '../ui/number-format.ts'
import { Panel } from '../ui/panel.tsx'
import { Table } from '../ui/table.tsx'
import { formatTime, timestampMs } from '../ui/time-format.ts'
import { KeyEditor } from './key-editor.tsx'
import { formats, type KeysView, keyPath } from './keys-view.ts'
import { LockNotice } from './lock-notice.tsx'
import { formatExpiry, formatPreview, formatValue, type StoredValue } from './value-format.ts'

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

interface KeyDetailsPanelProps {
  readonly view: KeysView
  /** The key as a tuple or an escaped string, as the user types it. */
  readonly keyText: string
}

const pollIntervalMs = 15_000

/** Shows a key's value and, for a transactional key, its lock and versions. */
export function KeyDetailsPanel({ view, keyText }: KeyDetailsPanelProps) {
  const request = keyPath(view, keyText, 'key')
  const download = keyPath(view, keyText, 'value')
  const polled = usePolled<KeyDetails>('path' in request ? request.path : undefined, pollIntervalMs)
  const details = 'error' in request ? { ...polled, value: undefined, error: request.error } : polled
  return (
    <Panel title={`Key ${keyText}`} data={details}>
      {({ value, lock, versions, version_count, can_change }) => (
        <>
          {lock !== null && <LockNotice lock={lock} />}
          {value === null ? (
            <p>The key has no value.</p>
          ) : (
            <>
              <p class="value-bar">
                <label>
                  Show as{' '}
                  <select
                    value={view.format}
                    onChange={({ currentTarget }) => updateUrl({ format: currentTarget.value })}
                  >
                    {Object.entries(formats).map(([format, { title }]) => (
                      <option key={format} value={format}>
                        {title}
                      </option>
                    ))}
                  </select>
                </label>
                <span>{formatBytes(value.byte_count)}</span>
                {value.expires_at_ms !== undefined && <span>{formatExpiry(value)}</span>}
                {'path' in download && <a href={`api/${download.path}`}>Download value</a>}
              </p>
              {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll it */}
              <section class="value" tabIndex={0} aria-label="Value">
                <pre>{formatValue(value, view.format)}</pre>
              </section>
              {value.prefix.length / 2 < value.byte_count && (
                <p class="muted">
                  Showing the first {formatBytes(value.prefix.length / 2)}. Download the value to see all of it.
                </p>
              )}
            </>
          )}
          {view.mode === 'txn' && (
            <Table
              caption="Versions of the key, newest first"
              columns={[
                { title: 'Committed', cell: ({ commit_ts }) => formatTime(timestampMs(commit_ts)) },
                { title: 'Type', cell: ({ kind }) => kind },
                { title: 'Commit timestamp', cell: ({ commit_ts }) => <span class="key">{commit_ts}</span> },
                { title: 'Start timestamp', cell: ({ start_ts }) => <span class="key">{start_ts}</span> },
                {
                  title: 'Size',
                  cell: ({ value: versionValue }) => versionValue && formatBytes(versionValue.byte_count),
                  isNumber: true,
                },
                {
                  title: 'Value',
                  cell: ({ value: versionValue }) =>
                    versionValue && <span class="value-start">{formatPreview(versionValue)}</span>,
                },
              ]}
              rows={versions}
              keyOf={({ commit_ts, start_ts }) => `${commit_ts} ${start_ts}`}
              emptyText="No transaction has committed this key."
            />
          )}
          {version_count > versions.length && (
            <p class="muted">
              Showing the newest {versions.length} of {version_count} versions.
            </p>
          )}
          {can_change && <KeyEditor view={view} keyText={keyText} value={value} />}
          <p>
            <Link to={urlWith({ key: undefined })}>Close</Link>
          </p>
        </>
      )}
    </Panel>
  )
}
