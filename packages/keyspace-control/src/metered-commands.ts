import { emptyBytes, type MethodDefinition } from '@stratakv/core'
import { tikvMethods as tikv } from '@stratakv/proto'
import { type KvPair, Op } from '@stratakv/proto/kvrpcpb'

/** What the module needs to know about the requests of one command. */
export interface MeteredCommand<Req = never> {
  /**
   * A `lock` request may wait in the store for long, so it is not scheduled. A `commit` is only counted, because others
   * wait for its locks.
   */
  readonly kind: 'read' | 'write' | 'lock' | 'commit'
  /** A key with the prefix of the request's keyspace. */
  keyOf(request: Req): Uint8Array | undefined
  /** The size of the keys and values that it writes. */
  writeBytes?(request: Req): number
  /** True for a write that stores a value. */
  addsData?(request: Req): boolean
  /** The keys that it deletes one by one. */
  deletedKeys?(request: Req): readonly Uint8Array[]
}

function command<Req>(method: MethodDefinition<Req, unknown>, metered: NoInfer<MeteredCommand<Req>>) {
  return [method.path, metered as MeteredCommand] as const
}

interface Pair {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

interface ScanRequest {
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
  readonly reverse: boolean
}

const key = (request: { readonly key: Uint8Array }) => request.key
const firstKey = (request: { readonly keys: readonly Uint8Array[] }) => request.keys[0]
const startKey = (request: { readonly startKey: Uint8Array }) => request.startKey
/** The start of a reverse scan is exclusive, and may be the first key of the next keyspace. */
const lowerBound = (request: ScanRequest) =>
  request.reverse && request.endKey.length > 0 ? request.endKey : request.startKey
const pairBytes = (pair: Pair) => pair.key.length + pair.value.length
const always = () => true

function totalBytes(pairs: readonly Pair[]): number {
  let total = 0
  for (const pair of pairs) total += pairBytes(pair)
  return total
}

/**
 * By gRPC path. The commands that resolve locks are missing, because GC and readers must be able to finish the transactions
 * of any keyspace.
 */
export const meteredCommands: ReadonlyMap<string, MeteredCommand> = new Map([
  command(tikv.rawGet, { kind: 'read', keyOf: key }),
  command(tikv.rawGetKeyTTL, { kind: 'read', keyOf: key }),
  command(tikv.rawBatchGet, { kind: 'read', keyOf: firstKey }),
  command(tikv.rawScan, { kind: 'read', keyOf: lowerBound }),
  command(tikv.rawBatchScan, {
    kind: 'read',
    keyOf: ({ ranges: [range], reverse }) => range && lowerBound({ ...range, reverse }),
  }),
  command(tikv.rawChecksum, { kind: 'read', keyOf: ({ ranges }) => ranges[0]?.startKey }),
  command(tikv.kvGet, { kind: 'read', keyOf: key }),
  command(tikv.kvBatchGet, { kind: 'read', keyOf: firstKey }),
  command(tikv.kvScan, { kind: 'read', keyOf: lowerBound }),
  command(tikv.mvccGetByKey, { kind: 'read', keyOf: key }),
  command(tikv.coprocessor, { kind: 'read', keyOf: ({ ranges }) => ranges[0]?.start }),

  command(tikv.rawPut, { kind: 'write', keyOf: key, writeBytes: pairBytes, addsData: always }),
  command(tikv.rawBatchPut, {
    kind: 'write',
    keyOf: ({ pairs }) => pairs[0]?.key,
    writeBytes: ({ pairs }) => totalBytes(pairs),
    addsData: always,
  }),
  command(tikv.rawCompareAndSwap, {
    kind: 'write',
    keyOf: key,
    writeBytes: pairBytes,
    addsData: (request) => !request.delete,
    deletedKeys: (request) => [request.key],
  }),
  command(tikv.rawDelete, {
    kind: 'write',
    keyOf: key,
    writeBytes: (request) => request.key.length,
    deletedKeys: (request) => [request.key],
  }),
  command(tikv.rawBatchDelete, {
    kind: 'write',
    keyOf: firstKey,
    writeBytes: ({ keys }) => keys.reduce((sum, { length }) => sum + length, 0),
    deletedKeys: ({ keys }) => keys,
  }),
  command(tikv.rawDeleteRange, { kind: 'write', keyOf: startKey }),
  command(tikv.kvDeleteRange, { kind: 'write', keyOf: startKey }),
  command(tikv.kvPrewrite, {
    kind: 'write',
    keyOf: ({ mutations }) => mutations[0]?.key,
    writeBytes: ({ mutations }) => totalBytes(mutations),
    addsData: ({ mutations }) => mutations.some(({ op }) => op === Op.Put || op === Op.Insert),
    deletedKeys: ({ mutations }) => mutations.filter(({ op }) => op === Op.Del).map(key),
  }),

  command(tikv.kvPessimisticLock, { kind: 'lock', keyOf: ({ mutations }) => mutations[0]?.key }),
  command(tikv.kvTxnHeartBeat, { kind: 'lock', keyOf: ({ primaryLock }) => primaryLock }),
  command(tikv.kvCommit, { kind: 'commit', keyOf: firstKey }),
])

/** The size of the keys and values in the response to a read. */
export function responseBytes(response: unknown): number {
  const { value, data, pairs, kvs } = response as Partial<
    Record<'value' | 'data', Uint8Array> & Record<'pairs' | 'kvs', KvPair[]>
  >
  const list = pairs ?? kvs
  return list === undefined ? (value ?? data ?? emptyBytes).length : totalBytes(list)
}
