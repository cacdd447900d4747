import { is } from '@stratakv/core/internal'
import type { Entry } from '../entry.ts'
import { type Message, type MessageType, newMessage, type PeerMessageType, snapshotCheck } from '../message.ts'
import type { RaftCore } from '../raft-core.ts'
import { RaftError } from '../raft-error.ts'

/**
 * - `request`: from another node, with its term.
 * - `response`: from a member, which may be this node.
 * - `forwarded`: on behalf of any node, and not bound to a term.
 */
const peerKinds: Record<PeerMessageType, 'request' | 'response' | 'forwarded'> = {
  append: 'request',
  heartbeat: 'request',
  snapshot: 'request',
  vote: 'request',
  'pre-vote': 'request',
  'timeout-now': 'request',
  'append-response': 'response',
  'heartbeat-response': 'response',
  'vote-response': 'response',
  'pre-vote-response': 'response',
  'read-index-response': 'response',
  propose: 'forwarded',
  'read-index': 'forwarded',
  'transfer-leader': 'forwarded',
}
const kinds = new Map(Object.entries(peerKinds))
const localTypes = new Set<MessageType>([
  'hup',
  'beat',
  'unreachable',
  'snapshot-status',
  'check-quorum',
  'forget-leader',
  'storage-append',
  'storage-append-response',
  'storage-apply',
  'storage-apply-response',
])
const encodingHint = 'send messages with encodeMessage and decodeMessage of @stratakv/raft/wire, not as JSON'

/** @throws RAFT_INVALID_MESSAGE, RAFT_LOCAL_MESSAGE, RAFT_PEER_NOT_FOUND */
export function checkPeerMessage(core: RaftCore, message: Message): void {
  const { type, to, from, term, index } = message
  const kind = kinds.get(type)
  if (kind === undefined) {
    if (localTypes.has(type)) throw new RaftError('RAFT_LOCAL_MESSAGE', 'raft: cannot step raft local message')
    throw invalidMessageError(`it has the unknown type ${String(type)}`)
  }
  checkFields(message)

  if (to !== core.id) throw invalidMessageError(`it is for node ${to}, but this is node ${core.id}`)
  if (kind === 'request' && from === core.id) throw invalidMessageError(`its sender has this node's id, ${from}`)
  // Term 0 marks a local message, which bypasses the comparison of terms.
  if (kind !== 'forwarded' && (term === 0 || from === 0)) throw invalidMessageError('it has no term or no sender')
  if (kind === 'response' && core.progress(from) === undefined)
    throw new RaftError('RAFT_PEER_NOT_FOUND', 'raft: cannot step as peer not found')

  if (type === 'append') checkAppendedEntries(message)
  const isAcknowledgment = type === 'append-response' && !message.reject && term === core.term && core.role === 'leader'
  if (isAcknowledgment && index > core.log.lastIndex)
    throw invalidMessageError(`it acknowledges entry ${index}, but the log ends at ${core.log.lastIndex}`)
}

/** Written out, because it runs for every message. */
function checkFields(message: Message): void {
  const { type, from, term, logTerm, index, commit, rejectHint, requestSnapshot, entries, snapshot } = message
  const hasNumbers =
    isUnsigned(from) &&
    isUnsigned(term) &&
    isUnsigned(logTerm) &&
    isUnsigned(index) &&
    isUnsigned(commit) &&
    isUnsigned(rejectHint) &&
    isUnsigned(requestSnapshot)
  const hasBytes = is.bytes(message.context) === undefined && Array.isArray(entries) && entries.every(isEntry)
  const hasValidSnapshot = type === 'snapshot' ? snapshotCheck(snapshot) === undefined : snapshot === undefined
  if (!hasNumbers || !hasBytes || !hasValidSnapshot || typeof message.reject !== 'boolean')
    throw invalidMessageError(`a field is missing or has the wrong type; ${encodingHint}`)
}

function checkAppendedEntries(message: Message): void {
  let { index, logTerm } = message
  for (const entry of message.entries) {
    if (entry.index !== ++index || entry.term < logTerm || entry.term > message.term)
      throw invalidMessageError(
        `entry ${entry.index} of term ${entry.term} cannot follow entry ${index - 1} of term ${logTerm}`,
      )
    logTerm = entry.term
  }
}

function isEntry(entry: Entry | null): boolean {
  return (
    (entry?.type === 'normal' || entry?.type === 'conf-change' || entry?.type === 'conf-change-v2') &&
    isUnsigned(entry.term) &&
    is.bytes(entry.data) === undefined &&
    is.bytes(entry.context) === undefined
  )
}

function isUnsigned(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0
}

export function invalidMessageError(reason: string): RaftError {
  return new RaftError('RAFT_INVALID_MESSAGE', `invalid Raft message: ${reason}`)
}

/** A copy that shares no bytes with the original. */
export function copyMessage(message: Message): Message {
  const { type, to, from, term, entries, snapshot, context } = message
  return newMessage(type, to, from, term, {
    ...message,
    entries: entries.map((entry) => ({ ...entry, data: copyBytes(entry.data), context: copyBytes(entry.context) })),
    snapshot: snapshot && { ...snapshot, data: copyBytes(snapshot.data) },
    context: copyBytes(context),
  })
}

function copyBytes(bytes: Uint8Array): Uint8Array {
  return bytes.length === 0 ? bytes : new Uint8Array(bytes)
}
