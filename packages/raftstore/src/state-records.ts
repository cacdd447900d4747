import type { ApiVersionName, ClusterId, LogIndex, Region, RegionEpoch, StoreId, Term } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { regionFromMessage, regionToMessage } from '@stratakv/proto'
import { APIVersion } from '@stratakv/proto/kvrpcpb'
import * as metapb from '@stratakv/proto/metapb'
import {
  MergeState as MergeRecord,
  PeerState,
  RaftApplyState,
  RaftLocalState,
  RegionLocalState,
  StoreIdent,
} from '@stratakv/proto/raft-serverpb'
import type { HardState } from '@stratakv/raft'
import { stateRecordError } from './errors.ts'
import type { ApplyState, LogPosition, MergeState } from './region-state.ts'

/**
 * The log of a region created by bootstrap or a split starts after this position (TiKV's `RAFT_INIT_LOG_TERM` and
 * `RAFT_INIT_LOG_INDEX`).
 */
export const initialTerm: Term = 5
export const initialLogIndex: LogIndex = 5

/** Identity of a store. It is written once, and synced before the store registers with PD. */
export interface StoreIdentity {
  readonly clusterId: ClusterId
  readonly storeId: StoreId
}

const apiVersions: Readonly<Record<ApiVersionName, APIVersion>> = {
  V1: APIVersion.V1,
  V1ttl: APIVersion.V1TTL,
  V2: APIVersion.V2,
}

/** `apiVersion` is the API version in which the store's data is encoded. (TiKV writes V1 even when TTL is enabled.) */
export function encodeStoreIdent(identity: StoreIdentity, apiVersion: ApiVersionName = 'V1'): Uint8Array {
  const { clusterId, storeId } = identity
  return StoreIdent.encode(StoreIdent.create({ clusterId, storeId, apiVersion: apiVersions[apiVersion] }))
}

/** The API version in a store ident. */
export function decodeStoreApiVersion(key: Uint8Array, record: Uint8Array): ApiVersionName {
  const { apiVersion } = decodeRecord(key, () => StoreIdent.decode(record))
  const name = (Object.keys(apiVersions) as ApiVersionName[]).find((each) => apiVersions[each] === apiVersion)
  if (name === undefined) throw stateRecordError(key, `unknown API version ${apiVersion} in the store ident`)
  return name
}

export function decodeStoreIdent(key: Uint8Array, record: Uint8Array): StoreIdentity {
  const ident = decodeRecord(key, () => StoreIdent.decode(record))
  if (ident.storeId === 0 || ident.clusterId === 0n)
    throw stateRecordError(key, 'the store ident lacks a store id or cluster id')
  return { clusterId: ident.clusterId, storeId: ident.storeId }
}

export function encodePreparedRegion(region: Region): Uint8Array {
  return metapb.Region.encode(regionToMessage(region))
}

export function decodePreparedRegion(key: Uint8Array, record: Uint8Array): Region {
  return checkRegion(
    key,
    decodeRecord(key, () => metapb.Region.decode(record)),
  )
}

/**
 * The peer state of a region on this store:
 * - `normal`: a running replica
 * - `applying`: a replica whose data is incomplete, because a Raft snapshot is replacing it
 * - `merging`: a replica whose region is waiting to be merged into another
 * - `tombstone`: the replica was destroyed, and only this record remains to identify its peer
 */
export type RegionRecordState = 'normal' | 'applying' | 'tombstone' | 'merging'

export interface RegionRecord {
  readonly state: RegionRecordState
  readonly region: Region
  /** In state `merging`: the prepared merge. In state `tombstone`: set if the region was merged into `target`. */
  readonly merge?: MergeState | undefined
}

const recordStates: Readonly<Record<RegionRecordState, PeerState>> = {
  normal: PeerState.Normal,
  applying: PeerState.Applying,
  tombstone: PeerState.Tombstone,
  merging: PeerState.Merging,
}

export function encodeRegionState(
  region: Region,
  state: RegionRecordState = 'normal',
  merge?: MergeState | undefined,
): Uint8Array {
  const mergeState =
    merge &&
    MergeRecord.create({ minIndex: merge.minIndex, commit: merge.commit, target: regionToMessage(merge.target) })
  return RegionLocalState.encode(
    RegionLocalState.create({ state: recordStates[state], region: regionToMessage(region), mergeState }),
  )
}

/** @throws RAFTSTORE_STATE_RECORD */
export function decodeRegionRecord(key: Uint8Array, record: Uint8Array): RegionRecord {
  const { state: peerState, region, mergeState } = decodeRecord(key, () => RegionLocalState.decode(record))
  const state = (Object.keys(recordStates) as RegionRecordState[]).find((name) => recordStates[name] === peerState)
  if (state === undefined) throw stateRecordError(key, `peer state ${peerState} is not known to this build`)
  if (region === undefined) throw stateRecordError(key, 'the region state lacks the region metadata')
  if (mergeState?.target === undefined) {
    if (state === 'merging') throw stateRecordError(key, 'the merge state lacks a target region')
    return { state, region: checkRegion(key, region) }
  }
  const { minIndex, commit, target } = mergeState
  return { state, region: checkRegion(key, region), merge: { minIndex, commit, target: checkRegion(key, target) } }
}

/**
 * Returns the region, or `undefined` for a tombstone.
 * @throws RAFTSTORE_STATE_RECORD if the record is corrupt or the region is applying a snapshot
 */
export function decodeRegionState(key: Uint8Array, record: Uint8Array): Region | undefined {
  const state = decodeRecord(key, () => RegionLocalState.decode(record))
  if (state.state === PeerState.Tombstone) return undefined
  const decoded = decodeRegionRecord(key, record)
  if (decoded.state === 'normal' || decoded.state === 'merging') return decoded.region
  throw stateRecordError(
    key,
    'the region is unexpectedly in the Applying state, which is valid only while it applies a Raft snapshot',
  )
}

export function encodeEpoch(epoch: RegionEpoch): Uint8Array {
  return metapb.RegionEpoch.encode(metapb.RegionEpoch.create(epoch))
}

/** @throws RAFTSTORE_STATE_RECORD */
export function decodeEpoch(key: Uint8Array, record: Uint8Array): RegionEpoch {
  const { confVer, version } = decodeRecord(key, () => metapb.RegionEpoch.decode(record))
  return { confVer, version }
}

/** Log position of a region just created by bootstrap or a split. */
export const initialPosition: LogPosition = { index: initialLogIndex, term: initialTerm }

const initialProgress: ApplyState = { applied: initialPosition, truncated: initialPosition }

/** The apply state of a region that has applied no entry yet. */
export function encodeInitialApplyState(): Uint8Array {
  return encodeApplyState(initialProgress)
}

/**
 * Also stores the applied position as the commit position, because after a crash the commit index in the log engine may
 * be lower than the applied index.
 */
export function encodeApplyState({ applied, truncated }: ApplyState): Uint8Array {
  return RaftApplyState.encode(
    RaftApplyState.create({
      appliedIndex: applied.index,
      truncatedState: { index: truncated.index, term: truncated.term },
      commitIndex: applied.index,
      commitTerm: applied.term,
    }),
  )
}

/** @throws RAFTSTORE_STATE_RECORD */
export function decodeApplyState(key: Uint8Array, record: Uint8Array): ApplyState & { readonly commit: LogPosition } {
  const state = decodeRecord(key, () => RaftApplyState.decode(record))
  const truncated = { index: state.truncatedState?.index ?? 0, term: state.truncatedState?.term ?? 0 }
  const { appliedIndex, commitIndex, commitTerm } = state
  if (appliedIndex < truncated.index || commitIndex < appliedIndex) {
    throw stateRecordError(
      key,
      `applied index ${appliedIndex} is not between truncated index ${truncated.index} and commit index ${commitIndex}`,
    )
  }
  // The record stores the term of the commit index, but not that of the applied index. If the two indexes differ, the
  // applied term is returned as 0 and must be read from the log.
  const applied = { index: appliedIndex, term: commitIndex === appliedIndex ? commitTerm : 0 }
  return { applied, truncated, commit: { index: commitIndex, term: commitTerm } }
}

/** Raft hard state (term, vote, commit) and the end of the log, as stored in the log engine. */
export interface StoredRaftState {
  readonly hardState: HardState
  readonly lastIndex: LogIndex
}

/** The per-region log engine key that holds the {@link StoredRaftState}. It is `R`, as in TiKV's raft_log_engine. */
export const raftStateKey: Uint8Array = Uint8Array.of(0x52)

export function encodeRaftState({ hardState, lastIndex }: StoredRaftState): Uint8Array {
  const { term, vote, commit } = hardState
  return RaftLocalState.encode(RaftLocalState.create({ hardState: { term, vote, commit }, lastIndex }))
}

/** @throws RAFTSTORE_STATE_RECORD */
export function decodeRaftState(record: Uint8Array): StoredRaftState {
  const state = decodeRecord(raftStateKey, () => RaftLocalState.decode(record))
  const { term = 0, vote = 0, commit = 0 } = state.hardState ?? {}
  return { hardState: { term, vote, commit }, lastIndex: state.lastIndex }
}

/**
 * The per-region log engine key (`P`) that holds the id of the most recent uninitialized peer with a nonzero term. The
 * id is stored here because an uninitialized peer has no region record. TiKV has no such key, and logs written by
 * earlier StrataKV versions lack it.
 */
export const peerIdKey: Uint8Array = Uint8Array.of(0x50)

export function encodePeerId(id: number): Uint8Array {
  return metapb.Peer.encode(metapb.Peer.create({ id }))
}

/** @throws RAFTSTORE_STATE_RECORD */
export function decodePeerId(record: Uint8Array): number {
  return decodeRecord(peerIdKey, () => metapb.Peer.decode(record)).id
}

function checkRegion(key: Uint8Array, message: metapb.Region): Region {
  if (message.id === 0 || message.regionEpoch === undefined || message.peers.length === 0) {
    throw stateRecordError(key, 'the region lacks an id, an epoch or peers')
  }
  return decodeRecord(key, () => regionFromMessage(message))
}

function decodeRecord<T>(key: Uint8Array, decode: () => T): T {
  try {
    return decode()
  } catch (cause) {
    throw stateRecordError(key, errorMessage(cause), { cause })
  }
}
