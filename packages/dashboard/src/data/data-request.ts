import { ParseError } from '@stratakv/core'
import { fromHex } from '@stratakv/core/internal'
import { DashboardError } from '../dashboard-error.ts'

/** The parameters that all Data page requests share. */
export interface DataRequest {
  /** Selects transactional (`txn`, the default) or RawKV (`raw`) data. */
  readonly mode: 'raw' | 'txn'
  /** If `undefined`, the node's default keyspace is used. With API V1 there are no keyspaces. */
  readonly keyspace: string | undefined
}

/** A request to list the keys in a range. */
export interface ListRequest extends DataRequest {
  /** Inclusive. */
  readonly start: Uint8Array
  /** Exclusive. Empty means unbounded. */
  readonly end: Uint8Array
  readonly limit: number
}

/** Maximum number of keys per response. */
const maxListLimit = 500
const defaultListLimit = 50

/** @throws SERVER_DATA_REQUEST */
export function parseDataRequest(query: URLSearchParams): DataRequest {
  const mode = query.get('mode') ?? 'txn'
  if (mode !== 'raw' && mode !== 'txn')
    throw new DashboardError('SERVER_DATA_REQUEST', `mode must be raw or txn, got ${mode}`)
  return { mode, keyspace: query.get('keyspace') || undefined }
}

/** @throws SERVER_DATA_REQUEST */
export function parseListRequest(query: URLSearchParams): ListRequest {
  const limit = Number(query.get('limit') ?? defaultListLimit)
  if (!Number.isInteger(limit) || limit < 1 || limit > maxListLimit) {
    throw new DashboardError('SERVER_DATA_REQUEST', `limit must be an integer from 1 to ${maxListLimit}`)
  }
  return { ...parseDataRequest(query), start: parseHexParam(query, 'start'), end: parseHexParam(query, 'end'), limit }
}

/** Parses the `key` parameter. @throws SERVER_DATA_REQUEST */
export function parseKey(query: URLSearchParams): Uint8Array {
  const key = parseHexParam(query, 'key')
  if (key.length === 0) throw new DashboardError('SERVER_DATA_REQUEST', 'key must be a non-empty hex string')
  return key
}

function parseHexParam(query: URLSearchParams, name: string): Uint8Array {
  try {
    return fromHex(query.get(name) ?? '')
  } catch (error) {
    if (error instanceof ParseError && error.code === 'CORE_INVALID_HEX')
      throw new DashboardError('SERVER_DATA_REQUEST', `${name} must be a hex string`)
    throw error
  }
}
