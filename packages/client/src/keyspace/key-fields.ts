import type { MethodDefinition } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { InvalidArgumentError } from '../errors.ts'
import type { KeyspaceKeys } from './keyspace-keys.ts'
import { stripKeyError, stripLock, stripPair } from './response-keys.ts'

/**
 * Adds and strips the keyspace prefix in the request and response of one command. Messages are never modified in place,
 * because their senders may reuse them.
 */
export interface KeyFields<Req, Res> {
  /** Adds the keyspace prefix to the request's keys. */
  readonly request: (request: Req, keys: KeyspaceKeys) => Req
  /** Returns the key of a single-key request. Omitted for multi-key commands. */
  readonly keyOf?: (request: Req) => Uint8Array
  /** Strips the keyspace prefix from the response's keys. Omitted if the response has no keys. */
  readonly response?: (response: Res, keys: KeyspaceKeys) => Res
}

/** Returns the codec for a command, or `undefined` if this client never sends the command in a keyspace. */
export function keyFieldsOf<Req, Res>(method: MethodDefinition<Req, Res>): KeyFields<Req, Res> | undefined {
  return keyFieldsByMethod.get(method as Method) as KeyFields<Req, Res> | undefined
}

type Method = MethodDefinition<unknown, unknown>

interface WithColumnFamily {
  readonly cf: string
}

interface WithBounds {
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
  /** If true, `startKey` is the upper bound. */
  readonly reverse?: boolean
}

const keyFieldsByMethod = new Map<Method, KeyFields<unknown, unknown>>([
  entry(tikvMethods.rawGet, { request: prefixRawKey, keyOf }),
  entry(tikvMethods.rawPut, { request: prefixRawKey, keyOf }),
  entry(tikvMethods.rawDelete, { request: prefixRawKey, keyOf }),
  entry(tikvMethods.rawGetKeyTTL, { request: prefixRawKey, keyOf }),
  entry(tikvMethods.rawCompareAndSwap, { request: prefixRawKey, keyOf }),
  entry(tikvMethods.rawBatchGet, {
    request: prefixRawKeys,
    response: (response, keys) => ({ ...response, pairs: response.pairs.map((pair) => stripPair(pair, keys)) }),
  }),
  entry(tikvMethods.rawBatchDelete, { request: prefixRawKeys }),
  entry(tikvMethods.rawBatchPut, {
    request: (request, keys) => {
      rejectColumnFamily(request)
      return { ...request, pairs: request.pairs.map((pair) => ({ ...pair, key: keys.addPrefix(pair.key) })) }
    },
  }),
  entry(tikvMethods.rawScan, {
    request: prefixRawBounds,
    response: (response, keys) => ({ ...response, kvs: response.kvs.map((pair) => stripPair(pair, keys)) }),
  }),
  entry(tikvMethods.rawDeleteRange, { request: prefixRawBounds }),
  entry(tikvMethods.rawChecksum, {
    request: (request, keys) => ({ ...request, ranges: request.ranges.map((range) => prefixBounds(range, keys)) }),
  }),

  entry(tikvMethods.kvGet, { request: prefixKey, keyOf, response: stripError }),
  entry(tikvMethods.kvBatchGet, { request: prefixKeys, response: stripPairsAndError }),
  entry(tikvMethods.kvScan, { request: prefixBounds, response: stripPairsAndError }),
  entry(tikvMethods.kvPrewrite, {
    request: (request, keys) => ({
      ...request,
      mutations: prefixMutations(request.mutations, keys),
      primaryLock: keys.addPrefix(request.primaryLock),
      secondaries: request.secondaries.map((key) => keys.addPrefix(key)),
    }),
    response: stripErrors,
  }),
  entry(tikvMethods.kvPessimisticLock, {
    request: (request, keys) => ({
      ...request,
      mutations: prefixMutations(request.mutations, keys),
      primaryLock: keys.addPrefix(request.primaryLock),
    }),
    response: stripErrors,
  }),
  entry(tikvMethods.kvCommit, {
    request: (request, keys) => ({ ...prefixKeys(request, keys), primaryKey: keys.addPrefix(request.primaryKey) }),
    response: stripError,
  }),
  entry(tikvMethods.kvBatchRollback, { request: prefixKeys, response: stripError }),
  entry(tikvMethods.kvPessimisticRollback, { request: prefixKeys, response: stripErrors }),
  entry(tikvMethods.kvTxnHeartBeat, {
    request: (request, keys) => ({ ...request, primaryLock: keys.addPrefix(request.primaryLock) }),
    keyOf: ({ primaryLock }) => primaryLock,
    response: stripError,
  }),
  entry(tikvMethods.kvCheckTxnStatus, {
    request: (request, keys) => ({ ...request, primaryKey: keys.addPrefix(request.primaryKey) }),
    keyOf: ({ primaryKey }) => primaryKey,
    response: (response, keys) => ({
      ...stripError(response, keys),
      lockInfo: response.lockInfo && stripLock(response.lockInfo, keys),
    }),
  }),
  entry(tikvMethods.kvCheckSecondaryLocks, { request: prefixKeys, response: stripLocksAndError }),
  entry(tikvMethods.kvScanLock, { request: prefixBounds, response: stripLocksAndError }),
  entry(tikvMethods.mvccGetByKey, {
    request: prefixKey,
    keyOf,
    response: (response, keys) => {
      const { info } = response
      if (info?.lock === undefined) return response
      return { ...response, info: { ...info, lock: { ...info.lock, primary: keys.stripPrefix(info.lock.primary) } } }
    },
  }),
  // A ResolveLock request with no keys resolves all of the transaction's locks in the region.
  entry(tikvMethods.kvResolveLock, { request: prefixKeys, response: stripError }),
])

function entry<Req, Res>(
  method: MethodDefinition<Req, Res>,
  fields: KeyFields<Req, Res>,
): [Method, KeyFields<unknown, unknown>] {
  return [method as Method, fields as KeyFields<unknown, unknown>]
}

function keyOf({ key }: { readonly key: Uint8Array }): Uint8Array {
  return key
}

function prefixKey<Req extends { readonly key: Uint8Array }>(request: Req, keys: KeyspaceKeys): Req {
  return { ...request, key: keys.addPrefix(request.key) }
}

function prefixKeys<Req extends { readonly keys: readonly Uint8Array[] }>(request: Req, keys: KeyspaceKeys): Req {
  return { ...request, keys: request.keys.map((key) => keys.addPrefix(key)) }
}

function prefixBounds<Req extends WithBounds>(request: Req, keys: KeyspaceKeys): Req {
  const { startKey, endKey, reverse } = request
  if (reverse) return { ...request, startKey: keys.addPrefixToEnd(startKey), endKey: keys.addPrefix(endKey) }
  return { ...request, startKey: keys.addPrefix(startKey), endKey: keys.addPrefixToEnd(endKey) }
}

function prefixRawKey<Req extends { readonly key: Uint8Array } & WithColumnFamily>(
  request: Req,
  keys: KeyspaceKeys,
): Req {
  rejectColumnFamily(request)
  return prefixKey(request, keys)
}

function prefixRawKeys<Req extends { readonly keys: readonly Uint8Array[] } & WithColumnFamily>(
  request: Req,
  keys: KeyspaceKeys,
): Req {
  rejectColumnFamily(request)
  return prefixKeys(request, keys)
}

function prefixRawBounds<Req extends WithBounds & WithColumnFamily>(request: Req, keys: KeyspaceKeys): Req {
  rejectColumnFamily(request)
  return prefixBounds(request, keys)
}

function rejectColumnFamily({ cf }: WithColumnFamily): void {
  if (cf !== '')
    throw new InvalidArgumentError(
      'columnFamily',
      `is not supported in a keyspace, because API V2 has no column families (got ${cf})`,
    )
}

function prefixMutations(given: readonly kvrpcpb.Mutation[], keys: KeyspaceKeys): kvrpcpb.Mutation[] {
  return given.map((mutation) => ({ ...mutation, key: keys.addPrefix(mutation.key) }))
}

function stripError<Res extends { readonly error: kvrpcpb.KeyError | undefined }>(
  response: Res,
  keys: KeyspaceKeys,
): Res {
  return response.error === undefined ? response : { ...response, error: stripKeyError(response.error, keys) }
}

function stripErrors<Res extends { readonly errors: readonly kvrpcpb.KeyError[] }>(
  response: Res,
  keys: KeyspaceKeys,
): Res {
  if (response.errors.length === 0) return response
  return { ...response, errors: response.errors.map((error) => stripKeyError(error, keys)) }
}

function stripPairsAndError<
  Res extends { readonly pairs: readonly kvrpcpb.KvPair[]; readonly error: kvrpcpb.KeyError | undefined },
>(response: Res, keys: KeyspaceKeys): Res {
  return { ...stripError(response, keys), pairs: response.pairs.map((pair) => stripPair(pair, keys)) }
}

function stripLocksAndError<
  Res extends { readonly locks: readonly kvrpcpb.LockInfo[]; readonly error: kvrpcpb.KeyError | undefined },
>(response: Res, keys: KeyspaceKeys): Res {
  return { ...stripError(response, keys), locks: response.locks.map((lock) => stripLock(lock, keys)) }
}
