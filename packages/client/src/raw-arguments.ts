import { compareBytes, InvalidArgumentError, type KeyRange } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import { type ByteSlab, bytesInputCheck, type KeyRangeInput, keyRangeInputCheck, toByteRange } from './bytes.ts'
import { validReadFrom } from './follower-reader.ts'
import {
  type CompareAndSwap,
  maxScanPageSize,
  type RawCacheOptions,
  type RawCallOptions,
  type RawClientOptions,
  type RawDeleteRangeOptions,
  type RawPair,
  type RawPutOptions,
  type RawReadOptions,
  type RawScanOptions,
  type RawWriteOptions,
} from './raw-options.ts'

export const validCount = is.integer(0)
const validPageSize = is.integer(1, maxScanPageSize)
const callShape = { signal: is.abortSignal, columnFamily: is.string, protectTxnData: is.boolean }
const readShape = { ...callShape, readFrom: validReadFrom }
const writeShape = { ...callShape, atomic: is.boolean }
const scanShape = { ...readShape, pageSize: validPageSize, keyOnly: is.boolean, fillCache: is.boolean }

/** Validators for the options of raw calls. */
export const validOptions = {
  call: is.options<RawCallOptions>(callShape),
  read: is.options<RawReadOptions>(readShape),
  batchGet: is.options<RawReadOptions & RawCacheOptions>({ ...readShape, fillCache: is.boolean }),
  getKeyTtl: is.options<RawCallOptions & RawCacheOptions>({ ...callShape, fillCache: is.boolean }),
  write: is.options<RawWriteOptions>(writeShape),
  put: is.options<RawPutOptions>({ ...writeShape, ttlSeconds: validCount }),
  scan: is.options<RawScanOptions>({ ...scanShape, limit: validCount }),
  batchScan: is.options<Omit<RawScanOptions, 'limit'>>(scanShape),
  deleteRange: is.options<RawDeleteRangeOptions>({ ...callShape, allowAll: is.boolean }),
  checksum: is.options<Omit<RawCallOptions, 'columnFamily'>>({ signal: is.abortSignal, protectTxnData: is.boolean }),
}

export const validPairs = is.arrayOf(
  is.object<RawPair>({ key: bytesInputCheck, value: bytesInputCheck, ttlSeconds: is.optional(validCount) }),
)
export const validRanges = is.arrayOf(keyRangeInputCheck)
export const validSwap = is.object<CompareAndSwap>({ previous: is.optional(bytesInputCheck), value: bytesInputCheck })

export const validRawClientOptions = is.options<RawClientOptions>({
  maxBackoffMs: is.number(0),
  timeoutMs: is.number(1),
  rangeTimeoutMs: is.number(1),
  maxConcurrentRequests: is.integer(1),
  maxBatchKeys: is.integer(1),
  maxBatchBytes: is.integer(1),
  scanPageSize: validPageSize,
  columnFamily: is.string,
  atomic: is.boolean,
  protectTxnData: is.boolean,
})

/**
 * Like {@link toByteRange}, but stricter, so that an accidentally undefined bound cannot widen a deletion.
 * @throws InvalidArgumentError
 */
export function rangeToDelete(slab: ByteSlab, range: KeyRangeInput, { allowAll }: RawDeleteRangeOptions): KeyRange {
  const { start, end } = toByteRange(slab, range)
  for (const bound of ['start', 'end'] as const) {
    if (range.prefix === undefined && bound in range && range[bound] === undefined) {
      throw new InvalidArgumentError(`range.${bound}`, 'is undefined; omit the property to delete without this bound')
    }
  }
  if (start.length === 0 && end.length === 0 && !allowAll) {
    throw new InvalidArgumentError('range', 'covers all keys; pass the option { allowAll: true } to delete everything')
  }
  if (start.length === 0 && end.length === 0 && 'prefix' in range && range.prefix === undefined) {
    throw new InvalidArgumentError('range.prefix', 'is undefined; omit the property to delete all keys')
  }
  if (end.length > 0 && compareBytes(start, end) > 0) {
    throw new InvalidArgumentError('range.start', 'is greater than range.end; swap the bounds')
  }
  return { start, end }
}
