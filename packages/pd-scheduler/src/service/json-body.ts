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

/** Parses a request body as a JSON object. @throws HttpError 400 */
export function parseJsonObjectBody(body: string): JsonObject {
  const value = parseJsonBody(body)
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as JsonObject
  throw new HttpError(400, 'the request body must be a JSON object')
}
