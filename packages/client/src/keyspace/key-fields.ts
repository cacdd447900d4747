import type { MethodDefinition } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { InvalidArgumentError } from '../errors.ts'
import type { KeyspaceKeys } from './keyspace-keys.ts'
import { stripKeyError, stripLock, stripPair } from './response-keys.ts'

/** Translates the keys of one command. Messages are never modified in place, because their senders may reuse them. */
export interface KeyFields<Req, Res> {
  /** Adds the keyspace prefix to the request's keys. */
  readonly request: (request: Req, keys: KeyspaceKeys) => Req
  /** Returns the key of a single-key request. Omitted for multi-key commands. */
  readonly keyOf?: (request: Req) => Uint8Array
  /** Strips the keyspace prefix from the response's keys. Omitted if the response has no keys. */
  readonly response?: (response: Res, keys: KeyspaceKeys) => Res
}

/** Returns the key translation for a command, or `undefined` if this client never sends it in a keyspace. */
export function keyFieldsOf<Req, Res>(method: MethodDefinition<Req, Res>): KeyFields<Req, Res> | undefined {
  return table.get(method as Method) as KeyFields<Req, Res> | undefined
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

const table = new Map<Method, KeyFields<unknown, unknown>>([
  entry(tikvMethods.rawGet, { request: rawKey, keyOf }),
  entry(tikvMethods.rawPut, { request: rawKey, keyOf }),
  entry(tikvMethods.rawDelete, { request: rawKey, keyOf }),
  entry(tikvMethods.rawGetKeyTTL, { request: rawKey, keyOf }),
  entry(tikvMethods.rawCompareAndSwap, { request: rawKey, keyOf }),
  entry(tikvMethods.rawBatchGet, {
    request: rawKeys,
    response: (response, keys) => ({ ...response, pairs: response.pairs.map((pair) => stripPair(pair, keys)) }),
  }),
  entry(tikvMethods.rawBatchDelete, { request: rawKeys }),
  entry(tikvMethods.rawBatchPut, {
    request: (request, keys) => {
      rejectColumnFamily(request)
      return { ...request, pairs: request.pairs.map((pair) => ({ ...pair, key: keys.add(pair.key) })) }
    },
  }),
  entry(tikvMethods.rawScan, {
    request: rawBounds,
    response: (response, keys) => ({ ...response, kvs: response.kvs.map((pair) => stripPair(pair, keys)) }),
  }),
  entry(tikvMethods.rawDeleteRange, { request: rawBounds }),
  entry(tikvMethods.rawChecksum, {
    request: (request, keys) => ({ ...request, ranges: request.ranges.map((range) => bounds(range, keys)) }),
  }),

  entry(tikvMethods.kvGet, { request: oneKey, keyOf, response: oneError }),
  entry(tikvMethods.kvBatchGet, { request: manyKeys, response: pairsAndError }),
  entry(tikvMethods.kvScan, { request: bounds, response: pairsAndError }),
  entry(tikvMethods.kvPrewrite, {
    request: (request, keys) => ({
      ...request,
      mutations: mutations(request.mutations, keys),
      primaryLock: keys.add(request.primaryLock),
      secondaries: request.secondaries.map((key) => keys.add(key)),
    }),
    response: manyErrors,
  }),
  entry(tikvMethods.kvPessimisticLock, {
    request: (request, keys) => ({
      ...request,
      mutations: mutations(request.mutations, keys),
      primaryLock: keys.add(request.primaryLock),
    }),
    response: manyErrors,
  }),
  entry(tikvMethods.kvCommit, {
    request: (request, keys) => ({ ...manyKeys(request, keys), primaryKey: keys.add(request.primaryKey) }),
    response: oneError,
  }),
  entry(tikvMethods.kvBatchRollback, { request: manyKeys, response: oneError }),
  entry(tikvMethods.kvPessimisticRollback, { request: manyKeys, response: manyErrors }),
  entry(tikvMethods.kvTxnHeartBeat, {
    request: (request, keys) => ({ ...request, primaryLock: keys.add(request.primaryLock) }),
    keyOf: ({ primaryLock }) => primaryLock,
    response: oneError,
  }),
  entry(tikvMethods.kvCheckTxnStatus, {
    request: (request, keys) => ({ ...request, primaryKey: keys.add(request.primaryKey) }),
    keyOf: ({ primaryKey }) => primaryKey,
    response: (response, keys) => ({
      ...oneError(response, keys),
      lockInfo: response.lockInfo && stripLock(response.lockInfo, keys),
    }),
  }),
  entry(tikvMethods.kvCheckSecondaryLocks, { request: manyKeys, response: locksAndError }),
  entry(tikvMethods.kvScanLock, { request: bounds, response: locksAndError }),
  entry(tikvMethods.mvccGetByKey, {
    request: oneKey,
    keyOf,
    response: (response, keys) => {
      const { info } = response
      if (info?.lock === undefined) return response
      return { ...response, info: { ...info, lock: { ...info.lock, primary: keys.strip(info.lock.primary) } } }
    },
  }),
  // Without keys, the request covers all of the transaction's locks in the region.
  entry(tikvMethods.kvResolveLock, { request: manyKeys, response: oneError }),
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

function oneKey<Req extends { readonly key: Uint8Array }>(request: Req, keys: KeyspaceKeys): Req {
  return { ...request, key: keys.add(request.key) }
}

function manyKeys<Req extends { readonly keys: readonly Uint8Array[] }>(request: Req, keys: KeyspaceKeys): Req {
  return { ...request, keys: request.keys.map((key) => keys.add(key)) }
}

function bounds<Req extends WithBounds>(request: Req, keys: KeyspaceKeys): Req {
  const { startKey, endKey, reverse } = request
  if (reverse) return { ...request, startKey: keys.addEnd(startKey), endKey: keys.add(endKey) }
  return { ...request, startKey: keys.add(startKey), endKey: keys.addEnd(endKey) }
}

function rawKey<Req extends { readonly key: Uint8Array } & WithColumnFamily>(request: Req, keys: KeyspaceKeys): Req {
  rejectColumnFamily(request)
  return oneKey(request, keys)
}

function rawKeys<Req extends { readonly keys: readonly Uint8Array[] } & WithColumnFamily>(
  request: Req,
  keys: KeyspaceKeys,
): Req {
  rejectColumnFamily(request)
  return manyKeys(request, keys)
}

function rawBounds<Req extends WithBounds & WithColumnFamily>(request: Req, keys: KeyspaceKeys): Req {
  rejectColumnFamily(request)
  return bounds(request, keys)
}

function rejectColumnFamily({ cf }: WithColumnFamily): void {
  if (cf !== '')
    throw new InvalidArgumentError(
      'columnFamily',
      `is not supported in a keyspace, because API V2 has no column families (got ${cf})`,
    )
}

function mutations(given: readonly kvrpcpb.Mutation[], keys: KeyspaceKeys): kvrpcpb.Mutation[] {
  return given.map((mutation) => ({ ...mutation, key: keys.add(mutation.key) }))
}

function oneError<Res extends { readonly error: kvrpcpb.KeyError | undefined }>(
  response: Res,
  keys: KeyspaceKeys,
): Res {
  return response.error === undefined ? response : { ...response, error: stripKeyError(response.error, keys) }
}

function manyErrors<Res extends { readonly errors: readonly kvrpcpb.KeyError[] }>(
  response: Res,
  keys: KeyspaceKeys,
): Res {
  if (response.errors.length === 0) return response
  return { ...response, errors: response.errors.map((error) => stripKeyError(error, keys)) }
}

function pairsAndError<
  Res extends { readonly pairs: readonly kvrpcpb.KvPair[]; readonly error: kvrpcpb.KeyError | undefined },
>(response: Res, keys: KeyspaceKeys): Res {
  return { ...oneError(response, keys), pairs: response.pairs.map((pair) => stripPair(pair, keys)) }
}

function locksAndError<
  Res extends { readonly locks: readonly kvrpcpb.LockInfo[]; readonly error: kvrpcpb.KeyError | undefined },
>(response: Res, keys: KeyspaceKeys): Res {
  return { ...oneError(response, keys), locks: response.locks.map((lock) => stripLock(lock, keys)) }
}
