import { CodedError } from '@stratakv/core'

/** A request asks for something that the store does not support. */
export class RequestError extends CodedError<
  /** The stream already has a subscription to this region with the same request id. */
  | 'CHANGE_DATA_DUPLICATE_SUBSCRIPTION'
  /** A request uses an unimplemented field or enum value that cannot safely be ignored. The request was not executed. */
  | 'UNSUPPORTED_FIELD'
> {}
