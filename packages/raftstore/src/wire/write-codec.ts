import type { KeyChange, Modify, RegionEpoch } from '@stratakv/core'
import { encodeWith } from '@stratakv/proto/internal'
import { maxEntryHeaderBytes } from '@stratakv/raft/internal'
import type { RegionCommand } from '../command/region-command.ts'

/** Protobuf tags of raft_cmdpb and metapb: `(field number << 3) | wire type`. Each is a single byte. */
const tags = {
  request: { header: 0x0a, requests: 0x12 },
  header: { regionEpoch: 0x2a },
  epoch: { confVer: 0x08, version: 0x10 },
  change: { cmdType: 0x08, put: 0x22, delete: 0x2a },
  put: { cf: 0x0a, key: 0x12, value: 0x1a },
} as const

const cmdTypes = { put: 3, delete: 4 } as const

const entryHeaderPadding = new Uint8Array(maxEntryHeaderBytes)

/** A command together with its encoding. */
export interface EncodedCommand {
  /**
   * The encoded command. The bytes that precede this view in its buffer are reserved for `putEntryHeader`, which turns
   * the command into a log record in place.
   */
  readonly data: Uint8Array
  /** The same command, with keys and values that are views of `data`, so the caller may reuse the original buffers. */
  readonly command: RegionCommand
}

/**
 * A fast path of `encodeCommand` for puts and deletes. It also returns the command as views of the encoded bytes, so
 * the leader need not decode what it has just encoded. Returns `undefined` for a write that contains a range delete,
 * which is rare.
 */
export function encodeWrite(epoch: RegionEpoch, changes: readonly Modify[]): EncodedCommand | undefined {
  if (!changes.every(isKeyChange)) return undefined

  // For each key and value, the number of encoded bytes that follow it. The writer fills its buffer back to front, so
  // offsets from the start are known only when encoding has finished.
  const keyOffsetsFromEnd: number[] = []
  const valueOffsetsFromEnd: number[] = []
  let dataBytes = 0
  const encoded = encodeWith((writer) => {
    for (let at = changes.length - 1; at >= 0; at--) {
      const change = changes[at]!
      const end = writer.size
      if (change.type === 'put' && change.value.length > 0) {
        valueOffsetsFromEnd[at] = writer.size
        writer.bytes(change.value)
        writer.tag1(tags.put.value)
      }
      keyOffsetsFromEnd[at] = writer.size
      writer.bytes(change.key)
      writer.tag1(tags.put.key)
      writer.string(change.cf)
      writer.tag1(tags.put.cf)
      writer.length(end)
      writer.tag1(tags.change[change.type])
      writer.uint32(cmdTypes[change.type])
      writer.tag1(tags.change.cmdType)
      writer.length(end)
      writer.tag1(tags.request.requests)
    }

    const end = writer.size
    if (epoch.version !== 0) {
      writer.uint64Number(epoch.version)
      writer.tag1(tags.epoch.version)
    }
    if (epoch.confVer !== 0) {
      writer.uint64Number(epoch.confVer)
      writer.tag1(tags.epoch.confVer)
    }
    writer.length(end)
    writer.tag1(tags.header.regionEpoch)
    writer.length(end)
    writer.tag1(tags.request.header)
    dataBytes = writer.size
    writer.bytes(entryHeaderPadding)
  }, undefined)

  const data = encoded.subarray(encoded.length - dataBytes)
  const view = ({ length }: Uint8Array, offsetFromEnd: number) =>
    new Uint8Array(data.buffer, data.byteOffset + data.length - offsetFromEnd - length, length)
  const changeViews = changes.map((change, at): KeyChange => {
    const { cf } = change
    const key = view(change.key, keyOffsetsFromEnd[at]!)
    return change.type === 'delete'
      ? { type: 'delete', cf, key }
      : { type: 'put', cf, key, value: view(change.value, valueOffsetsFromEnd[at] ?? 0) }
  })
  return { data, command: { epoch, body: { type: 'write', changes: changeViews } } }
}

function isKeyChange(change: Modify): change is KeyChange {
  return change.type !== 'delete-range'
}
