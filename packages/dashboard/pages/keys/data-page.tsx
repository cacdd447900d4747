import { apiVersionNamed } from '@stratakv/api-v2'
import { fromHex } from '@stratakv/core/internal'
import { describeIndexKey, formatKey } from '../../src/internal.ts'
import { type Polled, usePolled } from '../data/polled.ts'
import { Link } from '../shell/link.tsx'
import type { Page } from '../shell/page.ts'
import { urlParam, urlWith } from '../shell/url-state.ts'
import { formatBytes } from '../ui/number-format.ts'
import { Panel } from '../ui/panel.tsx'
import { Table } from '../ui/table.tsx'
import { KeyDetailsPanel } from './key-details.tsx'
import { KeySearch } from './key-search.tsx'
import { type KeysView, listPath, parseKeysView } from './keys-view.ts'
import { formatExpiry, formatPreview, type StoredValue } from './value-format.ts'

/** The response to `GET data/keys`. */
interface KeyList {
  readonly api_version: string
  /** Keys are hex. `value` is `null` if the node did not read it, because earlier values used up the read budget. */
  readonly keys: readonly { readonly key: string; readonly value: StoredValue | null }[]
  /** The first key of the next page, or `null` if there is none. */
  readonly next: string | null
}

/** Refresh interval while the page is visible. */
const pollIntervalMs = 15_000

export const dataPage: Page = { name: 'data', title: 'Data', Content: DataBrowser }

function DataBrowser() {
  const view = parseKeysView(urlParam)
  const request = listPath(view)
  const polled = usePolled<KeyList>('path' in request ? request.path : undefined, pollIntervalMs)
  // An invalid key is displayed like an error from the node.
  const keys = 'error' in request ? { ...polled, value: undefined, error: request.error } : polled
  return (
    <>
      <section class="panel" aria-label="Search">
        <KeySearch
          view={view}
          hasKeyspaces={apiVersionNamed(keys.value?.api_version ?? '')?.hasKeyspaces || view.keyspace !== ''}
        />
        <p class="muted">
          A key or prefix is a tuple, such as <code>["users",42]</code>, or a string. In a string, escape a binary byte
          as <code>\x00</code>, and a backslash as <code>\\</code>.
        </p>
      </section>
      {view.key !== undefined && <KeyDetailsPanel view={view} keyText={view.key} />}
      <Keys keys={keys} view={view} />
    </>
  )
}

function Keys({ keys, view }: { readonly keys: Polled<KeyList>; readonly view: KeysView }) {
  return (
    <Panel title="Keys" data={keys}>
      {(list) => (
        <>
          <Table
            caption="Keys with value previews"
            columns={[
              {
                title: 'Key',
                cell: ({ key }) => {
                  const text = formatKey(fromHex(key))
                  return (
                    <Link to={urlWith({ key: text })} isCurrent={text === view.key}>
                      <span class="key">{text}</span>
                    </Link>
                  )
                },
              },
              {
                title: 'Size',
                cell: ({ value }) => (value === null ? '' : formatBytes(value.byte_count)),
                isNumber: true,
              },
              {
                title: 'Value',
                cell: ({ key, value }) => {
                  const note = view.mode === 'txn' ? describeIndexKey(fromHex(key)) : undefined
                  if (note !== undefined) return <span class="muted">{note}</span>
                  return (
                    <span class="value-start">{value === null ? 'click the key to load' : formatPreview(value)}</span>
                  )
                },
              },
              ...(list.keys.some(({ value }) => value?.expires_at_ms !== undefined)
                ? [{ title: 'Expiry', cell: ({ value }: KeyList['keys'][number]) => formatExpiry(value) }]
                : []),
            ]}
            rows={list.keys}
            keyOf={({ key }) => key}
            emptyText={
              view.mode === 'txn'
                ? 'No matching transactional keys. For raw keys, change the mode.'
                : 'No matching raw keys.'
            }
          />
          <p class="key-pages">
            {view.startKey !== '' && <Link to={urlWith({ start: undefined })}>First page</Link>}
            {list.next !== null && <Link to={urlWith({ start: formatKey(fromHex(list.next)) })}>Next page</Link>}
          </p>
        </>
      )}
    </Panel>
  )
}
