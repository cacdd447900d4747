import { anyJsonObject, jsonInteger, jsonObject, parseOrThrow } from '@stratakv/pd-scheduler/internal'
import type * as v from 'valibot'
import { HttpError } from './http-routes.ts'

export type JsonObject = Readonly<Record<string, unknown>>

/** Parses a request body as JSON. @throws HttpError 400 */
export function parseJsonBody(body: string): unknown {
  try {
    return JSON.parse(body)
  } catch {
    throw new HttpError(400, 'the request body is not valid JSON')
  }
}

/** Validates and converts a value from a request. @throws HttpError 400 with the schema's message */
export function validate<Schema extends v.GenericSchema>(schema: Schema, value: unknown): v.InferOutput<Schema> {
  return parseOrThrow(schema, value, (message) => new HttpError(400, message))
}

/** Parses a request body as a JSON object. @throws HttpError 400 */
export function parseJsonObjectBody(body: string): JsonObject {
  return validate(anyJsonObject('the request body must be a JSON object'), parseJsonBody(body))
}

/** Parses a request body as a JSON object, and validates the fields in `entries`. @throws HttpError 400 */
export function parseBodyFields<const Entries extends v.ObjectEntries>(
  body: string,
  entries: Entries,
): v.InferOutput<v.ObjectSchema<Entries, undefined>> {
  return validate(jsonObject(entries), parseJsonObjectBody(body))
}

/** Creates a validation error message that ends with the rejected value. */
export function withInput(message: string): (issue: { readonly input: unknown }) => string {
  return ({ input }) => `${message}, got ${JSON.stringify(input)}`
}

/** The `delay` of a request that pauses a scheduler or a checker, in seconds. */
export const pauseDelay = jsonInteger('missing pause time')
