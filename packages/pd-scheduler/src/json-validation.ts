import * as v from 'valibot'

type JsonObject = Readonly<Record<string, unknown>>

/**
 * Validates and converts `value`. In the schema's messages, `{field}` stands for the name of the invalid field.
 * @param toError creates the error to throw from the message of the first issue
 */
export function parseOrThrow<Schema extends v.GenericSchema>(
  schema: Schema,
  value: unknown,
  toError: (message: string) => Error,
): v.InferOutput<Schema> {
  const result = v.safeParse(schema, value, { abortEarly: true })
  if (result.success) return result.output
  const [{ message, path }] = result.issues
  const field = path?.findLast(({ key }) => typeof key === 'string')?.key
  throw toError(field === undefined ? message : message.replace('{field}', String(field)))
}

/** Any JSON object. Unlike `v.record` and `v.looseObject`, it rejects arrays and drops no keys. */
export function anyJsonObject(message: string) {
  return v.custom<JsonObject>((value) => typeof value === 'object' && value !== null && !Array.isArray(value), message)
}

/**
 * A JSON object with these fields. As in Go, other fields are dropped and `null` means that a field is absent. Unlike
 * with `v.object`, a missing field is reported with the message of its own schema.
 */
export function jsonObject<const Entries extends v.ObjectEntries>(entries: Entries, message = 'an object is expected') {
  const fields = Object.keys(entries)
  return v.pipe(
    anyJsonObject(message),
    v.transform((json): unknown => Object.fromEntries(fields.map((field) => [field, json[field] ?? undefined]))),
    v.object(entries),
  )
}

export function jsonInteger(message: string, min = Number.MIN_SAFE_INTEGER) {
  return v.message(v.pipe(v.number(), v.safeInteger(), v.minValue(min)), message)
}

/** Schemas for optional fields that default to Go's zero values. */
export const goField = {
  string: v.optional(v.string('{field} should be a string'), ''),
  integer: v.optional(jsonInteger('{field} should be an integer'), 0),
  boolean: v.optional(v.boolean('{field} should be true or false'), false),
  strings: v.optional(v.message(v.array(v.string()), '{field} should be a list of strings'), []),
  list: <Item extends v.GenericSchema>(item: Item) => v.optional(v.array(item, '{field} should be a list'), []),
}
