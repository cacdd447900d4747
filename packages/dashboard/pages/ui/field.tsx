import type { ComponentChildren } from 'preact'
import { type UrlChange, updateUrl } from '../shell/url-state.ts'

/** A form control with a label above it. */
export function Field({ label, children }: { readonly label: string; readonly children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the control is the child
    <label>
      <span class="field-label">{label}</span>
      {children}
    </label>
  )
}

interface UrlSelectProps {
  readonly label: string
  readonly value: string
  readonly options: readonly (readonly [value: string, title: string])[]
  /** Maps the selected value to URL changes. */
  readonly toUrlChange: (value: string) => UrlChange
}

/** A dropdown whose value is stored in the URL. */
export function UrlSelect({ label, value, options, toUrlChange }: UrlSelectProps) {
  return (
    <Field label={label}>
      <select value={value} onChange={({ currentTarget }) => updateUrl(toUrlChange(currentTarget.value))}>
        {options.map(([option, title]) => (
          <option key={option} value={option}>
            {title}
          </option>
        ))}
      </select>
    </Field>
  )
}

/** Converts a record of titled items to the options of a {@link UrlSelect}. */
export function toSelectOptions(
  items: Readonly<Record<string, { readonly title: string }>>,
): [value: string, title: string][] {
  return Object.entries(items).map(([name, { title }]) => [name, title])
}
