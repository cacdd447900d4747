import type { MethodDefinition } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { InvalidArgumentError } from '../errors.ts'
import type { KeyspaceCodec } from './keyspace-codec.ts'
import { stripKeyError, stripLock, stripPair } from './response-keys.ts'

/**
 * Adds and strips the keyspace prefix in the request and response of one command. Messages are never modified in place,
 * because their senders may reuse them.
 */
export interface CommandCodec<Req, Res> {
  /** Adds the keyspace prefix to the request's keys. */
  readonly encodeRequest: (request: Req, codec: KeyspaceCodec) => Req
  /** Returns the key of a single-key request. Omitted for multi-key commands. */
  readonly keyOf?: (request: Req) => Uint8Array
  /** Strips the keyspace prefix from the response's keys. Omitted if the response has no keys. */
  readonly decodeResponse?: (response: Res, codec: KeyspaceCodec) => Res
}

/** Returns the codec for a command, or `undefined` if this client never sends the command in a keyspace. */
export function commandCodecFor<Req, Res>(method: MethodDefinition<Req, Res>): CommandCodec<Req, Res> | undefined {
  return codecsByMethod.get(method as Method) as CommandCodec<Req, Res> | undefined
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

const codecsByMethod = new Map<Method, CommandCodec<unknown, unknown>>([
  entry(tikvMethods.rawGet, { encodeRequest: prefixRawKey, keyOf }),
  entry(tikvMethods.rawPut, { encodeRequest: prefixRawKey, keyOf }),
  entry(tikvMethods.rawDelete, { encodeRequest: prefixRawKey, keyOf }),
  entry(tikvMethods.rawGetKeyTTL, { encodeRequest: prefixRawKey, keyOf }),
  entry(tikvMethods.rawCompareAndSwap, { encodeRequest: prefixRawKey, keyOf }),
  entry(tikvMethods.rawBatchGet, {
    encodeRequest: prefixRawKeys,
    decodeResponse: (response, codec) => ({ ...response, pairs: response.pairs.map((pair) => stripPair(pair, codec)) }),
  }),
  entry(tikvMethods.rawBatchDelete, { encodeRequest: prefixRawKeys }),
  entry(tikvMethods.rawBatchPut, {
    encodeRequest: (request, codec) => {
      rejectColumnFamily(request)
      return { ...request, pairs: request.pairs.map((pair) => ({ ...pair, key: codec.addPrefix(pair.key) })) }
    },
  }),
  entry(tikvMethods.rawScan, {
    encodeRequest: prefixRawBounds,
    decodeResponse: (response, codec) => ({ ...response, kvs: response.kvs.map((pair) => stripPair(pair, codec)) }),
  }),
  entry(tikvMethods.rawDeleteRange, { encodeRequest: prefixRawBounds }),
  entry(tikvMethods.rawChecksum, {
    encodeRequest: (request, codec) => ({
      ...request,
      ranges: request.ranges.map((range) => prefixBounds(range, codec)),
    }),
  }),
  entry(tikvMethods.rawCoprocessor, {
    encodeRequest: (request, codec) => ({
      ...request,
      ranges: request.ranges.map((range) => prefixBounds(range, codec)),
    }),
    keyOf: ({ ranges }) => ranges[0]!.startKey,
  }),

  entry(tikvMethods.kvGet, { encodeRequest: prefixKey, keyOf, decodeResponse: stripError }),
  entry(tikvMethods.kvBatchGet, { encodeRequest: prefixKeys, decodeResponse: stripPairsAndError }),
  entry(tikvMethods.kvScan, { encodeRequest: prefixBounds, decodeResponse: stripPairsAndError }),
  entry(tikvMethods.kvPrewrite, {
    encodeRequest: (request, codec) => ({
      ...request,
      mutations: prefixMutations(request.mutations, codec),
      primaryLock: codec.addPrefix(request.primaryLock),
      secondaries: request.secondaries.map((key) => codec.addPrefix(key)),
    }),
    decodeResponse: stripErrors,
  }),
  entry(tikvMethods.kvPessimisticLock, {
    encodeRequest: (request, codec) => ({
      ...request,
      mutations: prefixMutations(request.mutations, codec),
      primaryLock: codec.addPrefix(request.primaryLock),
    }),
    decodeResponse: stripErrors,
  }),
  entry(tikvMethods.kvCommit, {
    encodeRequest: (request, codec) => ({
      ...prefixKeys(request, codec),
      primaryKey: codec.addPrefix(request.primaryKey),
    }),
    decodeResponse: stripError,
  }),
  entry(tikvMethods.kvBatchRollback, { encodeRequest: prefixKeys, decodeResponse: stripError }),
  entry(tikvMethods.kvPessimisticRollback, { encodeRequest: prefixKeys, decodeResponse: stripErrors }),
  entry(tikvMethods.kvTxnHeartBeat, {
    encodeRequest: (request, codec) => ({ ...request, primaryLock: codec.addPrefix(request.primaryLock) }),
    keyOf: ({ primaryLock }) => primaryLock,
    decodeResponse: stripError,
  }),
  entry(tikvMethods.kvCheckTxnStatus, {
    encodeRequest: (request, codec) => ({ ...request, primaryKey: codec.addPrefix(request.primaryKey) }),
    keyOf: ({ primaryKey }) => primaryKey,
    decodeResponse: (response, codec) => ({
      ...stripError(response, codec),
      lockInfo: response.lockInfo && stripLock(response.lockInfo, codec),
    }),
  }),
  entry(tikvMethods.kvCheckSecondaryLocks, { encodeRequest: prefixKeys, decodeResponse: stripLocksAndError }),
  entry(tikvMethods.kvScanLock, { encodeRequest: prefixBounds, decodeResponse: stripLocksAndError }),
  entry(tikvMethods.mvccGetByKey, {
    encodeRequest: prefixKey,
    keyOf,
    decodeResponse: (response, codec) => {
      const { info } = response
      if (info?.lock === undefined) return response
      return { ...response, info: { ...info, lock: { ...info.lock, primary: codec.stripPrefix(info.lock.primary) } } }
    },
  }),
  // A ResolveLock request with no keys resolves all of the transaction's locks in the region.
  entry(tikvMethods.kvResolveLock, { encodeRequest: prefixKeys, decodeResponse: stripError }),
])

function entry<Req, Res>(
  method: MethodDefinition<Req, Res>,
  commandCodec: CommandCodec<Req, Res>,
): [Method, CommandCodec<unknown, unknown>] {
  return [method as Method, commandCodec as CommandCodec<unknown, unknown>]
}

function keyOf({ key }: { readonly key: Uint8Array }): Uint8Array {
  return key
}

function prefixKey<Req extends { readonly key: Uint8Array }>(request: Req, codec: KeyspaceCodec): Req {
  return { ...request, key: codec.addPrefix(request.key) }
}

function prefixKeys<Req extends { readonly keys: readonly Uint8Array[] }>(request: Req, keys: KeyspaceCodec): Req {
  return { ...request, keys: request.keys.map((key) => keys.addPrefix(key)) }
}

function prefixBounds<Req extends WithBounds>(request: Req, codec: KeyspaceCodec): Req {
  const { startKey, endKey, reverse } = request
  if (reverse) return { ...request, startKey: codec.addPrefixToEnd(startKey), endKey: codec.addPrefix(endKey) }
  return { ...request, startKey: codec.addPrefix(startKey), endKey: codec.addPrefixToEnd(endKey) }
}

function prefixRawKey<Req extends { readonly key: Uint8Array } & WithColumnFamily>(
  request: Req,
  codec: KeyspaceCodec,
): Req {
  rejectColumnFamily(request)
  return prefixKey(request, codec)
}

function prefixRawKeys<Req extends { readonly keys: readonly Uint8Array[] } & WithColumnFamily>(
  request: Req,
  codec: KeyspaceCodec,
): Req {
  rejectColumnFamily(request)
  return prefixKeys(request, codec)
}

function prefixRawBounds<Req extends WithBounds & WithColumnFamily>(request: Req, codec: KeyspaceCodec): Req {
  rejectColumnFamily(request)
  return prefixBounds(request, codec)
}

function rejectColumnFamily({ cf }: WithColumnFamily): void {
  if (cf !== '')
    throw new InvalidArgumentError(
      'columnFamily',
      `is not supported in a keyspace, because API V2 has no column families (got ${cf})`,
    )
}

function prefixMutations(mutations: readonly kvrpcpb.Mutation[], codec: KeyspaceCodec): kvrpcpb.Mutation[] {
  return mutations.map((mutation) => ({ ...mutation, key: codec.addPrefix(mutation.key) }))
}

function stripError<Res extends { readonly error: kvrpcpb.KeyError | undefined }>(
  response: Res,
  codec: KeyspaceCodec,
): Res {
  return response.error === undefined ? response : { ...response, error: stripKeyError(response.error, codec) }
}

function stripErrors<Res extends { readonly errors: readonly kvrpcpb.KeyError[] }>(
  response: Res,
  codec: KeyspaceCodec,
): Res {
  if (response.errors.length === 0) return response
  return { ...response, errors: response.errors.map((error) => stripKeyError(error, codec)) }
}

function stripPairsAndError<
  Res extends { readonly pairs: readonly kvrpcpb.KvPair[]; readonly error: kvrpcpb.KeyError | undefined },
>(response: Res, codec: KeyspaceCodec): Res {
  return { ...stripError(response, codec), pairs: response.pairs.map((pair) => stripPair(pair, codec)) }
}

function stripLocksAndError<
  Res extends { readonly locks: readonly kvrpcpb.LockInfo[]; readonly error: kvrpcpb.KeyError | undefined },
>(response: Res, codec: KeyspaceCodec): Res {
  return { ...stripError(response, codec), locks: response.locks.map((lock) => stripLock(lock, codec)) }
}
