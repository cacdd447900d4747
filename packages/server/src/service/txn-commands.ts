import { chain, type MaybePromise, type RpcCall } from '@stratakv/core'
import type * as errorpb from '@stratakv/proto/errorpb'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import {
  batchRollbackCommand,
  checkSecondaryLocksCommand,
  checkTxnStatusCommand,
  cleanupCommand,
  commitCommand,
  type KvPair,
  pessimisticRollbackCommand,
  prewriteCommand,
  resolveLockCommand,
  resolveLockLiteCommand,
  type Storage,
  txnHeartbeatCommand,
} from '@stratakv/storage'
import {
  createCommandRunner,
  type ErrorResponses,
  type ReportInternalError,
  stringErrorResponses,
} from './error-mapping.ts'
import { keyErrorToMessage, lockInfoToMessage } from './key-error-message.ts'
import { mvccInfoToMessage } from './mvcc-info-message.ts'
import { checkContext, readContext, requestContext } from './request-context.ts'
import {
  lockedToMessage,
  lockRequest,
  pointReadContext,
  prewriteRequest,
  rejectTxnFile,
  resolvedTxns,
} from './txn-messages.ts'
import { txnStatusToMessage } from './txn-status-message.ts'

interface HasRegionError {
  regionError: errorpb.Error | undefined
}

/** Error responses for a message with a region error and one key error. */
function keyFailures<Res extends HasRegionError & { error: kvrpcpb.KeyError | undefined }>(
  empty: () => Res,
): ErrorResponses<Res> {
  return {
    region: (regionError) => ({ ...empty(), regionError }),
    command: (error) => ({ ...empty(), error: keyErrorToMessage(error) }),
  }
}

/** Error responses for a message with a list of key errors. */
function keyListFailures<Res extends HasRegionError & { errors: kvrpcpb.KeyError[] }>(
  empty: () => Res,
): ErrorResponses<Res> {
  return {
    region: (regionError) => ({ ...empty(), regionError }),
    command: (error) => ({ ...empty(), errors: [keyErrorToMessage(error)] }),
  }
}

/**
 * Error responses for a message with pairs. As in TiKV, the error is repeated in one pair, because old clients check
 * only there.
 */
function pairFailures<Res extends HasRegionError & { error: kvrpcpb.KeyError | undefined; pairs: kvrpcpb.KvPair[] }>(
  empty: () => Res,
): ErrorResponses<Res> {
  return {
    region: (regionError) => ({ ...empty(), regionError }),
    command: (cause) => {
      const error = keyErrorToMessage(cause)
      return { ...empty(), error, pairs: [kvrpcpb.KvPair.create({ error })] }
    },
  }
}

const getFailures = keyFailures(() => kvrpcpb.GetResponse.create())
const batchGetFailures = pairFailures(() => kvrpcpb.BatchGetResponse.create())
const scanFailures = pairFailures(() => kvrpcpb.ScanResponse.create())
const prewriteFailures = keyListFailures(() => kvrpcpb.PrewriteResponse.create())
const commitFailures = keyFailures(() => kvrpcpb.CommitResponse.create())
const cleanupFailures = keyFailures(() => kvrpcpb.CleanupResponse.create())
const batchRollbackFailures = keyFailures(() => kvrpcpb.BatchRollbackResponse.create())
const pessimisticLockFailures = keyListFailures(() => kvrpcpb.PessimisticLockResponse.create())
const pessimisticRollbackFailures = keyListFailures(() => kvrpcpb.PessimisticRollbackResponse.create())
const scanLockFailures = keyFailures(() => kvrpcpb.ScanLockResponse.create())
const resolveLockFailures = keyFailures(() => kvrpcpb.ResolveLockResponse.create())
const checkTxnStatusFailures = keyFailures(() => kvrpcpb.CheckTxnStatusResponse.create())
const checkSecondaryLocksFailures = keyFailures(() => kvrpcpb.CheckSecondaryLocksResponse.create())
const heartBeatFailures = keyFailures(() => kvrpcpb.TxnHeartBeatResponse.create())
const deleteRangeFailures = stringErrorResponses(() => kvrpcpb.DeleteRangeResponse.create())
const destroyRangeFailures = stringErrorResponses(() => kvrpcpb.UnsafeDestroyRangeResponse.create())
const mvccByKeyFailures = stringErrorResponses(() => kvrpcpb.MvccGetByKeyResponse.create())
const mvccByStartTsFailures = stringErrorResponses(() => kvrpcpb.MvccGetByStartTsResponse.create())

function pairToMessage(pair: KvPair): kvrpcpb.KvPair {
  // A pair with an error has no key of its own. The error names the key.
  if (pair.error !== undefined) return kvrpcpb.KvPair.create({ error: keyErrorToMessage(pair.error) })
  return kvrpcpb.KvPair.create({ key: pair.key, value: pair.value })
}

/**
 * Creates the handlers of the transactional commands of tikvpb.Tikv. Each maps a request message to a response message.
 */
export function txnCommands(storage: Storage, report: ReportInternalError) {
  const runCommand = createCommandRunner(report)
  return {
    kvGet: (request: kvrpcpb.GetRequest): MaybePromise<kvrpcpb.GetResponse> =>
      runCommand(getFailures, () =>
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
      runCommand(batchGetFailures, () =>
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
      runCommand(scanFailures, () =>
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
      runCommand(prewriteFailures, async () => {
        const { locked, minCommitTs, onePhaseCommitTs } = await storage.execute(
          prewriteCommand(prewriteRequest(request)),
          { ...requestContext(request.context), checkedKeys: request.mutations.map(({ key }) => key) },
        )
        return kvrpcpb.PrewriteResponse.create({
          errors: locked.map(keyErrorToMessage),
          minCommitTs,
          onePcCommitTs: onePhaseCommitTs,
        })
      }),

    kvCommit: (request: kvrpcpb.CommitRequest): MaybePromise<kvrpcpb.CommitResponse> =>
      runCommand(commitFailures, async () => {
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
      runCommand(cleanupFailures, async () => {
        const context = requestContext(request.context)
        const { commitTs } = await storage.execute(
          cleanupCommand({ context, key: request.key, startTs: request.startVersion, currentTs: request.currentTs }),
          context,
        )
        return kvrpcpb.CleanupResponse.create({ commitVersion: commitTs })
      }),

    kvBatchRollback: (request: kvrpcpb.BatchRollbackRequest): MaybePromise<kvrpcpb.BatchRollbackResponse> =>
      runCommand(batchRollbackFailures, async () => {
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
      runCommand(pessimisticLockFailures, async () =>
        lockedToMessage(request, await storage.lockKeys(lockRequest(request, call.signal))),
      ),

    kvPessimisticRollback: (
      request: kvrpcpb.PessimisticRollbackRequest,
    ): MaybePromise<kvrpcpb.PessimisticRollbackResponse> =>
      runCommand(pessimisticRollbackFailures, async () => {
        const context = requestContext(request.context)
        const { keys, startVersion: startTs, forUpdateTs } = request
        await storage.execute(pessimisticRollbackCommand({ context, keys, startTs, forUpdateTs }), context)
        return kvrpcpb.PessimisticRollbackResponse.create()
      }),

    kvScanLock: (request: kvrpcpb.ScanLockRequest): MaybePromise<kvrpcpb.ScanLockResponse> =>
      runCommand(scanLockFailures, () =>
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

    kvResolveLock: (request: kvrpcpb.ResolveLockRequest): MaybePromise<kvrpcpb.ResolveLockResponse> =>
      runCommand(resolveLockFailures, async () => {
        rejectTxnFile(request)
        const context = requestContext(request.context)
        const txns = resolvedTxns(request)
        const command =
          request.keys.length > 0
            ? resolveLockLiteCommand({
                context,
                keys: request.keys,
                startTs: request.startVersion,
                commitTs: request.commitVersion,
              })
            : resolveLockCommand({ context, txns })
        await storage.execute(command, context)
        return kvrpcpb.ResolveLockResponse.create()
      }),

    kvCheckTxnStatus: (request: kvrpcpb.CheckTxnStatusRequest): MaybePromise<kvrpcpb.CheckTxnStatusResponse> =>
      runCommand(checkTxnStatusFailures, async () => {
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
      runCommand(checkSecondaryLocksFailures, async () => {
        const context = requestContext(request.context)
        const found = await storage.execute(
          checkSecondaryLocksCommand({ context, keys: request.keys, startTs: request.startVersion }),
          context,
        )
        if (found.type === 'locked') {
          return kvrpcpb.CheckSecondaryLocksResponse.create({ locks: found.locks.map(lockInfoToMessage) })
        }
        return kvrpcpb.CheckSecondaryLocksResponse.create(
          found.type === 'committed' ? { commitTs: found.commitTs } : {},
        )
      }),

    kvTxnHeartBeat: (request: kvrpcpb.TxnHeartBeatRequest): MaybePromise<kvrpcpb.TxnHeartBeatResponse> =>
      runCommand(heartBeatFailures, async () => {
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
      runCommand(deleteRangeFailures, async () => {
        const { startKey, endKey, notifyOnly } = request
        await storage.deleteRange({ context: requestContext(request.context), startKey, endKey, notifyOnly })
        return kvrpcpb.DeleteRangeResponse.create()
      }),

    unsafeDestroyRange: (
      request: kvrpcpb.UnsafeDestroyRangeRequest,
    ): MaybePromise<kvrpcpb.UnsafeDestroyRangeResponse> =>
      runCommand(destroyRangeFailures, async () => {
        checkContext(request.context)
        await storage.unsafeDestroyRange({ startKey: request.startKey, endKey: request.endKey })
        return kvrpcpb.UnsafeDestroyRangeResponse.create()
      }),

    mvccGetByKey: (request: kvrpcpb.MvccGetByKeyRequest): MaybePromise<kvrpcpb.MvccGetByKeyResponse> =>
      runCommand(mvccByKeyFailures, () =>
        chain(storage.mvccGetByKey({ context: requestContext(request.context), key: request.key }), (history) =>
          kvrpcpb.MvccGetByKeyResponse.create({ info: mvccInfoToMessage(history) }),
        ),
      ),

    mvccGetByStartTs: (request: kvrpcpb.MvccGetByStartTsRequest): MaybePromise<kvrpcpb.MvccGetByStartTsResponse> =>
      runCommand(mvccByStartTsFailures, () =>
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
