import { InvalidArgumentError, type MessageCodec, type MethodDefinition, type Timestamp } from '@stratakv/core'
import { emptyMessage } from '../store-generation.ts'

/** Eight bytes, big-endian. */
const timestampMessage: MessageCodec<Timestamp> = {
  encode(timestamp) {
    const bytes = new Uint8Array(8)
    new DataView(bytes.buffer).setBigUint64(0, timestamp)
    return bytes
  },
  decode(bytes) {
    if (bytes.length !== 8) throw new InvalidArgumentError('timestamp', `must have 8 bytes, not ${bytes.length}`)
    return new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getBigUint64(0)
  },
}

/** A StrataKV-specific RPC that calls `GcWorker.collectNow` with the requested safe point. 0 only tests for support. */
export const collectGarbageMethod: MethodDefinition<Timestamp, object> = {
  path: '/stratakv.Stores/CollectGarbage',
  kind: 'unary',
  request: timestampMessage,
  response: emptyMessage,
}

/** A StrataKV-specific RPC that compacts the Raft log and the ranges with deleted keys, and responds at the end. */
export const reclaimSpaceMethod: MethodDefinition<object, object> = {
  path: '/stratakv.Stores/ReclaimSpace',
  kind: 'unary',
  request: emptyMessage,
  response: emptyMessage,
}
