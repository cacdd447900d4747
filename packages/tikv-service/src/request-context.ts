import { type ClusterId, type KvContext, RpcStatusError, rpcStatus, type Timestamp } from '@stratakv/core'
import type { IsolationLevel } from '@stratakv/mvcc'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { ReadContext, RequestContext } from '@stratakv/storage'
import { enumValue, unsupportedFieldError } from './unsupported-field.ts'

const isolationLevels: Record<number, IsolationLevel> = {
  [kvrpcpb.IsolationLevel.SI]: 'si',
  [kvrpcpb.IsolationLevel.RC]: 'rc',
  [kvrpcpb.IsolationLevel.RCCheckTS]: 'rc-check-ts',
}

/** Used when a request has no context. No region has id 0, so the client gets a region error. */
const emptyContext = kvrpcpb.Context.create()

function kvContext(context: kvrpcpb.Context, replicaRead = false, staleReadTs?: Timestamp): KvContext {
  const { regionEpoch, peer } = context
  return {
    regionId: context.regionId,
    // A missing epoch counts as version 0, which no region has. The client then gets an error with the current epoch.
    epoch: { confVer: regionEpoch?.confVer ?? 0, version: regionEpoch?.version ?? 0 },
    peer: { id: peer?.id ?? 0, storeId: peer?.storeId ?? 0 },
    term: context.term,
    replicaRead,
    staleReadTs,
  }
}

/** @throws UNSUPPORTED_FIELD */
export function checkContext({ apiVersion, keyspace, txnSource }: kvrpcpb.Context = emptyContext): void {
  // API V3 keys have no keyspace prefix, so they would be attributed to the wrong keyspace.
  if (apiVersion > kvrpcpb.APIVersion.V2) throw unsupportedFieldError(`api_version = ${apiVersion}`, 'use API V1 or V2')
  if (keyspace?.case === 'keyspaceIdentity')
    throw unsupportedFieldError('keyspace_identity', 'use a keyspace of API V2')
  if (txnSource !== 0n)
    throw unsupportedFieldError('txn_source', 'leave it 0; CDC cannot filter writes by their source')
}

/** Converts the protobuf context of a write to a storage context. Writes ignore `replica_read`, as in TiKV. */
export function requestContext(context: kvrpcpb.Context = emptyContext, kv = kvContext(context)): RequestContext {
  checkContext(context)
  return {
    kv,
    apiVersion: context.apiVersion,
    maxExecutionDurationMs: context.maxExecutionDurationMs,
    isHighPriority: context.priority === kvrpcpb.CommandPri.High,
    notFillCache: context.notFillCache,
    requestSource: context.requestSource,
  }
}

/** Converts the protobuf context of a raw read to a storage context. */
export function rawReadContext(context: kvrpcpb.Context = emptyContext): RequestContext {
  return requestContext(context, kvContext(context, context.replicaRead))
}

/** Converts the protobuf context of a transactional read at `readTs` to a storage context. */
export function readContext(context: kvrpcpb.Context = emptyContext, readTs: Timestamp): ReadContext {
  // A stale read ignores locks, because their transactions can only commit with a `commit_ts` greater than `readTs`.
  // See `KvContext.staleReadTs`.
  if (context.staleRead)
    return Object.assign(requestContext(context, kvContext(context, false, readTs)), { isolation: 'rc' as const })
  return Object.assign(rawReadContext(context), {
    isolation: enumValue('isolation_level', context.isolationLevel, isolationLevels),
    resolvedLocks: context.resolvedLocks,
    committedLocks: context.committedLocks,
  })
}

/**
 * Validates the cluster id that newer clients send. TiKV 6.1 has no such field; later versions also reject a mismatch
 * with INVALID_ARGUMENT.
 *
 * @throws RpcStatusError INVALID_ARGUMENT on a mismatch
 */
export function checkClusterId(context: kvrpcpb.Context | undefined, clusterId: ClusterId): void {
  const requestClusterId = context?.clusterId ?? 0n
  if (requestClusterId !== 0n && requestClusterId !== clusterId) {
    throw new RpcStatusError(
      rpcStatus.invalidArgument,
      `the cluster id of the request does not match the TiKV cluster id: request ${requestClusterId}, this cluster ${clusterId}`,
    )
  }
}
