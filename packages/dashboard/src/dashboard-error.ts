import { CodedError } from '@stratakv/core'

/** The dashboard cannot serve a request. */
export class DashboardError extends CodedError<
  /** A store has no status port, so it cannot be queried over HTTP. */
  | 'SERVER_NO_STATUS_PORT'
  /** A Data page request is invalid. */
  | 'SERVER_DATA_REQUEST'
  /** PD did not return the store's address. */
  | 'SERVER_STORE_NOT_FOUND'
> {}
