import type { Steps, Timestamp } from '@stratakv/core'
import {
  commitKey,
  encodeKeys,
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
 */
export function commitCommand(request: CommitRequest): WriteCommand<CommitResponse> {
  const keys = encodeKeys(distinctKeys(request.keys))
  return txnCommand({
    name: 'commit',
    purpose: 'release',
    context: request.context,
    keys,
    highestStoredTs: request.commitTs,
    processWrite: (reader, env) => commitKeys(reader, env, request, keys),
  })
}

function* commitKeys(
  reader: MvccReader,
  { clock, checkSafePoint }: CommandEnv,
  { startTs, commitTs }: CommitRequest,
  keys: readonly Uint8Array[],
): Steps<WriteResult<CommitResponse>> {
  if (commitTs <= startTs) throw new InvalidTxnTsoError(startTs, commitTs)
  const txn = new MvccTxn(startTs)
  const yielder = new CommandYielder(clock)
  for (const key of keys) {
    try {
      yield* commitKey(reader, txn, key, commitTs)
    } catch (error) {
      // GC may have removed the commit record of an earlier attempt, so a missing lock does not prove a rollback.
      if (error instanceof TxnLockNotFoundError) checkSafePoint?.(startTs)
      throw error
    }
    if (yielder.isPauseDue()) yield yielder.pause()
  }
  return resultWithReleasedLocks(txn, commitTs, { commitTs })
}
