import { compareBytes, concatBytes } from '@stratakv/core'
import { malformed, mysqlError, StatementError } from '../errors.ts'
import { countCopied, countScanned } from '../step-budget.ts'
import type { Duration } from './duration.ts'
import { mysqlType } from './field-type.ts'
import { asBuffer } from './text.ts'
import { compareTimes, type Time, timeOf } from './time.ts'
import { encodeVarint, readVarint, varintEnd } from './varint.ts'

// TiDB's binary JSON (`types/json`) is a type byte and a payload. An array or object starts with its count and size.
// Entries of 6 bytes locate its keys, which are sorted, and entries of 5 bytes its values, relative to the start of the
// payload. A literal is inside its entry. The types from `opaque` on are newer than TiDB 6.1.
export const jsonType = {
  object: 1,
  array: 3,
  literal: 4,
  int: 9,
  uint: 10,
  double: 11,
  string: 12,
  opaque: 13,
  date: 14,
  datetime: 15,
  timestamp: 16,
  duration: 17,
} as const
const literals = [null, true, false] as const
const [headerBytes, keyEntryBytes, valueEntryBytes] = [8, 6, 5]
/** TiDB rejects documents that are nested deeper than 100 levels only in later versions. */
const maxDepth = 1000
/** The widths of the parts of a time, from the year down. Four unused bits follow. */
const timePartBits = [14n, 4n, 5n, 5n, 6n, 6n, 20n]

/** A JSON value. Its payload may be a view of a row, or of the document that contains it. */
export interface Json {
  readonly type: number
  readonly payload: Uint8Array
}

export type JsonMember = readonly [key: Uint8Array, value: Json]

/** A value by its kind. An integer is a bigint, and a double is a number. */
export type JsonContent =
  | { readonly kind: 'null' | 'object' | 'array'; readonly value?: undefined }
  | { readonly kind: 'boolean'; readonly value: boolean }
  | { readonly kind: 'number'; readonly value: bigint | number }
  | { readonly kind: 'string'; readonly value: Uint8Array }
  | { readonly kind: 'opaque'; readonly value: Uint8Array; readonly columnType: number }
  | { readonly kind: 'date' | 'datetime'; readonly value: Time }
  | { readonly kind: 'duration'; readonly value: Duration }

/** The only way to a key or a value, so every traversal is counted, however often it returns to the same part. */
function slice(bytes: Uint8Array, at: number, size: number): Uint8Array {
  if (at + size > bytes.length) throw malformed('a JSON value is truncated')
  countScanned(size)
  return bytes.subarray(at, at + size)
}

function readUnsigned(bytes: Uint8Array, at: number, size: 1 | 2 | 4): number {
  if (at + size > bytes.length) throw malformed('a JSON value is truncated')
  let value = 0
  for (let index = size - 1; index >= 0; index--) value = value * 256 + bytes[at + index]!
  return value
}

function payloadSize(type: number | undefined, bytes: Uint8Array, at: number): number {
  if (type === jsonType.object || type === jsonType.array) return readUnsigned(bytes, at + 4, 4)
  if (type === jsonType.literal) return 1
  if (type === jsonType.duration) return 12
  if (type === jsonType.string) return varintEnd(bytes, at) - at + Number(readVarint(bytes, at))
  if (type === jsonType.opaque) return 1 + payloadSize(jsonType.string, bytes, at + 1)
  if (type !== undefined && type >= jsonType.int && type <= jsonType.timestamp) return 8
  throw malformed(`the JSON type ${type} is unknown`)
}

/** The size of the JSON value at `at`, with its type byte. */
export function jsonSize(bytes: Uint8Array, at: number): number {
  return 1 + payloadSize(bytes[at], bytes, at + 1)
}

function jsonAt(type: number, bytes: Uint8Array, at: number): Json {
  return { type, payload: slice(bytes, at, payloadSize(type, bytes, at)) }
}

export function decodeJson(bytes: Uint8Array): Json {
  return jsonAt(readUnsigned(bytes, 0, 1), bytes, 1)
}

export function contentOf({ type, payload }: Json): JsonContent {
  switch (type) {
    case jsonType.object:
      return { kind: 'object' }
    case jsonType.array:
      return { kind: 'array' }
    case jsonType.literal:
      return payload[0] === 0 ? { kind: 'null' } : { kind: 'boolean', value: payload[0] === 1 }
    case jsonType.int:
      return { kind: 'number', value: asBuffer(payload).readBigInt64LE() }
    case jsonType.uint:
      return { kind: 'number', value: asBuffer(payload).readBigUInt64LE() }
    case jsonType.double: {
      const value = asBuffer(payload).readDoubleLE()
      if (!Number.isFinite(value)) throw malformed('a JSON number is not finite')
      return { kind: 'number', value }
    }
    case jsonType.string:
      return { kind: 'string', value: payload.subarray(varintEnd(payload, 0)) }
    case jsonType.opaque:
      return { kind: 'opaque', value: payload.subarray(varintEnd(payload, 1)), columnType: payload[0]! }
    case jsonType.duration: {
      const micros = Number(asBuffer(payload).readBigInt64LE() / 1000n)
      return { kind: 'duration', value: { micros, precision: Math.min(payload[8]!, 6) } }
    }
    default: {
      const bits = asBuffer(payload).readBigUInt64LE()
      let shift = 64n
      const parts = timePartBits.map((width) => {
        shift -= width
        return Number((bits >> shift) & ((1n << width) - 1n))
      })
      if (type === jsonType.date) return { kind: 'date', value: timeOf(parts, mysqlType.date) }
      return { kind: 'datetime', value: timeOf(parts, mysqlType.datetime, 6) }
    }
  }
}

/** The number of elements of an array, or members of an object. 0 for a scalar. */
export function countOf({ type, payload }: Json): number {
  if (type !== jsonType.object && type !== jsonType.array) return 0
  const count = readUnsigned(payload, 0, 4)
  if (count * valueEntryBytes > payload.length) throw malformed('a JSON value is truncated')
  return count
}

export function keyAt({ payload }: Json, index: number): Uint8Array {
  const at = headerBytes + keyEntryBytes * index
  return slice(payload, readUnsigned(payload, at, 4), readUnsigned(payload, at + 4, 2))
}

/** An element of an array, or the value of a member. */
export function childAt(json: Json, index: number): Json {
  const { payload } = json
  const at = headerBytes + (json.type === jsonType.object ? keyEntryBytes * countOf(json) : 0) + valueEntryBytes * index
  const type = readUnsigned(payload, at, 1)
  return jsonAt(type, payload, type === jsonType.literal ? at + 1 : readUnsigned(payload, at + 1, 4))
}

export function childrenOf(json: Json): Json[] {
  return Array.from({ length: countOf(json) }, (_, index) => childAt(json, index))
}

export function membersOf(object: Json): JsonMember[] {
  return childrenOf(object).map((value, index) => [keyAt(object, index), value])
}

export function memberOf(json: Json, key: Uint8Array): Json | undefined {
  for (let low = 0, high = json.type === jsonType.object ? countOf(json) : 0; low < high;) {
    const middle = (low + high) >> 1
    const order = compareBytes(key, keyAt(json, middle))
    if (order === 0) return childAt(json, middle)
    if (order > 0) low = middle + 1
    else high = middle
  }
  return undefined
}

/** Also stops the recursion into offsets that form a cycle. @throws StatementError */
export function checkDepth(depth: number): void {
  if (depth > maxDepth) throw new StatementError(mysqlError.jsonTooDeep, 'The JSON document exceeds the maximum depth.')
}

export function jsonLiteral(value: boolean | null): Json {
  return { type: jsonType.literal, payload: Uint8Array.of(literals.indexOf(value)) }
}

function withBits(type: number, bits: bigint, size = 8): Json {
  const payload = Buffer.alloc(size)
  payload.writeBigUInt64LE(BigInt.asUintN(64, bits))
  return { type, payload }
}

export function jsonInt(value: bigint, isUnsigned: boolean): Json {
  return withBits(isUnsigned ? jsonType.uint : jsonType.int, value)
}

export function jsonDouble(value: number): Json {
  const payload = Buffer.alloc(8)
  payload.writeDoubleLE(value)
  return { type: jsonType.double, payload }
}

export function jsonString(bytes: Uint8Array): Json {
  return { type: jsonType.string, payload: concatBytes(encodeVarint(bytes.length), bytes) }
}

export function jsonOpaque(columnType: number, bytes: Uint8Array): Json {
  return { type: jsonType.opaque, payload: concatBytes(Uint8Array.of(columnType), encodeVarint(bytes.length), bytes) }
}

export function jsonTime({ year, month, day, hour, minute, second, micros, type }: Time): Json {
  const parts = [year, month, day, hour, minute, second, micros]
  const bits = parts.reduce((high, part, index) => (high << timePartBits[index]!) | BigInt(part), 0n) << 4n
  if (type === mysqlType.date) return withBits(jsonType.date, bits)
  return withBits(type === mysqlType.timestamp ? jsonType.timestamp : jsonType.datetime, bits)
}

export function jsonDuration({ micros }: Duration): Json {
  const json = withBits(jsonType.duration, BigInt(micros) * 1000n, 12)
  // The precision.
  json.payload[8] = 6
  return json
}

function container(type: number, keys: readonly Uint8Array[], values: readonly Json[]): Json {
  const valueEntries = headerBytes + keyEntryBytes * keys.length
  let at = valueEntries + valueEntryBytes * values.length
  let size = keys.reduce((sum, key) => sum + key.length, at)
  for (const value of values) if (value.type !== jsonType.literal) size += value.payload.length
  countCopied(size)
  const payload = Buffer.alloc(size)
  payload.writeUInt32LE(values.length, 0)
  payload.writeUInt32LE(size, 4)
  for (const [index, key] of keys.entries()) {
    if (key.length > 0xffff)
      throw new StatementError(mysqlError.jsonKeyTooLong, 'A JSON object cannot have a key of 65536 bytes or more')
    payload.writeUInt16LE(key.length, payload.writeUInt32LE(at, headerBytes + keyEntryBytes * index))
    payload.set(key, at)
    at += key.length
  }
  for (const [index, value] of values.entries())
    at = writeValue(payload, valueEntries + valueEntryBytes * index, at, value)
  return { type, payload }
}

/** Writes a value's entry at `entryAt`, and its payload at `at`. Returns the offset of the next payload. */
function writeValue(target: Buffer, entryAt: number, at: number, { type, payload }: Json): number {
  const isInline = type === jsonType.literal
  target.writeUInt32LE(isInline ? payload[0]! : at, target.writeUInt8(type, entryAt))
  if (isInline) return at
  target.set(payload, at)
  return at + payload.length
}

export function jsonArray(elements: readonly Json[]): Json {
  return container(jsonType.array, [], elements)
}

/** Like `jsonArray(items.map(convert))`, without holding all elements, each of which takes some 250 bytes on the heap. */
export function mapToJsonArray<T>(items: readonly T[], convert: (item: T) => Json): Json {
  let at = headerBytes + valueEntryBytes * items.length
  let payload = Buffer.allocUnsafe(3 * at)
  for (const [index, item] of items.entries()) {
    const element = convert(item)
    const { length } = element.payload
    countCopied(length)
    if (at + length > payload.length) payload = Buffer.concat([payload], 2 * at + length)
    at = writeValue(payload, headerBytes + valueEntryBytes * index, at, element)
  }
  payload.writeUInt32LE(at, payload.writeUInt32LE(items.length))
  return { type: jsonType.array, payload: payload.subarray(0, at) }
}

/** @param combine merges the values of a repeated key. By default, the last one counts. */
export function jsonObject(
  members: readonly JsonMember[],
  combine: (earlier: Json, later: Json) => Json = (_, later) => later,
): Json {
  const keys: Uint8Array[] = []
  const values: Json[] = []
  for (const [key, value] of members.toSorted(([left], [right]) => compareBytes(left, right))) {
    if (keys.length > 0 && compareBytes(keys.at(-1)!, key) === 0) {
      values.push(combine(values.pop()!, value))
    } else {
      keys.push(key)
      values.push(value)
    }
  }
  return container(jsonType.object, keys, values)
}

/** Values of different kinds are in this order, as in MySQL. */
const kindOrder = ['null', 'number', 'string', 'object', 'array', 'boolean', 'date', 'duration', 'datetime', 'opaque']

export function compareJson(left: Json, right: Json): number {
  // Every element has an entry of its own. More comparisons than that mean that the offsets form a cycle or overlap.
  let remaining = left.payload.length
  const compare = (first: Json, second: Json, depth: number): number => {
    if (--remaining < 0) throw malformed('the elements of a JSON value overlap')
    checkDepth(depth)
    const [a, b] = [contentOf(first), contentOf(second)]
    if (a.kind !== b.kind) return kindOrder.indexOf(a.kind) - kindOrder.indexOf(b.kind)
    if (a.value !== undefined) return compareScalars(a.value, b.value!)
    const [count, otherCount] = [countOf(first), countOf(second)]
    if (a.kind === 'object' && count !== otherCount) return count - otherCount
    for (let index = 0; index < count && index < otherCount; index++) {
      const keyOrder = a.kind === 'object' ? compareBytes(keyAt(first, index), keyAt(second, index)) : 0
      const order = keyOrder || compare(childAt(first, index), childAt(second, index), depth + 1)
      if (order !== 0) return order
    }
    return count - otherCount
  }
  return compare(left, right, 0)
}

/** Both are of one kind. */
function compareScalars<T extends NonNullable<JsonContent['value']>>(a: T, b: T): number {
  if (a instanceof Uint8Array) return compareBytes(a, b as Uint8Array)
  if (typeof a === 'object') return 'year' in a ? compareTimes(a, b as Time) : a.micros - (b as Duration).micros
  if (typeof a === typeof b) return a < b ? -1 : a > b ? 1 : 0
  // TiDB considers an integer equal to a double that is very close to it.
  const difference = Number(a) - Number(b)
  return Math.abs(difference) < 1e-8 ? 0 : Math.sign(difference)
}
