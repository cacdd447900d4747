import { type RawPair, type TikvClient, UndeterminedCommitError, UndeterminedError } from '@stratakv/client'
import { type ClusterId, KiB, MiB, type PlacementDriver, type Timestamp } from '@stratakv/core'
import type { Cluster, ScanRequest } from './cluster.ts'
import type { BackupMode, KeyRange } from './manifest.ts'
import type { Pair } from './pair-sum.ts'
import { unixSeconds, withExpiry } from './raw-expiry.ts'

export interface ClientClusterDeps {
  readonly client: TikvClient
  readonly placementDriver: PlacementDriver
  /** Name of the client's keyspace. */
  readonly keyspace?: string | undefined
  /** Tells whether raw values can expire; asked at most once. Absent: they can if the client has a keyspace. */
  readonly hasTtl?: (() => Promise<boolean>) | undefined
}

/** Number of pairs that a scan requests at once. */
const scanPageSize = 1024
/** A batch of a scan ends when it has this many bytes, so that large values do not fill the memory. */
const maxBatchBytes = MiB(4)
/** Size of a request that writes raw pairs. The client's default of 16 KiB is meant for many small callers. */
export const maxRawBatchBytes: number = KiB(512)
/** Number of tries for a write whose outcome is unknown. Writing the same pairs again is harmless. */
const maxUndeterminedTries = 5

/**
 * A {@link Cluster} that is reached through a client: any TiKV, over gRPC or in this process. The caller closes client and placement
 * driver.
 */
export class ClientCluster implements Cluster {
  readonly clusterId: ClusterId
  readonly #client: TikvClient
  readonly #placementDriver: PlacementDriver
  readonly keyspace: string | undefined
  readonly #askTtl: () => Promise<boolean>
  #hasTtl: Promise<boolean> | undefined

  constructor({ client, placementDriver, keyspace, hasTtl }: ClientClusterDeps, clusterId: ClusterId) {
    this.clusterId = clusterId
    this.keyspace = keyspace
    this.#askTtl = hasTtl ?? (async () => keyspace !== undefined)
    this.#client = client
    this.#placementDriver = placementDriver
  }

  /** Asks the placement driver for the cluster id. @throws errors of the placement driver when it cannot be reached */
  static async open(deps: ClientClusterDeps): Promise<ClientCluster> {
    return new ClientCluster(deps, await deps.placementDriver.clusterId())
  }

  hasTtl(): Promise<boolean> {
    this.#hasTtl ??= this.#askTtl()
    return this.#hasTtl
  }

  timestamp(): Promise<Timestamp> {
    return this.#client.timestamp()
  }

  async protect(name: string, ts: Timestamp, ttlSeconds: number): Promise<Timestamp> {
    const { safePoint } = await this.#placementDriver.updateServiceSafePoint(name, ts, ttlSeconds)
    // Some clusters collect garbage without regard to services. There only this safe point shows how far collection has come.
    const collected = await this.#placementDriver.gcSafePoint()
    if (collected > safePoint) return collected
    return safePoint
  }

  async *scan(request: ScanRequest): AsyncGenerator<readonly Pair[], void, void> {
    const canExpire = request.mode === 'raw' && request.withExpiry !== false && (await this.hasTtl())
    for await (const batch of this.#batches(request)) yield canExpire ? await withExpiry(this.#client, batch) : batch
  }

  async *#batches({ mode, range, ts }: ScanRequest): AsyncGenerator<readonly Pair[], void, void> {
    let batch: Pair[] = []
    let batchBytes = 0
    for await (const pair of await this.#pairs(mode, range, ts)) {
      batch.push(pair)
      batchBytes += pair.key.length + pair.value.length
      if (batch.length < scanPageSize && batchBytes < maxBatchBytes) continue
      yield batch
      batch = []
      batchBytes = 0
    }
    if (batch.length > 0) yield batch
  }

  async write(mode: BackupMode, pairs: readonly Pair[]): Promise<void> {
    for (let tryCount = 1; ; tryCount++) {
      try {
        if (mode === 'raw') return await this.#client.raw.batchPut(await this.#lasting(pairs))
        return await this.#client.txn((txn) => {
          for (const { key, value } of pairs) txn.put(key, value)
        })
      } catch (error) {
        const isUndetermined = error instanceof UndeterminedCommitError || error instanceof UndeterminedError
        if (!isUndetermined || tryCount >= maxUndeterminedTries) throw error
      }
    }
  }

  /** The pairs that have not expired, with the time that each has left. */
  async #lasting(pairs: readonly Pair[]): Promise<readonly RawPair[]> {
    const nowSeconds = pairs.some(({ expiresAt = 0 }) => expiresAt > 0) ? unixSeconds(await this.timestamp()) : 0
    return pairs.flatMap(({ key, value, expiresAt = 0 }) => {
      if (expiresAt === 0) return [{ key, value }]
      return expiresAt > nowSeconds ? [{ key, value, ttlSeconds: expiresAt - nowSeconds }] : []
    })
  }

  async #pairs(mode: BackupMode, range: KeyRange, ts: Timestamp): Promise<AsyncIterable<Pair>> {
    if (mode === 'raw') return this.#client.raw.scan(range, { pageSize: scanPageSize })
    const snapshot = await this.#client.snapshot({ at: ts })
    return snapshot.scan(range, { pageSize: scanPageSize })
  }
}
