import type { Region } from '@stratakv/core'
import { newMessage } from '@stratakv/raft/internal'
import type { PeerMessage } from '../peer-message.ts'
import type { Replica } from '../replica/replica.ts'

/**
 * How a store handles a message:
 * - `drop`: ignore it
 * - `create`: create the replica that the message is for, if possible
 * - `destroy`: destroy the local replica, because its peer is no longer a member of the region
 * - `record-merge`: record that the region was merged on other stores
 * - `send-tombstone`: notify the sender that it is no longer a member of the region
 * - `step`: pass the message to the replica
 */
export type MessageRoute = 'drop' | 'record-merge' | 'create' | 'destroy' | 'send-tombstone' | 'step'

/** Decides how to handle a message. `replica` is the receiving store's replica of the region, if any. */
export function routeMessage(message: PeerMessage, replica: Replica | undefined): MessageRoute {
  const { to, epoch, isTombstone } = message
  if (replica === undefined) return 'create'
  if (replica.meta.id > to.id) return 'drop'
  if (replica.meta.id === to.id && message.mergedInto !== undefined) {
    // An uninitialized replica has no data to merge into the target.
    return replica.isInitialized ? 'record-merge' : 'destroy'
  }
  if (replica.meta.id < to.id || (isTombstone && epoch.confVer > replica.region.epoch.confVer)) return 'destroy'
  if (isTombstone) return 'drop'
  return isFromStalePeer(replica, message) ? 'send-tombstone' : 'step'
}

/** True if the sender is a stale peer: it was removed from the region but has not learned that yet. */
function isFromStalePeer({ region, isInitialized }: Replica, { from, epoch }: PeerMessage): boolean {
  return isInitialized && epoch.confVer < region.epoch.confVer && !region.peers.some(({ id }) => id === from.id)
}

/** Builds the response that notifies the sender that it is no longer a member of the region. */
export function createTombstoneMessage({ regionId, region, meta }: Replica, { from }: PeerMessage): PeerMessage {
  const message = newMessage('heartbeat', from.id, meta.id, 0)
  return { regionId, from: meta, to: from, epoch: region.epoch, range: undefined, isTombstone: true, message }
}

/** Builds the response that notifies the sender that its region was merged into another. */
export function createMergedMessage(region: Region, mergedInto: Region, { from, to }: PeerMessage): PeerMessage {
  const { id: regionId, epoch } = region
  const message = newMessage('heartbeat', from.id, to.id, 0)
  return { regionId, from: to, to: from, epoch, range: undefined, isTombstone: true, mergedInto, message }
}

/** Builds the response of a removed peer, which names the peers that the sender can ask instead. */
export function createStalePeerResponse(region: Region, { from, to }: PeerMessage): PeerMessage {
  const { id: regionId, epoch, peers: checkPeers } = region
  const message = newMessage('heartbeat', from.id, to.id, 0)
  const extra = 'stale-peer-response'
  return { regionId, from: to, to: from, epoch, range: undefined, isTombstone: false, extra, checkPeers, message }
}
