import { StrataError } from '@stratakv/core'

/**
 * What is wrong with the bytes.
 * - `truncated`: the bytes end inside a field, or a length goes past the end of its message
 * - `bad-varint`: a varint has more than ten bytes, or a tag does not fit into 32 bits
 * - `bad-tag`: the field number is 0, or the wire type does not exist
 * - `wrong-wire-type`: a known field has a wire type that does not go with its type
 * - `group`: a proto2 group, which no message here has
 * - `unsafe-integer`: a 64-bit number above 2^53 - 1, in a field that is a `number` in TypeScript. In client
 *   commands and their responses such a number is read as 2^53 - 1 instead
 * - `bad-utf8`: a string field is not UTF-8
 * - `too-deep`: a message is nested in itself more than {@link maxNesting} levels deep
 */
export type DecodeFault =
  | 'truncated'
  | 'bad-varint'
  | 'bad-tag'
  | 'wrong-wire-type'
  | 'group'
  | 'unsafe-integer'
  | 'bad-utf8'
  | 'too-deep'

/** Maximum depth of a message that is nested in itself, as in other protobuf libraries. Only etcd transactions can be nested like this. */
export const maxNesting = 100

/** The bytes are not a message of the expected type. */
export class ProtoDecodeError extends StrataError {
  readonly code = 'PROTO_DECODE'
  /** Full name of the message that was to be decoded, e.g. `kvrpcpb.GetRequest`. The fault may be in a message inside it. */
  readonly messageType: string
  readonly fault: DecodeFault
  /** Offset at which the fault was noticed. */
  readonly offset: number

  constructor(messageType: string, fault: DecodeFault, offset: number) {
    super(`${messageType}: ${fault} at byte ${offset}`)
    this.messageType = messageType
    this.fault = fault
    this.offset = offset
  }
}

/** A field holds a value that its wire type cannot carry (not an integer, over 64 bits, negative where unsigned): a caller's bug. */
export class ProtoEncodeError extends StrataError {
  readonly code = 'PROTO_ENCODE'
  readonly value: unknown

  constructor(wireType: string, value: unknown) {
    super(`${String(value)} is not a ${wireType}`)
    this.value = value
  }
}

/** Largest encoded message. A response can repeat one stored value for each key of its request, so it can be far larger than either. */
export const maxEncodedBytes = 512 * 1024 ** 2

/** A message would have more than 512 MiB when encoded. */
export class ProtoTooLargeError extends StrataError {
  readonly code = 'PROTO_TOO_LARGE'

  constructor() {
    super(`cannot encode a message of more than ${maxEncodedBytes} bytes; use smaller batches`)
  }
}

/** A peer has a role that this version does not know. Treating it as another role could miscount its vote. */
export class UnknownPeerRoleError extends StrataError {
  readonly code = 'PROTO_UNKNOWN_PEER_ROLE'
  readonly peerId: number
  /** The number on the wire. */
  readonly role: number

  constructor(peerId: number, role: number) {
    super(`peer ${peerId} has the unknown role ${role}`)
    this.peerId = peerId
    this.role = role
  }
}
