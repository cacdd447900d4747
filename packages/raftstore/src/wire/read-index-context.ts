import { concatBytes, type ReplicaRead } from '@stratakv/core'
import { ReadIndexRequest } from '@stratakv/proto/kvrpcpb'

/** The context of a ReadIndex request for a batch of reads. */
export interface ReadIndexContext {
  readonly id: number
  /** The replica reads that the leader's store must check with its `ReplicaReadGuard`. */
  readonly reads: readonly ReplicaRead[]
}

export interface RejectedRead {
  /** Position of the read in the request, from 0. */
  readonly position: number
  /** The encoded rejection that `ReplicaReadGuard.check` returned. */
  readonly rejection: Uint8Array
}

export interface ReadIndexResult {
  readonly id: number
  readonly rejected: readonly RejectedRead[]
}

/**
 * Wire format of ReadIndex contexts, which are sent in Raft's `read-index` messages, and of results, which are sent in
 * `read-index-response`. Both start with the request id as an 8-byte float. A sequence of frames follows, each with a
 * 9-byte header that holds its kind, the position of its read, and the length of its body. Numbers are big-endian.
 * - A context has a frame of kind `read` for each read. Its body is a kvrpcpb.ReadIndexRequest.
 * - A result has a frame of kind `rejection` for each rejected read.
 */
const frameKinds = { read: 0x72, rejection: 0x6c } as const

const idBytes = 8
const headerBytes = 9

interface Frame {
  readonly kind: number
  readonly position: number
  readonly body: Uint8Array
}

export function encodeReadIndexContext({ id, reads }: ReadIndexContext): Uint8Array {
  return encode(
    id,
    reads.map(({ readTs, ranges }, position) => {
      const request = ReadIndexRequest.create({
        startTs: readTs,
        ranges: ranges.map(({ start, end }) => ({ startKey: start, endKey: end })),
      })
      return { kind: frameKinds.read, position, body: ReadIndexRequest.encode(request) }
    }),
  )
}

/** Returns `undefined` for malformed input. */
export function decodeReadIndexContext(bytes: Uint8Array): ReadIndexContext | undefined {
  try {
    const record = decode(bytes)
    const reads = record?.frames.map(({ body }): ReplicaRead => {
      const { startTs, ranges } = ReadIndexRequest.decode(body)
      return { readTs: startTs, ranges: ranges.map(({ startKey, endKey }) => ({ start: startKey, end: endKey })) }
    })
    return record && reads && { id: record.id, reads }
  } catch {
    return undefined
  }
}

export function encodeReadIndexResult({ id, rejected }: ReadIndexResult): Uint8Array {
  return encode(
    id,
    rejected.map(({ position, rejection }) => ({ kind: frameKinds.rejection, position, body: rejection })),
  )
}

/**
 * Returns `undefined` for malformed input. For a read on the leader itself, Raft returns the request context unchanged;
 * that context decodes as a result without rejections.
 */
export function decodeReadIndexResult(bytes: Uint8Array): ReadIndexResult | undefined {
  const record = decode(bytes)
  if (record === undefined) return undefined
  const rejected = record.frames.filter(({ kind }) => kind === frameKinds.rejection)
  return { id: record.id, rejected: rejected.map(({ position, body }) => ({ position, rejection: body })) }
}

function encode(id: number, frames: readonly Frame[]): Uint8Array {
  const idHeader = new Uint8Array(idBytes)
  new DataView(idHeader.buffer).setFloat64(0, id)
  if (frames.length === 0) return idHeader
  const chunks = frames.flatMap(({ kind, position, body }) => {
    const header = new Uint8Array(headerBytes)
    const view = new DataView(header.buffer)
    view.setUint8(0, kind)
    view.setUint32(1, position)
    view.setUint32(5, body.length)
    return [header, body]
  })
  return concatBytes(idHeader, ...chunks)
}

function decode(bytes: Uint8Array): { readonly id: number; readonly frames: readonly Frame[] } | undefined {
  if (bytes.length < idBytes) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const frames: Frame[] = []
  let at = idBytes
  while (at < bytes.length) {
    if (at + headerBytes > bytes.length) return undefined
    const end = at + headerBytes + view.getUint32(at + 5)
    if (end > bytes.length) return undefined
    frames.push({
      kind: view.getUint8(at),
      position: view.getUint32(at + 1),
      body: bytes.subarray(at + headerBytes, end),
    })
    at = end
  }
  return { id: view.getFloat64(0), frames }
}
