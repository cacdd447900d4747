import { updateUrl } from '../shell/url-state.ts'
import { Field } from '../ui/field.tsx'
import { type KeysView, modes } from './keys-view.ts'

interface KeySearchProps {
  readonly view: KeysView
  /** True in clusters with API V2. */
  readonly hasKeyspaces: boolean
}

/** The search form that selects which keys to list. */
export function KeySearch({ view, hasKeyspaces }: KeySearchProps) {
  const search = (event: SubmitEvent) => {
    event.preventDefault()
    const formData = new FormData(event.currentTarget as HTMLFormElement)
    const value = (name: string) => (formData.get(name) as string | null) || undefined
    updateUrl({
      mode: value('mode'),
      keyspace: value('keyspace'),
      prefix: value('prefix'),
      start: value('start'),
      end: value('end'),
      key: undefined,
    })
  }
  return (
    // Recreate the fields when the URL changes, so that they show the query of the displayed keys.
    <form class="key-search" onSubmit={search} key={JSON.stringify({ ...view, key: '', format: '' })}>
      <Field label="Mode">
        <select name="mode" defaultValue={view.mode}>
          {Object.entries(modes).map(([mode, { title }]) => (
            <option key={mode} value={mode} selected={mode === view.mode}>
              {title}
            </option>
          ))}
        </select>
      </Field>
      {hasKeyspaces && <TextField name="keyspace" label="Keyspace" value={view.keyspace} placeholder="DEFAULT" />}
      <TextField name="prefix" label="Prefix" value={view.prefix} placeholder='["users"] or users/' />
      <TextField name="start" label="Start key" value={view.startKey} placeholder="inclusive" />
      <TextField name="end" label="End key" value={view.endKey} placeholder="exclusive" />
      <button type="submit">Search</button>
    </form>
  )
}

interface TextFieldProps {
  readonly name: string
  readonly label: string
  readonly value: string
  readonly placeholder: string
}

function TextField({ name, label, value, placeholder }: TextFieldProps) {
  return (
    <Field label={label}>
      <input
        name={name}
        type="text"
        defaultValue={value}
        placeholder={placeholder}
        autocomplete="off"
        spellcheck={false}
      />
    </Field>
  )
}
