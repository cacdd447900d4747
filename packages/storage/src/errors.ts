import { ReadIndexNotReadyError, type RegionError, type RegionId } from '@stratakv/core'
import { overLimit, toHex } from '@stratakv/core/internal'
import { StorageError } from './storage-error.ts'

export function rawKeyTooLargeError(keyBytes: number, limitBytes: number): StorageError {
  return new StorageError('KV:Storage:KeyTooLarge', `max key size exceeded, size: ${keyBytes}, limit: ${limitBytes}`)
}

export function invalidRequestRangeError(
  start: Uint8Array,
  end: Uint8Array,
  regionStart: Uint8Array,
  regionEnd: Uint8Array,
): StorageError {
  return new StorageError(
    'KV:Storage:InvalidReqRange',
    `Request range exceeds bound, request range:[${toHex(start)}, ${toHex(end)}), physical bound:[${toHex(regionStart)}, ${toHex(regionEnd)})`,
  )
}

export function invalidKeyRangesError(): StorageError {
  return new StorageError('STORAGE_INVALID_KEY_RANGES', 'Invalid KeyRanges')
}

export function responseTooLargeError(limitBytes: number): StorageError {
  return overLimit(
    'response-size',
    new StorageError(
      'STORAGE_RESPONSE_TOO_LARGE',
      `the response exceeds ${limitBytes} bytes: request fewer keys at a time`,
    ),
  )
}

/**
 * The error for a temporary condition in which TiKV would serve the request. All of TiKV's clients retry it with backoff,
 * whereas client-rust does not retry ServerIsBusy or MaxTimestampNotSynced.
 * @param regionId 0 if it is unknown
 */
export function retryLaterError(regionId: RegionId, reason: string): RegionError {
  return new ReadIndexNotReadyError(regionId, reason)
}

/** A {@link retryLaterError} for a write that needs PD. If the condition lasts, the store gives up the region. */
export class PdUnreachableError extends ReadIndexNotReadyError {
  constructor(regionId: RegionId) {
    super(regionId, 'the store cannot reach PD')
  }
}

export function commandCancelledError(command: string): StorageError {
  return new StorageError('STORAGE_COMMAND_CANCELLED', `${command} was cancelled by its client`)
}
