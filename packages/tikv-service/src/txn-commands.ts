import { chain, type MaybePromise, type RpcCall } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import * as errorpb from '@stratakv/proto/errorpb'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import {
  batchRollbackCommand,
  checkSecondaryLocksCommand,
  checkTxnStatusCommand,
  cleanupCommand,
  commitCommand,
  KeysAreLockedError,
  type KvPair,
  pessimisticRollbackCommand,
  prewriteCommand,
  resolveLockLiteCommand,
  type Storage,
  txnHeartbeatCommand,
} from '@stratakv/storage'
import { createCommandRunner, type ErrorReporter, type ErrorResponses, stringErrorResponses } from './error-mapping.ts'
import { keyErrorToMessage, lockInfoToMessage } from './key-error-message.ts'
import { mvccInfoToMessage } from './mvcc-info-message.ts'
import { regionErrorText } from './region-error-message.ts'
import { checkContext, readContext, requestContext } from './request-context.ts'
import { type ResolveGuard, resolveRegionLocks } from './resolve-region-locks.ts'
import {
  isForceLock,
  parseTxnStatuses,
  pointReadContext,
  rejectTxnFile,
  toPessimisticLockRequest,
  toPessimisticLockResponse,
  toPrewriteRequest,
} from './txn-messages.ts'
import { txnStatusToMessage } from './txn-status-message.ts'

interface HasRegionError {
  regionError: errorpb.Error | undefined
}

/** Error responses for a message with a region error and one key error. */
function keyErrorResponses<Res extends HasRegionError & { error: kvrpcpb.KeyError | undefined }>(
  empty: () => Res,
): ErrorResponses<Res> {
  return {
    region: (regionError) => ({ ...empty(), regionError }),
    command: (error) => ({ ...empty(), error: keyErrorToMessage(error) }),
  }
}

/** Error responses for a message with a list of key errors. */
function keyErrorListResponses<Res extends HasRegionError & { errors: kvrpcpb.KeyError[] }>(
  empty: () => Res,
): ErrorResponses<Res> {
  return {
    region: (regionError) => ({ ...empty(), regionError }),
    command: (error) => ({ ...empty(), errors: [keyErrorToMessage(error)] }),
  }
}

/**
 * Error responses for a message with key-value pairs. As in TiKV, a key error is set both in `error` and in a single
 * entry of `pairs`, because old clients check only `pairs`.
 */
function pairErrorResponses<
  Res extends HasRegionError & { error: kvrpcpb.KeyError | undefined; pairs: kvrpcpb.KvPair[] },
>(empty: () => Res): ErrorResponses<Res> {
  return {
    region: (regionError) => ({ ...empty(), regionError }),
    command: (cause) => {
      const error = keyErrorToMessage(cause)
      return { ...empty(), error, pairs: [kvrpcpb.KvPair.create({ error })] }
    },
  }
}

const getErrors = keyErrorResponses(() => kvrpcpb.GetResponse.create())
const batchGetErrors = pairErrorResponses(() => kvrpcpb.BatchGetResponse.create())
const scanErrors = pairErrorResponses(() => kvrpcpb.ScanResponse.create())
const prewriteErrors = keyErrorListResponses(() => kvrpcpb.PrewriteResponse.create())
const commitErrors = keyErrorResponses(() => kvrpcpb.CommitResponse.create())
const cleanupErrors = keyErrorResponses(() => kvrpcpb.CleanupResponse.create())
const batchRollbackErrors = keyErrorResponses(() => kvrpcpb.BatchRollbackResponse.create())
const pessimisticLockErrors: ErrorResponses<kvrpcpb.PessimisticLockResponse> = {
  region: (regionError) => kvrpcpb.PessimisticLockResponse.create({ regionError }),
  command(error) {
    const expired = error instanceof KeysAreLockedError ? error.expiredLocks : []
    const others = expired.map((lock) => kvrpcpb.KeyError.create({ locked: lockInfoToMessage(lock) }))
    return kvrpcpb.PessimisticLockResponse.create({ errors: [keyErrorToMessage(error), ...others] })
  },
}
/** With `WakeUpModeForceLock`, clients resolve a lock only if the key's result says that it failed. */
const forceLockErrors: ErrorResponses<kvrpcpb.PessimisticLockResponse> = {
  region: pessimisticLockErrors.region,
  command: (error) => ({
    ...pessimisticLockErrors.command(error),
    results: [kvrpcpb.PessimisticLockKeyResult.create({ type: kvrpcpb.PessimisticLockKeyResultType.LockResultFailed })],
  }),
}
const pessimisticRollbackErrors = keyErrorListResponses(() => kvrpcpb.PessimisticRollbackResponse.create())
const scanLockErrors = keyErrorResponses(() => kvrpcpb.ScanLockResponse.create())
const resolveLockErrors = keyErrorResponses(() => kvrpcpb.ResolveLockResponse.create())
const checkTxnStatusErrors = keyErrorResponses(() => kvrpcpb.CheckTxnStatusResponse.create())
/**
 * Every error is a region error. client-go ignores this response's key error, concludes that a lock is missing, and rolls
 * back a transaction that may be committed (`txnkv/txnlock/lock_resolver.go`).
 */
const checkSecondaryLocksErrors: ErrorResponses<kvrpcpb.CheckSecondaryLocksResponse> = {
  region: (regionError) => kvrpcpb.CheckSecondaryLocksResponse.create({ regionError }),
  command: (error) => checkSecondaryLocksErrors.region(errorpb.Error.create({ message: errorMessage(error) })),
}
const heartBeatErrors = keyErrorResponses(() => kvrpcpb.TxnHeartBeatResponse.create())
const deleteRangeErrors = stringErrorResponses(() => kvrpcpb.DeleteRangeResponse.create())
/** As in TiKV, there is never a region error. client-go would take it for a success (`tikv/gc.go`). */
const destroyRangeErrors: ErrorResponses<kvrpcpb.UnsafeDestroyRangeResponse> = {
  region: (error) => destroyRangeErrors.command(regionErrorText(error)),
  command: (error) => kvrpcpb.UnsafeDestroyRangeResponse.create({ error: errorMessage(error) }),
}
const mvccByKeyErrors = stringErrorResponses(() => kvrpcpb.MvccGetByKeyResponse.create())
const mvccByStartTsErrors = stringErrorResponses(() => kvrpcpb.MvccGetByStartTsResponse.create())

function pairToMessage(pair: KvPair): kvrpcpb.KvPair {
  // The `key` field is left empty on error, because the error already contains the key.
  if (pair.error !== undefined) return kvrpcpb.KvPair.create({ error: keyErrorToMessage(pair.error) })
  return kvrpcpb.KvPair.create({ key: pair.key, value: pair.value })
}

/**
 * Creates the handlers of the transactional commands of tikvpb.Tikv. Each maps a request message to a response message.
 */
export function createTxnCommands(storage: Storage, reportError: ErrorReporter, resolveGuard?: ResolveGuard) {
  const runCommand = createCommandRunner(reportError)
  return {
    kvGet: (request: kvrpcpb.GetRequest): MaybePromise<kvrpcpb.GetResponse> =>
      runCommand(getErrors, () =>
        chain(
          storage.get({
            context: pointReadContext(request),
            key: request.key,
            version: request.version,
          }),
          (value) =>
            value === undefined
              ? kvrpcpb.GetResponse.create({ notFound: true })
              : kvrpcpb.GetResponse.create({ value }),
        ),
      ),

    kvBatchGet: (request: kvrpcpb.BatchGetRequest): MaybePromise<kvrpcpb.BatchGetResponse> =>
      runCommand(batchGetErrors, () =>
        chain(
          storage.batchGet({
            context: pointReadContext(request),
            keys: request.keys,
            version: request.version,
          }),
          (pairs) => kvrpcpb.BatchGetResponse.create({ pairs: pairs.map(pairToMessage) }),
        ),
      ),

    kvScan: (request: kvrpcpb.ScanRequest): MaybePromise<kvrpcpb.ScanResponse> =>
      runCommand(scanErrors, () =>
        chain(
          storage.scan({
            context: readContext(request.context, request.version),
            startKey: request.startKey,
            endKey: request.endKey,
            limit: request.limit,
            version: request.version,
            keyOnly: request.keyOnly,
            reverse: request.reverse,
            sampleStep: request.sampleStep,
          }),
          (pairs) => kvrpcpb.ScanResponse.create({ pairs: pairs.map(pairToMessage) }),
        ),
      ),

    kvPrewrite: (request: kvrpcpb.PrewriteRequest): MaybePromise<kvrpcpb.PrewriteResponse> =>
      runCommand(prewriteErrors, async () => {
        const { locked, minCommitTs, onePhaseCommitTs } = await storage.execute(
          prewriteCommand(toPrewriteRequest(request)),
          Object.assign(requestContext(request.context), { keysToCheck: request.mutations.map(({ key }) => key) }),
        )
        return kvrpcpb.PrewriteResponse.create({
          errors: locked.map(keyErrorToMessage),
          minCommitTs,
          onePcCommitTs: onePhaseCommitTs,
        })
      }),

    kvCommit: (request: kvrpcpb.CommitRequest): MaybePromise<kvrpcpb.CommitResponse> =>
      runCommand(commitErrors, async () => {
        rejectTxnFile(request)
        const context = requestContext(request.context)
        const { commitTs } = await storage.execute(
          commitCommand({
            context,
            keys: request.keys,
            startTs: request.startVersion,
            commitTs: request.commitVersion,
          }),
          context,
        )
        return kvrpcpb.CommitResponse.create({ commitVersion: commitTs })
      }),

    kvCleanup: (request: kvrpcpb.CleanupRequest): MaybePromise<kvrpcpb.CleanupResponse> =>
      runCommand(cleanupErrors, async () => {
        const context = requestContext(request.context)
        const { commitTs } = await storage.execute(
          cleanupCommand({ context, key: request.key, startTs: request.startVersion, currentTs: request.currentTs }),
          context,
        )
        return kvrpcpb.CleanupResponse.create({ commitVersion: commitTs })
      }),

    kvBatchRollback: (request: kvrpcpb.BatchRollbackRequest): MaybePromise<kvrpcpb.BatchRollbackResponse> =>
      runCommand(batchRollbackErrors, async () => {
        rejectTxnFile(request)
        const context = requestContext(request.context)
        await storage.execute(
          batchRollbackCommand({ context, keys: request.keys, startTs: request.startVersion }),
          context,
        )
        return kvrpcpb.BatchRollbackResponse.create()
      }),

    /** May block on another transaction's lock. The wait is canceled when the call ends. */
    kvPessimisticLock: (
      request: kvrpcpb.PessimisticLockRequest,
      call: Pick<RpcCall, 'signal'>,
    ): MaybePromise<kvrpcpb.PessimisticLockResponse> =>
      runCommand(isForceLock(request) ? forceLockErrors : pessimisticLockErrors, async () =>
        toPessimisticLockResponse(request, await storage.lockKeys(toPessimisticLockRequest(request, call.signal))),
      ),

    kvPessimisticRollback: (
      request: kvrpcpb.PessimisticRollbackRequest,
    ): MaybePromise<kvrpcpb.PessimisticRollbackResponse> =>
      runCommand(pessimisticRollbackErrors, async () => {
        const context = requestContext(request.context)
        const { keys, startVersion: startTs, forUpdateTs } = request
        await storage.execute(pessimisticRollbackCommand({ context, keys, startTs, forUpdateTs }), context)
        return kvrpcpb.PessimisticRollbackResponse.create()
      }),

    kvScanLock: (request: kvrpcpb.ScanLockRequest): MaybePromise<kvrpcpb.ScanLockResponse> =>
      runCommand(scanLockErrors, () =>
        chain(
          storage.scanLock({
            context: requestContext(request.context),
            maxVersion: request.maxVersion,
            startKey: request.startKey,
            endKey: request.endKey,
            limit: request.limit,
          }),
          (locks) => kvrpcpb.ScanLockResponse.create({ locks: locks.map(lockInfoToMessage) }),
        ),
      ),

    kvResolveLock: (
      request: kvrpcpb.ResolveLockRequest,
      call?: Pick<RpcCall, 'signal'>,
    ): MaybePromise<kvrpcpb.ResolveLockResponse> =>
      runCommand(resolveLockErrors, async () => {
        rejectTxnFile(request)
        const context = requestContext(request.context)
        const txns = parseTxnStatuses(request)
        const { keys, startVersion: startTs, commitVersion: commitTs } = request
        if (keys.length > 0)
          await storage.execute(resolveLockLiteCommand({ context, keys, startTs, commitTs }), context)
        else await resolveRegionLocks(storage, resolveGuard, { context, txns }, call?.signal)
        return kvrpcpb.ResolveLockResponse.create()
      }),

    kvCheckTxnStatus: (request: kvrpcpb.CheckTxnStatusRequest): MaybePromise<kvrpcpb.CheckTxnStatusResponse> =>
      runCommand(checkTxnStatusErrors, async () => {
        rejectTxnFile(request)
        const context = requestContext(request.context)
        const status = await storage.execute(
          checkTxnStatusCommand({
            context,
            primary: request.primaryKey,
            lockTs: request.lockTs,
            callerStartTs: request.callerStartTs,
            currentTs: request.currentTs,
            rollbackIfNotExist: request.rollbackIfNotExist,
            forceSyncCommit: request.forceSyncCommit,
            resolvingPessimisticLock: request.resolvingPessimisticLock,
            verifyIsPrimary: request.verifyIsPrimary,
          }),
          context,
        )
        return txnStatusToMessage(status)
      }),

    kvCheckSecondaryLocks: (
      request: kvrpcpb.CheckSecondaryLocksRequest,
    ): MaybePromise<kvrpcpb.CheckSecondaryLocksResponse> =>
      runCommand(checkSecondaryLocksErrors, async () => {
        const context = requestContext(request.context)
        const status = await storage.execute(
          checkSecondaryLocksCommand({ context, keys: request.keys, startTs: request.startVersion }),
          context,
        )
        if (status.type === 'locked') {
          return kvrpcpb.CheckSecondaryLocksResponse.create({ locks: status.locks.map(lockInfoToMessage) })
        }
        return kvrpcpb.CheckSecondaryLocksResponse.create(
          status.type === 'committed' ? { commitTs: status.commitTs } : {},
        )
      }),

    kvTxnHeartBeat: (request: kvrpcpb.TxnHeartBeatRequest): MaybePromise<kvrpcpb.TxnHeartBeatResponse> =>
      runCommand(heartBeatErrors, async () => {
        rejectTxnFile(request)
        const context = requestContext(request.context)
        const { lockTtlMs } = await storage.execute(
          txnHeartbeatCommand({
            context,
            primary: request.primaryLock,
            startTs: request.startVersion,
            adviseLockTtlMs: request.adviseLockTtl,
          }),
          context,
        )
        return kvrpcpb.TxnHeartBeatResponse.create({ lockTtl: lockTtlMs })
      }),

    kvDeleteRange: (request: kvrpcpb.DeleteRangeRequest): MaybePromise<kvrpcpb.DeleteRangeResponse> =>
      runCommand(deleteRangeErrors, async () => {
        const { startKey, endKey, notifyOnly } = request
        await storage.deleteRange({ context: requestContext(request.context), startKey, endKey, notifyOnly })
        return kvrpcpb.DeleteRangeResponse.create()
      }),

    unsafeDestroyRange: (
      request: kvrpcpb.UnsafeDestroyRangeRequest,
    ): MaybePromise<kvrpcpb.UnsafeDestroyRangeResponse> =>
      runCommand(destroyRangeErrors, async () => {
        checkContext(request.context)
        await storage.unsafeDestroyRange({ startKey: request.startKey, endKey: request.endKey })
        return kvrpcpb.UnsafeDestroyRangeResponse.create()
      }),

    mvccGetByKey: (request: kvrpcpb.MvccGetByKeyRequest): MaybePromise<kvrpcpb.MvccGetByKeyResponse> =>
      runCommand(mvccByKeyErrors, () =>
        chain(storage.mvccGetByKey({ context: requestContext(request.context), key: request.key }), (history) =>
          kvrpcpb.MvccGetByKeyResponse.create({ info: mvccInfoToMessage(history) }),
        ),
      ),

    mvccGetByStartTs: (request: kvrpcpb.MvccGetByStartTsRequest): MaybePromise<kvrpcpb.MvccGetByStartTsResponse> =>
      runCommand(mvccByStartTsErrors, () =>
        chain(
          storage.mvccGetByStartTs({ context: requestContext(request.context), startTs: request.startTs }),
          (found) =>
            found === undefined
              ? kvrpcpb.MvccGetByStartTsResponse.create()
              : kvrpcpb.MvccGetByStartTsResponse.create({ key: found.key, info: mvccInfoToMessage(found.history) }),
        ),
      ),
  }
}
