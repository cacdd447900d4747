import { type StoreId, StrataError } from '@stratakv/core'

/** The store at the address is not a StrataKV store. Its snapshot format would be incompatible, so nothing was sent. */
export class NotStrataKvError extends StrataError {
  readonly code = 'GRPC_NOT_STRATAKV'
  readonly storeId: StoreId
  readonly address: string
  constructor(storeId: StoreId, address: string, options?: ErrorOptions) {
    super(
      `store ${storeId} at ${address} is not a StrataKV store (it may be TiKV), so regions cannot be replicated to it. Remove it from the cluster`,
      options,
    )
    this.storeId = storeId
    this.address = address
  }
}

/** The data directory is a copy: the store to which it belongs is running at another address. */
export class DuplicateStoreError extends StrataError {
  readonly code = 'GRPC_DUPLICATE_STORE'
  readonly storeId: StoreId
  readonly address: string
  constructor(storeId: StoreId, address: string) {
    super(
      `store ${storeId} is already running at ${address}, so this data directory is a copy. To move the store, stop it first. To add a store, start it with an empty data directory`,
    )
    this.storeId = storeId
    this.address = address
  }
}
