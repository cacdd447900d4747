import { isPromise, type Rpc, RpcStatusError, rpcStatus } from '@stratakv/core'
import type { Message } from '@stratakv/raft'
import { encodeMessage } from '@stratakv/raft/wire'
import { changeBytes, decodeRecord, encodeRecord, type MetadataChange } from '../metadata-format.ts'
import { isMemberLocalKey } from './group-records.ts'
import type { MemberId } from './member-info.ts'
import { type MemberRequestHeader, memberMethods, type SnapshotRequest } from './member-methods.ts'

/**
 * Approximate size of a snapshot chunk. It is small enough that encoding a chunk does not block the event loop for
 * long.
 */
const chunkBytes = 1024 * 1024

/** Key-value pairs of the metadata, not Raft log entries. */
export type MetadataEntries = ReadonlyMap<string, Uint8Array>

/**
 * Sends all metadata to another member in chunks. The last chunk carries the Raft message, so the receiver has all data
 * when its Raft node accepts the snapshot.
 * @throws RpcStatusError if the receiver is unreachable or rejects a chunk
 */
export async function sendSnapshot(
  rpc: Rpc,
  target: { readonly address: string; readonly header: MemberRequestHeader; readonly transfer: number },
  entries: MetadataEntries,
  message: Message,
  { timeoutMs }: { readonly timeoutMs: number },
): Promise<void> {
  const { address, header, transfer } = target
  let chunkIndex = 0
  const sendChunk = async (changes: readonly MetadataChange[], raftMessage: Message | undefined) => {
    const request: SnapshotRequest = {
      ...header,
      transfer,
      part: chunkIndex++,
      record: encodeRecord(0n, changes),
      message: raftMessage && encodeMessage(raftMessage),
    }
    const call = rpc.unary(address, memberMethods.snapshot, request, { timeoutMs })
    if (isPromise(call)) await call
  }

  let changes: MetadataChange[] = []
  let bytes = 0
  for (const [key, value] of entries) {
    if (isMemberLocalKey(key)) continue
    const change = { key, value }
    const size = changeBytes(change)
    if (changes.length > 0 && bytes + size > chunkBytes) {
      await sendChunk(changes, undefined)
      changes = []
      bytes = 0
    }
    changes.push(change)
    bytes += size
  }
  await sendChunk(changes, message)
}

interface IncomingSnapshot {
  readonly transferId: number
  nextChunkIndex: number
  readonly entries: Map<string, Uint8Array>
}

/**
 * Reassembles snapshots from their chunks. Each sender can have one transfer in progress; a new transfer replaces the
 * old one.
 */
export class IncomingSnapshots {
  readonly #incoming = new Map<MemberId, IncomingSnapshot>()

  /**
   * Adds a chunk. Returns all entries of the snapshot if it was the last chunk.
   * @throws RpcStatusError if an earlier chunk is missing
   */
  addChunk({ from, transfer: transferId, part, record, message }: SnapshotRequest): MetadataEntries | undefined {
    if (part === 0) this.#incoming.set(from.id, { transferId, nextChunkIndex: 0, entries: new Map() })
    const incoming = this.#incoming.get(from.id)
    if (incoming?.transferId !== transferId || incoming.nextChunkIndex !== part) {
      throw new RpcStatusError(rpcStatus.aborted, `snapshot chunk ${part} arrived out of order`)
    }
    incoming.nextChunkIndex++
    for (const { key, value } of decodeRecord('a snapshot from another member', record)) {
      if (value !== undefined) incoming.entries.set(key, value)
    }
    if (message === undefined) return undefined
    this.#incoming.delete(from.id)
    return incoming.entries
  }
}
