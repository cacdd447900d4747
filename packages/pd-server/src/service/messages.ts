import type { RegionHeartbeat } from '@stratakv/core'
import type { RegionState } from '@stratakv/pd-scheduler'
import { peerFromMessage, peerToMessage, regionFromMessage, regionToMessage, storeToMessage } from '@stratakv/proto'
import { Buckets, type Store } from '@stratakv/proto/metapb'
import { Member, type PeerStats, type RegionHeartbeatRequest, type RegionResponse } from '@stratakv/proto/pdpb'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { StoreRecord } from '../stores.ts'

/** Converts between PD's types and protobuf messages. Byte arrays are shared, not copied. */

export function memberMessage(pd: EmbeddedPlacementDriver): Member {
  return Member.create({ name: pd.name, memberId: pd.memberId, clientUrls: [...pd.clientUrls] })
}

export function storeMessage({ meta, lastHeartbeatMs }: StoreRecord): Store {
  const message = storeToMessage(meta)
  message.lastHeartbeat = BigInt(lastHeartbeatMs) * 1_000_000n
  return message
}

/**
 * Converts a heartbeat message. A missing region or leader is replaced by a placeholder with id 0, so that heartbeat
 * validation later rejects it with a specific error.
 */
export function regionHeartbeatFromMessage(message: RegionHeartbeatRequest): RegionHeartbeat {
  return {
    region:
      message.region === undefined
        ? { id: 0, startKey: emptyKey, endKey: emptyKey, epoch: { confVer: 0, version: 0 }, peers: [] }
        : regionFromMessage(message.region),
    leader: message.leader === undefined ? { id: 0, storeId: 0, role: 'voter' } : peerFromMessage(message.leader),
    term: message.term,
    bytesWritten: message.bytesWritten,
    keysWritten: message.keysWritten,
    bytesRead: message.bytesRead,
    keysRead: message.keysRead,
    ...(message.queryStats && { queries: message.queryStats }),
    intervalStart: message.interval?.startTimestamp ?? 0,
    intervalEnd: message.interval?.endTimestamp ?? 0,
    approximateSizeBytes: message.approximateSize,
    approximateKeyCount: message.approximateKeys,
    downPeers: message.downPeers.flatMap(({ peer, downSeconds }) =>
      peer === undefined ? [] : [{ peer: peerFromMessage(peer), downSeconds }],
    ),
    pendingPeers: message.pendingPeers.map(peerFromMessage),
  }
}

const emptyKey = new Uint8Array(0)

/** The fields that the responses of GetRegion, ScanRegions and QueryRegion have in common. */
export function regionFields(state: RegionState, needBuckets: boolean): RegionResponse {
  return {
    region: regionToMessage(state.region),
    leader: state.leader && peerToMessage(state.leader),
    downPeers: state.downPeers.map(({ peer, downSeconds }): PeerStats => ({ peer: peerToMessage(peer), downSeconds })),
    pendingPeers: state.pendingPeers.map(peerToMessage),
    buckets:
      needBuckets && state.buckets !== undefined
        ? Buckets.create({ regionId: state.region.id, version: state.buckets.version, keys: [...state.buckets.keys] })
        : undefined,
  }
}
