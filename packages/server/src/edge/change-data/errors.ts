import { type ClusterId, type RegionId, StrataError } from '@stratakv/core'

/** The stream has a subscription to this region with the same request id. */
export class DuplicateSubscriptionError extends StrataError {
  readonly code = 'CHANGE_DATA_DUPLICATE_SUBSCRIPTION'
  readonly regionId: RegionId
  constructor(regionId: RegionId) {
    super(`region ${regionId} is subscribed already with this request id`)
    this.regionId = regionId
  }
}

/** The API version of the store has no changes of the kind that is wanted. */
export class KvApiNotServedError extends StrataError {
  readonly code = 'CHANGE_DATA_KV_API_NOT_SERVED'
  /** The TiKV version that clients are told to use. The store's `storage.api-version` is what matters. */
  readonly requiredVersion = '6.2.0'
  constructor(kvApi: string) {
    super(`changes of ${kvApi} are not available with this store's storage.api-version`)
  }
}

/** The subscriber means another cluster. */
export class WrongClusterError extends StrataError {
  readonly code = 'CHANGE_DATA_WRONG_CLUSTER'
  readonly current: ClusterId
  readonly request: ClusterId
  constructor(current: ClusterId, request: ClusterId) {
    super(`the request is for cluster ${request}, this is cluster ${current}`)
    this.current = current
    this.request = request
  }
}
