import { CodedError } from '@stratakv/core'

/** A server or a connection to another store cannot be set up. */
export class GrpcSetupError extends CodedError<
  /** The address to listen on is in use. */
  | 'GRPC_ADDRESS_IN_USE'
  /** Listening failed because the address is invalid, belongs to another machine, or is not permitted. */
  | 'GRPC_LISTEN'
  /** The store at the address is not a StrataKV store. Its snapshot format would be incompatible, so nothing was sent. */
  | 'GRPC_NOT_STRATAKV'
  /** The data directory is a copy: the store to which it belongs is running at another address. */
  | 'GRPC_DUPLICATE_STORE'
> {}
