/** Formats any value for an error message: as JSON, unless JSON cannot represent it (a bigint, NaN, a cycle). */
export function formatValueForError(value: unknown): string {
  if (typeof value === 'number') return String(value)
  if (typeof value === 'bigint') return `${value}n`
  try {
    return JSON.stringify(value) ?? String(value)
  } catch {
    return Object.prototype.toString.call(value)
  }
}
