import type { KeyRange } from '@stratakv/core'
import * as v from 'valibot'
import { InvalidSchedulerError } from './errors.ts'
import { parseOrThrow } from './json-validation.ts'

/** @throws InvalidSchedulerError */
export function parseSetting<Schema extends v.GenericSchema>(
  scheduler: string,
  schema: Schema,
  value: unknown,
): v.InferOutput<Schema> {
  return parseOrThrow(schema, value, (reason) => new InvalidSchedulerError(scheduler, reason))
}

/** Rejects settings with a field that is not in `fields`, with PD's message. @throws InvalidSchedulerError */
export function checkKnownSettings(scheduler: string, fields: readonly string[], settings: object): void {
  parseSetting(scheduler, v.array(v.picklist(fields, 'config item not found')), Object.keys(settings))
}

/** The whole key space. Keys in settings are Base64-encoded, which is how Go marshals byte slices to JSON. */
export const allKeysJson = { 'start-key': '', 'end-key': '' }

export const invalidRangesMessage = 'ranges should be a list of key ranges'

const base64Key = v.pipe(
  v.string(),
  v.base64(),
  v.transform((text) => Uint8Array.from(atob(text), (char) => char.charCodeAt(0))),
)
const keyRanges = v.array(v.object({ 'start-key': base64Key, 'end-key': base64Key }))

/** @throws InvalidSchedulerError with `message` if `value` is not a list of ranges */
export function parseKeyRanges(scheduler: string, value: unknown, message = invalidRangesMessage): KeyRange[] {
  const ranges = parseSetting(scheduler, v.message(keyRanges, message), value)
  return ranges.map((range) => ({ start: range['start-key'], end: range['end-key'] }))
}
