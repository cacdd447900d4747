import { CodedError } from '@stratakv/core'

/** A call to PD has failed. */
export class PdClientError extends CodedError<
  /** The response violates the protocol; acting on it could lose data. */
  | 'PD_CLIENT_PROTOCOL'
  /** The requested number of IDs, splits or timestamps is out of range. */
  | 'PD_CLIENT_COUNT'
  /** Too many callers are already waiting for timestamps. */
  | 'PD_CLIENT_BUSY'
> {}
