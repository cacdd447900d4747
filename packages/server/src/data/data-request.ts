import { fromHex, InvalidHexError } from '@stratakv/core'
import { DataRequestError } from './errors.ts'

/** What a request of the page Data is about. */
export interface DataRequest {
  /** `raw`: plain keys. `txn`: keys of transactions. */
  readonly mode: 'raw' | 'txn'
  /** `undefined`: the one that the node uses itself, or none in a cluster with API V1. */
  readonly keyspace: string | undefined
}

/** Which keys are listed. */
export interface ListRequest extends DataRequest {
  /** Inclusive. */
  readonly start: Uint8Array
  /** Exclusive. Empty: the last key. */
  readonly end: Uint8Array
  readonly limit: number
}

/** Most keys in one answer. */
export const maxListCount = 500
const listCountDefault = 50

/** @throws DataRequestError */
export function dataRequestOf(query: URLSearchParams): DataRequest {
  const mode = query.get('mode') ?? 'raw'
  if (mode !== 'raw' && mode !== 'txn') throw new DataRequestError(`mode takes raw or txn, but is ${mode}`)
  return { mode, keyspace: query.get('keyspace') || undefined }
}

/** @throws DataRequestError */
export function listRequestOf(query: URLSearchParams): ListRequest {
  const limit = Number(query.get('limit') ?? listCountDefault)
  if (!Number.isInteger(limit) || limit < 1 || limit > maxListCount) {
    throw new DataRequestError(`limit takes a whole number from 1 to ${maxListCount}`)
  }
  return { ...dataRequestOf(query), start: bytesOf(query, 'start'), end: bytesOf(query, 'end'), limit }
}

/** The key of a request that is about one. @throws DataRequestError */
export function keyOf(query: URLSearchParams): Uint8Array {
  const key = bytesOf(query, 'key')
  if (key.length === 0) throw new DataRequestError('key takes a key in hexadecimal digits, and no key is empty')
  return key
}

function bytesOf(query: URLSearchParams, name: string): Uint8Array {
  try {
    return fromHex(query.get(name) ?? '')
  } catch (error) {
    if (error instanceof InvalidHexError) throw new DataRequestError(`${name} takes hexadecimal digits`)
    throw error
  }
}
