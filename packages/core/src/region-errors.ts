import { isError, StrataError } from './errors.ts'
import { toHex } from './hex.ts'
import {
  formatEpoch,
  type Peer,
  type PeerId,
  type Region,
  type RegionEpoch,
  type RegionId,
  type StoreId,
} from './region.ts'
import type { Timestamp } from './timestamp.ts'

/**
 * This store cannot serve the request now, so the client should retry, possibly on another store. A write that fails
 * with a region error has not taken effect and never will. A write whose outcome is uncertain fails with
 * WriteOutcomeUnknownError instead. Each subclass maps to a field of errorpb.Error (TiKV
 * `components/raftstore/src/errors.rs`), from which clients decide how to retry.
 */
export abstract class RegionError extends StrataError {}

/** The request is addressed to a different store. */
export class StoreNotMatchError extends RegionError {
  readonly code = 'REGION_STORE_NOT_MATCH'
  readonly requestStoreId: StoreId
  readonly actualStoreId: StoreId

  constructor(requestStoreId: StoreId, actualStoreId: StoreId) {
    super(`request is for store ${requestStoreId}, this is store ${actualStoreId}`)
    this.requestStoreId = requestStoreId
    this.actualStoreId = actualStoreId
  }
}

/** The request is addressed to a different peer than the region's peer on this store. */
export class PeerMismatchError extends RegionError {
  readonly code = 'REGION_PEER_MISMATCH'
  readonly requestPeerId: PeerId
  readonly actualPeerId: PeerId

  constructor(requestPeerId: PeerId, actualPeerId: PeerId) {
    super(`mismatch peer id ${requestPeerId} != ${actualPeerId}`)
    this.requestPeerId = requestPeerId
    this.actualPeerId = actualPeerId
  }
}

/** This peer is not the region's leader. `leader` is undefined if the leader is unknown. */
export class NotLeaderError extends RegionError {
  readonly code = 'REGION_NOT_LEADER'
  readonly regionId: RegionId
  readonly leader: Peer | undefined

  constructor(regionId: RegionId, leader: Peer | undefined) {
    super(
      `peer is not leader for region ${regionId}, leader may be ${leader ? `peer ${leader.id} on store ${leader.storeId}` : 'none'}`,
    )
    this.regionId = regionId
    this.leader = leader
  }
}

/** A follower cannot serve the read now: it has lost contact with the leader, or lacks entries that the read needs. */
export class ReadIndexNotReadyError extends RegionError {
  readonly code = 'REGION_READ_INDEX_NOT_READY'
  readonly regionId: RegionId
  readonly reason: string

  constructor(regionId: RegionId, reason: string) {
    super(`read index not ready, reason ${reason}, region ${regionId}`)
    this.regionId = regionId
    this.reason = reason
  }
}

/** A replica cannot serve a stale read, because the read timestamp is above its safe timestamp `safeTs`. */
export class DataIsNotReadyError extends RegionError {
  readonly code = 'REGION_DATA_IS_NOT_READY'
  readonly regionId: RegionId
  readonly peerId: PeerId
  readonly safeTs: Timestamp

  constructor(regionId: RegionId, peerId: PeerId, safeTs: Timestamp) {
    super(`data is not ready for a stale read: region ${regionId}, peer ${peerId}, safe timestamp ${safeTs}`)
    this.regionId = regionId
    this.peerId = peerId
    this.safeTs = safeTs
  }
}

/** This store has no replica of the region. */
export class RegionNotFoundError extends RegionError {
  readonly code = 'REGION_NOT_FOUND'
  readonly regionId: RegionId

  constructor(regionId: RegionId) {
    super(`region ${regionId} not found`)
    this.regionId = regionId
  }
}

/** The (encoded or raw) key is outside the region's range. */
export class KeyNotInRegionError extends RegionError {
  readonly code = 'REGION_KEY_NOT_IN_REGION'
  readonly key: Uint8Array
  readonly region: Region

  constructor(key: Uint8Array, region: Region) {
    super(`key ${toHex(key)} is not in region ${region.id} [${toHex(region.startKey)}, ${toHex(region.endKey)})`)
    this.key = key
    this.region = region
  }
}

/**
 * The request's epoch differs from the region's, so the sender's view of the range may be stale. `currentRegions` lets
 * the client update its cache; the requested region comes first.
 */
export class EpochNotMatchError extends RegionError {
  readonly code = 'REGION_EPOCH_NOT_MATCH'
  readonly regionId: RegionId
  readonly requestEpoch: RegionEpoch
  readonly currentRegions: readonly Region[]

  constructor(regionId: RegionId, requestEpoch: RegionEpoch, currentRegions: readonly Region[]) {
    super(
      `region ${regionId}: request carries epoch ${formatEpoch(requestEpoch)}, current is ${currentRegions[0] ? formatEpoch(currentRegions[0].epoch) : 'unknown'}`,
    )
    this.regionId = regionId
    this.requestEpoch = requestEpoch
    this.currentRegions = currentRegions
  }
}

/**
 * The region is being merged into another one. It serves no reads and no writes until the merge is committed or rolled
 * back.
 */
export class MergingModeError extends RegionError {
  readonly code = 'REGION_MERGING_MODE'
  readonly regionId: RegionId

  constructor(regionId: RegionId) {
    super(`region ${regionId} is in merging mode: proposal rejected`)
    this.regionId = regionId
  }
}

/** The region serves no reads and no writes until unsafe recovery has restored its quorum. */
export class RecoveryInProgressError extends RegionError {
  readonly code = 'REGION_RECOVERY_IN_PROGRESS'
  readonly regionId: RegionId

  constructor(regionId: RegionId) {
    super(`region ${regionId} is in the recovery progress`)
    this.regionId = regionId
  }
}

/** The write was not applied: its term is stale, or a different entry was committed at its log index. */
export class StaleCommandError extends RegionError {
  readonly code = 'REGION_STALE_COMMAND'

  constructor() {
    super('stale command')
  }
}

/**
 * The store is overloaded. Clients recognize these values of `reason` by their exact text: `scheduler is busy`,
 * `deadline is exceeded`.
 */
export class ServerIsBusyError extends RegionError {
  readonly code = 'REGION_SERVER_IS_BUSY'
  readonly reason: string
  /** How long the client should wait before retrying. If 0, the client uses its own backoff. */
  readonly retryAfterMs: number

  constructor(reason: string, retryAfterMs = 0) {
    super(`server is busy: ${reason}`)
    this.reason = reason
    this.retryAfterMs = retryAfterMs
  }
}

/** One write is larger than `raftstore.raft-entry-max-size`. */
export class RaftEntryTooLargeError extends RegionError {
  readonly code = 'REGION_RAFT_ENTRY_TOO_LARGE'
  readonly regionId: RegionId
  readonly entryBytes: number
  readonly limitBytes: number

  /** @param limitName the name of the exceeded limit, shown in the error message */
  constructor(regionId: RegionId, entryBytes: number, limitBytes: number, limitName = 'raftstore.raft-entry-max-size') {
    super(`raft entry is too large, region ${regionId}, entry size ${entryBytes}, limit ${limitBytes} (${limitName})`)
    this.regionId = regionId
    this.entryBytes = entryBytes
    this.limitBytes = limitBytes
  }
}

/** An async commit or one-phase commit arrived before the store had synced its `max_ts` from PD. */
export class MaxTimestampNotSyncedError extends RegionError {
  readonly code = 'REGION_MAX_TIMESTAMP_NOT_SYNCED'
  readonly regionId: RegionId

  constructor(regionId: RegionId) {
    super(`max timestamp of region ${regionId} is not synced`)
    this.regionId = regionId
  }
}

/** The store has too little disk space for the write. Reads still work. */
export class StoreDiskFullError extends RegionError {
  readonly code = 'REGION_DISK_FULL'
  readonly storeIds: readonly StoreId[]
  readonly reason: string

  constructor(storeIds: readonly StoreId[], reason: string, options?: ErrorOptions) {
    super(`disk full on store ${storeIds.join(', ')}: ${reason}`, options)
    this.storeIds = storeIds
    this.reason = reason
  }
}

/** The store serves no more requests, because it was closed or has failed. If it failed, `cause` is the error. */
export class StoreStoppedError extends RegionError {
  readonly code = 'REGION_STORE_STOPPED'
  readonly storeId: StoreId

  constructor(storeId: StoreId, options?: ErrorOptions) {
    const cause = isError(options?.cause) ? `it failed (${options.cause.message})` : 'it was closed'
    super(`store ${storeId} has stopped: ${cause}`, options)
    this.storeId = storeId
  }
}
