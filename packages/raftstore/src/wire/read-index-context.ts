import { concatBytes, type ReplicaRead } from '@stratakv/core'
import { ReadIndexRequest } from '@stratakv/proto/kvrpcpb'

/** The context of a ReadIndex request for a batch of reads. */
export interface ReadIndexContext {
  readonly id: number
  /** The reads that the leader's store must check. */
  readonly reads: readonly ReplicaRead[]
}

export interface RejectedRead {
  /** Position of the read in the request, from 0. */
  readonly position: number
  /** See `ReplicaReadGuard.check`. */
  readonly rejection: Uint8Array
}

export interface ReadIndexResult {
  readonly id: number
  readonly rejected: readonly RejectedRead[]
}

/**
 * Wire format of ReadIndex contexts, which are sent in Raft's `read-index` messages, and of results, which are sent in
 * `read-index-response`. Both start with the request id as an 8-byte float. A sequence of parts follows, each with a
 * 9-byte header that holds its kind, the position of its read, and the length of its body. Numbers are big-endian.
 * - A context has a part of kind `read` for each read. Its body is a kvrpcpb.ReadIndexRequest.
 * - A result has a part of kind `rejection` for each rejected read.
 */
const partKinds = { read: 0x72, rejection: 0x6c } as const

const idBytes = 8
const headerBytes = 9

interface Part {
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
      return { kind: partKinds.read, position, body: ReadIndexRequest.encode(request) }
    }),
  )
}

/** Returns `undefined` for malformed input. */
export function decodeReadIndexContext(bytes: Uint8Array): ReadIndexContext | undefined {
  try {
    const record = decode(bytes)
    const reads = record?.parts.map(({ body }): ReplicaRead => {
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
    rejected.map(({ position, rejection }) => ({ kind: partKinds.rejection, position, body: rejection })),
  )
}

/**
 * Returns `undefined` for malformed input. For a read on the leader itself, Raft returns the request context unchanged;
 * that context decodes as a result without rejections.
 */
export function decodeReadIndexResult(bytes: Uint8Array): ReadIndexResult | undefined {
  const record = decode(bytes)
  if (record === undefined) return undefined
  const rejected = record.parts.filter(({ kind }) => kind === partKinds.rejection)
  return { id: record.id, rejected: rejected.map(({ position, body }) => ({ position, rejection: body })) }
}

function encode(id: number, parts: readonly Part[]): Uint8Array {
  const idHeader = new Uint8Array(idBytes)
  new DataView(idHeader.buffer).setFloat64(0, id)
  if (parts.length === 0) return idHeader
  const pieces = parts.flatMap(({ kind, position, body }) => {
    const header = new Uint8Array(headerBytes)
    const view = new DataView(header.buffer)
    view.setUint8(0, kind)
    view.setUint32(1, position)
    view.setUint32(5, body.length)
    return [header, body]
  })
  return concatBytes(idHeader, ...pieces)
}

function decode(bytes: Uint8Array): { readonly id: number; readonly parts: readonly Part[] } | undefined {
  if (bytes.length < idBytes) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const parts: Part[] = []
  let at = idBytes
  while (at < bytes.length) {
    if (at + headerBytes > bytes.length) return undefined
    const end = at + headerBytes + view.getUint32(at + 5)
    if (end > bytes.length) return undefined
    parts.push({
      kind: view.getUint8(at),
      position: view.getUint32(at + 1),
      body: bytes.subarray(at + headerBytes, end),
    })
    at = end
  }
  return { id: view.getFloat64(0), parts }
}
