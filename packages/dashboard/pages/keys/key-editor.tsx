import { toHex } from '@stratakv/core/internal'
import { useState } from 'preact/hooks'
import { parseValue } from '../../src/internal.ts'
import { apiFetch } from '../data/api-fetch.ts'
import { type KeysView, keyPath } from './keys-view.ts'
import { formatValue, type StoredValue } from './value-format.ts'

interface KeyEditorProps {
  readonly view: KeysView
  readonly keyText: string
  readonly value: StoredValue | null
}

/**
 * Writes a new value, or deletes the key after confirmation. Truncated values cannot be edited, because saving would
 * lose the bytes that were not loaded.
 */
export function KeyEditor({ view, keyText, value }: KeyEditorProps) {
  const [status, setStatus] = useState<string>()
  const [isConfirming, setConfirming] = useState(false)
  const isComplete = value === null || value.prefix.length / 2 === value.byte_count
  const target = keyPath(view, keyText, 'key')
  const sendMutation = async (method: 'PUT' | 'DELETE', input = '', keepsExpiry = false) => {
    if ('error' in target) return
    try {
      const expires_at_ms = keepsExpiry ? value?.expires_at_ms : undefined
      const body = method === 'PUT' ? JSON.stringify({ value: toHex(parseValue(input)), expires_at_ms }) : undefined
      // The node rejects a browser's default content type, because a cross-site form could send it too.
      const headers = { 'content-type': 'application/json' }
      await apiFetch(target.path, undefined, { method, headers, ...(body === undefined ? {} : { body }) })
      setStatus(method === 'PUT' ? 'Value saved.' : 'Key deleted.')
    } catch (error) {
      setStatus(error instanceof Error ? error.message : String(error))
    }
    setConfirming(false)
  }
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    const form = new FormData(event.currentTarget as HTMLFormElement)
    const input = form.get('value') as string
    // Forms submit line breaks as CRLF.
    void sendMutation('PUT', input.replaceAll('\r\n', '\n'), form.has('keep-expiry'))
  }
  return (
    <form class="key-editor" onSubmit={submit}>
      {isComplete && (
        <>
          <label for="new-value">New value</label>
          <textarea
            id="new-value"
            name="value"
            rows={4}
            spellcheck={false}
            defaultValue={value === null ? '' : formatValue(value, 'text')}
          />
          {value?.expires_at_ms !== undefined && (
            <label>
              <input type="checkbox" name="keep-expiry" defaultChecked /> Keep the expiry time
            </label>
          )}
          <button type="submit">Save value</button>
        </>
      )}
      {isConfirming ? (
        <button type="button" onClick={() => void sendMutation('DELETE')}>
          Confirm deletion
        </button>
      ) : (
        <button type="button" onClick={() => setConfirming(true)}>
          Delete key
        </button>
      )}
      <p role="status">{status}</p>
    </form>
  )
}
