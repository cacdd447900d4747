import type { FieldBudget, MessageCodec, MethodDefinition } from '@stratakv/core'
import type { MemberId, MemberInfo } from './member-info.ts'

/** Says which member sends a packet, and to whom. */
export interface PacketHeader {
  /** The cluster's id, decimal. */
  readonly cluster: string
  readonly from: MemberInfo
  /** The member that the packet is for. Another one may have its address now. */
  readonly to: MemberId
}

/** Raft messages from one member to another, encoded. */
export interface RaftPacket extends PacketHeader {
  readonly messages: readonly Uint8Array[]
}

/** One part of a snapshot. */
export interface SnapshotPacket extends PacketHeader {
  /** Tells this transfer from earlier ones of the same sender. */
  readonly transfer: number
  /** Number of this part, from 0. */
  readonly part: number
  /** Entries of the metadata, as a record. */
  readonly record: Uint8Array
  /** In the last part: the Raft message with the snapshot's position. */
  readonly message: Uint8Array | undefined
}

export interface PacketAnswer {
  /** True when the group has removed the sender. */
  readonly isRemoved: boolean
}

/** What a member says about itself to one that looks for its group. */
export interface MemberAnswer {
  readonly self: MemberInfo
  /** The id of its cluster, decimal; `undefined` when it has none yet. */
  readonly cluster: string | undefined
  readonly leader: MemberInfo | undefined
  /** The addresses that it was told to join, in order; `undefined` when it was told none. */
  readonly join: readonly string[] | undefined
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/** `JSON.parse` cannot be stopped halfway, so the text counts as the most values that it can hold: one in two bytes. */
function jsonText(bytes: Uint8Array | undefined, budget: FieldBudget | undefined): string {
  budget?.take((bytes?.length ?? 0) >>> 1)
  return decoder.decode(bytes)
}

function jsonCodec<T>(): MessageCodec<T> {
  return {
    encode: (message) => encoder.encode(JSON.stringify(message)),
    decode: (bytes, budget) => JSON.parse(jsonText(bytes, budget)) as T,
  }
}

/**
 * Text, then byte strings. Each has its length in front, as a little-endian number of 32 bits.
 * @throws RangeError from `decode` when bytes are missing
 */
const framesCodec: MessageCodec<{ readonly text: string; readonly frames: readonly Uint8Array[] }> = {
  encode({ text, frames }) {
    const all = [encoder.encode(text), ...frames]
    const bytes = new Uint8Array(all.reduce((sum, frame) => sum + 4 + frame.length, 0))
    const view = new DataView(bytes.buffer)
    let at = 0
    for (const frame of all) {
      view.setUint32(at, frame.length, true)
      bytes.set(frame, at + 4)
      at += 4 + frame.length
    }
    return bytes
  },
  decode(bytes, budget) {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    const frames: Uint8Array[] = []
    for (let at = 0; at < bytes.length; ) {
      const end = at + 4 + view.getUint32(at, true)
      if (end > bytes.length) throw new RangeError(`a packet of ${bytes.length} bytes has a part that ends at ${end}`)
      budget?.take(1)
      frames.push(bytes.subarray(at + 4, end))
      at = end
    }
    return { text: jsonText(frames[0], budget), frames: frames.slice(1) }
  },
}

const raftPacketCodec: MessageCodec<RaftPacket> = {
  encode: ({ messages, ...header }) => framesCodec.encode({ text: JSON.stringify(header), frames: messages }),
  decode(bytes, budget) {
    const { text, frames } = framesCodec.decode(bytes, budget)
    return { ...(JSON.parse(text) as PacketHeader), messages: frames }
  },
}

const snapshotPacketCodec: MessageCodec<SnapshotPacket> = {
  encode({ record, message, ...header }) {
    const frames = message === undefined ? [record] : [record, message]
    return framesCodec.encode({ text: JSON.stringify(header), frames })
  },
  decode(bytes, budget) {
    const { text, frames } = framesCodec.decode(bytes, budget)
    const header = JSON.parse(text) as Omit<SnapshotPacket, 'record' | 'message'>
    return { ...header, record: frames[0] ?? new Uint8Array(0), message: frames[1] }
  },
}

function method<Req, Res>(
  name: string,
  request: MessageCodec<Req>,
  response: MessageCodec<Res>,
): MethodDefinition<Req, Res> {
  return { path: `/stratakv.PdMember/${name}`, kind: 'unary', request, response }
}

/** How members of one placement driver talk to each other, on the address that clients use, too. */
export const memberMethods = {
  step: method('Step', raftPacketCodec, jsonCodec<PacketAnswer>()),
  snapshot: method('Snapshot', snapshotPacketCodec, jsonCodec<PacketAnswer>()),
  /** Asks a member who it is. */
  look: method('Look', jsonCodec<Record<string, never>>(), jsonCodec<MemberAnswer>()),
  /** Asks the leader to add the sender to the group, or to note its new name and URLs. */
  join: method('Join', jsonCodec<MemberInfo>(), jsonCodec<Record<string, never>>()),
} as const
