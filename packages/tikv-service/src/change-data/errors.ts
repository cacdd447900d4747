import { type ClusterId, StrataError } from '@stratakv/core'

/** The store's API version does not support CDC for the requested KV API. */
export class UnsupportedKvApiError extends StrataError {
  readonly code = 'CHANGE_DATA_UNSUPPORTED_KV_API'
  /** The TiKV version reported to clients as required. The actual requirement is the store's `storage.api-version`. */
  readonly requiredVersion = '6.2.0'
  constructor(kvApi: string) {
    super(`CDC for ${kvApi} is not available with this store's storage.api-version`)
  }
}

/** The request's cluster id differs from this store's (`ClusterIdMismatch` in cdcpb). */
export class WrongClusterError extends StrataError {
  readonly code = 'CHANGE_DATA_WRONG_CLUSTER'
  readonly current: ClusterId
  readonly request: ClusterId
  constructor(current: ClusterId, request: ClusterId) {
    super(`the request is for cluster ${request}, but this is cluster ${current}`)
    this.current = current
    this.request = request
  }
}
