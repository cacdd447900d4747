import { StrataError } from '@stratakv/core'
import { fromHex } from '@stratakv/core/internal'
import { InvalidPdConfigError, SchedulingError } from '@stratakv/pd-scheduler'
import { PdRequestError } from '../pd-request-error.ts'
import { HttpError, isInvalidRequest, type RouteRequest } from './http-routes.ts'

const defaultRegionLimit = 16
const maxRegionLimit = 10_240

/** Parses the `:id` path parameter. @throws HttpError */
export function idParameter(request: RouteRequest): number {
  const text = request.parameter('id')
  const id = Number(text)
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(id)) throw new HttpError(400, `"${text}" is not a valid id`)
  return id
}

/** A URL-decoded path parameter, such as the name of a rule group. @throws HttpError */
export function nameParameter(request: RouteRequest, name: string): string {
  const text = request.parameter(name)
  try {
    return decodeURIComponent(text)
  } catch {
    throw new HttpError(400, `invalid URL escape in "${text}"`)
  }
}

/** The `limit` query parameter, capped at 10,240. @throws HttpError */
export function limitParameter(query: URLSearchParams, defaultLimit = defaultRegionLimit): number {
  const limit = integerQueryParameter(query, 'limit') ?? defaultLimit
  return limit < 1 ? defaultLimit : Math.min(limit, maxRegionLimit)
}

/** An integer query parameter; `undefined` if it is missing. @throws HttpError */
export function integerQueryParameter(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name)
  if (text === null || text === '') return undefined
  const value = Number(text)
  if (!Number.isSafeInteger(value)) throw new HttpError(400, `${name} must be an integer, got "${text}"`)
  return value
}

/** A key from the query string: raw bytes, or hex if `format=hex`. @throws HttpError */
export function keyParameter(request: RouteRequest, name: string): Uint8Array {
  return request.query.get('format') === 'hex' ? parseHexKey(request.query.get(name) ?? '') : request.bytes(name)
}

/** @throws HttpError */
export function parseHexKey(text: unknown): Uint8Array {
  try {
    return fromHex(String(text))
  } catch {
    throw new HttpError(400, `"${text}" is not a valid hex string`)
  }
}

/** Awaits `operation` and converts its expected errors to HTTP errors with the status codes that PD uses. */
export async function withHttpErrors<T>(operation: Promise<T>): Promise<T> {
  try {
    return await operation
  } catch (error) {
    if (error instanceof SchedulingError && error.code === 'PD_STORE_NOT_FOUND') throw new HttpError(404, error.message)
    if (error instanceof PdRequestError && error.code === 'PD_STORE_TOMBSTONE') throw new HttpError(410, error.message)
    if (error instanceof PdRequestError && error.code === 'PD_TIDB_REGISTERED') throw new HttpError(409, error.message)
    const isBadRequest =
      (error instanceof PdRequestError && error.code === 'PD_INVALID_STORE') ||
      (error instanceof PdRequestError && error.code === 'PD_STORE_DESTROYED') ||
      (error instanceof PdRequestError && error.code === 'PD_INVALID_SERVICE') ||
      (error instanceof PdRequestError && error.code === 'PD_INVALID_VERSION') ||
      error instanceof InvalidPdConfigError
    if (isBadRequest) throw new HttpError(400, error.message)
    if (isInvalidRequest(error)) throw error
    if (error instanceof StrataError) throw new HttpError(500, error.message)
    throw error
  }
}
