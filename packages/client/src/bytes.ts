/// <reference lib="es2024.string" />
import { emptyBytes, InvalidArgumentError, type KeyRange, KiB } from '@stratakv/core'
import { type Check, checkArgument, is, type Shape } from '@stratakv/core/internal'

/** A key or value argument. Strings are encoded as UTF-8. */
export type Bytes = Uint8Array | string

const byteArrayCheck = is.satisfying(
  'a string or a Uint8Array',
  (value) => ArrayBuffer.isView(value) && is.bytes(value) === undefined,
)
// Lone surrogates are rejected because UTF-8 encoding replaces each of them with U+FFFD, so different strings would
// map to the same key.
const loneSurrogateViolation = {
  path: '',
  reason: 'contains a lone surrogate, which UTF-8 cannot encode; pass binary data as a Uint8Array',
}
const detachedViolation = {
  path: '',
  reason: 'is a view of a detached ArrayBuffer; copy the bytes before transferring it',
}

export const bytesInputCheck: Check = (value) => {
  if (typeof value === 'string') return value.isWellFormed() ? undefined : loneSurrogateViolation
  return byteArrayCheck(value) ?? (isDetached(value as Uint8Array) ? detachedViolation : undefined)
}

const keysCheck = is.arrayOf(bytesInputCheck)

/** A view of a detached buffer has length 0. That is checked first, because reading `buffer` may allocate one. */
const isDetached = (view: Uint8Array): boolean => view.length === 0 && (view.buffer as ArrayBuffer).detached

/** Size of a slab. Small arrays share a slab, because allocating each one would cost more than copying it. */
const slabBytes = 16 * 1024
/** Arrays of at least this size get their own allocation, so that slabs are not left half empty. */
const minUnpooledBytes = 2048

/**
 * Copies bytes, so that the caller may reuse the originals. Small copies share a slab, which stays alive as long as any
 * of them does. Use separate instances for long-lived and short-lived data.
 */
export class ByteSlab {
  readonly #encoder = new TextEncoder()
  #slab = new Uint8Array(0)
  #usedBytes = 0

  /** Validates and copies `bytes`. `name` is the argument name to report in errors. @throws InvalidArgumentError */
  copyArgument(name: string, bytes: Bytes): Uint8Array {
    checkArgument(name, bytes, bytesInputCheck)
    return this.copy(bytes)
  }

  /** Validates and copies the argument `keys`. @throws InvalidArgumentError */
  copyKeys(keys: readonly Bytes[]): Uint8Array[] {
    checkArgument('keys', keys, keysCheck)
    return keys.map((key) => this.copy(key))
  }

  /**
   * Copies without validation. The caller must have validated `bytes`, because a value of another type would corrupt
   * the slab's offset.
   */
  copy(bytes: Bytes): Uint8Array {
    if (typeof bytes === 'string') return this.#copyString(bytes)
    const length = bytes.length
    if (length === 0) return emptyBytes
    if (length >= minUnpooledBytes) return new Uint8Array(bytes)
    const start = this.#reserve(length)
    this.#slab.set(bytes, start)
    this.#usedBytes = start + length
    return this.#slab.subarray(start, start + length)
  }

  #copyString(text: string): Uint8Array {
    if (text === '') return emptyBytes
    // UTF-8 needs at most three bytes per UTF-16 code unit.
    const maxLength = text.length * 3
    if (maxLength >= minUnpooledBytes) return this.#encoder.encode(text)
    const start = this.#reserve(maxLength)
    const { written } = this.#encoder.encodeInto(text, this.#slab.subarray(start))
    this.#usedBytes = start + written
    return this.#slab.subarray(start, start + written)
  }

  #reserve(length: number): number {
    if (this.#usedBytes + length > this.#slab.length) {
      this.#slab = new Uint8Array(slabBytes)
      this.#usedBytes = 0
    }
    return this.#usedBytes
  }
}

/** Either the keys in `[start, end)`, where an omitted bound is unbounded, or all keys that start with `prefix`. */
export type KeyRangeInput =
  | { readonly start?: Bytes; readonly end?: Bytes; readonly prefix?: undefined }
  | { readonly prefix: Bytes; readonly start?: undefined; readonly end?: undefined }

const boundCheck = is.optional(bytesInputCheck)
export const keyRangeShape: Shape<KeyRangeInput> = { start: boundCheck, end: boundCheck, prefix: boundCheck }
export const keyRangeInputCheck = is.object<KeyRangeInput>(keyRangeShape)

/**
 * Validates `range` and copies its bounds into `slab`. `name` is the argument name to report in errors.
 * @throws InvalidArgumentError
 */
export function toByteRange(
  slab: ByteSlab,
  range: KeyRangeInput,
  name = 'range',
  check = keyRangeInputCheck,
): KeyRange {
  checkArgument(name, range, check)
  if (range.prefix === undefined) return { start: slab.copy(range.start ?? ''), end: slab.copy(range.end ?? '') }
  if (range.start !== undefined || range.end !== undefined) {
    throw new InvalidArgumentError(`${name}.prefix`, 'cannot be combined with start or end')
  }
  const start = slab.copy(range.prefix)
  return { start, end: endOfPrefix(start) }
}

/** Returns the smallest key greater than all keys that start with `prefix`, or empty bytes if there is none. */
function endOfPrefix(prefix: Uint8Array): Uint8Array {
  let length = prefix.length
  while (length > 0 && prefix[length - 1] === 0xff) length--
  if (length === 0) return emptyBytes
  const end = new Uint8Array(prefix.subarray(0, length))
  end[length - 1]!++
  return end
}

/** The smallest key that is greater than `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const after = new Uint8Array(key.length + 1)
  after.set(key)
  return after
}

/**
 * Returns an exclusive upper bound of the keys with `prefix` that has the prefix itself, for the places where TiKV accepts
 * neither an open range nor the next prefix. A key at or above it would exceed the default `storage.max-key-size`.
 */
export function boundWithinPrefix(prefix: Uint8Array): Uint8Array {
  const bound = new Uint8Array(prefix.length + KiB(8) + 1).fill(0xff)
  bound.set(prefix)
  return bound
}
