import { equalBytes, type Modify, type Timestamp } from '@stratakv/core'
import {
  decodeKey,
  decodeLock,
  decodeWrite,
  isPessimisticTxn,
  isVersionOf,
  keyOf,
  type Lock,
  tsOf,
  type VersionedWrite,
  type Write,
} from '@stratakv/mvcc'
import { type ChangeRow, noBytes } from './change-row.ts'
import { RowArena } from './row-arena.ts'

type Put = Extract<Modify, { type: 'put' }>

/**
 * Builds the rows for the changes that one write makes to transactional keys. The rows share no memory with `changes`.
 *
 * Locks that change no data, and deletes made by GC, are omitted. When a lock is rewritten, for example by a
 * transaction heartbeat, its prewrite row is emitted again. The exception is a lock whose value is stored in CF
 * default: only the original prewrite contains that value, so the rewrite produces no row. (TiKV
 * `components/cdc/src/delegate.rs`.)
 * @throws MvccCorruptionError
 */
export function transactionRows(changes: readonly Modify[]): ChangeRow[] {
  const rows: ChangeRow[] = []
  const values = new DefaultCfValues(changes)
  const arena = RowArena.for(changes)
  for (const [index, change] of changes.entries()) {
    if (change.type !== 'put') continue
    let row: ChangeRow | undefined
    if (change.cf === 'lock') row = rowFromLockPut(change, values, arena)
    else if (change.cf === 'write') row = rowFromWritePut(change, values, arena, isSecondPhaseCommit(changes, index))
    if (row !== undefined) rows.push(row)
  }
  return rows
}

/**
 * Builds the prewrite row of a put or delete lock. `value` is the value from CF default, if the lock has no short
 * value.
 */
export function lockRow(
  key: Uint8Array,
  lock: Lock,
  value: Uint8Array | undefined,
  arena: RowArena,
): ChangeRow | undefined {
  const { kind, startTs, forUpdateTs } = lock
  if (kind !== 'put' && kind !== 'delete') return undefined
  return {
    stage: 'prewrite',
    operation: kind,
    key: decodeKey(key),
    startTs,
    commitTs: 0n,
    value: arena.copy(lock.shortValue ?? value ?? noBytes),
    expiresAtUnixSeconds: 0,
    // A pessimistic transaction may overwrite a version committed after its start_ts, so its old value is read at
    // for_update_ts.
    oldValueTs: isPessimisticTxn(lock) ? forUpdateTs : startTs,
    oldValue: undefined,
  }
}

/**
 * Builds the `committed` row of a write record of kind put or delete. `value` is the value from CF default, if the
 * record has no short value.
 */
export function committedRow(
  key: Uint8Array,
  { commitTs, write }: VersionedWrite,
  value: Uint8Array | undefined,
  arena: RowArena,
): ChangeRow | undefined {
  const row = commitRow(key, commitTs, write, value, arena)
  return row && { ...row, stage: 'committed', oldValueTs: commitTs - 1n }
}

function rowFromLockPut({ key, value }: Put, values: DefaultCfValues, arena: RowArena): ChangeRow | undefined {
  const lock = decodeLock(value)
  if (lock.kind !== 'put' || lock.shortValue !== undefined) return lockRow(key, lock, undefined, arena)
  const defaultCfValue = values.find(key, lock.startTs)
  return defaultCfValue && lockRow(key, lock, defaultCfValue, arena)
}

function rowFromWritePut(
  { key: versionedKey, value }: Put,
  values: DefaultCfValues,
  arena: RowArena,
  isSecondPhase: boolean,
): ChangeRow | undefined {
  const key = keyOf(versionedKey)
  const commitTs = tsOf(versionedKey)
  const write = decodeWrite(value)
  // An existing record was rewritten to also represent an overlapped rollback: see `Write.gcFence`.
  if (write.gcFence !== undefined) return rollbackRow(key, commitTs)
  if (write.kind === 'rollback') return rollbackRow(key, write.startTs)
  if (isSecondPhase) return commitRow(key, commitTs, write, undefined, arena)
  const isValueInDefaultCf = write.kind === 'put' && write.shortValue === undefined
  return committedRow(key, { commitTs, write }, isValueInDefaultCf ? values.find(key, write.startTs) : undefined, arena)
}

/**
 * True if the write record at `changes[index]` is the second phase of a two-phase commit. The order of the changes
 * distinguishes the two kinds of commit. A two-phase commit puts the write record and then deletes the lock. A
 * one-phase commit has no prewrite lock, and deletes any pessimistic lock before it puts the write record. See
 * `MvccTxn.commitDeferred`.
 */
function isSecondPhaseCommit(changes: readonly Modify[], index: number): boolean {
  const next = changes[index + 1]
  if (next?.type !== 'delete' || next.cf !== 'lock') return false
  return equalBytes(next.key, keyOf((changes[index] as Put).key))
}

function commitRow(
  key: Uint8Array,
  commitTs: Timestamp,
  write: Write,
  value: Uint8Array | undefined,
  arena: RowArena,
): ChangeRow | undefined {
  if (write.kind !== 'put' && write.kind !== 'delete') return undefined
  return {
    stage: 'commit',
    operation: write.kind,
    key: decodeKey(key),
    startTs: write.startTs,
    commitTs,
    value: arena.copy(write.shortValue ?? value ?? noBytes),
    expiresAtUnixSeconds: 0,
    oldValueTs: undefined,
    oldValue: undefined,
  }
}

function rollbackRow(key: Uint8Array, startTs: Timestamp): ChangeRow {
  return {
    stage: 'rollback',
    operation: undefined,
    key: decodeKey(key),
    startTs,
    commitTs: 0n,
    value: noBytes,
    expiresAtUnixSeconds: 0,
    oldValueTs: undefined,
    oldValue: undefined,
  }
}

/**
 * Looks up the values that one write puts into CF default. They appear in the same order as the locks and write records
 * that refer to them.
 */
class DefaultCfValues {
  readonly #changes: readonly Modify[]
  #lastMatchIndex = 0

  constructor(changes: readonly Modify[]) {
    this.#changes = changes
  }

  /**
   * Returns the value that the transaction `startTs` wrote for `key`. The search starts at the previous match and wraps
   * around.
   */
  find(key: Uint8Array, startTs: Timestamp): Uint8Array | undefined {
    const count = this.#changes.length
    for (let step = 0; step < count; step++) {
      const index = (this.#lastMatchIndex + step) % count
      const change = this.#changes[index]!
      if (change.type !== 'put' || change.cf !== 'default') continue
      if (!isVersionOf(change.key, key) || tsOf(change.key) !== startTs) continue
      this.#lastMatchIndex = index
      return change.value
    }
    return undefined
  }
}
