import { StrataError } from '@stratakv/core'
import { ProtoError } from './proto-error.ts'

/**
 * The reason why decoding failed.
 * - `truncated`: the bytes end inside a field, or a length goes past the end of its message
 * - `bad-varint`: a varint has more than ten bytes, or a tag does not fit into 32 bits
 * - `bad-tag`: the field number is 0, or the wire type does not exist
 * - `wrong-wire-type`: a known field has a wire type that does not match its declared type
 * - `group`: a proto2 group, which is not supported
 * - `unsafe-integer`: a 64-bit number above 2^53 - 1, in a field that is a `number` in TypeScript. In client commands
 *   and their responses such a number is read as 2^53 - 1 instead
 * - `bad-utf8`: a string field is not UTF-8
 * - `too-deep`: a recursive message is nested more than {@link maxNestingDepth} levels deep
 */
export type DecodeErrorReason =
  'truncated' | 'bad-varint' | 'bad-tag' | 'wrong-wire-type' | 'group' | 'unsafe-integer' | 'bad-utf8' | 'too-deep'

/** Recursion limit for decoding, as in other protobuf libraries. Only etcd's transaction messages are recursive. */
export const maxNestingDepth = 100

/** The input is not a valid encoding of the expected message type. */
export class ProtoDecodeError extends StrataError {
  readonly code = 'PROTO_DECODE'
  /** Full name of the top-level message, e.g. `kvrpcpb.GetRequest`. The error may be in a nested message. */
  readonly messageType: string
  readonly reason: DecodeErrorReason
  /** Byte offset at which the error was detected. */
  readonly offset: number

  constructor(messageType: string, reason: DecodeErrorReason, offset: number) {
    const description = reason === 'group' ? 'unsupported proto2 group' : reason
    super(`cannot decode ${messageType}: ${description} at byte ${offset}`)
    this.messageType = messageType
    this.reason = reason
    this.offset = offset
  }
}

export function protoEncodeError(expectedType: string, value: unknown): ProtoError {
  return new ProtoError('PROTO_ENCODE', `${String(value)} cannot be encoded as a protobuf ${expectedType}`)
}

/**
 * Maximum size of an encoded message. A response can repeat one stored value for each key of its request, so even a
 * small request can produce a huge response.
 */
export const maxEncodedBytes = 512 * 1024 ** 2

export function protoTooLargeError(): ProtoError {
  return new ProtoError(
    'PROTO_TOO_LARGE',
    `cannot encode a message of more than ${maxEncodedBytes} bytes; use smaller batches`,
  )
}
