import { apiVersionNamed } from '@stratakv/api-v2'
import { type RawPair, UndeterminedCommitError, UndeterminedError, WriteTooLargeError } from '@stratakv/client'
import {
  type ApiVersionName,
  type ClusterId,
  type ClusterRecords,
  emptyBytes,
  KiB,
  MiB,
  type PlacementDriver,
  physicalMs,
  type Timestamp,
} from '@stratakv/core'
import type { Keyspace, Mutation, RestoreCluster, ScanRequest } from './cluster.ts'
import { nextKey } from './key-ranges.ts'
import { type Clients, KeyRoute } from './key-router.ts'
import type { KeyspaceCatalog } from './keyspace-catalog.ts'
import type { Pair } from './pair-checksum.ts'
import { withExpiry } from './raw-expiry.ts'

export interface ClientClusterDeps {
  readonly clusterId: ClusterId
  readonly apiVersion: ApiVersionName
  readonly clients: Clients
  readonly placementDriver: PlacementDriver
  readonly records: ClusterRecords | undefined
  readonly catalog: KeyspaceCatalog
  clockOffsetMs(): Promise<number>
}

/** Number of pairs per scan request. */
const scanPageSize = 1024
/** Size limit of a scan batch, which bounds memory use when values are large. */
const maxBatchBytes = MiB(4)
/** Size limit of a raw write request. The client's default of 16 KiB is tuned for many small writers. */
export const maxRawBatchBytes: number = KiB(512)
/** Maximum attempts for a write whose outcome is undetermined. Rewriting the same pairs is idempotent. */
const maxUndeterminedAttempts = 5
/** Other clients have other limits than ours, so only the stores decide what is too large. */
const noSizeLimits = { maxEntryBytes: Number.MAX_SAFE_INTEGER, maxTransactionBytes: Number.MAX_SAFE_INTEGER }

/** A {@link RestoreCluster} backed by clients of any TiKV-compatible cluster. The caller closes its dependencies. */
export class ClientCluster implements RestoreCluster {
  readonly clusterId: ClusterId
  readonly apiVersion: ApiVersionName
  readonly records: ClusterRecords | undefined
  readonly #deps: ClientClusterDeps

  constructor(deps: ClientClusterDeps) {
    this.clusterId = deps.clusterId
    this.apiVersion = deps.apiVersion
    this.records = deps.records
    this.#deps = deps
  }

  async keyspaces(): Promise<readonly Keyspace[]> {
    return apiVersionNamed(this.apiVersion).hasKeyspaces ? this.#deps.catalog.list() : []
  }

  putKeyspace(keyspace: Keyspace): Promise<void> {
    return this.#deps.catalog.put(keyspace)
  }

  timestamp(): Promise<Timestamp> {
    return this.#deps.clients.v1.timestamp()
  }

  clockOffsetMs(): Promise<number> {
    return this.#deps.clockOffsetMs()
  }

  async unixSeconds(): Promise<number> {
    return Math.floor(physicalMs(await this.timestamp()) / 1000)
  }

  async updateServiceSafePoint(serviceId: string, ts: Timestamp, ttlSeconds: number): Promise<Timestamp> {
    const { placementDriver } = this.#deps
    const { safePoint } = await placementDriver.updateServiceSafePoint(serviceId, ts, ttlSeconds)
    // Some clusters ignore service safe points. For those, only the GC safe point shows how far GC has advanced.
    const gcSafePoint = await placementDriver.gcSafePoint()
    if (gcSafePoint > safePoint) return gcSafePoint
    return safePoint
  }

  async *scan(request: ScanRequest): AsyncGenerator<readonly Pair[], void, void> {
    const route = new KeyRoute(this.#deps.clients, this.apiVersion, request.range.start)
    const canExpire = route.mode === 'raw' && request.withExpiry !== false && apiVersionNamed(this.apiVersion).hasTtl
    const expiryClient = { raw: route.client.raw, unixSeconds: () => this.unixSeconds() }
    for await (const batch of scanBatches(route, request)) {
      const pairs = canExpire ? await withExpiry(expiryClient, batch) : batch
      yield pairs.map((pair) => ({ ...pair, key: route.backupKey(pair.key) }))
    }
  }

  /** The client's import splits and scatters the regions, and forms the batches. It knows no deletions or raw keys. */
  async import(
    mutations: readonly Mutation[],
    concurrency: number,
    beforeWrite: (batch: readonly Mutation[]) => Promise<void>,
  ): Promise<void> {
    const route = new KeyRoute(this.#deps.clients, this.apiVersion, mutations[0]!.key)
    const pairs = mutations.map(({ key, value }) => ({ key: route.clientKey(key), value: value ?? emptyBytes }))
    let startedCount = 0
    const commit = async ({ length }: readonly unknown[]) => {
      // Batches start in key order.
      const batch = mutations.slice(startedCount, startedCount + length)
      startedCount += length
      await beforeWrite(batch)
      await this.#write(route, batch)
    }
    await route.client.import(pairs, { concurrency, commit, sortBufferBytes: Number.MAX_SAFE_INTEGER })
  }

  async #write(route: KeyRoute, mutations: readonly Mutation[]): Promise<void> {
    let isTwoPhase = false
    for (let attempt = 1; ; attempt++) {
      try {
        return await (route.mode === 'raw' ? this.#writeRaw(route, mutations) : writeTxn(route, mutations, isTwoPhase))
      } catch (error) {
        const isTooLarge = error instanceof WriteTooLargeError
        if (isTooLarge && mutations.length > 1) break
        // Which kind of commit has the smaller Raft entry depends on the key.
        if (isTooLarge && route.mode === 'txn' && !isTwoPhase) isTwoPhase = true
        else if (!isUndetermined(error) || attempt >= maxUndeterminedAttempts) throw error
      }
    }
    const half = mutations.length >> 1
    await this.#write(route, mutations.slice(0, half))
    await this.#write(route, mutations.slice(half))
  }

  /** Writes each value with its remaining TTL. */
  async #writeRaw(route: KeyRoute, mutations: readonly Mutation[]): Promise<void> {
    const nowSeconds = mutations.some(({ expiresAt = 0 }) => expiresAt > 0) ? await this.unixSeconds() : 0
    const puts: RawPair[] = []
    const deletes: Uint8Array[] = []
    for (const { value, expiresAt = 0, ...mutation } of mutations) {
      const key = route.clientKey(mutation.key)
      if (value === undefined || (expiresAt > 0 && expiresAt <= nowSeconds)) deletes.push(key)
      else puts.push({ key, value, ttlSeconds: expiresAt && expiresAt - nowSeconds })
    }
    if (puts.length > 0) await route.client.raw.batchPut(puts)
    if (deletes.length > 0) await route.client.raw.batchDelete(deletes)
  }
}

function writeTxn(route: KeyRoute, mutations: readonly Mutation[], isTwoPhase: boolean): Promise<void> {
  return route.client.txn(
    (txn) => {
      for (const { key, value } of mutations) {
        if (value === undefined) txn.delete(route.clientKey(key))
        else txn.put(route.clientKey(key), value)
      }
    },
    { ...noSizeLimits, asyncCommit: !isTwoPhase, onePhaseCommit: !isTwoPhase },
  )
}

function isUndetermined(error: unknown): boolean {
  return error instanceof UndeterminedCommitError || error instanceof UndeterminedError
}

async function* scanBatches(route: KeyRoute, { range, ts }: ScanRequest): AsyncGenerator<readonly Pair[], void, void> {
  const { client, mode } = route
  let remaining = route.scanRange(range)
  // Without `ts`, each page has a new snapshot, because no safe point would keep GC from overtaking a long scan.
  const limit = mode === 'txn' && ts === undefined ? scanPageSize : undefined
  for (let count = limit; count === limit;) {
    const reader = mode === 'raw' ? client.raw : await client.snapshot(ts === undefined ? {} : { at: ts })
    let [batch, batchBytes]: [Pair[], number] = [[], 0]
    count = 0
    for await (const pair of reader.scan(remaining, { pageSize: scanPageSize, limit, fillCache: false })) {
      batchBytes += pair.key.length + pair.value.length
      if (++count === limit) remaining = { ...remaining, start: nextKey(pair.key) }
      if (batch.push(pair) < scanPageSize && batchBytes < maxBatchBytes) continue
      yield batch
      ;[batch, batchBytes] = [[], 0]
    }
    if (batch.length > 0) yield batch
  }
}
