import { type FieldBudget, type MessageCodec, type MethodDefinition, RpcStatusError, rpcStatus } from '@stratakv/core'
import {
  putVarint,
  VarintCursor,
  varintBytes,
  varintOverflow,
  varintTruncated,
  varintUnsafe,
} from '@stratakv/core/internal'

/*
 * Messages between stores are opaque here, so the three methods of TiKV's service that carry them are defined over bytes. On the wire they
 * look like `raft_serverpb.RaftMessage`, `tikvpb.BatchRaftMessage` and `raft_serverpb.SnapshotChunk`, but their content is not decoded.
 */

/** Protobuf's wire type 2: a length, then that many bytes. */
const lengthDelimited = 2

/** Encodes length-delimited protobuf fields in the order given. */
function encodeFields(fields: readonly (readonly [number: number, value: Uint8Array])[]): Uint8Array {
  let length = 0
  for (const [, value] of fields) length += 1 + varintBytes(value.length) + value.length
  const out = new Uint8Array(length)
  let offset = 0
  for (const [fieldNumber, value] of fields) {
    out[offset++] = (fieldNumber << 3) | lengthDelimited
    offset = putVarint(out, offset, value.length)
    out.set(value, offset)
    offset += value.length
  }
  return out
}

/**
 * Calls `onField` with every length-delimited field and skips all others. Values are views of `bytes`. @throws
 * RpcStatusError INTERNAL
 */
function decodeFields(
  bytes: Uint8Array,
  budget: FieldBudget | undefined,
  onField: (fieldNumber: number, value: Uint8Array) => void,
): void {
  const cursor = new VarintCursor().reset(bytes, 0, bytes.length)
  const readVarint = (): number => {
    const value = cursor.next()
    if (value === varintTruncated) throw malformedMessageError('truncated varint')
    if (value === varintOverflow) throw malformedMessageError('varint too long')
    // A value above `Number.MAX_SAFE_INTEGER` is valid in a skipped field. It is returned as Infinity, which is never
    // a valid tag or length.
    return value === varintUnsafe ? Number.POSITIVE_INFINITY : value
  }

  while (cursor.at < bytes.length) {
    budget?.take(1)
    const tag = readVarint()
    const wireType = tag % 8
    const fieldNumber = Math.floor(tag / 8)

    if (wireType === 0) readVarint()
    else if (wireType === 1) cursor.at += 8
    else if (wireType === 5) cursor.at += 4
    else if (wireType === lengthDelimited) {
      const length = readVarint()
      if (length > bytes.length - cursor.at) throw malformedMessageError('truncated field')
      onField(fieldNumber, bytes.subarray(cursor.at, cursor.at + length))
      cursor.at += length
    } else throw malformedMessageError(`unsupported wire type ${wireType}`)
  }
  if (cursor.at > bytes.length) throw malformedMessageError('truncated field')
}

function malformedMessageError(detail: string): RpcStatusError {
  return new RpcStatusError(rpcStatus.internal, `malformed Raft message batch or snapshot chunk: ${detail}`)
}

const bytesCodec: MessageCodec<Uint8Array> = { encode: (bytes) => bytes, decode: (bytes) => bytes }

/** `tikvpb.BatchRaftMessage`: the messages are in field 1. */
const batchCodec: MessageCodec<readonly Uint8Array[]> = {
  encode: (messages) => encodeFields(messages.map((message) => [1, message] as const)),
  decode(bytes, budget) {
    const messages: Uint8Array[] = []
    decodeFields(bytes, budget, (fieldNumber, value) => {
      if (fieldNumber === 1) messages.push(value)
    })
    return messages
  },
}

/**
 * `raft_serverpb.SnapshotChunk`. The first chunk has only `message`, the header. The last has neither field: see
 * {@link endOfSnapshot}. The chunks in between have only `data`.
 */
export interface RawSnapshotChunk {
  readonly message?: Uint8Array
  readonly data?: Uint8Array
}

/**
 * End marker: the last chunk of every snapshot. A cancelled call can look like a normal end of stream, so a snapshot
 * without this marker is incomplete.
 */
export const endOfSnapshot: RawSnapshotChunk = {}

const snapshotChunkCodec: MessageCodec<RawSnapshotChunk> = {
  encode: ({ message, data }) =>
    encodeFields([...(message ? [[1, message] as const] : []), ...(data ? [[2, data] as const] : [])]),
  decode(bytes, budget) {
    const chunk: { message?: Uint8Array; data?: Uint8Array } = {}
    decodeFields(bytes, budget, (fieldNumber, value) => {
      if (fieldNumber === 1) chunk.message = value
      if (fieldNumber === 2) chunk.data = value
    })
    return chunk
  },
}

const clientStreamMethod = <Req>(name: string, request: MessageCodec<Req>): MethodDefinition<Req, Uint8Array> => ({
  path: `/tikvpb.Tikv/${name}`,
  kind: 'client-stream',
  request,
  // The response is `raft_serverpb.Done`, which has no fields and is encoded as zero bytes.
  response: bytesCodec,
})

export const raftMethod: MethodDefinition<Uint8Array, Uint8Array> = clientStreamMethod('Raft', bytesCodec)
export const batchRaftMethod: MethodDefinition<readonly Uint8Array[], Uint8Array> = clientStreamMethod(
  'BatchRaft',
  batchCodec,
)
export const snapshotMethod: MethodDefinition<RawSnapshotChunk, Uint8Array> = clientStreamMethod(
  'Snapshot',
  snapshotChunkCodec,
)
