import { StrataError, type Timestamp, toHex } from '@stratakv/core'

/** A raw key, as sent by the client, is longer than `storage.max-key-size`. */
export class RawKeyTooLargeError extends StrataError {
  readonly code = 'KV:Storage:KeyTooLarge'
  readonly keyBytes: number
  readonly limitBytes: number
  constructor(keyBytes: number, limitBytes: number) {
    super(`max key size exceeded, size: ${keyBytes}, limit: ${limitBytes}`)
    this.keyBytes = keyBytes
    this.limitBytes = limitBytes
  }
}

/** A range ends before it starts, or extends beyond the region. The keys are in the form of region boundaries. */
export class InvalidRequestRangeError extends StrataError {
  readonly code = 'KV:Storage:InvalidReqRange'
  readonly start: Uint8Array
  readonly end: Uint8Array
  readonly regionStart: Uint8Array
  readonly regionEnd: Uint8Array
  constructor(start: Uint8Array, end: Uint8Array, regionStart: Uint8Array, regionEnd: Uint8Array) {
    super(
      `Request range exceeds bound, request range:[${toHex(start)}, ${toHex(end)}), physical bound:[${toHex(regionStart)}, ${toHex(regionEnd)})`,
    )
    this.start = start
    this.end = end
    this.regionStart = regionStart
    this.regionEnd = regionEnd
  }
}

/** A range of a raw batch scan is empty, or ends before it starts. */
export class InvalidKeyRangesError extends StrataError {
  readonly code = 'STORAGE_INVALID_KEY_RANGES'
  constructor() {
    super('Invalid KeyRanges')
  }
}

/**
 * UnsafeDestroyRange needs both a start and an end key. Otherwise a request that omits a key by mistake could delete
 * all of the store's data.
 */
export class UnboundedDestroyRangeError extends StrataError {
  readonly code = 'STORAGE_UNBOUNDED_DESTROY_RANGE'
  constructor() {
    super('unsafe destroy range requires a start key and an end key')
  }
}

/** A batch put has the wrong number of TTLs: there must be none, one for all pairs, or one per pair. */
export class TtlCountMismatchError extends StrataError {
  readonly code = 'KV:Storage:TtlLenNotEqualsToPairs'
  readonly ttlCount: number
  readonly pairCount: number
  constructor(ttlCount: number, pairCount: number) {
    super('The length of ttls does not equal to the length of pairs')
    this.ttlCount = ttlCount
    this.pairCount = pairCount
  }
}

/**
 * A response would exceed its size limit, such as `maxResultBytes` for a scan. The request fails instead of returning a
 * truncated result, because clients treat a short result as the end of the range.
 */
export class ResponseTooLargeError extends StrataError {
  readonly code = 'STORAGE_RESPONSE_TOO_LARGE'
  readonly limitBytes: number
  constructor(limitBytes: number) {
    super(`the response exceeds ${limitBytes} bytes: request fewer keys at a time`)
    this.limitBytes = limitBytes
  }
}

/** The client cancelled before its command was submitted to the Kv. Nothing was written. */
export class CommandCancelledError extends StrataError {
  readonly code = 'STORAGE_COMMAND_CANCELLED'
  readonly command: string
  constructor(command: string) {
    super(`${command} was cancelled by its client`)
    this.command = command
  }
}

/** GC may have removed versions that a read or prewrite at this timestamp needs. `@stratakv/client` matches on the message. */
export class BelowSafePointError extends StrataError {
  readonly code = 'KV:Storage:BelowSafePoint'
  readonly timestamp: Timestamp
  readonly safePoint: Timestamp
  constructor(timestamp: Timestamp, safePoint: Timestamp) {
    super(`timestamp ${timestamp} is below the GC safe point ${safePoint}: use a newer one, or raise gc.life-time`)
    this.timestamp = timestamp
    this.safePoint = safePoint
  }
}
