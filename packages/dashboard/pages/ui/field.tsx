import type { ComponentChildren } from 'preact'
import { type AddressChange, changeAddress } from '../shell/address.ts'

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

interface ChoiceProps {
  readonly label: string
  readonly value: string
  readonly options: readonly (readonly [value: string, title: string])[]
  /** Maps the selected value to URL changes. */
  readonly change: (value: string) => AddressChange
}

/** A dropdown whose value is stored in the URL. */
export function Choice({ label, value, options, change }: ChoiceProps) {
  return (
    <Field label={label}>
      <select value={value} onChange={({ currentTarget }) => changeAddress(change(currentTarget.value))}>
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
export function titlesOf(
  things: Readonly<Record<string, { readonly title: string }>>,
): [value: string, title: string][] {
  return Object.entries(things).map(([name, { title }]) => [name, title])
}
