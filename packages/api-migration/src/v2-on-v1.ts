import { v2 } from '@stratakv/api-v2'
import {
  BackoffExhaustedError,
  CallAbortedError,
  type KeyValue,
  type RawClient,
  ServerError,
  UndeterminedError,
} from '@stratakv/client'
import {
  type Checksum,
  type CommandKind,
  type KeyRange,
  type Kv,
  ServerIsBusyError,
  StrataError,
  WriteOutcomeUnknownError,
} from '@stratakv/core'
import type { RawPair, RawRequestHandler, RawScanRequest, RequestContext } from '@stratakv/storage'
import { UnsupportedFieldError } from '@stratakv/tikv-service'
import { NonDefaultKeyspaceError } from './errors.ts'
import { intersection, isEmpty } from './key-range-set.ts'
import { toV1Range, toV2Key, v1KeyKindOf, v1KeyOf } from './v1-key.ts'

export interface V2OnV1Deps {
  readonly kv: Kv
  readonly checksum: Checksum
  /** Sends API V1 requests to the stores that hold the keys. */
  readonly client: () => RawClient
}

const apiV2 = v2()
const commandKind: CommandKind = 'raw'

/**
 * Creates the handler that serves API V2 raw requests from API V1 data. A request arrives at the region of its API V2
 * key, but the data is stored under the API V1 key in a different region, so every request is forwarded. Only keyspace
 * `DEFAULT` exists. A TTL is rejected unless the API version being migrated from supports TTL.
 */
export function createV2OnV1Handler({ kv, checksum, client }: V2OnV1Deps): RawRequestHandler {
  /** Validates the request as API V2 does, and returns its keys in API V1 form. */
  const toV1Keys = (
    command: string,
    { context, cf = '' }: { readonly context: RequestContext; readonly cf?: string },
    keys: readonly Uint8Array[],
  ): readonly Uint8Array[] => {
    apiV2.checkKeys(context.apiVersion ?? 0, commandKind, command, keys)
    apiV2.rawColumnFamily(cf)
    return keys.map(requireV1Key)
  }

  /**
   * Returns the intersection of an API V2 range and the request's region as API V1 keys, or `undefined` if the
   * intersection is empty.
   */
  const clampToRegion = async (
    command: string,
    { kv: context, apiVersion = 0 }: RequestContext,
    range: KeyRange,
  ): Promise<KeyRange | undefined> => {
    apiV2.checkRanges(apiVersion, commandKind, command, [range])
    const snapshot = await kv.snapshot(context)
    const { startKey: start, endKey: end } = snapshot.region
    snapshot.release()
    const regionRange = toV1Range({ start, end })
    const requested = toV1Range({ start: apiV2.encodeRawKey(range.start), end: apiV2.encodeRawKey(range.end) })
    if (regionRange === undefined || requested === undefined) return undefined
    const overlap = intersection(regionRange, requested)
    return isEmpty(overlap) ? undefined : overlap
  }

  const scan = async (command: string, request: Omit<RawScanRequest, 'cf'>): Promise<readonly RawPair[]> => {
    const { context, startKey, endKey, limit, keyOnly = false, reverse = false } = request
    const range = reverse ? { start: endKey, end: startKey } : { start: startKey, end: endKey }
    const v1Range = await clampToRegion(command, context, range)
    if (v1Range === undefined || limit <= 0) return []
    const options = { keyOnly, pageSize: Math.min(limit, maxPageSize) }
    const scannedPairs: RawPair[] = []
    for await (const pair of rawPairsOnly(
      reverse ? client().reverseScan(v1Range, options) : client().scan(v1Range, options),
    )) {
      scannedPairs.push({ key: toV2Key(pair.key), value: pair.value })
      if (scannedPairs.length >= limit) break
    }
    return scannedPairs
  }

  return {
    get: (request) => {
      const [key] = toV1Keys('raw_get', request, [request.key])
      return withStorageErrors(request.context, () => client().get(key!))
    },

    batchGet: (request) => {
      const keys = toV1Keys('raw_batch_get', request, request.keys)
      return withStorageErrors(request.context, async () => {
        const values = await client().batchGet(keys)
        return request.keys.flatMap((key, index) => {
          const value = values[index]
          return value === undefined ? [] : [{ key, value }]
        })
      })
    },

    async put(request) {
      const [key] = toV1Keys('raw_put', request, [request.key])
      const { ttlSeconds, forCas: atomic } = request
      await withStorageErrors(request.context, () => client().put(key!, request.value, { ttlSeconds, atomic }))
    },

    async batchPut(request) {
      const { pairs, ttlsSeconds = [], forCas: atomic } = request
      const keys = toV1Keys(
        'raw_batch_put',
        request,
        pairs.map(({ key }) => key),
      )
      const v1Pairs = pairs.map(({ value }, index) => ({
        key: keys[index]!,
        value,
        ttlSeconds: ttlsSeconds.length > 1 ? ttlsSeconds[index] : ttlsSeconds[0],
      }))
      await withStorageErrors(request.context, () => client().batchPut(v1Pairs, { atomic }))
    },

    async delete(request) {
      const [key] = toV1Keys('raw_delete', request, [request.key])
      await withStorageErrors(request.context, () => client().delete(key!, { atomic: request.forCas }))
    },

    async batchDelete(request) {
      const keys = toV1Keys('raw_batch_delete', request, request.keys)
      await withStorageErrors(request.context, () => client().batchDelete(keys, { atomic: request.forCas }))
    },

    scan: (request) => {
      apiV2.rawColumnFamily(request.cf ?? '')
      return withStorageErrors(request.context, () => scan('raw_scan', request))
    },

    batchScan: (request) => {
      apiV2.rawColumnFamily(request.cf ?? '')
      const { context, ranges, eachLimit: limit, keyOnly = false, reverse = false } = request
      apiV2.checkRanges(context.apiVersion ?? 0, commandKind, 'raw_batch_scan', ranges)
      return withStorageErrors(context, async () => {
        const allPairs: RawPair[] = []
        for (const { start: startKey, end: endKey } of ranges) {
          const pairs = await scan('raw_batch_scan', { context, startKey, endKey, limit, keyOnly, reverse })
          allPairs.push(...pairs)
        }
        return allPairs
      })
    },

    async deleteRange(request) {
      apiV2.rawColumnFamily(request.cf ?? '')
      const { context, startKey: start, endKey: end } = request
      await withStorageErrors(context, async () => {
        const v1Range = await clampToRegion('raw_delete_range', context, { start, end })
        if (v1Range === undefined) return
        // Keys are deleted individually, because TiDB data may be interleaved with them.
        let keys: Uint8Array[] = []
        for await (const { key } of rawPairsOnly(client().scan(v1Range, { keyOnly: true }))) {
          keys.push(key)
          if (keys.length < deleteBatchSize) continue
          await client().batchDelete(keys)
          keys = []
        }
        if (keys.length > 0) await client().batchDelete(keys)
      })
    },

    async compareAndSwap(request) {
      if (request.deletes) {
        throw new UnsupportedFieldError('delete', 'send it with API V1 until the migration to API V2 is committed')
      }
      const [key] = toV1Keys('raw_compare_and_swap', request, [request.key])
      const { value, previousValue: previous, ttlSeconds } = request
      const outcome = await withStorageErrors(request.context, () =>
        client().compareAndSwap(key!, { previous, value }, { ttlSeconds }),
      )
      return { succeeded: outcome.swapped, previousValue: outcome.previous }
    },

    getKeyTtl: (request) => {
      const [key] = toV1Keys('raw_get_key_ttl', request, [request.key])
      return withStorageErrors(request.context, () => client().getKeyTtl(key!))
    },

    checksum: ({ context, ranges }) =>
      withStorageErrors(context, async () => {
        let xor = 0n
        let totalKvCount = 0
        let totalBytes = 0
        for (const range of ranges) {
          const v1Range = await clampToRegion('raw_checksum', context, range)
          if (v1Range === undefined) continue
          for await (const pair of rawPairsOnly(client().scan(v1Range))) {
            const key = toV2Key(pair.key)
            xor ^= checksum.crc64(pair.value, checksum.crc64(key))
            totalKvCount++
            totalBytes += key.length + pair.value.length
          }
        }
        return { checksum: xor, totalKvCount, totalBytes }
      }),
  }
}

/** Maximum number of pairs that a scan fetches per request. */
const maxPageSize = 1024
/** Number of keys per batch of a range deletion. */
const deleteBatchSize = 512

/** @throws NonDefaultKeyspaceError */
function requireV1Key(key: Uint8Array): Uint8Array {
  const converted = v1KeyOf(key)
  if (converted === undefined) throw new NonDefaultKeyspaceError(key)
  return converted
}

/** Filters out TiDB data that is interleaved with the API V1 raw keys. */
async function* rawPairsOnly(pairs: AsyncIterable<KeyValue>): AsyncGenerator<KeyValue> {
  for await (const pair of pairs) if (v1KeyKindOf(pair.key) === 'raw') yield pair
}

/**
 * Converts errors of the forwarding client into storage errors, so that the client that sent the original request
 * handles them correctly.
 */
async function withStorageErrors<T>({ kv }: RequestContext, call: () => Promise<T>): Promise<T> {
  try {
    return await call()
  } catch (error) {
    if (error instanceof UndeterminedError) throw new WriteOutcomeUnknownError(kv.regionId, 'failure', { cause: error })
    if (error instanceof BackoffExhaustedError || error instanceof CallAbortedError) {
      throw new ServerIsBusyError(error.message)
    }
    if (error instanceof ServerError) throw new ForwardedRequestError(error)
    throw error
  }
}

/**
 * The store that holds the key rejected the forwarded request. That store's error message is kept verbatim, because
 * clients match on some messages.
 */
class ForwardedRequestError extends StrataError {
  readonly code = 'API_MIGRATION_FORWARDED'
  constructor(cause: ServerError) {
    super(cause.text, { cause })
  }
}
