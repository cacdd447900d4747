import {
  ClosedError,
  type MaybePromise,
  type MethodBinding,
  type MethodDefinition,
  type RpcStatusCode,
  RpcStatusError,
  rpcStatus,
  unary,
} from '@stratakv/core'
import type { ResponseHeader } from '@stratakv/proto/etcdserverpb'
import type { KeyValue } from '@stratakv/proto/mvccpb'
import { InvalidEtcdRequestError } from '../errors.ts'
import type { EtcdKeyValue } from '../etcd-entry.ts'
import { PdNotLeaderError } from '../member/member-errors.ts'
import { PdRequestError } from '../pd-request-error.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { toStatusError } from './pd-call.ts'

/**
 * etcd's errors whose status is not INVALID_ARGUMENT. Clients recognize an error by its status and its exact text (etcd
 * v3.7, api/v3rpc/rpctypes/error.go).
 */
const statusOfReason: Readonly<Record<string, RpcStatusCode>> = {
  'mvcc: required revision has been compacted': rpcStatus.outOfRange,
  'mvcc: required revision is a future revision': rpcStatus.outOfRange,
  'mvcc: database space exceeded': rpcStatus.resourceExhausted,
  'requested lease not found': rpcStatus.notFound,
  'lease already exists': rpcStatus.failedPrecondition,
  'too large lease TTL': rpcStatus.outOfRange,
}

/**
 * The message of an UNAVAILABLE status for a request that has had no effect, so that a member may send it again. Older
 * versions return `not leader` also for a write that may have been committed.
 */
export const notExecutedMessage = 'not leader: the request was not executed'

export function bindEtcd<Req, Res>(
  method: MethodDefinition<Req, Res>,
  handle: (request: Req) => MaybePromise<Res>,
): MethodBinding {
  return unary(method, async (request) => {
    try {
      return await handle(request)
    } catch (error) {
      throw toEtcdStatus(error)
    }
  })
}

function toEtcdStatus(error: unknown): RpcStatusError {
  const withStatus = (status: RpcStatusCode, message: string) => new RpcStatusError(status, message, { cause: error })
  if (error instanceof InvalidEtcdRequestError)
    return withStatus(statusOfReason[error.reason] ?? rpcStatus.invalidArgument, error.message)
  if (error instanceof PdRequestError && error.code === 'PD_LIMIT')
    return withStatus(rpcStatus.invalidArgument, 'etcdserver: request is too large')
  if (error instanceof PdRequestError && error.code === 'PD_BUSY')
    return withStatus(rpcStatus.resourceExhausted, 'etcdserver: too many requests')
  if (error instanceof PdNotLeaderError)
    return withStatus(rpcStatus.unavailable, error.isDropped ? notExecutedMessage : 'etcdserver: leader changed')
  if (error instanceof ClosedError) return withStatus(rpcStatus.unavailable, 'etcdserver: server stopped')
  return toStatusError(error)
}

/** Builds an etcd response header. The Raft term is always reported as 1. */
export function etcdHeader(pd: EmbeddedPlacementDriver, revision = pd.etcd.revision): ResponseHeader {
  return { clusterId: pd.id, memberId: pd.memberId, revision, raftTerm: 1 }
}

export function keyValueMessage({ lease = 0n, ...fields }: EtcdKeyValue): KeyValue {
  return { ...fields, lease }
}
