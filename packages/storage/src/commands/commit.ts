import type { Steps, Timestamp } from '@stratakv/core'
import {
  cleanupKey,
  commitKey,
  encodeKeys,
  InvalidTxnRequestError,
  InvalidTxnTsoError,
  type MvccReader,
  MvccTxn,
  TxnLockNotFoundError,
} from '@stratakv/mvcc'
import type { CommandEnv, WriteCommand, WriteResult } from '../command.ts'
import type { RequestContext } from '../request.ts'
import { CommandYielder } from './command-yielder.ts'
import { distinctKeys } from './duplicate-keys.ts'
import { resultWithReleasedLocks, txnCommand } from './txn-command.ts'

export interface CommitRequest {
  readonly context: RequestContext
  /** Unencoded user keys. */
  readonly keys: readonly Uint8Array[]
  readonly startTs: Timestamp
  readonly commitTs: Timestamp
}

export interface CommitResponse {
  readonly commitTs: Timestamp
}

/**
 * Implements KvCommit: commits all keys or none. Throws InvalidTxnTsoError, InvalidTxnRequestError, CommitTsExpiredError,
 * TxnLockNotFoundError.
 *
 * A backdated commit of the primary rolls the transaction back before it fails. Its client is faulty and may leave the locks
 * behind, which would hold up the backups and watches of all keyspaces for their whole TTL.
 */
export function commitCommand(request: CommitRequest): WriteCommand<CommitResponse> {
  const keys = encodeKeys(distinctKeys(request.keys))
  const state: CommitState = { rejection: undefined }
  return txnCommand({
    name: 'commit',
    purpose: 'release',
    context: request.context,
    keys,
    highestStoredTs: request.commitTs,
    processWrite: (reader, env) => commitKeys(reader, env, request, keys, state),
  })
}

interface CommitState {
  /** Set by a round that rolls the transaction back, and thrown by the next. */
  rejection: Error | undefined
}

function* commitKeys(
  reader: MvccReader,
  { clock, checkSafePoint }: CommandEnv,
  { startTs, commitTs }: CommitRequest,
  keys: readonly Uint8Array[],
  state: CommitState,
): Steps<WriteResult<CommitResponse>> {
  if (state.rejection !== undefined) throw state.rejection
  if (commitTs <= startTs) throw new InvalidTxnTsoError(startTs, commitTs)
  const txn = new MvccTxn(startTs)
  const yielder = new CommandYielder(clock)
  for (const key of keys) {
    try {
      yield* commitKey(reader, txn, key, commitTs)
    } catch (error) {
      // GC may have removed the commit record of an earlier attempt, so a missing lock does not prove a rollback.
      if (error instanceof TxnLockNotFoundError) checkSafePoint?.(startTs)
      if (!(error instanceof InvalidTxnRequestError)) throw error

      state.rejection = error
      const rollback = new MvccTxn(startTs)
      yield* cleanupKey(reader, rollback, key, 0n, 'protected')
      return { ...resultWithReleasedLocks(rollback, 0n, { commitTs }), continue: true }
    }
    if (yielder.isPauseDue()) yield yielder.pause()
  }
  return resultWithReleasedLocks(txn, commitTs, { commitTs })
}
