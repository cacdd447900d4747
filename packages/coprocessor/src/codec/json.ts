import { compareBytes } from '@stratakv/core'
import { malformed } from '../errors.ts'
import { readVarint, varintEnd } from './varint.ts'

// TiDB's binary JSON (`types/json`) is a type byte and a payload. An array or object starts with its count and size.
// Entries of 6 bytes locate its keys, and entries of 5 bytes its values, relative to the start of the payload.
const jsonType = { object: 1, array: 3, literal: 4, int: 9, uint: 10, double: 11, string: 12 } as const
const literals = [null, true, false]
/** TiDB rejects documents that are nested deeper than 100 levels only in later versions. */
const maxDepth = 2000

/** An array or object. */
interface Container {
  readonly isObject: boolean
  readonly payload: Uint8Array
  readonly count: number
}

/** An integer is a bigint, a double is a number, and a string is its bytes. */
export type JsonValue = null | boolean | bigint | number | Uint8Array | Container

function view(bytes: Uint8Array, at: number, size: number): DataView {
  return new DataView(slice(bytes, at, size).buffer, bytes.byteOffset + at, size)
}

function slice(bytes: Uint8Array, at: number, size: number): Uint8Array {
  if (at + size > bytes.length) throw malformed('a JSON value is truncated')
  return bytes.subarray(at, at + size)
}

/** The size of the JSON value at `at`, with its type byte. */
export function jsonSize(bytes: Uint8Array, at: number): number {
  const type = bytes[at]
  if (type === jsonType.object || type === jsonType.array) return 1 + view(bytes, at + 1, 8).getUint32(4, true)
  if (type === jsonType.string) return varintEnd(bytes, at + 1) - at + Number(readVarint(bytes, at + 1))
  return type === jsonType.literal ? 2 : 9
}

/** Decodes the outermost level. */
export function decodeJson(bytes: Uint8Array): JsonValue {
  return decodeAt(bytes[0], bytes, 1)
}

function decodeAt(type: number | undefined, bytes: Uint8Array, at: number): JsonValue {
  switch (type) {
    case jsonType.literal:
      return literals[view(bytes, at, 1).getUint8(0)] ?? null
    case jsonType.int:
      return view(bytes, at, 8).getBigInt64(0, true)
    case jsonType.uint:
      return view(bytes, at, 8).getBigUint64(0, true)
    case jsonType.double:
      return view(bytes, at, 8).getFloat64(0, true)
    case jsonType.string:
      return slice(bytes, varintEnd(bytes, at), Number(readVarint(bytes, at)))
    case jsonType.object:
    case jsonType.array: {
      const header = view(bytes, at, 8)
      const payload = slice(bytes, at, header.getUint32(4, true))
      return { isObject: type === jsonType.object, payload, count: header.getUint32(0, true) }
    }
    default:
      throw malformed(`the JSON type ${type} is unknown`)
  }
}

function keyAt({ payload }: Container, index: number): Uint8Array {
  const entry = view(payload, 8 + 6 * index, 6)
  return slice(payload, entry.getUint32(0, true), entry.getUint16(4, true))
}

function elementAt({ payload, count, isObject }: Container, index: number): JsonValue {
  const at = 8 + (isObject ? 6 * count : 0) + 5 * index
  const entry = view(payload, at, 5)
  const type = entry.getUint8(0)
  return decodeAt(type, payload, type === jsonType.literal ? at + 1 : entry.getUint32(1, true))
}

/** Values of different types are ordered by type, as in MySQL. */
function rankOf(value: JsonValue): number {
  if (value === null) return 0
  if (typeof value === 'bigint' || typeof value === 'number') return 1
  if (typeof value === 'boolean') return 5
  return value instanceof Uint8Array ? 2 : value.isObject ? 3 : 4
}

export function compareJson(left: Uint8Array, right: Uint8Array): number {
  // Every element has an entry of its own. More comparisons than that mean that the offsets form a cycle or overlap.
  let remaining = left.length
  const compare = (a: JsonValue, b: JsonValue, depth: number): number => {
    if (--remaining < 0 || depth > maxDepth) throw malformed('a JSON value is nested too deeply')
    const order = rankOf(a) - rankOf(b)
    if (order !== 0 || a === null) return order
    if (a instanceof Uint8Array) return compareBytes(a, b as Uint8Array)
    if (typeof a !== 'object') {
      // TiDB considers an integer equal to a double that is very close to it.
      if (typeof a === typeof b) return a < b! ? -1 : a > b! ? 1 : 0
      const difference = Number(a) - Number(b)
      return Math.abs(difference) < 1e-8 ? 0 : Math.sign(difference)
    }
    const other = b as Container
    if (a.isObject && a.count !== other.count) return a.count - other.count
    for (let index = 0; index < a.count && index < other.count; index++) {
      const keyOrder = a.isObject ? compareBytes(keyAt(a, index), keyAt(other, index)) : 0
      const elementOrder = keyOrder || compare(elementAt(a, index), elementAt(other, index), depth + 1)
      if (elementOrder !== 0) return elementOrder
    }
    return a.count - other.count
  }
  return compare(decodeJson(left), decodeJson(right), 0)
}
