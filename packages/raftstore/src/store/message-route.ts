import type { Region } from '@stratakv/core'
import { newMessage } from '@stratakv/raft'
import type { PeerMessage } from '../peer-message.ts'
import type { Replica } from '../replica/replica.ts'

/**
 * What a store does with a message:
 * - `drop`: nothing
 * - `create`: create the replica that the message is for, if that is possible
 * - `destroy`: remove the replica that is here, because its peer is no longer a member of the region
 * - `heed-merge`: remember that the region was merged on other stores
 * - `bury`: tell the sender that it is no longer a member of the region
 * - `step`: give the message to the replica
 */
export type MessageRoute = 'drop' | 'heed-merge' | 'create' | 'destroy' | 'bury' | 'step'

/** `replica`: the region's replica on the store that has received the message. */
export function routeOf(message: PeerMessage, replica: Replica | undefined): MessageRoute {
  const { to, epoch, isTombstone } = message
  if (replica === undefined) return 'create'
  if (replica.meta.id > to.id) return 'drop'
  if (replica.meta.id === to.id && message.mergedInto !== undefined) {
    // An uninitialized replica has no data that the target could take over.
    return replica.isInitialized ? 'heed-merge' : 'destroy'
  }
  if (replica.meta.id < to.id || (isTombstone && epoch.confVer > replica.region.epoch.confVer)) return 'destroy'
  if (isTombstone) return 'drop'
  return isStale(replica, message) ? 'bury' : 'step'
}

/** True when the sender was removed from the region, and does not know that. */
function isStale({ region, isInitialized }: Replica, { from, epoch }: PeerMessage): boolean {
  return isInitialized && epoch.confVer < region.epoch.confVer && !region.peers.some(({ id }) => id === from.id)
}

/** An answer that tells the sender that it is no longer a member of the region. */
export function tombstoneFor({ regionId, region, meta }: Replica, { from }: PeerMessage): PeerMessage {
  const message = newMessage('heartbeat', from.id, meta.id, 0)
  return { regionId, from: meta, to: from, epoch: region.epoch, range: undefined, isTombstone: true, message }
}

/** An answer that tells the sender that its region was merged into another. */
export function mergedNotice(region: Region, mergedInto: Region, { from, to }: PeerMessage): PeerMessage {
  const { id: regionId, epoch } = region
  const message = newMessage('heartbeat', from.id, to.id, 0)
  return { regionId, from: to, to: from, epoch, range: undefined, isTombstone: true, mergedInto, message }
}
