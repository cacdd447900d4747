import type { KeyRange } from '@stratakv/core'

/** A key range in a scheduler's settings. Keys are Base64-encoded, which is how Go marshals byte slices to JSON. */
export interface KeyRangeJson {
  readonly 'start-key': string
  readonly 'end-key': string
}

export const allKeysJson: KeyRangeJson = { 'start-key': '', 'end-key': '' }

/** Reads the ranges of a scheduler's settings. @returns undefined when `value` is not a list of ranges */
export function parseKeyRanges(value: unknown): KeyRange[] | undefined {
  if (!Array.isArray(value)) return undefined
  const ranges = value.map((range: Partial<KeyRangeJson> | null): KeyRange | undefined => {
    const start = decodeBase64(range?.['start-key'])
    const end = decodeBase64(range?.['end-key'])
    return start && end && { start, end }
  })
  return ranges.every((range) => range !== undefined) ? ranges : undefined
}

function decodeBase64(text: unknown): Uint8Array | undefined {
  if (typeof text !== 'string' || text.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(text)) return undefined
  return Uint8Array.from(atob(text), (char) => char.charCodeAt(0))
}
