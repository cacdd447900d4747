import {
  type Clock,
  emptyBytes,
  equalBytes,
  type Instant,
  type LockWaitResult,
  type MemoryLockEntry,
  type MemoryLocks,
  MiB,
  ServerIsBusyError,
  type Steps,
  type Timestamp,
  wait,
} from '@stratakv/core'
import { overLimit } from '@stratakv/core/internal'
import {
  acquirePessimisticLock,
  decodeKey,
  encodeKeys,
  InvalidTxnRequestError,
  isExpired,
  KeyIsLockedError,
  type LockInfo,
  type LockReturnMode,
  lockFromMemory,
  lockInfo,
  MvccDeadlockError,
  type MvccError,
  type MvccReader,
  MvccTxn,
  MvccWriteConflictError,
  maxTimestampOf,
  type PessimisticLockOutcome,
} from '@stratakv/mvcc'
import type { CommandEnv, WriteCommand, WriteResult } from '../command.ts'
import { responseTooLargeError } from '../errors.ts'
import type { RequestContext } from '../request.ts'
import { lockInfoBytes, maxCommandResponseBytes } from '../response-budget.ts'
import { CommandYielder } from './command-yielder.ts'
import { lastOfEachKey } from './duplicate-keys.ts'
import { checkReferencedKey, checkStoredKey } from './request-checks.ts'
import { finalResult, txnCommand } from './txn-command.ts'

/** Below client-rust's response limit of 4 MiB, and enough for any batch of client-go. */
const maxExpiredLockBytes = MiB(1)

/**
 * Where locks are stored and when the client gets its response. In TiKV 6.1, `pipelined` and `inMemory` default to
 * `true`, and `maxWaitMs` to 1,000.
 */
export interface PessimisticLockOptions {
  /** `pessimistic-txn.pipelined`: respond once the locks are proposed, at the risk of losing them. */
  readonly pipelined: boolean
  /** `pessimistic-txn.in-memory`: keep locks only in memory while there is capacity. Requires `pipelined`. */
  readonly inMemory: boolean
  /** `pessimistic-txn.wait-for-lock-timeout`: maximum wait for another transaction's lock. */
  readonly maxWaitMs: number
}

export interface KeyToLock {
  /** Unencoded user key. */
  readonly key: Uint8Array
  /** The client is going to insert the key: fail if it exists. Default: false. */
  readonly mustNotExist?: boolean
}

/** Keys are unencoded user keys. Do not modify the buffers until the command has ended. */
export interface PessimisticLockRequest {
  readonly context: RequestContext
  readonly keys: readonly KeyToLock[]
  readonly primary: Uint8Array
  readonly startTs: Timestamp
  readonly lockTtlMs: number
  /** The transaction has seen all commits up to this timestamp. */
  readonly forUpdateTs: Timestamp
  readonly minCommitTs?: Timestamp
  /** What the response reports about each key. Default: `nothing`. */
  readonly returns?: LockReturnMode
  /**
   * Locks only keys that have a value. Requires `returns: 'value'`, so that the client can tell which keys were locked.
   * Default: false.
   */
  readonly locksOnlyIfExists?: boolean
  /**
   * Fair locking (`WakeUpModeForceLock`), for a single key. The store retries the request when it is woken, and locks
   * the key even if it has a version newer than `forUpdateTs`: see `LockedKeyResult.conflictTs`. The transaction must
   * then prewrite the key with `Mutation.expectedForUpdateTs`. Default: false.
   */
  readonly allowsConflict?: boolean
  /** The transaction has no other lock yet. */
  readonly isFirstLock?: boolean
  /**
   * Maximum wait for another transaction's lock. 0 or omitted: `PessimisticLockOptions.maxWaitMs`. Negative: do not
   * wait.
   */
  readonly waitTimeoutMs?: number
  /** Context.resource_group_tag, for lock wait diagnostics. */
  readonly tag?: Uint8Array
}

/** The state of a key when it was locked. */
export type LockedKeyResult = Pick<PessimisticLockOutcome, 'exists' | 'value' | 'conflictTs'>

export type PessimisticLockResult =
  /** All keys are locked. The results are in request order. */
  | { readonly type: 'locked'; readonly results: readonly LockedKeyResult[] }
  /**
   * Another transaction holds a lock on one of the keys, so no lock was acquired. `wait` resolves when a retry may
   * succeed.
   */
  | { readonly type: 'waiting'; readonly blocker: KeyIsLockedError; readonly wait: Promise<LockWaitResult> }

/**
 * Implements KvPessimisticLock. Throws KeyIsLockedError if the client does not want to wait, MvccWriteConflictError,
 * PessimisticLockRolledBackError, AlreadyExistError, LockTypeNotMatchError, MvccKeyTooLargeError, InvalidTxnRequestError.
 * @param deadline no later than the deadline that the command is executed with
 */
export function pessimisticLockCommand(
  request: PessimisticLockRequest,
  options: PessimisticLockOptions,
  deadline?: Instant,
): WriteCommand<PessimisticLockResult> {
  const keys = encodeKeys(request.keys.map(({ key }) => key))
  return txnCommand<PessimisticLockResult>({
    name: 'acquire_pessimistic_lock',
    purpose: 'normal',
    firstKey: request.keys[0]?.key,
    context: request.context,
    keys,
    highestStoredTs: maxTimestampOf(maxTimestampOf(request.startTs, request.forUpdateTs), request.minCommitTs ?? 0n),
    extraWriteBytes: keys.length * request.primary.length,
    processWrite: (reader, env, memoryLocks) =>
      lockKeys(reader, env, memoryLocks, { request, options, keys, deadline }),
  })
}

function* lockKeys(
  reader: MvccReader,
  env: CommandEnv,
  memoryLocks: MemoryLocks,
  {
    request,
    options,
    keys,
    deadline,
  }: {
    request: PessimisticLockRequest
    options: PessimisticLockOptions
    keys: readonly Uint8Array[]
    deadline: Instant | undefined
  },
): Steps<WriteResult<PessimisticLockResult>> {
  checkRequest(request, keys, env)

  let batch: LockBatch
  try {
    batch = yield* acquireLocks(reader, request, keys, env)
  } catch (error) {
    if (!(error instanceof KeyIsLockedError)) throw error
    const expired = yield* findExpiredLocks(reader, request, keys, error.lockInfo, env)
    checkDeadline(deadline, env)
    return finalResult([], beginWait(request, options, new KeysAreLockedError(error.lockInfo, expired), env))
  }

  checkDeadline(deadline, env)
  const { locks, results } = batch
  if (env.waiterManager.isIdle !== true)
    env.waiterManager.onAcquired?.({ startTs: request.startTs, keys: locks.map(({ key }) => decodeKey(key)) })

  const locked = { type: 'locked', results } as const
  const useInMemoryLocks = options.pipelined && options.inMemory && memoryLocks.supports.holds
  if (useInMemoryLocks && memoryLocks.acquire(locks) === 'acquired') return finalResult([], locked)

  const txn = new MvccTxn(request.startTs)
  const yielder = new CommandYielder(env.clock)
  for (const { key, lock } of locks) {
    txn.putLock(key, lockFromMemory(lock))
    if (yielder.isPauseDue()) yield yielder.pause()
  }
  // A full disk must accept the lock, which may be for a deletion. The prewrite of a value is rejected.
  const result = { addsData: false, ...finalResult(txn.changes, locked) }
  // As in TiKV, a lock that could not be kept in memory is acknowledged only when it is applied.
  return options.pipelined && !useInMemoryLocks ? { respondAt: 'proposed', ...result } : result
}

/** The first lock that a pessimistic lock request has met. */
export class KeysAreLockedError extends KeyIsLockedError {
  /** The expired locks on the request's other keys. The client can resolve them all before it retries. */
  readonly expiredLocks: readonly LockInfo[]

  constructor(first: LockInfo, expiredLocks: readonly LockInfo[]) {
    super(first)
    this.expiredLocks = expiredLocks
  }
}

/** The time by which locks expire. A client that retries does not always renew its for_update_ts. */
export function currentTsOf(
  { forUpdateTs }: PessimisticLockRequest,
  { concurrency }: Pick<CommandEnv, 'concurrency'>,
): Timestamp {
  return maxTimestampOf(forUpdateTs, concurrency.timestamps.lastIssuedTs)
}

/** Finds the locks of other transactions, besides `first`, whose TTL has passed (tikv#16185). */
function* findExpiredLocks(
  reader: MvccReader,
  request: PessimisticLockRequest,
  keys: readonly Uint8Array[],
  first: LockInfo,
  env: CommandEnv,
): Steps<LockInfo[]> {
  const now = currentTsOf(request, env)
  const found: LockInfo[] = []
  let foundBytes = 0
  const yielder = new CommandYielder(env.clock)

  for (const key of keys) {
    if (yielder.isPauseDue()) yield yielder.pause()
    const lock = yield* wait(reader.loadLock(key))
    if (lock === undefined || lock.startTs === request.startTs || !isExpired(lock, now)) continue
    const info = lockInfo(key, lock)
    if (equalBytes(info.key, first.key)) continue
    foundBytes += lockInfoBytes(info)
    if (foundBytes > maxExpiredLockBytes) break
    found.push(info)
  }
  return found
}

/** The error for a client whose lock wait has ended. No locks were acquired; the client decides whether to retry. */
export function errorAfterWait(
  { startTs, primary }: PessimisticLockRequest,
  blocker: KeyIsLockedError,
  waitResult: LockWaitResult,
): MvccError {
  const { key, startTs: lockTs } = blocker.lockInfo
  switch (waitResult.type) {
    case 'timeout':
      return blocker
    case 'released':
      return new MvccWriteConflictError(startTs, waitResult.lockTs, waitResult.commitTs, key, primary)
    case 'deadlock':
      return new MvccDeadlockError(startTs, lockTs, key, waitResult.deadlockKeyHash, waitResult.chain)
  }
}

function checkRequest(
  { startTs, primary, locksOnlyIfExists, allowsConflict, returns }: PessimisticLockRequest,
  keys: readonly Uint8Array[],
  env: CommandEnv,
): void {
  if (startTs === 0n)
    throw overLimit('timestamp', new InvalidTxnRequestError('a pessimistic lock requires a start version'))
  // Without a primary key, the transaction's status could never be determined.
  if (primary.length === 0) throw new InvalidTxnRequestError('a pessimistic lock requires a primary key')
  if (locksOnlyIfExists && returns !== 'value') {
    throw new InvalidTxnRequestError('LockIfExistsFailed: lock_only_if_exists requires return_values')
  }
  if (allowsConflict && keys.length !== 1)
    throw new InvalidTxnRequestError(`WakeUpModeForceLock requires exactly one key, got ${keys.length}`)
  checkReferencedKey(primary, env)
  for (const key of keys) checkStoredKey(key, env)
}

interface LockBatch {
  readonly locks: readonly MemoryLockEntry[]
  readonly results: readonly LockedKeyResult[]
}

function* acquireLocks(
  reader: MvccReader,
  request: PessimisticLockRequest,
  keys: readonly Uint8Array[],
  env: CommandEnv,
): Steps<LockBatch> {
  const { startTs, primary, lockTtlMs, forUpdateTs, minCommitTs = 0n, returns = 'nothing' } = request
  const { locksOnlyIfExists = false, allowsConflict = false } = request
  const properties = {
    startTs,
    primary,
    lockTtlMs,
    forUpdateTs,
    minCommitTs,
    returns,
    locksOnlyIfExists,
    allowsConflict,
  }

  const locks: MemoryLockEntry[] = []
  const results: LockedKeyResult[] = []
  let valueBytes = 0
  const yielder = new CommandYielder(env.clock)

  for (const [index, key] of keys.entries()) {
    const { mustNotExist = false } = request.keys[index]!
    const { lock, exists, value, conflictTs } = yield* acquirePessimisticLock(
      reader,
      properties,
      env.concurrency,
      key,
      mustNotExist,
    )
    // The transaction would have to commit above `conflictTs`, so the rule of `TimestampGuard` applies.
    if (conflictTs !== undefined && (yield* wait(env.concurrency.timestamps.confirm(conflictTs))) !== 'valid')
      throw new MvccWriteConflictError(startTs, 0n, conflictTs, decodeKey(key), primary)
    if (lock !== undefined) locks.push({ key, lock })
    valueBytes += value?.length ?? 0
    if (valueBytes > maxCommandResponseBytes) throw responseTooLargeError(maxCommandResponseBytes)
    results.push(conflictTs === undefined ? { exists, value } : { exists, value, conflictTs })
    if (yielder.isPauseDue()) yield yielder.pause()
  }
  return { locks: lastOfEachKey(locks, ({ key }) => key), results }
}

/** How long a request may wait for locks. Negative if it must not wait. */
export function maxWaitMs(
  { waitTimeoutMs = 0, context }: PessimisticLockRequest,
  options: PessimisticLockOptions,
): number {
  // For both `waitTimeoutMs` and `maxExecutionDurationMs`, 0 means that the client set no limit.
  return Math.min(
    waitTimeoutMs || options.maxWaitMs,
    context.maxExecutionDurationMs || options.maxWaitMs,
    options.maxWaitMs,
  )
}

/**
 * Registers the waiter. This must happen while the latches are held, or the waiter could miss the release of the lock.
 */
function beginWait(
  request: PessimisticLockRequest,
  options: PessimisticLockOptions,
  blocker: KeyIsLockedError,
  { clock, waiterManager }: CommandEnv,
): PessimisticLockResult {
  const { waitTimeoutMs = 0, context } = request
  if (waitTimeoutMs < 0) throw blocker
  const wait = waiterManager.wait({
    key: blocker.lockInfo.key,
    startTs: request.startTs,
    lockTs: blocker.lockInfo.startTs,
    deadline: clock.now() + maxWaitMs(request, options),
    isFirstLock: request.isFirstLock ?? false,
    tag: request.tag ?? emptyBytes,
    signal: context.signal,
  })
  return { type: 'waiting', blocker, wait }
}

/** After the deadline, no in-memory lock may be acquired and no waiter queued: the scheduler has reported a failure. */
function checkDeadline(deadline: Instant | undefined, { clock }: { readonly clock: Clock }): void {
  if (deadline !== undefined && clock.now() >= deadline) throw new ServerIsBusyError('deadline is exceeded')
}
