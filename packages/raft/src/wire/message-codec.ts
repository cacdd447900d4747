import { FieldBudget } from '@stratakv/core'
import { isError } from '@stratakv/core/internal'
import * as eraftpb from '@stratakv/proto/eraftpb'
import { type Message, newMessage, type PeerMessageType, type Snapshot } from '../message.ts'
import { RaftError } from '../raft-error.ts'
import { raftCodecError } from './codec-error.ts'
import { entryFromProto, entryToProto } from './entry-codec.ts'

const { MessageType } = eraftpb

/** The number of each message type in eraftpb. */
const protoTypes: Readonly<Record<PeerMessageType, eraftpb.MessageType>> = {
  propose: MessageType.MsgPropose,
  append: MessageType.MsgAppend,
  'append-response': MessageType.MsgAppendResponse,
  vote: MessageType.MsgRequestVote,
  'vote-response': MessageType.MsgRequestVoteResponse,
  snapshot: MessageType.MsgSnapshot,
  heartbeat: MessageType.MsgHeartbeat,
  'heartbeat-response': MessageType.MsgHeartbeatResponse,
  'transfer-leader': MessageType.MsgTransferLeader,
  'timeout-now': MessageType.MsgTimeoutNow,
  'read-index': MessageType.MsgReadIndex,
  'read-index-response': MessageType.MsgReadIndexResp,
  'pre-vote': MessageType.MsgRequestPreVote,
  'pre-vote-response': MessageType.MsgRequestPreVoteResponse,
}
const typesByProtoType = new Map(Object.entries(protoTypes).map(([type, number]) => [number, type as PeerMessageType]))

/** Converts a message for another node to eraftpb.Message. @throws RAFT_RECORD for local message types */
export function messageToProto(message: Message): eraftpb.Message {
  const { type, to, from, term, logTerm, index, entries, commit, snapshot, reject, rejectHint, context } = message
  const msgType = protoTypes[type as PeerMessageType]
  if (msgType === undefined) throw raftCodecError(`message type ${type} is local to a node and has no wire encoding`)
  return eraftpb.Message.create({
    msgType,
    to,
    from,
    term,
    logTerm,
    index,
    entries: entries.map(entryToProto),
    commit,
    snapshot: snapshot && snapshotToProto(snapshot),
    reject,
    rejectHint,
    requestSnapshot: message.requestSnapshot,
    context,
  })
}

/** @throws RAFT_RECORD if the type is unknown, or a snapshot is missing or unexpected */
export function messageFromProto(message: eraftpb.Message): Message {
  const { msgType, to, from, term, logTerm, index, entries, commit, snapshot, reject, rejectHint, context } = message
  const type = typesByProtoType.get(msgType)
  if (type === undefined) throw raftCodecError(`unknown message type ${msgType}`)
  if ((type === 'snapshot') !== (snapshot !== undefined))
    throw raftCodecError(
      type === 'snapshot' ? 'snapshot message has no snapshot' : `unexpected snapshot in a message of type ${type}`,
    )
  return newMessage(type, to, from, term, {
    logTerm,
    index,
    entries: entries.map(entryFromProto),
    commit,
    snapshot: snapshot && snapshotFromProto(snapshot),
    reject,
    rejectHint,
    requestSnapshot: message.requestSnapshot,
    context,
  })
}

/**
 * Encodes a message as an `eraftpb.Message`.
 * @example
 * ```ts
 * import { systemRandom } from '@stratakv/core'
 * import { createMemoryRaftLog } from '@stratakv/memory'
 * import { SyncNode } from '@stratakv/raft'
 * import { DurableRaftStorage } from '@stratakv/raft/replica'
 * import * as wire from '@stratakv/raft/wire'
 *
 * const log = createMemoryRaftLog()
 * const storage = await DurableRaftStorage.open(log, { id: 1, voters: [1, 2] })
 * const node = new SyncNode(
 *   { storage, confChangeCodec: wire.eraftConfChangeCodec, random: systemRandom() },
 *   { id: 1, electionTicks: 10, heartbeatTicks: 1 },
 * )
 * node.campaign()
 * for (const message of node.ready().messages) {
 *   const bytes = wire.encodeMessage(message)
 *   console.log(wire.decodeMessage(bytes).type) // pre-vote
 * }
 * ```
 */
export function encodeMessage(message: Message): Uint8Array {
  return eraftpb.Message.encode(messageToProto(message))
}

/**
 * Decodes an eraftpb.Message. The byte arrays of its entries are views of `record`, not copies. @throws RAFT_RECORD
 */
export function decodeMessage(record: Uint8Array): Message {
  try {
    return messageFromProto(eraftpb.Message.decode(record, new FieldBudget()))
  } catch (cause) {
    if ((cause instanceof RaftError && cause.code === 'RAFT_RECORD') || !isError(cause)) throw cause
    throw raftCodecError(cause.message, { cause })
  }
}

export function encodeSnapshot(snapshot: Snapshot): Uint8Array {
  return eraftpb.Snapshot.encode(snapshotToProto(snapshot))
}

export function decodeSnapshot(record: Uint8Array): Snapshot {
  return snapshotFromProto(eraftpb.Snapshot.decode(record))
}

function snapshotToProto({ index, term, confState, data }: Snapshot): eraftpb.Snapshot {
  return eraftpb.Snapshot.create({
    data,
    metadata: eraftpb.SnapshotMetadata.create({
      index,
      term,
      confState: eraftpb.ConfState.create({
        voters: [...confState.voters],
        learners: [...confState.learners],
        votersOutgoing: [...confState.votersOutgoing],
        learnersNext: [...confState.learnersNext],
        autoLeave: confState.autoLeave,
      }),
    }),
  })
}

function snapshotFromProto({ data, metadata }: eraftpb.Snapshot): Snapshot {
  const confState = metadata?.confState
  if (metadata === undefined || confState === undefined) throw raftCodecError('snapshot metadata is missing')
  const { voters, learners, votersOutgoing, learnersNext, autoLeave } = confState
  const { index, term } = metadata
  return { index, term, confState: { voters, learners, votersOutgoing, learnersNext, autoLeave }, data }
}
