import { apiVersionNamed } from '@stratakv/api-v2'
import { chain, equalBytes, type Histogram, type KeyRange, type MaybePromise, type Telemetry } from '@stratakv/core'
import { type Check, checkArgument, toHex, withDefaults } from '@stratakv/core/internal'
import { tikvMethods } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { AdaptivePageSize, splitOversizedRequest } from './adaptive-page-size.ts'
import { ByteSlab, type Bytes, type KeyRangeInput, keyRangeInputCheck, toByteRange } from './bytes.ts'
import type { CallKind, CallRunner } from './call-runner.ts'
import type { CallScope } from './call-scope.ts'
import { apiVersionMismatch, ServerError, UndeterminedError } from './errors.ts'
import { rawReadContext } from './follower-reader.ts'
import { rangeToDelete, validCount, validOptions, validPairs, validRanges, validSwap } from './raw-arguments.ts'
import { forEachConcurrently, lastPositions, type RawChunk, splitIntoChunks } from './raw-batches.ts'
import {
  type CompareAndSwap,
  type CompareAndSwapResult,
  defaultRawClientOptions,
  type KeyValue,
  type RawCacheOptions,
  type RawCallOptions,
  type RawChecksum,
  type RawClientOptions,
  type RawDeleteRangeOptions,
  type RawPair,
  type RawPutOptions,
  type RawReadOptions,
  type RawScanOptions,
  type RawWriteOptions,
} from './raw-options.ts'
import { RawRangeExecutor, type RawScan } from './raw-range-executor.ts'
import { throwIfServerError, toOwnedPairs } from './raw-responses.ts'
import type { RegionCommand, RegionRequests, RegionResponse } from './region-requests.ts'
import { hasTxnLayout, TxnDataGuard } from './txn-data-guard.ts'

export interface RawClientDeps {
  readonly requests: RegionRequests
  readonly calls: CallRunner
  readonly telemetry: Telemetry
  /**
   * True if the server runs in this process. Its responses then point into the server's own buffers, so results must be
   * copied.
   */
  readonly sharesMessages: boolean
  /** True with API V2, where raw and transactional keys are separate. */
  readonly hasKeyspace: boolean
}

interface RawCallKind extends CallKind {
  /** Number of parameters, including the options. */
  readonly arity: number
  readonly validateOptions: Check
}

const kinds = {
  get: { name: 'raw_get', isWrite: false, arity: 2, validateOptions: validOptions.read },
  batchGet: { name: 'raw_batch_get', isWrite: false, arity: 2, validateOptions: validOptions.batchGet },
  put: { name: 'raw_put', isWrite: true, arity: 3, validateOptions: validOptions.put },
  batchPut: { name: 'raw_batch_put', isWrite: true, arity: 2, validateOptions: validOptions.write },
  delete: { name: 'raw_delete', isWrite: true, arity: 2, validateOptions: validOptions.write },
  batchDelete: { name: 'raw_batch_delete', isWrite: true, arity: 2, validateOptions: validOptions.write },
  deleteRange: { name: 'raw_delete_range', isWrite: true, arity: 2, validateOptions: validOptions.deleteRange },
  compareAndSwap: { name: 'raw_compare_and_swap', isWrite: true, arity: 3, validateOptions: validOptions.put },
  getKeyTtl: { name: 'raw_get_key_ttl', isWrite: false, arity: 2, validateOptions: validOptions.getKeyTtl },
  scan: { name: 'raw_scan', isWrite: false, arity: 2, validateOptions: validOptions.scan },
  reverseScan: { name: 'raw_reverse_scan', isWrite: false, arity: 2, validateOptions: validOptions.scan },
  batchScan: { name: 'raw_batch_scan', isWrite: false, arity: 3, validateOptions: validOptions.batchScan },
  checksum: { name: 'raw_checksum', isWrite: false, arity: 2, validateOptions: validOptions.checksum },
} as const satisfies Record<string, RawCallKind>

type KeyWriteRequest = Pick<kvrpcpb.RawPutRequest, 'context' | 'key' | 'cf'>

/** The guard usually needs only the first key. */
const guardPageSize = 64

/** The default for `options`. Most calls pass no options, and validation is skipped for this object. */
const noOptions = {}

function checkOptions(kind: RawCallKind, options: unknown): void {
  if (options !== noOptions) checkArgument('options', options, kind.validateOptions)
}

/**
 * The raw (non-transactional) key-value API. Strings are encoded as UTF-8. In a keyspace, raw and transactional keys
 * are separate. Without one, they share the storage: see {@link RawClientOptions.protectTxnData}.
 *
 * **Buffers.** Arguments are copied before the call returns, so the caller may reuse them immediately. The caller owns
 * the results, but several results may share one ArrayBuffer, so do not transfer that buffer (e.g. to a worker).
 *
 * **Order.** The writes of one client to one key take effect in call order, even if the caller does not await them: each
 * is sent once the earlier ones have ended. That includes batches, compare-and-swaps and range deletions. Reads do not
 * wait. The exception is an attempt that got no response: a store may still execute it after a later write.
 *
 * **Errors.** Any call may fail with InvalidArgumentError, BackoffExhaustedError, CallAbortedError, CallRejectedError,
 * RegionRejectedError, RequestRejectedError, ServerError or ClosedError, and a write or checksum with MixedDataError. A failed
 * write that may have been executed rejects with UndeterminedError instead, regardless of the cause.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { StorageNode } from '@stratakv/server'
 *
 * // An embedded node has the same methods as a client.
 * await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' } })
 * await node.raw.put('city/ulm', '126000')
 * await node.raw.put('city/bonn', '336000', { ttlSeconds: 600 })
 *
 * const keys = []
 * for await (const { key } of node.raw.scan({ prefix: 'city/' }))
 *   keys.push(new TextDecoder().decode(key))
 * assert.deepEqual(keys, ['city/bonn', 'city/ulm'])
 * ```
 */
export class RawClient {
  readonly #deps: RawClientDeps
  readonly #options: RawClientOptions
  /**
   * One slab per data lifetime (see {@link ByteSlab}): `#callSlab` for arguments needed only during a call,
   * `#writeSlab` for written keys and values, which an in-process store may keep, and `#resultSlab` for results.
   */
  readonly #callSlab = new ByteSlab()
  readonly #writeSlab = new ByteSlab()
  readonly #resultSlab = new ByteSlab()
  readonly #rangeExecutor: RawRangeExecutor
  readonly #kvSizeHistogram: Histogram
  readonly #get: RegionCommand<kvrpcpb.RawGetRequest, kvrpcpb.RawGetResponse>
  readonly #put: RegionCommand<kvrpcpb.RawPutRequest, kvrpcpb.RawPutResponse>
  readonly #delete: RegionCommand<kvrpcpb.RawDeleteRequest, kvrpcpb.RawDeleteResponse>
  readonly #batchGet: RegionCommand<kvrpcpb.RawBatchGetRequest, kvrpcpb.RawBatchGetResponse>
  readonly #batchPut: RegionCommand<kvrpcpb.RawBatchPutRequest, kvrpcpb.RawBatchPutResponse>
  readonly #batchDelete: RegionCommand<kvrpcpb.RawBatchDeleteRequest, kvrpcpb.RawBatchDeleteResponse>
  readonly #compareAndSwap: RegionCommand<kvrpcpb.RawCASRequest, kvrpcpb.RawCASResponse>
  readonly #getKeyTtl: RegionCommand<kvrpcpb.RawGetKeyTTLRequest, kvrpcpb.RawGetKeyTTLResponse>
  #isTtlEnabled = false

  constructor(deps: RawClientDeps, options: Partial<RawClientOptions> = {}) {
    this.#deps = deps
    this.#options = withDefaults(defaultRawClientOptions, options)
    const { timeoutMs } = this.#options
    this.#get = { method: tikvMethods.rawGet, batchName: 'rawGet', timeoutMs }
    this.#put = { method: tikvMethods.rawPut, batchName: 'rawPut', timeoutMs }
    this.#delete = { method: tikvMethods.rawDelete, batchName: 'rawDelete', timeoutMs }
    this.#batchGet = { method: tikvMethods.rawBatchGet, batchName: 'rawBatchGet', timeoutMs }
    this.#batchPut = { method: tikvMethods.rawBatchPut, batchName: 'rawBatchPut', timeoutMs }
    this.#batchDelete = { method: tikvMethods.rawBatchDelete, batchName: 'rawBatchDelete', timeoutMs }
    // BatchCommands does not support these two.
    this.#compareAndSwap = { method: tikvMethods.rawCompareAndSwap, timeoutMs }
    this.#getKeyTtl = { method: tikvMethods.rawGetKeyTTL, timeoutMs }
    this.#rangeExecutor = new RawRangeExecutor(
      { requests: deps.requests, toOwned: (bytes) => this.#toOwned(bytes) },
      this.#options,
    )
    this.#kvSizeHistogram = deps.telemetry.histogram({
      name: 'tikv_client_rawkv_kv_size_bytes',
      help: 'Sizes of the keys and values of raw puts.',
      labels: ['type'],
      buckets: sizeBuckets,
    })
  }

  /** Returns the value of `key`, or `undefined` if it does not exist. */
  get(key: Bytes, options: RawReadOptions = noOptions): Promise<Uint8Array | undefined> {
    return this.#run(kinds.get, options, (scope) => {
      const keyBytes = this.#callSlab.copyArgument('key', key)
      const request = { context: rawReadContext(options.readFrom), key: keyBytes, cf: this.#cf(options) }
      return chain(this.#deps.requests.callKey(scope, this.#get, keyBytes, request), (response) => {
        throwIfServerError(kinds.get, response)
        return response.notFound ? undefined : this.#toOwned(response.value)
      })
    })
  }

  /** Sets `key` to `value`, optionally with a TTL. */
  put(key: Bytes, value: Bytes, options: RawPutOptions = noOptions): Promise<void> {
    return this.#run(kinds.put, options, (scope) => {
      const keyBytes = this.#writeSlab.copyArgument('key', key)
      const valueBytes = this.#writeSlab.copyArgument('value', value)
      this.#kvSizeHistogram.observe(keyBytes.length, 'key')
      this.#kvSizeHistogram.observe(valueBytes.length, 'value')
      const request: kvrpcpb.RawPutRequest = {
        context: undefined,
        key: keyBytes,
        value: valueBytes,
        cf: this.#cf(options),
        ttl: options.ttlSeconds ?? 0,
        forCas: this.#isAtomic(options),
      }
      return chain(this.#writeKey(scope, kinds.put, this.#put, request, options), (response) =>
        throwIfServerError(kinds.put, response),
      )
    })
  }

  /** Deletes `key`. A missing key is not an error. */
  delete(key: Bytes, options: RawWriteOptions = noOptions): Promise<void> {
    return this.#run(kinds.delete, options, (scope) => {
      const keyBytes = this.#writeSlab.copyArgument('key', key)
      const request: kvrpcpb.RawDeleteRequest = {
        context: undefined,
        key: keyBytes,
        cf: this.#cf(options),
        forCas: this.#isAtomic(options),
      }
      return chain(this.#writeKey(scope, kinds.delete, this.#delete, request, options), (response) =>
        throwIfServerError(kinds.delete, response),
      )
    })
  }

  /**
   * Returns the values in the order of `keys`, with `undefined` for missing keys. Not a snapshot: the keys are read at
   * slightly different times.
   */
  batchGet(
    keys: readonly Bytes[],
    options: RawReadOptions & RawCacheOptions = noOptions,
  ): Promise<(Uint8Array | undefined)[]> {
    return this.#run(kinds.batchGet, options, async (scope) => {
      const keyBytes = this.#callSlab.copyKeys(keys)
      const values = new Array<Uint8Array | undefined>(keys.length).fill(undefined)
      const cf = this.#cf(options)
      const { readFrom, fillCache } = options

      const read = async (childScope: CallScope, { region, indexes }: RawChunk): Promise<unknown> => {
        const context = rawReadContext(readFrom, fillCache)
        const request = { context, keys: indexes.map((index) => keyBytes[index]!), cf }
        try {
          const response = await this.#deps.requests.callRegion(childScope, this.#batchGet, region, request)
          if (response === 'stale-route') return 'stale-route'
          const pairs = toOwnedPairs(kinds.batchGet, response.pairs, (bytes) => this.#toOwned(bytes))
          fillValues(pairs, keyBytes, indexes, values)
        } catch (error) {
          const subsets = splitOversizedRequest(error, indexes)
          if (subsets === undefined) throw error
          for (const subset of subsets) await this.#sendInChunks(childScope, keyBytes, zeroSize, read, subset)
        }
        return undefined
      }

      await this.#sendInChunks(scope, keyBytes, zeroSize, read)
      return values
    })
  }

  /**
   * Writes all pairs. Large batches and pairs in different regions are sent as several requests; each request is
   * atomic, but the call as a whole is not. If a key appears twice, the last value wins.
   */
  batchPut(pairs: readonly RawPair[], options: RawWriteOptions = noOptions): Promise<void> {
    return this.#run(kinds.batchPut, options, async (scope) => {
      checkArgument('pairs', pairs, validPairs)
      const copies = pairs.map(({ key, value }) => {
        const copy = kvrpcpb.KvPair.create({ key: this.#writeSlab.copy(key), value: this.#writeSlab.copy(value) })
        this.#kvSizeHistogram.observe(copy.key.length, 'key')
        this.#kvSizeHistogram.observe(copy.value.length, 'value')
        return copy
      })
      const ttls = pairs.some(({ ttlSeconds }) => ttlSeconds) ? pairs.map((pair) => pair.ttlSeconds ?? 0) : []
      const [cf, forCas] = [this.#cf(options), this.#isAtomic(options)]
      const keys = copies.map(({ key }) => key)
      const guard = this.#isSuspect(cf, keys, options) ? this.#guard(options) : undefined

      await this.#deps.calls.awaitWriteTurn(scope, keys)
      // The requests of a batch are concurrent, so only the last pair of each key is sent.
      const positions = lastPositions(keys, scope.writeTurn!.hashes)
      if (guard !== undefined) await guard.checkKeys(kinds.batchPut.name, cf, keys)

      const bytesOf = (index: number) => copies[index]!.key.length + copies[index]!.value.length
      const send = async (childScope: CallScope, { region, indexes }: RawChunk) => {
        const request: kvrpcpb.RawBatchPutRequest = {
          context: undefined,
          pairs: indexes.map((index) => copies[index]!),
          ttls: ttls.length === 0 ? [] : indexes.map((index) => ttls[index]!),
          // Older servers read this field instead of `ttls`. They support only one TTL per request, so the first
          // pair's TTL is sent.
          ttl: ttls[indexes[0]!] ?? 0,
          cf,
          forCas,
        }
        const response = await this.#deps.requests.callRegion(childScope, this.#batchPut, region, request)
        if (response !== 'stale-route') throwIfServerError(kinds.batchPut, response)
        return response
      }
      await this.#sendInChunks(scope, keys, bytesOf, send, positions)
    })
  }

  /** Deletes the given keys. Like `batchPut`, it may use several requests and is not atomic. */
  batchDelete(keys: readonly Bytes[], options: RawWriteOptions = noOptions): Promise<void> {
    return this.#run(kinds.batchDelete, options, async (scope) => {
      const keyBytes = this.#writeSlab.copyKeys(keys)
      const [cf, forCas] = [this.#cf(options), this.#isAtomic(options)]
      const guard = this.#isSuspect(cf, keyBytes, options) ? this.#guard(options) : undefined
      await this.#deps.calls.awaitWriteTurn(scope, keyBytes)
      if (guard !== undefined) await guard.checkKeys(kinds.batchDelete.name, cf, keyBytes)
      await this.#sendInChunks(scope, keyBytes, zeroSize, async (childScope, { region, indexes }) => {
        const request = { context: undefined, keys: indexes.map((index) => keyBytes[index]!), cf, forCas }
        const response = await this.#deps.requests.callRegion(childScope, this.#batchDelete, region, request)
        if (response !== 'stale-route') throwIfServerError(kinds.batchDelete, response)
        return response
      })
    })
  }

  /**
   * Iterates over the pairs in `range` in ascending key order. Pages are fetched lazily, and leaving the loop ends the
   * scan. Not a snapshot: it sees new writes to keys that it has not reached yet. Each page has its own backoff budget.
   */
  scan(range: KeyRangeInput, options: RawScanOptions = noOptions): AsyncIterableIterator<KeyValue> {
    const byteRange = toByteRange(this.#callSlab, range)
    checkOptions(kinds.scan, options)
    return this.#scanPages(kinds.scan, byteRange, { ...options }, false)
  }

  /** Like `scan`, but iterates over `[start, end)` in descending key order. */
  reverseScan(range: KeyRangeInput, options: RawScanOptions = noOptions): AsyncIterableIterator<KeyValue> {
    const byteRange = toByteRange(this.#callSlab, range)
    checkOptions(kinds.reverseScan, options)
    return this.#scanPages(kinds.reverseScan, byteRange, { ...options }, true)
  }

  /** Returns the first `limit` pairs of each range, in ascending key order. */
  batchScan(
    ranges: readonly KeyRangeInput[],
    limit: number,
    options: Omit<RawScanOptions, 'limit'> = noOptions,
  ): Promise<KeyValue[][]> {
    return this.#run(kinds.batchScan, options, async (scope) => {
      checkArgument('ranges', ranges, validRanges)
      checkArgument('limit', limit, validCount)
      const scanOptions = { ...options }
      const results: KeyValue[][] = ranges.map(() => [])
      const byteRanges = ranges.map((range, index) => toByteRange(this.#callSlab, range, `ranges[${index}]`))
      await forEachConcurrently(
        [...byteRanges.entries()],
        this.#options.maxConcurrentRequests,
        async ([index, range]) => {
          const scan = this.#createScan(kinds.batchScan, scanOptions, false)
          results[index] = await this.#rangeExecutor.scanUpTo(scope.fork(), range, scan, limit)
        },
      )
      return results
    })
  }

  /**
   * Deletes all keys in the range. Not atomic: regions are processed one by one.
   *
   * @throws InvalidArgumentError if the range covers all keys and `allowAll` is not set, if `start` or `end` is present
   * but `undefined`, or if `start` is greater than `end`; MixedDataError if the range has transactional data
   */
  async deleteRange(range: KeyRangeInput, options: RawDeleteRangeOptions = noOptions): Promise<void> {
    // Validate the range before the options, so that a mistaken call such as `deleteRange(start, end)` is reported as
    // an invalid range rather than as invalid options.
    checkArgument('range', range, keyRangeInputCheck)
    return this.#run(kinds.deleteRange, options, async (scope) => {
      const [byteRange, cf] = [rangeToDelete(this.#callSlab, range, options), this.#cf(options)]
      const guard = this.#isGuarded(options) ? this.#guard(options) : undefined
      await this.#deps.calls.awaitWriteTurn(scope, byteRange)
      if (guard !== undefined) await guard.checkRange(kinds.deleteRange.name, byteRange)
      return this.#rangeExecutor.deleteRange(scope, kinds.deleteRange, byteRange, cf)
    })
  }

  /** Computes the checksum of a range in the `default` column family. Not a snapshot: regions are read one by one. */
  checksum(range: KeyRangeInput, options: Omit<RawCallOptions, 'columnFamily'> = noOptions): Promise<RawChecksum> {
    return this.#run(kinds.checksum, options, async (scope) => {
      const byteRange = toByteRange(this.#callSlab, range)
      if (this.#isGuarded(options)) await this.#guard(options).checkRange(kinds.checksum.name, byteRange)
      return this.#rangeExecutor.checksum(scope, kinds.checksum, byteRange)
    })
  }

  /**
   * Writes `value` if the key's current value is `previous`. Atomic with respect to other compare-and-swaps and to
   * writes with `atomic`.
   *
   * @throws UndeterminedError like any other write, and also if one attempt got no response and a retry found a value
   * other than `previous`. That value may have been written by the first attempt or by another writer.
   */
  compareAndSwap(key: Bytes, swap: CompareAndSwap, options: RawPutOptions = noOptions): Promise<CompareAndSwapResult> {
    return this.#run(kinds.compareAndSwap, options, (scope) => {
      const keyBytes = this.#writeSlab.copyArgument('key', key)
      checkArgument('swap', swap, validSwap)
      const request = kvrpcpb.RawCASRequest.create({
        key: keyBytes,
        value: this.#writeSlab.copy(swap.value),
        previousNotExist: swap.previous === undefined,
        previousValue: this.#callSlab.copy(swap.previous ?? ''),
        cf: this.#cf(options),
        ttl: options.ttlSeconds ?? 0,
      })
      return chain(this.#writeKey(scope, kinds.compareAndSwap, this.#compareAndSwap, request, options), (response) => {
        throwIfServerError(kinds.compareAndSwap, response)
        if (!response.succeed && scope.undeterminedCount > 0) {
          throw new UndeterminedError(kinds.compareAndSwap.name, new Error('an earlier attempt got no response'))
        }
        const previous = response.previousNotExist ? undefined : this.#toOwned(response.previousValue)
        return { swapped: response.succeed, previous }
      })
    })
  }

  /** Returns the remaining TTL of `key` in seconds: 0 if it never expires, or `undefined` if it does not exist. */
  getKeyTtl(key: Bytes, options: RawCallOptions & RawCacheOptions = noOptions): Promise<number | undefined> {
    return this.#run(kinds.getKeyTtl, options, async (scope) => {
      const keyBytes = this.#callSlab.copyArgument('key', key)
      const request = { context: rawReadContext(undefined, options.fillCache), key: keyBytes, cf: this.#cf(options) }
      if (!this.#deps.hasKeyspace && !this.#isTtlEnabled) await this.#checkTtlIsEnabled(scope, keyBytes)
      const response = await this.#deps.requests.callKey(scope, this.#getKeyTtl, keyBytes, request)
      throwIfServerError(kinds.getKeyTtl, response)
      return response.notFound ? undefined : response.ttl
    })
  }

  /**
   * RawGetKeyTTL crashes a TiKV store without TTLs (`src/storage/raw/store.rs`). A store names its API version when it
   * rejects a read of another one. That read is not batched, because TiKV would fail the other reads of the batch too.
   */
  async #checkTtlIsEnabled(scope: CallScope, key: Uint8Array): Promise<void> {
    const command = { method: tikvMethods.rawGet, timeoutMs: this.#options.timeoutMs }
    const context = kvrpcpb.Context.create({ apiVersion: kvrpcpb.APIVersion.V2 })
    const response = await this.#deps.requests.callKey(scope, command, key, { context, key, cf: '' })
    const version = apiVersionMismatch(response.error)?.storageVersion
    if (version !== undefined && apiVersionNamed(version)?.hasTtl === false)
      throw new ServerError(kinds.getKeyTtl.name, 'ttl is not enabled: set storage.enable-ttl')
    if (version === undefined) throwIfServerError(kinds.getKeyTtl, response)
    this.#isTtlEnabled = true
  }

  #run<T>(kind: RawCallKind, options: RawCallOptions, body: (scope: CallScope) => MaybePromise<T>): Promise<T> {
    try {
      checkOptions(kind, options)
    } catch (error) {
      return Promise.reject(error)
    }
    return this.#deps.calls.run(kind, this.#options.maxBackoffMs, options.signal, body)
  }

  async *#scanPages(
    kind: CallKind,
    range: KeyRange,
    options: RawScanOptions,
    reverse: boolean,
  ): AsyncGenerator<KeyValue, undefined> {
    const scan = this.#createScan(kind, options, reverse)
    let rest = range
    let remainingCount = options.limit ?? Number.POSITIVE_INFINITY
    while (remainingCount > 0) {
      const page = await this.#deps.calls.run(kind, this.#options.maxBackoffMs, options.signal, (scope) =>
        this.#rangeExecutor.readPage(scope, rest, scan, remainingCount),
      )
      remainingCount -= page.pairs.length
      yield* page.pairs
      if (page.rest === undefined) return
      rest = page.rest
    }
  }

  #createScan(kind: CallKind, options: RawScanOptions, reverse: boolean): RawScan {
    const pageSize = new AdaptivePageSize(options.pageSize ?? this.#options.scanPageSize)
    const { keyOnly = false, fillCache = true, readFrom } = options
    const cf = this.#cf(options)
    const guard = this.#isGuarded(options) && (cf === '' || cf === 'default') ? this.#guard(options) : undefined
    return { kind, cf, keyOnly, fillCache, readFrom, reverse, pageSize, guard, pageCount: 0 }
  }

  #isGuarded(options: RawCallOptions): boolean {
    return !this.#deps.hasKeyspace && (options.protectTxnData ?? this.#options.protectTxnData)
  }

  #isSuspect(cf: string, keys: readonly Uint8Array[], options: RawCallOptions): boolean {
    return this.#isGuarded(options) && keys.some((key) => hasTxnLayout(cf, key))
  }

  /** Its scans are separate calls, so that a lost response to one does not make a write undetermined. */
  #guard({ signal }: RawCallOptions): TxnDataGuard {
    return new TxnDataGuard((columnFamily, range) =>
      this.#scanPages(kinds.scan, range, { columnFamily, signal, keyOnly: true, pageSize: guardPageSize }, false),
    )
  }

  #writeKey<Request extends KeyWriteRequest, Response extends RegionResponse>(
    scope: CallScope,
    kind: CallKind,
    command: RegionCommand<Request, Response>,
    request: Request,
    options: RawCallOptions,
  ): MaybePromise<Response> {
    const { key, cf } = request
    let ready = this.#deps.calls.awaitWriteTurn(scope, [key])
    if (this.#isGuarded(options) && hasTxnLayout(cf, key)) {
      const guard = this.#guard(options)
      ready = Promise.resolve(ready).then(() => guard.checkKeys(kind.name, cf, [key]))
    }
    if (ready === undefined) return this.#deps.requests.callKey(scope, command, key, request)
    return ready.then(() => this.#deps.requests.callKey(scope, command, key, request))
  }

  /**
   * Groups keys by region and sends the requests for each region. Keys whose region has changed in the meantime are
   * regrouped.
   */
  async #sendInChunks(
    scope: CallScope,
    keys: readonly Uint8Array[],
    bytesOf: (index: number) => number,
    send: (scope: CallScope, chunk: RawChunk) => Promise<unknown>,
    positions: readonly number[] = keys.map((_, index) => index),
  ): Promise<void> {
    const { maxBatchKeys, maxBatchBytes, maxConcurrentRequests } = this.#options
    const grouped = await this.#deps.requests.groupByRegion(
      scope,
      positions.map((index) => keys[index]!),
    )
    const groups = grouped.map(({ region, indexes }) => ({
      region,
      indexes: indexes.map((index) => positions[index]!),
    }))
    const chunks = splitIntoChunks(groups, { maxCount: maxBatchKeys, maxBytes: maxBatchBytes }, bytesOf)
    await forEachConcurrently(chunks, maxConcurrentRequests, async (chunk) => {
      const childScope = chunks.length === 1 ? scope : scope.fork()
      const outcome = await send(childScope, chunk)
      if (outcome === 'stale-route') await this.#sendInChunks(childScope, keys, bytesOf, send, chunk.indexes)
    })
  }

  #cf(options: RawCallOptions): string {
    return options.columnFamily ?? this.#options.columnFamily
  }

  #isAtomic(options: RawWriteOptions): boolean {
    return options.atomic ?? this.#options.atomic
  }

  #toOwned(bytes: Uint8Array): Uint8Array {
    return this.#deps.sharesMessages ? this.#resultSlab.copy(bytes) : bytes
  }
}

/** Powers of two from 16 bytes to 16 MiB. */
const sizeBuckets = Array.from({ length: 21 }, (_, index) => 16 * 2 ** index)

/** Size function for requests without values. It returns 0, so that only the key count limits such requests. */
const zeroSize = () => 0

/**
 * Writes each pair's value to `values`, at the position of the pair's key in `keys`. `pairs` omits keys that do not
 * exist.
 */
function fillValues(
  pairs: readonly KeyValue[],
  keys: readonly Uint8Array[],
  indexes: readonly number[],
  values: (Uint8Array | undefined)[],
): void {
  // Fast path: stores normally return pairs in request order. If the order differs, fall back to matching by key
  // below.
  let next = 0
  for (const index of indexes) {
    const pair = pairs[next]
    if (pair === undefined || !equalBytes(pair.key, keys[index]!)) continue
    values[index] = pair.value
    next++
  }
  if (next === pairs.length) return
  const byKey = new Map(pairs.map(({ key, value }) => [toHex(key), value]))
  for (const index of indexes) values[index] = byKey.get(toHex(keys[index]!))
}
