import type { RegionId } from '@stratakv/core'
import type * as errorpb from '@stratakv/proto/errorpb'
import type { BackoffKind } from './backoff-config.ts'
import {
  FlashbackError,
  InvalidTimestampError,
  type RegionRejectedError,
  RetryableRegionError,
  WriteTooLargeError,
} from './errors.ts'

/**
 * How to handle a region error:
 * - `retry`: retry on the same peer after a backoff.
 * - `follow-leader`: retry on the leader named in the error.
 * - `next-peer`: try another peer, which may be the leader.
 * - `update-cache`: cache the current regions listed in the error.
 * - `reload-region`: the cached route may be stale, so reload the region from PD.
 * - `reload-store`: like `reload-region`, and also reload the store's address.
 * - `fail`: the error is not retryable.
 */
export type RegionAction =
  'retry' | 'follow-leader' | 'next-peer' | 'update-cache' | 'reload-region' | 'reload-store' | 'fail'

export interface RegionErrorPolicy {
  /** client-go's name for the kind of error, for metrics and messages. */
  readonly label: string
  readonly action: RegionAction
  /** The backoff to apply before the retry. */
  readonly backoff: BackoffKind
  /** True if the command may have been executed despite the error. */
  readonly isUndetermined: boolean
}

function policy(label: string, action: RegionAction, backoff: BackoffKind, isUndetermined = false): RegionErrorPolicy {
  return { label, action, backoff, isUndetermined }
}

const notLeader = policy('not_leader', 'follow-leader', 'region-scheduling')
const noLeader = policy('not_leader', 'next-peer', 'region-scheduling')
const deadlineExceeded = policy('deadline_exceeded', 'retry', 'tikv-rpc')
const unknown = policy('unknown', 'reload-region', 'region-miss')

/**
 * Policies by the field that is set in errorpb.Error. The first match wins (client-go
 * `internal/locate/region_request.go`).
 */
const policiesByField: readonly (readonly [Exclude<keyof errorpb.Error, 'message'>, RegionErrorPolicy])[] = [
  ['regionNotFound', policy('region_not_found', 'reload-region', 'region-miss')],
  ['keyNotInRegion', policy('key_not_in_region', 'reload-region', 'region-miss')],
  ['epochNotMatch', policy('epoch_not_match', 'update-cache', 'region-miss')],
  ['serverIsBusy', policy('server_is_busy', 'retry', 'server-busy')],
  // The leader's term has ended, and the next leader may or may not have kept the entry.
  ['staleCommand', policy('stale_command', 'retry', 'stale-command', true)],
  ['storeNotMatch', policy('store_not_match', 'reload-store', 'region-miss')],
  ['raftEntryTooLarge', policy('raft_entry_too_large', 'fail', 'region-miss')],
  ['maxTimestampNotSynced', policy('max_timestamp_not_synced', 'retry', 'max-ts-not-synced')],
  ['readIndexNotReady', policy('read_index_not_ready', 'retry', 'region-scheduling')],
  ['proposalInMergingMode', policy('proposal_in_merging_mode', 'retry', 'region-scheduling')],
  ['dataIsNotReady', policy('data_is_not_ready', 'retry', 'region-scheduling')],
  ['regionNotInitialized', policy('region_not_initialized', 'retry', 'region-not-initialized')],
  ['diskFull', policy('disk_full', 'retry', 'disk-full')],
  ['recoveryInProgress', policy('recovery_in_progress', 'reload-region', 'region-recovery')],
  ['flashbackInProgress', policy('flashback_in_progress', 'fail', 'region-miss')],
  ['flashbackNotPrepared', policy('flashback_not_prepared', 'fail', 'region-miss')],
  ['isWitness', policy('peer_is_witness', 'reload-region', 'is-witness')],
  ['mismatchPeerId', policy('mismatch_peer_id', 'reload-region', 'region-miss')],
  ['bucketVersionNotMatch', policy('bucket_version_not_match', 'reload-region', 'region-miss')],
  ['undeterminedResult', policy('undetermined_result', 'retry', 'tikv-rpc', true)],
]

/** Errors that TiKV reports only as text: the protocol has no fields for them. */
const policiesByMessage: readonly (readonly [RegExp, RegionErrorPolicy])[] = [
  [/Deadline is exceeded/, deadlineExceeded],
  [/mismatch peer id/, policy('mismatch_peer_id', 'reload-region', 'region-miss')],
  // The store is shutting down and is trying to transfer the leadership of its regions to other stores.
  [/TiKV is Closing/i, policy('tikv_is_closing', 'next-peer', 'tikv-rpc')],
  [/invalid max_ts update/, policy('invalid_max_ts_update', 'fail', 'region-miss')],
]

/** Returns the retry policy for a region error. */
export function classifyRegionError(error: errorpb.Error): RegionErrorPolicy {
  if (error.notLeader !== undefined) return error.notLeader.leader === undefined ? noLeader : notLeader
  for (const [field, fieldPolicy] of policiesByField) {
    if (error[field] === undefined) continue
    if (field === 'serverIsBusy' && /deadline is exceeded/.test(error.serverIsBusy?.reason ?? ''))
      return deadlineExceeded
    return fieldPolicy
  }
  for (const [pattern, messagePolicy] of policiesByMessage) if (pattern.test(error.message)) return messagePolicy
  return unknown
}

/** Creates the error to throw when the action is `fail`. */
export function toRegionRejectedError(error: errorpb.Error, regionId: RegionId): RegionRejectedError {
  const { raftEntryTooLarge, flashbackInProgress, flashbackNotPrepared, message } = error
  if (raftEntryTooLarge !== undefined) return new WriteTooLargeError(regionId, raftEntryTooLarge.entrySize)
  if (flashbackInProgress !== undefined) {
    const startTs = flashbackInProgress.flashbackStartTs
    return new FlashbackError(regionId, `region ${regionId} is in a flashback that began at timestamp ${startTs}`)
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
