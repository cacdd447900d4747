import {
  type KeyChange,
  type KvSnapshot,
  MaxTimestampNotSyncedError,
  type MaybePromise,
  type MemoryLocks,
  type Timestamp,
  type WritePurpose,
} from '@stratakv/core'
import {
  encodeKey,
  MvccKeyTooLargeError,
  type MvccReader,
  type MvccTxn,
  type Steps,
  wait,
  withReader,
} from '@stratakv/mvcc'
import type { CommandEnv, WriteCommand, WriteResult } from '../command.ts'
import { checkKeyInRegion } from '../region-snapshot.ts'
import type { RequestContext } from '../request.ts'

/** Describes a transaction command whose keys are known in advance. */
export interface TxnCommandSpec<R> {
  readonly name: string
  readonly context: RequestContext
  /** Encoded keys. The command latches them and checks that they are in the region. */
  readonly keys: readonly Uint8Array[]
  /** See {@link WriteCommand.firstKey}. */
  readonly firstKey?: Uint8Array | undefined
  /**
   * Estimated size of what is written besides the keys, such as values and the primary key in each lock: see
   * {@link WriteCommand.writeBytes}.
   */
  readonly extraWriteBytes?: number
  readonly purpose: WritePurpose
  /** Default: false. */
  readonly isHighPriority?: boolean
  /**
   * Computes the changes and the response. `locks` are the region's in-memory pessimistic locks, which `reader` also
   * sees. For a frequent command, call a top-level generator function: V8 creates a new prototype and hidden class for
   * each generator closure.
   */
  readonly processWrite: (reader: MvccReader, env: CommandEnv, locks: MemoryLocks) => Steps<WriteResult<R>>
}

/** Creates a single-round command that latches and reads its keys. */
export function txnCommand<R>(spec: TxnCommandSpec<R>): WriteCommand<R> {
  return {
    name: spec.name,
    kv: spec.context.kv,
    latchKeys: spec.keys,
    firstKey: spec.firstKey,
    writeBytes: spec.keys.reduce((sum, key) => sum + key.length, spec.extraWriteBytes ?? 0),
    purpose: spec.purpose,
    isHighPriority: spec.isHighPriority ?? false,
    process(snapshot: KvSnapshot, env: CommandEnv): MaybePromise<WriteResult<R>> {
      for (const key of spec.keys) checkKeyInRegion(key, snapshot.region)
      return withReader(snapshot, snapshot.locks, (reader) => {
        reader.expectKeys(spec.keys)
        return spec.processWrite(reader, env, snapshot.locks)
      })
    },
  }
}

/** Creates the result of a command's final round. */
export function finalResult<R>(changes: readonly KeyChange[], response: R): WriteResult<R> {
  return { changes, response }
}

/**
 * Like {@link finalResult}, but also wakes the waiters of the locks that `txn` removes. `commitTs` is 0 for a rollback.
 */
export function resultWithReleasedLocks<R>(
  { startTs, changes }: MvccTxn,
  commitTs: Timestamp,
  response: R,
): WriteResult<R> {
  return { changes, response, released: [{ startTs, commitTs, changes }] }
}

/**
 * Checks the rollback record that a client writes for another's transaction, on a key that it has not locked. One in the
 * future would make every write of the key conflict, and GC would never remove it.
 * @throws MvccKeyTooLargeError; MaxTimestampNotSyncedError if PD does not confirm the start timestamp
 */
export function* checkForeignRollback(
  { startTs, changes }: MvccTxn,
  key: Uint8Array,
  { kv }: RequestContext,
  { concurrency: { maxTsBound }, maxKeyBytes }: CommandEnv,
): Steps<void> {
  const isUnlocking = changes.some(({ type, cf }) => type === 'delete' && cf === 'lock')
  if (isUnlocking || !changes.some(({ cf }) => cf === 'write')) return
  if (key.length > maxKeyBytes) throw new MvccKeyTooLargeError(key.length, maxKeyBytes)
  if (startTs > maxTsBound.limit) yield* wait(maxTsBound.refresh())
  if (startTs > maxTsBound.limit) throw new MaxTimestampNotSyncedError(kv.regionId)
}

/**
 * Checks an unencoded key that a lock refers to. A resolver could not roll the transaction back on one that is too large.
 * @throws MvccKeyTooLargeError
 */
export function checkReferencedKey(key: Uint8Array, { maxKeyBytes }: CommandEnv): void {
  // Encoding adds less than this, so most keys need not be encoded.
  if (2 * key.length + 9 <= maxKeyBytes) return
  const { length } = encodeKey(key)
  if (length > maxKeyBytes) throw new MvccKeyTooLargeError(length, maxKeyBytes)
}
