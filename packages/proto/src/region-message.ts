import type { Peer, PeerRole, Region } from '@stratakv/core'
import * as metapb from './gen/metapb.ts'
import { ProtoError } from './proto-error.ts'

const roleByNumber: readonly PeerRole[] = ['voter', 'learner', 'incoming-voter', 'demoting-voter']

/** Converts a peer to its message. */
export function peerToMessage(peer: Peer): metapb.Peer {
  return metapb.Peer.create({
    id: peer.id,
    storeId: peer.storeId,
    role: roleByNumber.indexOf(peer.role) as metapb.PeerRole,
  })
}

/** Converts a message to a peer. @throws PROTO_UNKNOWN_PEER_ROLE */
export function peerFromMessage(message: metapb.Peer): Peer {
  const role = roleByNumber[message.role]
  if (role === undefined)
    throw new ProtoError('PROTO_UNKNOWN_PEER_ROLE', `peer ${message.id} has the unknown role ${message.role}`)
  return { id: message.id, storeId: message.storeId, role }
}

/** Converts a region to its message. The result shares the start and end keys with `region`; they are not copied. */
export function regionToMessage(region: Region): metapb.Region {
  return metapb.Region.create({
    id: region.id,
    startKey: region.startKey,
    endKey: region.endKey,
    regionEpoch: { confVer: region.epoch.confVer, version: region.epoch.version },
    peers: region.peers.map(peerToMessage),
  })
}

/**
 * Converts a message to a region.
 * The result shares the start and end keys with `message`. A missing epoch reads as version 0, which no region has.
 * @throws PROTO_UNKNOWN_PEER_ROLE
 */
export function regionFromMessage(message: metapb.Region): Region {
  return {
    id: message.id,
    startKey: message.startKey,
    endKey: message.endKey,
    epoch: { confVer: message.regionEpoch?.confVer ?? 0, version: message.regionEpoch?.version ?? 0 },
    peers: message.peers.map(peerFromMessage),
  }
}
