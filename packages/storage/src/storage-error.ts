import { CodedError } from '@stratakv/core'

/** A request was rejected before or while it ran. Clients match on some of the messages. */
export class StorageError extends CodedError<
  /** A raw key, as sent by the client, is longer than `storage.max-key-size`. */
  | 'KV:Storage:KeyTooLarge'
  /**
   * A range ends before it starts, extends beyond the region, or is to be deleted but empty. The keys are in the form of
   * region boundaries.
   */
  | 'KV:Storage:InvalidReqRange'
  /** A range of a raw batch scan is empty, or ends before it starts. */
  | 'STORAGE_INVALID_KEY_RANGES'
  /**
   * UnsafeDestroyRange needs both a start and an end key. Otherwise a request that omits a key by mistake could delete
   * all of the store's data.
   */
  | 'STORAGE_UNBOUNDED_DESTROY_RANGE'
  /** A batch put has the wrong number of TTLs: there must be none, one for all pairs, or one per pair. */
  | 'KV:Storage:TtlLenNotEqualsToPairs'
  /**
   * A response would exceed its size limit, such as `maxResultBytes` for a scan. The request fails instead of returning a
   * truncated result, because clients treat a short result as the end of the range.
   */
  | 'STORAGE_RESPONSE_TOO_LARGE'
  /** The client cancelled before its command was submitted to the Kv. Nothing was written. */
  | 'STORAGE_COMMAND_CANCELLED'
  /** GC may have removed versions that a read or prewrite at this timestamp needs. `@stratakv/client` matches on the message. */
  | 'KV:Storage:BelowSafePoint'
> {}
