/** An HTTP response body. Properties that are `undefined` are omitted, as with Go's `omitempty`. */
export type Json =
  null | boolean | number | bigint | string | readonly Json[] | { readonly [key: string]: Json | undefined }

/**
 * A response body that is already serialized. Used for large responses, which must be serialized in chunks to avoid
 * blocking the event loop.
 */
export class RawJson {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }
}

/**
 * Serializes JSON with two-space indentation. Unlike JSON.stringify, it writes bigints as numbers: Go clients expect
 * cluster ids and timestamps as exact 64-bit integers.
 */
export function formatJson(value: Json, indent = ''): string {
  if (typeof value === 'bigint') return value.toString()
  if (value === null || typeof value !== 'object') return JSON.stringify(value)
  const innerIndent = `${indent}  `
  if (Array.isArray(value)) {
    const items = (value as readonly Json[]).map((item) => innerIndent + formatJson(item, innerIndent))
    return items.length === 0 ? '[]' : `[\n${items.join(',\n')}\n${indent}]`
  }
  const members = Object.entries(value as Record<string, Json | undefined>)
    .filter((member): member is [string, Json] => member[1] !== undefined)
    .map(([key, member]) => `${innerIndent}${JSON.stringify(key)}: ${formatJson(member, innerIndent)}`)
  return members.length === 0 ? '{}' : `{\n${members.join(',\n')}\n${indent}}`
}

/** Returns `null` for an empty list, as upstream PD does when it serializes a nil Go slice. */
export function orNull<T>(list: readonly T[]): readonly T[] | null {
  return list.length === 0 ? null : list
}
