import { chain, type MaybePromise, type MethodDefinition, type Rpc, type RpcCallOptions } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'

/** A client bug, simulated by modifying the client's requests or responses. */
interface Mutation {
  request?(path: string, request: unknown): unknown
  response?(path: string, request: unknown, response: unknown): unknown
}

function mutated(rpc: Rpc, { request = same, response = sameResponse }: Mutation): Rpc {
  return {
    get supports() {
      return rpc.supports
    },
    unary<Req, Res>(address: string, method: MethodDefinition<Req, Res>, given: Req, options?: RpcCallOptions) {
      const sent = request(method.path, given) as Req
      const received: MaybePromise<Res> = rpc.unary(address, method, sent, options)
      return chain(received, (message) => response(method.path, sent, message) as Res)
    },
    stream: (address, method, options) => rpc.stream(address, method, options),
    close: () => rpc.close(),
  }
}

const same = (_: string, request: unknown) => request
const sameResponse = (_: string, __: unknown, response: unknown) => response

const reads: ReadonlySet<string> = new Set([
  tikvMethods.kvGet.path,
  tikvMethods.kvBatchGet.path,
  tikvMethods.kvScan.path,
])

/** Plausible client bugs. They are injected between the client and the store, and the tests must detect each. */
export const plantedBugs: Readonly<Record<string, (rpc: Rpc) => Rpc>> = {
  'reads ignore locks': (rpc) =>
    mutated(rpc, {
      request(path, request) {
        if (!reads.has(path)) return request
        const { context } = request as kvrpcpb.GetRequest
        return { ...(request as object), context: { ...context, isolationLevel: kvrpcpb.IsolationLevel.RC } }
      },
    }),

  'prewrites skip conflict checks': (rpc) =>
    mutated(rpc, {
      request: (path, request) =>
        path === tikvMethods.kvPrewrite.path ? { ...(request as object), skipConstraintCheck: true } : request,
    }),

  'secondaries are committed at a different timestamp': (rpc) =>
    mutated(rpc, {
      request(path, request) {
        if (path !== tikvMethods.kvCommit.path) return request
        const commit = request as kvrpcpb.CommitRequest
        const hasPrimary = commit.keys.some((key) => Buffer.compare(key, commit.primaryKey) === 0)
        // A store would reject a timestamp that is further ahead.
        return hasPrimary ? commit : { ...commit, commitVersion: commit.commitVersion + (1n << 18n) }
      },
    }),

  'locks of committed transactions are rolled back': (rpc) =>
    mutated(rpc, {
      request: (path, request) =>
        path === tikvMethods.kvResolveLock.path ? { ...(request as object), commitVersion: 0n } : request,
    }),

  'reads use a timestamp that is slightly too old': (rpc) =>
    mutated(rpc, {
      request(path, request) {
        if (!reads.has(path)) return request
        const { version } = request as kvrpcpb.GetRequest
        return { ...(request as object), version: version - (1n << 18n) * 100n }
      },
    }),

  'a rejected commit is treated as successful': (rpc) =>
    mutated(rpc, {
      response: (path, _, response) =>
        path === tikvMethods.kvCommit.path ? { ...(response as object), error: undefined } : response,
    }),

  'a conflicting prewrite is treated as successful': (rpc) =>
    mutated(rpc, {
      response(path, _, response) {
        if (path !== tikvMethods.kvPrewrite.path) return response
        const { errors } = response as kvrpcpb.PrewriteResponse
        return errors.some(({ conflict }) => conflict) ? { ...(response as object), errors: [] } : response
      },
    }),
}

/** Bugs that only pessimistic transactions can expose. */
export const plantedLockBugs: Readonly<Record<string, (rpc: Rpc) => Rpc>> = {
  'written keys are locked although they have changed': (rpc) =>
    mutated(rpc, {
      request(path, request) {
        if (path !== tikvMethods.kvPessimisticLock.path) return request
        const lock = request as kvrpcpb.PessimisticLockRequest
        return lock.returnValues ? lock : { ...lock, forUpdateTs: lock.forUpdateTs + (1n << 18n) * 10_000n }
      },
    }),

  "another transaction's lock is treated as our own": (rpc) =>
    mutated(rpc, {
      request: (path, request) =>
        path === tikvMethods.kvPrewrite.path ? { ...(request as object), pessimisticActions: [] } : request,
      response(path, request, response) {
        if (path !== tikvMethods.kvPessimisticLock.path) return response
        const { errors } = response as kvrpcpb.PessimisticLockResponse
        if (!errors.some(({ locked }) => locked)) return response
        const notFounds = (request as kvrpcpb.PessimisticLockRequest).mutations.map(() => true)
        return { ...(response as object), errors: [], notFounds }
      },
    }),
}
