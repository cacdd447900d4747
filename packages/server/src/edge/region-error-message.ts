import {
  DataIsNotReadyError,
  EpochNotMatchError,
  KeyNotInRegionError,
  MaxTimestampNotSyncedError,
  MergingModeError,
  NotLeaderError,
  PeerMismatchError,
  RaftEntryTooLargeError,
  ReadIndexNotReadyError,
  type RegionError,
  RegionNotFoundError,
  ServerIsBusyError,
  StaleCommandError,
  StoreDiskFullError,
  StoreNotMatchError,
  StoreStoppedError,
} from '@stratakv/core'
import { peerToMessage, regionToMessage } from '@stratakv/proto'
import * as errorpb from '@stratakv/proto/errorpb'

/**
 * The errorpb.Error for a region error. The field that is set tells clients how to retry. Clients look at the text only for errors that
 * have no field of their own (TiKV `components/raftstore/src/errors.rs`).
 */
export function regionErrorToMessage(error: RegionError): errorpb.Error {
  const message = error.message
  if (error instanceof ServerIsBusyError) {
    // Like TiKV, this leaves the text empty. Clients look at the reason.
    // The message has whole milliseconds only. Rounded up, so that the client does not come back too early.
    const backoffMs = Math.ceil(error.retryAfterMs)
    return errorpb.Error.create({ serverIsBusy: errorpb.ServerIsBusy.create({ reason: error.reason, backoffMs }) })
  }
  if (error instanceof EpochNotMatchError) {
    const currentRegions = error.currentRegions.map(regionToMessage)
    return errorpb.Error.create({ message, epochNotMatch: { currentRegions } })
  }
  if (error instanceof RegionNotFoundError) {
    return errorpb.Error.create({ message, regionNotFound: { regionId: error.regionId } })
  }
  if (error instanceof PeerMismatchError) {
    const mismatchPeerId = { requestPeerId: error.requestPeerId, storePeerId: error.actualPeerId }
    return errorpb.Error.create({ message, mismatchPeerId })
  }
  if (error instanceof NotLeaderError) {
    const leader = error.leader === undefined ? undefined : peerToMessage(error.leader)
    return errorpb.Error.create({ message, notLeader: { regionId: error.regionId, leader } })
  }
  if (error instanceof KeyNotInRegionError) {
    const { key, region } = error
    return errorpb.Error.create({
      message,
      keyNotInRegion: { key, regionId: region.id, startKey: region.startKey, endKey: region.endKey },
    })
  }
  if (error instanceof StoreNotMatchError) {
    const { requestStoreId, actualStoreId } = error
    return errorpb.Error.create({ message, storeNotMatch: { requestStoreId, actualStoreId } })
  }
  if (error instanceof RaftEntryTooLargeError) {
    return errorpb.Error.create({
      message,
      raftEntryTooLarge: { regionId: error.regionId, entrySize: error.entryBytes },
    })
  }
  if (error instanceof StoreDiskFullError) {
    return errorpb.Error.create({ message, diskFull: { storeId: [...error.storeIds], reason: error.reason } })
  }
  if (error instanceof MergingModeError) {
    return errorpb.Error.create({ message, proposalInMergingMode: { regionId: error.regionId } })
  }
  if (error instanceof ReadIndexNotReadyError) {
    const { reason, regionId } = error
    return errorpb.Error.create({ message, readIndexNotReady: { reason, regionId } })
  }
  if (error instanceof DataIsNotReadyError) {
    const { regionId, peerId, safeTs } = error
    return errorpb.Error.create({ message, dataIsNotReady: { regionId, peerId, safeTs } })
  }
  if (error instanceof StaleCommandError) return errorpb.Error.create({ message, staleCommand: {} })
  if (error instanceof MaxTimestampNotSyncedError) {
    return errorpb.Error.create({ message, maxTimestampNotSynced: {} })
  }
  // TiKV sends this text while it closes. Clients recognise it and look for another leader.
  if (error instanceof StoreStoppedError) return errorpb.Error.create({ message: `TiKV is Closing: ${message}` })
  // PeerMismatchError and others have no field in TiKV 6.1, so the text says everything.
  return errorpb.Error.create({ message })
}
