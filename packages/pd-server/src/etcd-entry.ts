import { compareBytes } from '@stratakv/core'
import { fromHex, toHex } from '@stratakv/core/internal'
import { isNonNegativeInteger } from './persisted-values.ts'

/** A key-value pair with etcd's revision fields. Callers must not modify its bytes. */
export interface EtcdKeyValue {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** The revision at which the key was created. */
  readonly createRevision: number
  /** The revision of the key's last change. */
  readonly modRevision: number
  /** Number of writes to the key since it was created, starting at 1. */
  readonly version: number
  /** The lease that the key is attached to. Missing if it has none. */
  readonly lease?: bigint
}

/**
 * The key range `[key, rangeEnd)`. An empty `rangeEnd` selects only `key`, and a single zero byte selects all keys from
 * `key` onward.
 */
export interface EtcdRange {
  readonly key: Uint8Array
  readonly rangeEnd: Uint8Array
}

export function isUnbounded({ rangeEnd }: EtcdRange): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0
}

export function rangeContains(range: EtcdRange, key: Uint8Array): boolean {
  const order = compareBytes(key, range.key)
  if (range.rangeEnd.length === 0) return order === 0
  return order >= 0 && (isUnbounded(range) || compareBytes(key, range.rangeEnd) < 0)
}

/** The stored form of an entry (`FORMAT.md`). */
export interface EntryJson {
  readonly value: string
  readonly create: number
  readonly mod: number
  readonly version: number
  readonly lease?: string
}

export function entryJson(entry: EtcdKeyValue): EntryJson {
  return {
    value: toHex(entry.value),
    create: entry.createRevision,
    mod: entry.modRevision,
    version: entry.version,
    ...(entry.lease !== undefined && { lease: entry.lease.toString() }),
  }
}

/** @throws TypeError, CORE_INVALID_HEX */
export function decodeEntry(json: EntryJson, hexKey: string): EtcdKeyValue {
  if (![json.create, json.mod, json.version].every(isNonNegativeInteger))
    throw new TypeError('its revisions and version must be non-negative integers')
  return {
    key: fromHex(hexKey),
    value: fromHex(json.value),
    createRevision: json.create,
    modRevision: json.mod,
    version: json.version,
    ...(json.lease !== undefined && { lease: parseLeaseId(json.lease) }),
  }
}

/** Parses a signed 64-bit integer other than 0. @throws TypeError */
export function parseLeaseId(text: string): bigint {
  const id = typeof text === 'string' && /^-?[1-9]\d{0,18}$/.test(text) ? BigInt(text) : undefined
  if (id === undefined || BigInt.asIntN(64, id) !== id) throw new TypeError(`"${text}" is not a lease id`)
  return id
}
