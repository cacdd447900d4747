import { fromHex, StrataError } from '@stratakv/core'
import {
  InvalidServiceError,
  InvalidStoreError,
  InvalidVersionError,
  StoreDestroyedError,
  StoreNotFoundError,
  StoreTombstoneError,
} from '../errors.ts'
import { InvalidPlacementConfigError } from '../schedule/placement-config.ts'
import { HttpError, isInvalidRequest, type RouteCall } from './http-routes.ts'

const regionLimitDefault = 16
const maxRegionLimit = 10_240

/** The path's `{id}`. @throws HttpError */
export function idParameter(call: RouteCall): number {
  const text = call.parameter('id')
  const id = Number(text)
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(id)) throw new HttpError(400, `"${text}" is not an id`)
  return id
}

/** A name in the path, such as that of a group of rules. @throws HttpError */
export function nameParameter(call: RouteCall, name: string): string {
  const text = call.parameter(name)
  try {
    return decodeURIComponent(text)
  } catch {
    throw new HttpError(400, `invalid URL escape in "${text}"`)
  }
}

/** How many regions are wanted, at most 10,240. @throws HttpError */
export function limitOf(query: URLSearchParams, usual = regionLimitDefault): number {
  const limit = wholeOf(query, 'limit') ?? usual
  return limit < 1 ? usual : Math.min(limit, maxRegionLimit)
}

/** A whole number of the query; `undefined` when it is not there. @throws HttpError */
export function wholeOf(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name)
  if (text === null || text === '') return undefined
  const value = Number(text)
  if (!Number.isSafeInteger(value)) throw new HttpError(400, `${name} takes a whole number, got "${text}"`)
  return value
}

/** A key of the query: its bytes, or hex with `format=hex`. @throws HttpError */
export function keyOf(call: RouteCall, name: string): Uint8Array {
  return call.query.get('format') === 'hex' ? hexKey(call.query.get(name) ?? '') : call.bytes(name)
}

/** @throws HttpError */
export function hexKey(text: unknown): Uint8Array {
  try {
    return fromHex(String(text))
  } catch {
    throw new HttpError(400, `"${text}" is not hex`)
  }
}

/** Turns errors that a user can cause into HTTP errors with PD's status. */
export async function withStatus<T>(change: Promise<T>): Promise<T> {
  try {
    return await change
  } catch (error) {
    if (error instanceof StoreNotFoundError) throw new HttpError(404, error.message)
    if (error instanceof StoreTombstoneError) throw new HttpError(410, error.message)
    const isRefused =
      error instanceof InvalidStoreError ||
      error instanceof StoreDestroyedError ||
      error instanceof InvalidServiceError ||
      error instanceof InvalidVersionError ||
      error instanceof InvalidPlacementConfigError
    if (isRefused) throw new HttpError(400, error.message)
    if (isInvalidRequest(error)) throw error
    if (error instanceof StrataError) throw new HttpError(500, error.message)
    throw error
  }
}
