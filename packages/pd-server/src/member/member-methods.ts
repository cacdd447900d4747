import type { FieldBudget, MessageCodec, MethodDefinition, Rpc } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import { isMemberInfo, type MemberId, type MemberInfo } from './member-info.ts'

/** Identifies a request's sender and receiver. Sent between members as JSON. */
export interface MemberRequestHeader {
  /** The cluster's id, decimal. */
  readonly cluster: string
  /** The metadata's `rebuild_time`, if any. A rebuilt PD has the same cluster id, but is another Raft group. */
  readonly rebuiltAtMs?: number | undefined
  readonly from: MemberInfo
  /** How long the receiver may rely on the sender's confirmation of its leadership, in ms. */
  readonly leaseMs?: number | undefined
  /** True if the sender is shutting down, so that leadership must not be transferred to it. */
  readonly isShuttingDown?: boolean | undefined
  /** The intended receiver. The receiver checks this id, because another member may have taken over the address. */
  readonly to: MemberId
}

/** A batch of encoded Raft messages from one member to another. */
export interface RaftRequest extends MemberRequestHeader {
  readonly messages: readonly Uint8Array[]
}

/** One chunk of a snapshot. */
export interface SnapshotRequest extends MemberRequestHeader {
  /** Id of the snapshot transfer, which distinguishes it from earlier transfers by the same sender. */
  readonly transfer: number
  /** Zero-based index of this chunk. */
  readonly part: number
  /** Metadata entries, encoded as one metadata record. */
  readonly record: Uint8Array
  /** The encoded Raft snapshot message. Set only in the last chunk. */
  readonly message: Uint8Array | undefined
}

export interface MemberResponse {
  /** True when the group has removed the sender. */
  readonly isRemoved: boolean
  /** True if another member has replaced the sender at its address, so that it must ask to join again. */
  readonly isReplaced?: boolean
  /** Set if the sender is a copy: the address at which the member with its id is running. */
  readonly activeAt?: string | undefined
}

export interface DescribeRequest {
  /** Also asks for this cluster record. Only start counts, which are named `/stratakv/starts/...`, are returned. */
  readonly startCountName?: string | undefined
}

/** A member's description of itself, used for group discovery. */
export interface DescribeResponse {
  readonly self: MemberInfo
  /** The member's cluster id in decimal; `undefined` if it belongs to no cluster yet. */
  readonly cluster: string | undefined
  /** See {@link MemberRequestHeader.rebuiltAtMs}. */
  readonly rebuiltAtMs?: number | undefined
  readonly leader: MemberInfo | undefined
  /** The addresses of the group's members. */
  readonly memberAddresses: readonly string[]
  /** The requested start count as this member has applied it, so it may be out of date. */
  readonly startCount?: string | undefined
  /** The member's sorted join list; `undefined` if it has none. */
  readonly join: readonly string[] | undefined
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/**
 * Decodes the UTF-8 text of a JSON message. `JSON.parse` cannot enforce a limit on the number of values, so `budget` is
 * charged up front for the worst case: one value per two bytes.
 */
function decodeJsonText(bytes: Uint8Array | undefined, budget: FieldBudget | undefined): string {
  budget?.take((bytes?.length ?? 0) >>> 1)
  return decoder.decode(bytes)
}

function jsonCodec<T>(): MessageCodec<T> {
  return {
    encode: (message) => encoder.encode(JSON.stringify(message)),
    decode: (bytes, budget) => JSON.parse(decodeJsonText(bytes, budget)) as T,
  }
}

/**
 * A string followed by byte arrays, each prefixed with its length as a little-endian uint32.
 * @throws RangeError from `decode` if the input is truncated
 */
const framesCodec: MessageCodec<{ readonly text: string; readonly frames: readonly Uint8Array[] }> = {
  encode({ text, frames }) {
    const allFrames = [encoder.encode(text), ...frames]
    const bytes = new Uint8Array(allFrames.reduce((sum, frame) => sum + 4 + frame.length, 0))
    const view = new DataView(bytes.buffer)
    let offset = 0
    for (const frame of allFrames) {
      view.setUint32(offset, frame.length, true)
      bytes.set(frame, offset + 4)
      offset += 4 + frame.length
    }
    return bytes
  },
  decode(bytes, budget) {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    const frames: Uint8Array[] = []
    for (let offset = 0; offset < bytes.length;) {
      const end = offset + 4 + view.getUint32(offset, true)
      if (end > bytes.length)
        throw new RangeError(`truncated request: it has ${bytes.length} bytes, but a frame ends at byte ${end}`)
      budget?.take(1)
      frames.push(bytes.subarray(offset + 4, end))
      offset = end
    }
    return { text: decodeJsonText(frames[0], budget), frames: frames.slice(1) }
  },
}

const raftRequestCodec: MessageCodec<RaftRequest> = {
  encode: ({ messages, ...header }) => framesCodec.encode({ text: JSON.stringify(header), frames: messages }),
  decode(bytes, budget) {
    const { text, frames } = framesCodec.decode(bytes, budget)
    return { ...(JSON.parse(text) as MemberRequestHeader), messages: frames }
  },
}

const snapshotRequestCodec: MessageCodec<SnapshotRequest> = {
  encode({ record, message, ...header }) {
    const frames = message === undefined ? [record] : [record, message]
    return framesCodec.encode({ text: JSON.stringify(header), frames })
  },
  decode(bytes, budget) {
    const { text, frames } = framesCodec.decode(bytes, budget)
    const header = JSON.parse(text) as Omit<SnapshotRequest, 'record' | 'message'>
    return { ...header, record: frames[0] ?? new Uint8Array(0), message: frames[1] }
  },
}

function defineMethod<Req, Res>(
  name: string,
  request: MessageCodec<Req>,
  response: MessageCodec<Res>,
): MethodDefinition<Req, Res> {
  return { path: `/stratakv.PdMember/${name}`, kind: 'unary', request, response }
}

/** Internal RPCs between PD members, served on the client address. */
export const memberMethods = {
  step: defineMethod('Step', raftRequestCodec, jsonCodec<MemberResponse>()),
  snapshot: defineMethod('Snapshot', snapshotRequestCodec, jsonCodec<MemberResponse>()),
  /** Returns the member's identity, cluster and leader. Its wire name is `Look`. */
  describe: defineMethod('Look', jsonCodec<DescribeRequest>(), jsonCodec<DescribeResponse>()),
  /** Requests that the leader add the sender to the group, or update its name and URLs. */
  join: defineMethod('Join', jsonCodec<MemberInfo>(), jsonCodec<{ readonly isRemoved?: boolean }>()),
} as const

const isDescribeResponse = is.having<DescribeResponse>({
  self: isMemberInfo,
  cluster: is.optional(is.string),
  rebuiltAtMs: is.optional(is.unsigned),
  leader: is.optional(isMemberInfo),
  memberAddresses: is.arrayOf(is.string),
  startCount: is.optional(is.string),
  join: is.optional(is.arrayOf(is.string)),
})

/** Queries the member at `address`. Resolves to `undefined` if there is no valid response in time. */
export async function describeMember(
  rpc: Rpc,
  address: string,
  timeoutMs: number,
  request: DescribeRequest = {},
): Promise<DescribeResponse | undefined> {
  try {
    // During the channel's reconnect backoff, a member that is running would look unreachable.
    const response = await rpc.unary(address, memberMethods.describe, request, { timeoutMs, skipBackoff: true })
    return isDescribeResponse(response) === undefined ? response : undefined
  } catch {
    return undefined
  }
}
