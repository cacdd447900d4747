import type { LogIndex, Peer, Region, RegionId, Term } from '@stratakv/core'
import type { Message } from '@stratakv/raft'
import { newMessage } from '@stratakv/raft/internal'
import type { ExtraMessageKind, PeerMessage, PeerStatus } from '../peer-message.ts'

/** The live state of the replica that sends a message. */
export interface SenderContext {
  readonly regionId: RegionId
  readonly region: Region
  /** The replica's own peer. */
  readonly meta: Peer
  readonly term: Term
  readonly node: { readonly lastIndex: LogIndex }
}

/**
 * Wraps a Raft message with its region and sender. Initial messages (votes, pre-votes and the first heartbeat; TiKV's
 * `is_initial_msg`) also carry the region's range, because the receiver may have to create a replica.
 */
export function toPeerMessage(
  message: Message,
  { regionId, region, meta }: Pick<SenderContext, 'regionId' | 'region' | 'meta'>,
  to: Peer,
  status?: PeerStatus,
): PeerMessage {
  const { type, commit } = message
  const isInitialMessage = type === 'vote' || type === 'pre-vote' || (type === 'heartbeat' && commit === 0)
  const { startKey, endKey, epoch } = region
  const range = isInitialMessage ? { startKey, endKey } : undefined
  return { regionId, from: meta, to, epoch, range, isTombstone: false, status, message }
}

/** Builds an ExtraMessage for hibernation. */
export function createExtraMessage(replica: SenderContext, to: Peer, extra: ExtraMessageKind): PeerMessage {
  const { regionId, region, meta, term } = replica
  const message = newMessage('heartbeat', to.id, meta.id, term, { index: replica.node.lastIndex })
  return { regionId, from: meta, to, epoch: region.epoch, range: undefined, isTombstone: false, extra, message }
}
