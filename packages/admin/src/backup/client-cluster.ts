import { type RawPair, type TikvClient, UndeterminedCommitError, UndeterminedError } from '@stratakv/client'
import { type ClusterId, type KeyRange, KiB, MiB, type PlacementDriver, type Timestamp } from '@stratakv/core'
import type { LoggedChange, RestoreCluster, ScanRequest } from './cluster.ts'
import type { BackupMode } from './manifest.ts'
import type { Pair } from './pair-checksum.ts'
import { unixSeconds, withExpiry } from './raw-expiry.ts'

export interface ClientClusterDeps {
  readonly client: TikvClient
  readonly placementDriver: PlacementDriver
  /** Name of the client's keyspace. */
  readonly keyspace?: string | undefined
  /**
   * Reports whether the cluster has TTL enabled. Called at most once. If omitted, TTL is assumed to be enabled only if
   * `keyspace` is set.
   */
  readonly hasTtl?: (() => Promise<boolean>) | undefined
}

/** A pair, or a deletion if `value` is `undefined`. */
type Mutation = Omit<Pair, 'value'> & { readonly value: Uint8Array | undefined }

interface ExpiryOptions {
  /** Whether a value that has expired deletes its key. Otherwise it is skipped. */
  readonly deletesExpired: boolean
}

/** Number of pairs per scan request. */
const scanPageSize = 1024
/** Size limit of a scan batch, which bounds memory use when values are large. */
const maxBatchBytes = MiB(4)
/** Size limit of a raw write request. The client's default of 16 KiB is tuned for many small writers. */
export const maxRawBatchBytes: number = KiB(512)
/** Maximum attempts for a write whose outcome is undetermined. Rewriting the same pairs is idempotent. */
const maxUndeterminedAttempts = 5

/**
 * A {@link RestoreCluster} backed by a client of any TiKV-compatible cluster, over gRPC or in process. The caller closes the
 * client and the PD connection.
 */
export class ClientCluster implements RestoreCluster {
  readonly clusterId: ClusterId
  readonly #client: TikvClient
  readonly #placementDriver: PlacementDriver
  readonly keyspace: string | undefined
  readonly #detectTtl: () => Promise<boolean>
  #hasTtl: Promise<boolean> | undefined

  constructor({ client, placementDriver, keyspace, hasTtl }: ClientClusterDeps, clusterId: ClusterId) {
    this.clusterId = clusterId
    this.keyspace = keyspace
    this.#detectTtl = hasTtl ?? (async () => keyspace !== undefined)
    this.#client = client
    this.#placementDriver = placementDriver
  }

  /** Fetches the cluster ID from PD. @throws the PD client's error if PD is unreachable */
  static async open(deps: ClientClusterDeps): Promise<ClientCluster> {
    return new ClientCluster(deps, await deps.placementDriver.clusterId())
  }

  hasTtl(): Promise<boolean> {
    this.#hasTtl ??= this.#detectTtl()
    return this.#hasTtl
  }

  timestamp(): Promise<Timestamp> {
    return this.#client.timestamp()
  }

  async updateServiceSafePoint(serviceId: string, ts: Timestamp, ttlSeconds: number): Promise<Timestamp> {
    const { safePoint } = await this.#placementDriver.updateServiceSafePoint(serviceId, ts, ttlSeconds)
    // Some clusters ignore service safe points. For those, only the GC safe point shows how far GC has advanced.
    const gcSafePoint = await this.#placementDriver.gcSafePoint()
    if (gcSafePoint > safePoint) return gcSafePoint
    return safePoint
  }

  async *scan(request: ScanRequest): AsyncGenerator<readonly Pair[], void, void> {
    const canExpire = request.mode === 'raw' && request.withExpiry !== false && (await this.hasTtl())
    for await (const batch of this.#scanBatches(request))
      yield canExpire ? await withExpiry(this.#client, batch) : batch
  }

  async *#scanBatches({ mode, range, ts }: ScanRequest): AsyncGenerator<readonly Pair[], void, void> {
    let batch: Pair[] = []
    let batchBytes = 0
    for await (const pair of await this.#scanPairs(mode, range, ts)) {
      batch.push(pair)
      batchBytes += pair.key.length + pair.value.length
      if (batch.length < scanPageSize && batchBytes < maxBatchBytes) continue
      yield batch
      batch = []
      batchBytes = 0
    }
    if (batch.length > 0) yield batch
  }

  write(mode: BackupMode, pairs: readonly Pair[]): Promise<void> {
    return this.#mutate(mode, pairs, { deletesExpired: false })
  }

  apply(mode: BackupMode, changes: readonly LoggedChange[]): Promise<void> {
    const mutations = changes.map(({ key, value, expiresAtUnixSeconds: expiresAt }) => ({ key, value, expiresAt }))
    return this.#mutate(mode, mutations, { deletesExpired: true })
  }

  async get(mode: BackupMode, keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    return mode === 'raw' ? this.#client.raw.batchGet(keys) : (await this.#client.snapshot()).batchGet(keys)
  }

  async #mutate(mode: BackupMode, mutations: readonly Mutation[], options: ExpiryOptions): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        if (mode === 'raw') return await this.#mutateRaw(mutations, options)
        return await this.#client.txn((txn) => {
          for (const { key, value } of mutations) {
            if (value === undefined) txn.delete(key)
            else txn.put(key, value)
          }
        })
      } catch (error) {
        const isUndetermined = error instanceof UndeterminedCommitError || error instanceof UndeterminedError
        if (!isUndetermined || attempt >= maxUndeterminedAttempts) throw error
      }
    }
  }

  /** Writes each value with its remaining TTL. */
  async #mutateRaw(mutations: readonly Mutation[], { deletesExpired }: ExpiryOptions): Promise<void> {
    const nowSeconds = mutations.some(({ expiresAt = 0 }) => expiresAt > 0) ? unixSeconds(await this.timestamp()) : 0
    const puts: RawPair[] = []
    const deletes: Uint8Array[] = []
    for (const { key, value, expiresAt = 0 } of mutations) {
      if (value === undefined) deletes.push(key)
      else if (expiresAt === 0) puts.push({ key, value })
      else if (expiresAt > nowSeconds) puts.push({ key, value, ttlSeconds: expiresAt - nowSeconds })
      else if (deletesExpired) deletes.push(key)
    }
    if (puts.length > 0) await this.#client.raw.batchPut(puts)
    if (deletes.length > 0) await this.#client.raw.batchDelete(deletes)
  }

  async #scanPairs(mode: BackupMode, range: KeyRange, ts: Timestamp): Promise<AsyncIterable<Pair>> {
    if (mode === 'raw') return this.#client.raw.scan(range, { pageSize: scanPageSize })
    const snapshot = await this.#client.snapshot({ at: ts })
    return snapshot.scan(range, { pageSize: scanPageSize })
  }
}
