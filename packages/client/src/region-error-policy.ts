import type { RegionId } from '@stratakv/core'
import type * as errorpb from '@stratakv/proto/errorpb'
import type { BackoffKind } from './backoff-curve.ts'
import {
  FlashbackError,
  InvalidTimestampError,
  type RegionRejectedError,
  RetryableRegionError,
  WriteTooLargeError,
} from './errors.ts'

/**
 * How to handle a region error:
 * - `again`: retry on the same peer after a backoff.
 * - `follow-leader`: retry on the leader named in the error.
 * - `next-peer`: try another peer, which may be the leader.
 * - `update-cache`: cache the current regions listed in the error.
 * - `relocate`: the region has left this store, so reload it from PD.
 * - `relocate-store`: like `relocate`, and also reload the store's address.
 * - `fail`: the error is not retryable.
 */
export type RegionAction =
  | 'again'
  | 'follow-leader'
  | 'next-peer'
  | 'update-cache'
  | 'relocate'
  | 'relocate-store'
  | 'fail'

export interface RegionErrorPolicy {
  /** client-go's name for the kind of error, for metrics and messages. */
  readonly label: string
  readonly action: RegionAction
  /** The backoff to apply before the action. */
  readonly backoff: BackoffKind
  /** True if the command may have been executed despite the error. */
  readonly isUndetermined: boolean
}

function policy(label: string, action: RegionAction, backoff: BackoffKind, isUndetermined = false): RegionErrorPolicy {
  return { label, action, backoff, isUndetermined }
}

const notLeader = policy('not_leader', 'follow-leader', 'region-scheduling')
const noLeader = policy('not_leader', 'next-peer', 'region-scheduling')
const deadlineExceeded = policy('deadline_exceeded', 'again', 'tikv-rpc')
const unknown = policy('unknown', 'relocate', 'region-miss')

/**
 * Policies by the field that is set in errorpb.Error. The first match wins (client-go
 * `internal/locate/region_request.go`).
 */
const byField: readonly (readonly [Exclude<keyof errorpb.Error, 'message'>, RegionErrorPolicy])[] = [
  ['regionNotFound', policy('region_not_found', 'relocate', 'region-miss')],
  ['keyNotInRegion', policy('key_not_in_region', 'relocate', 'region-miss')],
  ['epochNotMatch', policy('epoch_not_match', 'update-cache', 'region-miss')],
  ['serverIsBusy', policy('server_is_busy', 'again', 'server-busy')],
  // The leader's term has ended, and the next leader may or may not have kept the entry.
  ['staleCommand', policy('stale_command', 'again', 'stale-command', true)],
  ['storeNotMatch', policy('store_not_match', 'relocate-store', 'region-miss')],
  ['raftEntryTooLarge', policy('raft_entry_too_large', 'fail', 'region-miss')],
  ['maxTimestampNotSynced', policy('max_timestamp_not_synced', 'again', 'max-ts-not-synced')],
  ['readIndexNotReady', policy('read_index_not_ready', 'again', 'region-scheduling')],
  ['proposalInMergingMode', policy('proposal_in_merging_mode', 'again', 'region-scheduling')],
  ['dataIsNotReady', policy('data_is_not_ready', 'again', 'region-scheduling')],
  ['regionNotInitialized', policy('region_not_initialized', 'again', 'region-not-initialized')],
  ['diskFull', policy('disk_full', 'again', 'disk-full')],
  ['recoveryInProgress', policy('recovery_in_progress', 'relocate', 'region-recovery')],
  ['flashbackInProgress', policy('flashback_in_progress', 'fail', 'region-miss')],
  ['flashbackNotPrepared', policy('flashback_not_prepared', 'fail', 'region-miss')],
  ['isWitness', policy('peer_is_witness', 'relocate', 'is-witness')],
  ['mismatchPeerId', policy('mismatch_peer_id', 'relocate', 'region-miss')],
  ['bucketVersionNotMatch', policy('bucket_version_not_match', 'relocate', 'region-miss')],
  ['undeterminedResult', policy('undetermined_result', 'again', 'tikv-rpc', true)],
]

/** Errors that TiKV reports only as text: the protocol has no fields for them. */
const byText: readonly (readonly [RegExp, RegionErrorPolicy])[] = [
  [/Deadline is exceeded/, deadlineExceeded],
  [/mismatch peer id/, policy('mismatch_peer_id', 'relocate', 'region-miss')],
  // The store is shutting down, and transfers its leaders away if it can.
  [/TiKV is Closing/i, policy('tikv_is_closing', 'next-peer', 'tikv-rpc')],
  [/invalid max_ts update/, policy('invalid_max_ts_update', 'fail', 'region-miss')],
]

/** Returns the retry policy for a region error. */
export function classifyRegionError(error: errorpb.Error): RegionErrorPolicy {
  if (error.notLeader !== undefined) return error.notLeader.leader === undefined ? noLeader : notLeader
  for (const [field, found] of byField) {
    if (error[field] === undefined) continue
    if (field === 'serverIsBusy' && /deadline is exceeded/.test(error.serverIsBusy?.reason ?? ''))
      return deadlineExceeded
    return found
  }
  for (const [text, found] of byText) if (text.test(error.message)) return found
  return unknown
}

/** Creates the error to throw when the action is `fail`. */
export function toRegionRejectedError(error: errorpb.Error, regionId: RegionId): RegionRejectedError {
  const { raftEntryTooLarge, flashbackInProgress, flashbackNotPrepared, message } = error
  if (raftEntryTooLarge !== undefined) return new WriteTooLargeError(regionId, raftEntryTooLarge.entrySize)
  if (flashbackInProgress !== undefined) {
    const startTs = flashbackInProgress.flashbackStartTs
    return new FlashbackError(regionId, `region ${regionId} is in a flashback that began at ${startTs}`)
  }
  if (flashbackNotPrepared !== undefined) {
    return new FlashbackError(regionId, `region ${regionId} is not prepared for a flashback`)
  }
  return new InvalidTimestampError(regionId, message)
}

/** Wraps a region error for use as a `cause` or in a backoff history. */
export function toRetryableRegionError(error: errorpb.Error, label: string, regionId: RegionId): RetryableRegionError {
  const { serverIsBusy, message } = error
  return new RetryableRegionError(label, regionId, serverIsBusy?.reason || message, serverIsBusy?.backoffMs)
}
