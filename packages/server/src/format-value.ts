import { inspect } from 'node:util'

/** Formats any value for an error message: as JSON, unless JSON cannot represent it (a bigint, NaN, a cycle). */
export function formatValueForError(value: unknown): string {
  if (typeof value === 'number') return String(value)
  try {
    return JSON.stringify(value) ?? inspect(value)
  } catch {
    return inspect(value)
  }
}
