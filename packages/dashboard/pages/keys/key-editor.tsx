import { fromEscapedText, toHex } from '@stratakv/core'
import { useState } from 'preact/hooks'
import { ask } from '../data/ask.ts'
import { type KeysView, keyPath } from './keys-view.ts'
import { type StoredValue, valueText } from './value-text.ts'

interface KeyEditorProps {
  readonly view: KeysView
  readonly text: string
  readonly value: StoredValue | null
}

/**
 * Writes a new value, or deletes the key after confirmation. Truncated values cannot be edited, because saving would
 * lose the rest.
 */
export function KeyEditor({ view, text, value }: KeyEditorProps) {
  const [news, setNews] = useState<string>()
  const [isSure, setSure] = useState(false)
  const isWhole = value === null || value.start.length / 2 === value.byte_count
  const target = keyPath(view, text, 'key')
  const change = async (method: 'PUT' | 'DELETE', typed = '') => {
    if ('error' in target) return
    try {
      const body = method === 'PUT' ? JSON.stringify({ value: toHex(fromEscapedText(typed)) }) : undefined
      await ask(target.path, undefined, { method, ...(body === undefined ? {} : { body }) })
      setNews(method === 'PUT' ? 'Value saved.' : 'Key deleted.')
    } catch (error) {
      setNews(error instanceof Error ? error.message : String(error))
    }
    setSure(false)
  }
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    const typed = new FormData(event.currentTarget as HTMLFormElement).get('value') as string
    // Forms submit line breaks as CRLF.
    void change('PUT', typed.replaceAll('\r\n', '\n'))
  }
  return (
    <form class="key-editor" onSubmit={submit}>
      {isWhole && (
        <>
          <label for="new-value">New value</label>
          <textarea
            id="new-value"
            name="value"
            rows={4}
            spellcheck={false}
            defaultValue={value === null ? '' : valueText(value, 'text')}
          />
          <button type="submit">Save value</button>
        </>
      )}
      {isSure ? (
        <button type="button" onClick={() => void change('DELETE')}>
          Confirm deletion
        </button>
      ) : (
        <button type="button" onClick={() => setSure(true)}>
          Delete key
        </button>
      )}
      <p role="status">{news}</p>
    </form>
  )
}
