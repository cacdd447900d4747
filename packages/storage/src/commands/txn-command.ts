import {
  chain,
  type KeyChange,
  type KvSnapshot,
  type MaybePromise,
  type MemoryLocks,
  type Steps,
  type Timestamp,
  type WritePurpose,
} from '@stratakv/core'
import { type MvccReader, type MvccTxn, withReader } from '@stratakv/mvcc'
import type { CommandEnv, WriteCommand, WriteResult } from '../command.ts'
import { checkKeyInRegion } from '../region-snapshot.ts'
import type { RequestContext } from '../request.ts'
import { checkStoredTimestamp } from './request-checks.ts'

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
  /**
   * The highest timestamp of the request that a new lock or commit record would contain. The command fails if it is in
   * the future. For rollback records, see `checkRollbackRecord`.
   */
  readonly highestStoredTs?: Timestamp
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
      return chain(checkStoredTimestamp(spec.highestStoredTs ?? 0n, spec.context.kv, env), () =>
        withReader(snapshot, snapshot.locks, (reader) => {
          reader.expectKeys(spec.keys)
          return spec.processWrite(reader, env, snapshot.locks)
        }),
      )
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
  { startTs, changes }: Pick<MvccTxn, 'startTs' | 'changes'>,
  commitTs: Timestamp,
  response: R,
): WriteResult<R> {
  return { changes, response, released: [{ startTs, commitTs, changes }] }
}
