import {
  type ApiVersion,
  type Checksum,
  type Clock,
  type ColumnFamily,
  chain,
  compareBytes,
  concatBytes,
  type EngineReader,
  emptyBytes,
  type KeyChange,
  type Kv,
  type KvContext,
  type KvSnapshot,
  type MaybePromise,
  StrataError,
} from '@stratakv/core'
import { ttlNotEnabledError, withCatch } from '@stratakv/core/internal'
import type { CommandCounter } from './command-counter.ts'
import type { CommandScheduler } from './command-scheduler.ts'
import { rawKeyTooLargeError } from './errors.ts'
import { executeOptions } from './execution-limits.ts'
import { checkDeletionMode, type GuardRangeDeletion, pinRegion } from './range-deletes.ts'
import { atomicStoreCommand, compareAndSwapCommand } from './raw-commands.ts'
import { visitRawEntries } from './raw-entries.ts'
import { createRawReader, type RawReader } from './raw-reader.ts'
import type {
  RawBatchDeleteRequest,
  RawBatchGetRequest,
  RawBatchPutRequest,
  RawBatchScanRequest,
  RawChecksumRequest,
  RawChecksumResponse,
  RawCompareAndSwapRequest,
  RawCompareAndSwapResponse,
  RawDeleteRangeRequest,
  RawDeleteRequest,
  RawGetOutcome,
  RawGetRequest,
  RawPair,
  RawPutRequest,
  RawRequest,
  RawScanRequest,
} from './raw-request.ts'
import { fillRangeEnds, type RawScanOptions, scanRawRange } from './raw-scan.ts'
import type { ReadPool } from './read-pool.ts'
import { checkKeyInRegion, forEachSequential, readSnapshot } from './region-snapshot.ts'
import type { RequestContext } from './request.ts'
import type { ResponseBudget, ResponseMemory } from './response-budget.ts'
import { StorageError } from './storage-error.ts'
import { repeatTimes, startTimeSlice, type TimeSlice } from './time-slice.ts'
import { unixSeconds } from './unix-seconds.ts'
import { VersionDensity } from './version-density.ts'

/** Number of keys that a batch get reads between checks of its response size budget and time slice. */
const pageKeyCount = 256

const deletionBatchKeyCount = 512

export interface RawStoreDeps {
  readonly kv: Kv
  readonly scheduler: CommandScheduler
  /** A `RawVersionWriter` if the API version has `rawVersions`; otherwise the Kv itself. */
  readonly writer: Pick<Kv, 'write'>
  readonly apiVersion: ApiVersion
  readonly clock: Clock
  readonly readPool: ReadPool
  readonly responseMemory: ResponseMemory
  readonly checksum: Checksum
  readonly commandCounter: CommandCounter
  readonly guardRangeDeletion?: GuardRangeDeletion | undefined
}

export interface RawStoreOptions {
  /** `storage.max-key-size`. */
  readonly maxKeyBytes: number
  /** How long a read may run before it yields to the event loop. */
  readonly readSliceMs: number
}

/**
 * The raw (non-transactional) key-value API. Each write is atomic, but one without `forCas` may take effect between the
 * read and the write of a compare-and-swap. Unlike in TiKV 6.1, raw writes are also subject to flow control,
 * because a compaction backlog affects all writes.
 *
 * Calls throw, or reject with, KV:Storage:ApiVersionNotMatched, KV:Storage:InvalidCF, KV:Storage:KeyTooLarge, a RegionError,
 * or an engine error.
 */
export class RawStore {
  readonly #deps: RawStoreDeps
  readonly #options: RawStoreOptions
  readonly #density = new VersionDensity()

  constructor(deps: RawStoreDeps, options: RawStoreOptions) {
    this.#deps = deps
    this.#options = options
  }

  /** Returns `undefined` when the key was not found. */
  get(request: RawGetRequest): MaybePromise<Uint8Array | undefined> {
    const { context, key } = request
    const cf = this.#checkKeys('raw_get', request, [key])
    const encodedKey = this.#deps.apiVersion.encodeRawKey(key)
    return readSnapshot(this.#deps, context, (snapshot) => {
      checkKeyInRegion(encodedKey, snapshot.region)
      return chain(this.#createReader(snapshot).get(cf, encodedKey), (found) => this.#decode(found))
    })
  }

  /**
   * Returns the pairs that were found, in the order of `keys`.
   * @throws STORAGE_RESPONSE_TOO_LARGE, ServerIsBusyError when the memory quota for responses is exhausted
   */
  batchGet(request: RawBatchGetRequest): MaybePromise<readonly RawPair[]> {
    const { context, keys } = request
    const cf = this.#checkKeys('raw_batch_get', request, keys)
    const encodedKeys = keys.map((key) => this.#deps.apiVersion.encodeRawKey(key))

    return this.#readWithBudget(context, (snapshot, budget) => {
      for (const key of encodedKeys) checkKeyInRegion(key, snapshot.region)
      const pairs: RawPair[] = []
      const readPage = (page: number) => {
        const offset = page * pageKeyCount
        return chain(
          this.#createReader(snapshot, !context.notFillCache).getMany(
            cf,
            encodedKeys.slice(offset, offset + pageKeyCount),
          ),
          (found) => {
            for (const [index, record] of found.entries()) {
              const value = this.#decode(record)
              if (value === undefined) continue
              const key = keys[offset + index]!
              budget.charge(key, value)
              pairs.push({ key, value })
            }
          },
        )
      }

      const pageCount = Math.ceil(keys.length / pageKeyCount)
      return chain(repeatTimes(this.#startTimeSlice('raw_batch_get', context), pageCount, readPage), () => pairs)
    })
  }

  /**
   * Serves the point gets of one BatchCommands message together. Gets for the same region and column family share a
   * snapshot. Outcomes are in the order of `requests`. A request with the wrong API version fails all of them, as in
   * TiKV.
   */
  batchGetCommand(requests: readonly RawGetRequest[]): MaybePromise<readonly RawGetOutcome[]> {
    const groups = new Map<string, { kv: KvContext; cf: ColumnFamily; indexes: number[] }>()
    for (const [index, request] of requests.entries()) {
      const cf = this.#checkKeys('raw_batch_get_command', request, [request.key])
      const groupId = groupKey(request.context.kv, cf)
      const group = groups.get(groupId)
      if (group === undefined) groups.set(groupId, { kv: request.context.kv, cf, indexes: [index] })
      else group.indexes.push(index)
    }
    const outcomes = new Array<RawGetOutcome>(requests.length).fill({})
    const read = forEachSequential([...groups.values()], (group) =>
      this.#getGroup(requests, group.kv, group.cf, group.indexes, outcomes),
    )
    return chain(read, () => outcomes)
  }

  put(request: RawPutRequest): Promise<void> {
    const { key, value } = request
    return this.#write('raw_put', request, request.forCas, [key], (cf) => [
      this.#putChange(cf, key, value, request.ttlSeconds),
    ])
  }

  /** Writes all pairs or none. @throws KV:Storage:TtlLenNotEqualsToPairs */
  batchPut(request: RawBatchPutRequest): Promise<void> {
    const { pairs, ttlsSeconds = [] } = request
    const keys = pairs.map((pair) => pair.key)
    return this.#write('raw_batch_put', request, request.forCas, keys, (cf) => {
      if (ttlsSeconds.length > 1 && ttlsSeconds.length !== pairs.length) {
        throw new StorageError(
          'KV:Storage:TtlLenNotEqualsToPairs',
          'The length of ttls does not equal to the length of pairs',
        )
      }
      const ttlOf = (index: number) => (ttlsSeconds.length > 1 ? ttlsSeconds[index] : ttlsSeconds[0])
      return pairs.map(({ key, value }, index) => this.#putChange(cf, key, value, ttlOf(index)))
    })
  }

  delete(request: RawDeleteRequest): Promise<void> {
    return this.#write('raw_delete', asDeletion(request), request.forCas, [request.key], (cf) => [
      this.#deleteChange(cf, request.key),
    ])
  }

  /** Deletes all keys or none. */
  batchDelete(request: RawBatchDeleteRequest): Promise<void> {
    const { keys } = request
    return this.#write('raw_batch_delete', asDeletion(request), request.forCas, keys, (cf) =>
      keys.map((key) => this.#deleteChange(cf, key)),
    )
  }

  /**
   * Returns pairs within the region. If fewer than `limit` pairs are returned, the scan reached the end of the range or
   * of the region. @throws STORAGE_RESPONSE_TOO_LARGE
   */
  scan(request: RawScanRequest): MaybePromise<readonly RawPair[]> {
    const { context, startKey: start, endKey: end, limit } = request
    this.#countCommand('raw_scan')
    this.#deps.apiVersion.checkRanges(context.apiVersion ?? 0, 'raw', 'raw_scan', [{ start, end }])
    const scan = this.#startScan('raw_scan', request, limit)
    if (limit <= 0) return []
    return this.#readWithBudget(context, (snapshot, budget) =>
      scanRawRange(snapshot, { start, end }, { budget, ...scan }),
    )
  }

  /** Returns the pairs of all ranges, one range after the other. @throws STORAGE_INVALID_KEY_RANGES, STORAGE_RESPONSE_TOO_LARGE */
  batchScan(request: RawBatchScanRequest): MaybePromise<readonly RawPair[]> {
    const { context, ranges, eachLimit, reverse = false } = request
    this.#countCommand('raw_batch_scan')
    this.#deps.apiVersion.checkRanges(context.apiVersion ?? 0, 'raw', 'raw_batch_scan', ranges)
    const scan = this.#startScan('raw_batch_scan', request, eachLimit)
    const boundedRanges = fillRangeEnds(ranges, reverse)
    if (eachLimit <= 0) return []
    return this.#readWithBudget(context, (snapshot, budget) => {
      const allPairs: RawPair[] = []
      const scanned = repeatTimes(scan.slice, boundedRanges.length, (index) =>
        chain(scanRawRange(snapshot, boundedRanges[index]!, { budget, ...scan }), (pairs) => {
          for (const pair of pairs) allPairs.push(pair)
        }),
      )
      return chain(scanned, () => allPairs)
    })
  }

  /** @throws KV:Storage:InvalidReqRange unless the start is below the end, or the end is empty */
  async deleteRange(request: RawDeleteRangeRequest): Promise<void> {
    const { context, startKey: start, endKey: end } = request
    const { apiVersion, scheduler, clock } = this.#deps
    this.#countCommand('raw_delete_range')
    checkDeletionMode(apiVersion, context, 'raw', { start, end })
    const cf = apiVersion.rawColumnFamily(request.cf ?? '')

    const options = executeOptions(context, clock)
    const encodedStart = apiVersion.encodeRawKey(start)
    const encodedEnd = end.length === 0 ? end : apiVersion.encodeRawKey(end)
    const kv = await pinRegion(this.#deps, context, { start: encodedStart, end: encodedEnd })
    const changes = [{ type: 'delete-range', cf, start: encodedStart, end: encodedEnd }] as const
    const write = (onLateOutcome?: () => void) =>
      scheduler.write('raw_delete_range', kv, changes, { ...options, firstKey: start, onLateOutcome })
    // Raw keys without versions have neither snapshots nor a change feed that the deletion could invalidate.
    const guard = apiVersion.rawVersions && this.#deps.guardRangeDeletion
    const deleteKeys = () => this.#deleteKeys({ ...request, context: { ...context, kv } })
    await (guard?.({ command: 'raw_delete_range', start, end, deleteKeys, destroy: write }) ?? write())
  }

  /** Deletes in batches, so a failure leaves a part of the range. */
  async #deleteKeys(request: RawDeleteRangeRequest): Promise<void> {
    for (let { startKey } = request; ;) {
      const pairs = await this.scan({ ...request, startKey, limit: deletionBatchKeyCount, keyOnly: true })
      const keys = pairs.map(({ key }) => key)
      if (keys.length > 0) await this.batchDelete({ ...request, keys })
      if (keys.length < deletionBatchKeyCount) return
      startKey = concatBytes(keys.at(-1)!, Uint8Array.of(0))
    }
  }

  /**
   * Writes a value if the current one matches. Atomic with respect to other compare-and-swaps and writes with `forCas`.
   * @throws KV:Storage:TtlNotEnabled
   */
  async compareAndSwap(request: RawCompareAndSwapRequest): Promise<RawCompareAndSwapResponse> {
    const { context, key, previousValue } = request
    const { apiVersion, scheduler, clock, writer } = this.#deps
    const cf = this.#checkWrite('raw_compare_and_swap', request, [key])
    const change: KeyChange = request.deletes
      ? this.#deleteChange(cf, key)
      : {
          type: 'put',
          cf,
          key: apiVersion.encodeRawKey(key),
          value: apiVersion.encodeRawValue(request.value, this.#expiresAt(request.ttlSeconds)),
        }
    const command = compareAndSwapCommand({
      kv: (request.deletes ? asDeletion(request) : request).context.kv,
      firstKey: key,
      change,
      previousValue,
      writer,
      createReader: (source) => this.#createReader(source),
      decode: (stored) => this.#decode(stored),
    })
    return scheduler.execute(command, executeOptions(context, clock))
  }

  /**
   * Returns the seconds until the value expires, 0 if it does not expire, and `undefined` if the key was not found.
   * @throws KV:Storage:TtlNotEnabled (TiKV 6.1 panics instead if TTL is disabled)
   */
  getKeyTtl(request: RawGetRequest): MaybePromise<number | undefined> {
    const { context, key } = request
    const { apiVersion } = this.#deps
    const cf = this.#checkKeys('raw_get_key_ttl', request, [key])
    if (!apiVersion.hasTtl) throw ttlNotEnabledError()
    const encodedKey = apiVersion.encodeRawKey(key)
    return readSnapshot(this.#deps, context, (snapshot) => {
      checkKeyInRegion(encodedKey, snapshot.region)
      return chain(this.#createReader(snapshot, !context.notFillCache).get(cf, encodedKey), (found) => {
        const now = this.#unixSeconds()
        const decoded = found && apiVersion.decodeRawValue(found, now)
        if (decoded === undefined) return undefined
        return decoded.expiresAtUnixSeconds === 0 ? 0 : decoded.expiresAtUnixSeconds - now
      })
    })
  }

  /** Returns a checksum of the live data. Expired values are excluded. */
  checksum(request: RawChecksumRequest): MaybePromise<RawChecksumResponse> {
    const { context, ranges } = request
    const { apiVersion, checksum } = this.#deps
    this.#countCommand('raw_checksum')
    apiVersion.checkRanges(context.apiVersion ?? 0, 'raw', 'raw_checksum', ranges)

    const slice = this.#startTimeSlice('raw_checksum', context)
    let xor = 0n
    let totalKvCount = 0
    let totalBytes = 0
    const now = this.#unixSeconds()
    const add = (storedKey: Uint8Array, storedValue: Uint8Array) => {
      const value = apiVersion.decodeRawValue(storedValue, now)?.value
      if (value === undefined) return true
      const key = apiVersion.decodeRawKey(storedKey)
      xor ^= checksum.crc64(value, checksum.crc64(key))
      totalKvCount++
      totalBytes += key.length + value.length
      return true
    }

    return readSnapshot(this.#deps, context, (snapshot) => {
      const summed = repeatTimes(slice, ranges.length, (index) => {
        const { start, end } = ranges[index]!
        const lowerBound = apiVersion.encodeRawKey(start)
        const upperBound = end.length === 0 ? emptyBytes : apiVersion.encodeRawKey(end)
        if (upperBound.length !== 0 && compareBytes(lowerBound, upperBound) >= 0) return
        const options = { apiVersion, density: this.#density, slice, lowerBound, upperBound }
        return visitRawEntries(snapshot, { ...options, cf: 'default', isReverse: false }, add)
      })
      return chain(summed, () => ({ checksum: xor, totalKvCount, totalBytes }))
    })
  }

  #getGroup(
    requests: readonly RawGetRequest[],
    kv: KvContext,
    cf: ColumnFamily,
    indexes: readonly number[],
    outcomes: RawGetOutcome[],
  ): MaybePromise<void> {
    const fail = (error: unknown): void => {
      if (!(error instanceof StrataError)) throw error
      for (const index of indexes) outcomes[index] = { error }
    }

    const read = (snapshot: KvSnapshot): MaybePromise<void> => {
      const inRegionIndexes: number[] = []
      const encodedKeys: Uint8Array[] = []
      for (const index of indexes) {
        const key = this.#deps.apiVersion.encodeRawKey(requests[index]!.key)
        try {
          checkKeyInRegion(key, snapshot.region)
        } catch (error) {
          outcomes[index] = { error: error as StrataError }
          continue
        }
        inRegionIndexes.push(index)
        encodedKeys.push(key)
      }

      return chain(this.#createReader(snapshot).getMany(cf, encodedKeys), (found) => {
        for (const [position, index] of inRegionIndexes.entries()) {
          const value = this.#decode(found[position])
          if (value !== undefined) outcomes[index] = { value }
        }
      })
    }

    return withCatch(() => readSnapshot(this.#deps, { kv }, read), fail)
  }

  #readWithBudget<T>(
    context: RequestContext,
    read: (snapshot: KvSnapshot, budget: ResponseBudget) => MaybePromise<T>,
  ): MaybePromise<T> {
    return this.#deps.responseMemory.run(context, (budget) =>
      readSnapshot(this.#deps, context, (snapshot) => read(snapshot, budget)),
    )
  }

  #startScan(
    command: string,
    request: Pick<RawScanRequest, 'context' | 'cf' | 'keyOnly' | 'reverse'>,
    limit: number,
  ): Omit<RawScanOptions, 'budget'> {
    const { apiVersion } = this.#deps
    return {
      apiVersion,
      density: this.#density,
      cf: apiVersion.rawColumnFamily(request.cf ?? ''),
      limit,
      keyOnly: request.keyOnly ?? false,
      fillCache: !request.context.notFillCache,
      reverse: request.reverse ?? false,
      nowUnixSeconds: this.#unixSeconds(),
      slice: this.#startTimeSlice(command, request.context),
    }
  }

  /**
   * Checks the request, and writes the changes that `buildChanges` returns. With `forCas` the write acquires latches.
   */
  #write(
    command: string,
    request: RawRequest,
    forCas: boolean | undefined,
    keys: readonly Uint8Array[],
    buildChanges: (cf: ColumnFamily) => readonly KeyChange[],
  ): Promise<void> {
    const { context } = request
    try {
      const changes = buildChanges(this.#checkWrite(forCas ? 'raw_atomic_store' : command, request, keys))
      if (changes.length === 0) return Promise.resolve()

      const { clock, scheduler, writer } = this.#deps
      const options = executeOptions(context, clock)
      return forCas
        ? scheduler.execute(atomicStoreCommand(context.kv, keys[0], changes, writer), options)
        : scheduler.write(command, context.kv, changes, {
            writer,
            firstKey: keys[0],
            latchKeys: this.#latchKeysOf(changes),
            ...options,
          })
    } catch (error) {
      return Promise.reject(error)
    }
  }

  /** The keys to latch so that the TTL checker cannot delete them during this write: see `ttlGcStrategy`. */
  #latchKeysOf(changes: readonly KeyChange[]): readonly Uint8Array[] {
    const { hasTtl, rawVersions } = this.#deps.apiVersion
    return hasTtl && rawVersions === undefined ? changes.map(({ key }) => key) : []
  }

  /**
   * Increments the command counter, checks the keys against the API version, and returns the request's column family.
   */
  #checkKeys(command: string, { context, cf = '' }: RawRequest, keys: readonly Uint8Array[]): ColumnFamily {
    this.#countCommand(command)
    this.#deps.apiVersion.checkKeys(context.apiVersion ?? 0, 'raw', command, keys)
    return this.#deps.apiVersion.rawColumnFamily(cf)
  }

  #checkWrite(command: string, request: RawRequest, keys: readonly Uint8Array[]): ColumnFamily {
    const cf = this.#checkKeys(command, request, keys)
    const { maxKeyBytes } = this.#options
    for (const key of keys) if (key.length > maxKeyBytes) throw rawKeyTooLargeError(key.length, maxKeyBytes)
    return cf
  }

  #putChange(cf: ColumnFamily, key: Uint8Array, value: Uint8Array, ttlSeconds: number | undefined): KeyChange {
    const { apiVersion } = this.#deps
    const encodedValue = apiVersion.encodeRawValue(value, this.#expiresAt(ttlSeconds))
    return { type: 'put', cf, key: apiVersion.encodeRawKey(key), value: encodedValue }
  }

  #deleteChange(cf: ColumnFamily, key: Uint8Array): KeyChange {
    const { apiVersion } = this.#deps
    const encodedKey = apiVersion.encodeRawKey(key)
    return apiVersion.rawVersions === undefined
      ? { type: 'delete', cf, key: encodedKey }
      : { type: 'put', cf, key: encodedKey, value: apiVersion.rawVersions.tombstone }
  }

  #createReader(source: EngineReader, fillCache = true): RawReader {
    return createRawReader(this.#deps.apiVersion, source, fillCache)
  }

  /** Decodes a stored value into the user value; `undefined` if there is none or it has expired. */
  #decode(stored: Uint8Array | undefined): Uint8Array | undefined {
    if (stored === undefined) return undefined
    const { apiVersion } = this.#deps
    return apiVersion.decodeRawValue(stored, apiVersion.hasTtl ? this.#unixSeconds() : 0)?.value
  }

  /** Saturates, as in TiKV. The limit is 285 million years away. */
  #expiresAt(ttlSeconds = 0): number {
    return ttlSeconds === 0 ? 0 : Math.min(this.#unixSeconds() + ttlSeconds, Number.MAX_SAFE_INTEGER)
  }

  #unixSeconds(): number {
    return unixSeconds(this.#deps.clock)
  }

  #startTimeSlice(command: string, context: RequestContext): TimeSlice {
    return startTimeSlice(command, context, this.#deps, this.#options.readSliceMs)
  }

  #countCommand(command: string): void {
    this.#deps.commandCounter(command)
  }
}

/** Returns a grouping key that is equal for gets that can share a snapshot. */
function groupKey({ regionId, epoch, peer, term = 0, replicaRead = false }: KvContext, cf: ColumnFamily): string {
  return `${regionId} ${epoch?.version} ${epoch?.confVer} ${peer?.id} ${peer?.storeId} ${term} ${replicaRead} ${cf}`
}

/** With API V2 a deletion is a put of a tombstone, which a full disk must accept nevertheless. */
function asDeletion({ context, cf = '' }: RawRequest): RawRequest {
  return { cf, context: { ...context, kv: { ...context.kv, addsData: false } } }
}
