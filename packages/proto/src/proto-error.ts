import { CodedError } from '@stratakv/core'

/** A message cannot be encoded, or has a value that we do not know. */
export class ProtoError extends CodedError<
  /**
   * A field's value cannot be encoded as its type: it is not an integer, exceeds 64 bits, or is negative in an unsigned
   * field. This is a bug in the caller.
   */
  | 'PROTO_ENCODE'
  /** The encoded message would exceed 512 MiB. */
  | 'PROTO_TOO_LARGE'
  /** A peer has a role that this version does not know. Treating it as another role could miscount its vote. */
  | 'PROTO_UNKNOWN_PEER_ROLE'
> {}
