import { emptyBytes, type Timestamp } from '@stratakv/core'
import { type AssertionLevel, InvalidTxnRequestError, type MutationAssertion, type MutationKind } from '@stratakv/mvcc'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { LockedKeyResult, Mutation, PessimisticLockRequest, PrewriteRequest, ReadContext } from '@stratakv/storage'
import { readContext, requestContext } from './request-context.ts'
import { enumValue, unsupportedFieldError } from './unsupported-field.ts'

const mutationKinds: Partial<Record<kvrpcpb.Op, MutationKind>> = {
  [kvrpcpb.Op.Put]: 'put',
  [kvrpcpb.Op.Del]: 'delete',
  [kvrpcpb.Op.Lock]: 'lock',
  [kvrpcpb.Op.Insert]: 'insert',
  [kvrpcpb.Op.CheckNotExists]: 'check-not-exists',
}
const assertions: Partial<Record<kvrpcpb.Assertion, MutationAssertion>> = {
  [kvrpcpb.Assertion.None]: 'none',
  [kvrpcpb.Assertion.Exist]: 'exist',
  [kvrpcpb.Assertion.NotExist]: 'not-exist',
}
const assertionLevels: Partial<Record<kvrpcpb.AssertionLevel, AssertionLevel>> = {
  [kvrpcpb.AssertionLevel.Off]: 'off',
  [kvrpcpb.AssertionLevel.Fast]: 'fast',
  [kvrpcpb.AssertionLevel.Strict]: 'strict',
}

export function toPrewriteRequest(request: kvrpcpb.PrewriteRequest): PrewriteRequest {
  if (request.txnFileChunks.length > 0) throw unsupportedFieldError('txn_file_chunks', 'send the writes as mutations')
  return {
    context: requestContext(request.context),
    mutations: toMutations(request),
    primary: request.primaryLock,
    startTs: request.startVersion,
    lockTtlMs: request.lockTtl,
    // client-rust sends the maximum uint64, which a JavaScript number cannot represent exactly. The clamped value
    // still tells lock resolvers that the transaction is large.
    txnSize: Math.min(Number(request.txnSize), Number.MAX_SAFE_INTEGER),
    minCommitTs: request.minCommitTs,
    forUpdateTs: request.forUpdateTs,
    skipConstraintCheck: request.skipConstraintCheck,
    isRetryRequest: request.context?.isRetryRequest ?? false,
    assertionLevel: enumValue('assertion_level', request.assertionLevel, assertionLevels),
    tryOnePhase: request.tryOnePc,
    maxCommitTs: request.maxCommitTs,
    // Only `use_async_commit` enables async commit, because some clients send secondaries without requesting it.
    asyncCommitSecondaries: request.useAsyncCommit ? request.secondaries : undefined,
  }
}

/**
 * Maps the values of `pessimistic_actions`. In TiKV 6.1, that field is the boolean list `is_pessimistic_lock`. `false`
 * and `true` have the same wire encoding as the first two enum values.
 */
const pessimisticChecks = {
  [kvrpcpb.PrewriteRequest_PessimisticAction.SKIP_PESSIMISTIC_CHECK]: 'none',
  [kvrpcpb.PrewriteRequest_PessimisticAction.DO_PESSIMISTIC_CHECK]: 'lock',
  [kvrpcpb.PrewriteRequest_PessimisticAction.DO_CONSTRAINT_CHECK]: 'constraints',
} as const

function toMutations({ mutations, pessimisticActions, forUpdateTsConstraints }: kvrpcpb.PrewriteRequest): Mutation[] {
  const converted = mutations.map(({ op, key, value, assertion }, index): Mutation => {
    const kind = mutationKinds[op]
    if (kind === undefined) throw new InvalidTxnRequestError(`a prewrite cannot carry mutations of op ${op}`)
    const check = enumValue('pessimistic_actions', pessimisticActions[index] ?? 0, pessimisticChecks)
    return {
      kind,
      key,
      value,
      assertion: enumValue('assertion', assertion, assertions),
      isPessimisticLock: check === 'lock',
      checksConstraints: check === 'constraints',
    }
  })

  for (const { index, expectedForUpdateTs } of forUpdateTsConstraints) {
    const mutation = converted[index]
    if (mutation === undefined) {
      throw new InvalidTxnRequestError(
        `for_update_ts_constraints has index ${index}, but there are ${mutations.length} mutations`,
      )
    }
    converted[index] = { ...mutation, expectedForUpdateTs }
  }
  return converted
}

const allowsConflictByMode = {
  [kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeNormal]: false,
  [kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeForceLock]: true,
}

export function isForceLock({ wakeUpMode }: kvrpcpb.PessimisticLockRequest): boolean {
  return wakeUpMode === kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeForceLock
}

export function toPessimisticLockRequest(
  request: kvrpcpb.PessimisticLockRequest,
  signal: AbortSignal,
): PessimisticLockRequest {
  if (request.force) throw unsupportedFieldError('force', 'retry with a newer for_update_ts after a write conflict')
  return {
    context: Object.assign(requestContext(request.context), { signal }),
    keys: request.mutations.map(({ op, key, assertion }) => {
      if (op !== kvrpcpb.Op.PessimisticLock) {
        throw new InvalidTxnRequestError(`a pessimistic lock request cannot carry mutations of op ${op}`)
      }
      return { key, mustNotExist: enumValue('assertion', assertion, assertions) === 'not-exist' }
    }),
    primary: request.primaryLock,
    startTs: request.startVersion,
    lockTtlMs: request.lockTtl,
    forUpdateTs: request.forUpdateTs,
    minCommitTs: request.minCommitTs,
    returns: request.returnValues ? 'value' : request.checkExistence ? 'existence' : 'nothing',
    locksOnlyIfExists: request.lockOnlyIfExists,
    allowsConflict: enumValue('wake_up_mode', request.wakeUpMode, allowsConflictByMode),
    isFirstLock: request.isFirstLock,
    waitTimeoutMs: request.waitTimeout,
    tag: request.context?.resourceGroupTag ?? emptyBytes,
  }
}

export function toPessimisticLockResponse(
  request: kvrpcpb.PessimisticLockRequest,
  results: readonly LockedKeyResult[],
): kvrpcpb.PessimisticLockResponse {
  if (isForceLock(request)) return kvrpcpb.PessimisticLockResponse.create({ results: results.map(toKeyResult) })
  const { returnValues, checkExistence } = request
  return kvrpcpb.PessimisticLockResponse.create({
    values: returnValues ? results.map(({ value }) => value ?? emptyBytes) : [],
    notFounds: returnValues || checkExistence ? results.map(({ exists }) => !exists) : [],
  })
}

function toKeyResult({
  exists,
  value = emptyBytes,
  conflictTs = 0n,
}: LockedKeyResult): kvrpcpb.PessimisticLockKeyResult {
  const { LockResultNormal, LockResultLockedWithConflict } = kvrpcpb.PessimisticLockKeyResultType
  const type = conflictTs === 0n ? LockResultNormal : LockResultLockedWithConflict
  return kvrpcpb.PessimisticLockKeyResult.create({ type, value, existence: exists, lockedWithConflictTs: conflictTs })
}

export function parseTxnStatuses(request: kvrpcpb.ResolveLockRequest): ReadonlyMap<Timestamp, Timestamp> {
  if (request.txnInfos.length === 0) return new Map([[request.startVersion, request.commitVersion]])
  if (request.startVersion !== 0n || request.keys.length > 0) {
    throw new InvalidTxnRequestError('txn_infos cannot be combined with start_version or keys; send separate requests')
  }
  for (const info of request.txnInfos) rejectTxnFile(info)
  return new Map(request.txnInfos.map(({ txn, status }) => [txn, status]))
}

/** The context of KvGet or KvBatchGet. @throws UNSUPPORTED_FIELD */
export function pointReadContext(request: kvrpcpb.GetRequest | kvrpcpb.BatchGetRequest): ReadContext {
  if (request.needCommitTs) throw unsupportedFieldError('need_commit_ts', 'read commit timestamps with MvccGetByKey')
  return readContext(request.context, request.version)
}

/** @throws UNSUPPORTED_FIELD for a message of a file-based transaction */
export function rejectTxnFile({ isTxnFile }: { readonly isTxnFile: boolean }): void {
  if (isTxnFile) throw unsupportedFieldError('is_txn_file', 'use an ordinary transaction')
}
