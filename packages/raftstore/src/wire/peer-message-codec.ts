import { FieldBudget, type Peer } from '@stratakv/core'
import { isError } from '@stratakv/core/internal'
import { peerFromMessage, peerToMessage, regionFromMessage, regionToMessage } from '@stratakv/proto'
import * as diskUsagePb from '@stratakv/proto/disk-usage'
import { RegionEpoch } from '@stratakv/proto/metapb'
import { ExtraMessage, ExtraMessageType, RaftMessage, StoreLivenessState } from '@stratakv/proto/raft-serverpb'
import { messageFromProto, messageToProto, newMessage } from '@stratakv/raft/internal'
import type { DiskUsage } from '../disk-space-guard.ts'
import type { StoreState } from '../health/store-state.ts'
import {
  type ExtraMessageKind,
  type LivenessReport,
  type PeerMessage,
  type PeerStatus,
  unknownStatus,
} from '../peer-message.ts'
import { RaftstoreError } from '../raftstore-error.ts'

const extraTypes: Readonly<Record<ExtraMessageKind, ExtraMessageType>> = {
  'wake-up': ExtraMessageType.MsgRegionWakeUp,
  'hibernate-request': ExtraMessageType.MsgHibernateRequest,
  'hibernate-response': ExtraMessageType.MsgHibernateResponse,
  'stale-peer-response': ExtraMessageType.MsgCheckStalePeerResponse,
}
const extraKindsByType = new Map(Object.entries(extraTypes).map(([extra, type]) => [type, extra as ExtraMessageKind]))

const diskUsageNumbers: Readonly<Record<DiskUsage, diskUsagePb.DiskUsage>> = {
  normal: diskUsagePb.DiskUsage.Normal,
  'almost-full': diskUsagePb.DiskUsage.AlmostFull,
  'already-full': diskUsagePb.DiskUsage.AlreadyFull,
}
const diskUsagesByNumber = new Map(
  Object.entries(diskUsageNumbers).map(([usage, number]) => [number, usage as DiskUsage]),
)

const storeStateNumbers: Readonly<Record<StoreState, StoreLivenessState>> = {
  normal: StoreLivenessState.StoreNormal,
  'catching-up': StoreLivenessState.StoreCatchingUp,
  backlogged: StoreLivenessState.StoreBacklogged,
  stalled: StoreLivenessState.StoreStalled,
  stopping: StoreLivenessState.StoreStopping,
}
const storeStatesByNumber = new Map(
  Object.entries(storeStateNumbers).map(([state, number]) => [number, state as StoreState]),
)

/** A liveness report poses as a heartbeat for this region. No store has it, so version 0.2.0 drops it without a warning. */
export const livenessRegionId = Number.MAX_SAFE_INTEGER

function peerMessageError(detail: string, options?: ErrorOptions): RaftstoreError {
  return new RaftstoreError(
    'RAFTSTORE_PEER_MESSAGE',
    `cannot decode a Raft message from another store: ${detail}`,
    options,
  )
}

/**
 * Encodes a message as raft_serverpb.RaftMessage.
 * @throws RAFT_RECORD for local Raft messages, which are never sent to another store
 */
export function encodePeerMessage(message: PeerMessage): Uint8Array {
  const { regionId, from, to, epoch, range, isTombstone, mergedInto, extra, checkPeers = [] } = message
  const { status = unknownStatus } = message
  return RaftMessage.encode(
    RaftMessage.create({
      regionId,
      fromPeer: peerToMessage(from),
      toPeer: peerToMessage(to),
      regionEpoch: RegionEpoch.create(epoch),
      isTombstone,
      mergeTarget: mergedInto && regionToMessage(mergedInto),
      startKey: range?.startKey ?? noBytes,
      endKey: range?.endKey ?? noBytes,
      // The full key range has two empty bounds, so on the wire it is indistinguishable from a missing range. A marker
      // in `extraCtx` therefore indicates that the message has a range.
      extraCtx: range === undefined ? noBytes : rangeMarker,
      extraMsg: extra && ExtraMessage.create({ type: extraTypes[extra], checkPeers: checkPeers.map(peerToMessage) }),
      message: messageToProto(message.message),
      diskUsage: diskUsageNumbers[status.diskUsage],
      appliedIndex: status.appliedIndex,
      isBehind: status.isBehind,
      dropsEntries: !status.acceptsEntries,
      isLogTooLong: status.isLogTooLong,
      bytesPerSecond: status.limits?.bytesPerSecond ?? 0,
      spareBytesPerSecond: status.limits?.spareBytesPerSecond ?? 0,
      windowBytes: status.limits?.windowBytes ?? 0,
      defersSnapshots: status.defersSnapshots,
      leaseMs: status.leaseMs ?? 0,
    }),
  )
}

export function encodeLivenessReport({ from, to, state, timeoutMs, silentStoreIds }: LivenessReport): Uint8Array {
  return RaftMessage.encode(
    RaftMessage.create({
      regionId: livenessRegionId,
      fromPeer: peerToMessage({ id: 1, storeId: from, role: 'voter' }),
      toPeer: peerToMessage({ id: 1, storeId: to, role: 'voter' }),
      message: messageToProto(newMessage('heartbeat', 1, 1, 0)),
      liveness: {
        state: storeStateNumbers[state],
        silentStoreIds: [...silentStoreIds],
        failureTimeoutMs: Math.ceil(timeoutMs),
      },
    }),
  )
}

/** @throws RAFTSTORE_PEER_MESSAGE if the bytes are not a RaftMessage, or a field is missing or invalid */
export function decodePeerMessage(bytes: Uint8Array): PeerMessage {
  const message = decodeStoreMessage(bytes)
  if ('state' in message) throw peerMessageError('a liveness report is for no region')
  return message
}

/** Like `decodePeerMessage`, but also accepts a liveness report. */
export function decodeStoreMessage(bytes: Uint8Array): PeerMessage | LivenessReport {
  try {
    const record = RaftMessage.decode(bytes, new FieldBudget())
    const message = fromRaftMessage(record)
    if (record.liveness === undefined) return message
    const { state: stateNumber, silentStoreIds, failureTimeoutMs: timeoutMs } = record.liveness
    const state = storeStatesByNumber.get(stateNumber)
    if (state === undefined) throw peerMessageError(`unknown store state ${stateNumber}`)
    return { from: message.from.storeId, to: message.to.storeId, state, timeoutMs, silentStoreIds }
  } catch (cause) {
    if ((cause instanceof RaftstoreError && cause.code === 'RAFTSTORE_PEER_MESSAGE') || !isError(cause)) throw cause
    throw peerMessageError(cause.message, { cause })
  }
}

function fromRaftMessage(record: RaftMessage): PeerMessage {
  const {
    regionId,
    fromPeer,
    toPeer,
    regionEpoch,
    message,
    isTombstone,
    startKey,
    endKey,
    extraCtx,
    mergeTarget,
    extraMsg,
  } = record

  if (regionId === 0) throw peerMessageError('the region id is missing')
  if (fromPeer === undefined || toPeer === undefined) throw peerMessageError('the sender or the receiver is missing')
  if (message === undefined) throw peerMessageError('the message body is missing')

  return {
    regionId,
    from: validatePeer(peerFromMessage(fromPeer)),
    to: validatePeer(peerFromMessage(toPeer)),
    epoch: { confVer: regionEpoch?.confVer ?? 0, version: regionEpoch?.version ?? 0 },
    range: extraCtx.length === 0 ? undefined : { startKey, endKey },
    isTombstone,
    mergedInto: mergeTarget && regionFromMessage(mergeTarget),
    extra: extraMsg && parseExtraKind(extraMsg),
    checkPeers: extraMsg?.checkPeers.length
      ? extraMsg.checkPeers.map((peer) => validatePeer(peerFromMessage(peer)))
      : undefined,
    status: parseStatus(record),
    message: messageFromProto(message),
  }
}

function parseStatus(record: RaftMessage): PeerStatus | undefined {
  const { appliedIndex, isBehind, dropsEntries, isLogTooLong, defersSnapshots, leaseMs } = record
  const diskUsage = diskUsagesByNumber.get(record.diskUsage)
  if (diskUsage === undefined) throw peerMessageError(`unknown disk usage ${record.diskUsage}`)
  const { bytesPerSecond, spareBytesPerSecond, windowBytes } = record
  const limits = bytesPerSecond === 0 ? undefined : { bytesPerSecond, spareBytesPerSecond, windowBytes }

  const hasFlags = isBehind || dropsEntries || isLogTooLong || defersSnapshots
  if (appliedIndex === 0 && leaseMs === 0 && !hasFlags && diskUsage === 'normal' && limits === undefined)
    return undefined
  return {
    appliedIndex,
    isBehind,
    acceptsEntries: !dropsEntries,
    diskUsage,
    isLogTooLong,
    limits,
    defersSnapshots,
    leaseMs: leaseMs || undefined,
  }
}

function parseExtraKind({ type }: ExtraMessage): ExtraMessageKind {
  const extra = extraKindsByType.get(type)
  if (extra === undefined) throw peerMessageError(`unsupported ExtraMessage type ${type}`)
  return extra
}

function validatePeer(peer: Peer): Peer {
  if (peer.id === 0 || peer.storeId === 0) throw peerMessageError('a peer has no peer id or no store id')
  return peer
}

const noBytes = new Uint8Array(0)
/** Marks a message that has a key range. Specific to StrataKV: in TiKV, the message type implies whether it has one. */
const rangeMarker = Uint8Array.of(1)
