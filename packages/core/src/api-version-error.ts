import { CodedError } from './errors.ts'

/** A request or a stored record does not fit the API version. */
export class ApiVersionError extends CodedError<
  /** The API version of the request does not match that of the store. */
  | 'KV:Storage:ApiVersionNotMatched'
  /** The stored bytes are not a valid raw key or value in this API version. */
  | 'STORAGE_MALFORMED_RAW_DATA'
  /** The request specifies a column family, which this API version does not support for raw keys. */
  | 'KV:Storage:CFDeprecated'
  /** A raw request specifies an unknown column family. */
  | 'KV:Storage:InvalidCF'
  /** The request sets a TTL, but TTL is not enabled on this store. */
  | 'KV:Storage:TtlNotEnabled'
> {}
