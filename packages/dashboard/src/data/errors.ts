import { StrataError } from '@stratakv/core'

/** A Data page request is invalid. */
export class DataRequestError extends StrataError {
  readonly code = 'SERVER_DATA_REQUEST'
}
