import { keyspaceKey } from '@stratakv/api-v2'
import { type ApiVersionName, compareBytes, keyInRange, type Random, type Timestamp } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { createMemoryClusterRecords } from '@stratakv/memory'
import type { Keyspace, Mutation, RestoreCluster, ScanRequest } from '../../src/backup/cluster.ts'
import { defaultKeyspace } from '../../src/backup/keyspace-catalog.ts'
import type { Pair } from '../../src/backup/pair-checksum.ts'

interface Version {
  readonly ts: Timestamp
  /** `undefined` for a deletion. */
  readonly value: Uint8Array | undefined
  readonly expiresAt: number
}

/** A transactional key of API V1 or of the default keyspace, as a backup has it. */
export const txnKey = (...bytes: number[]) => keyspaceKey('txn', 0, Uint8Array.from(bytes))

/** Thrown by scans and writes after {@link MemoryCluster.breaksAfter} batches. */
export class ClusterGoneError extends Error {}

/** An in-memory cluster: a map from keys to their versions. It is the model that tests compare backups with. */
export class MemoryCluster implements RestoreCluster {
  readonly clusterId: bigint
  apiVersion: ApiVersionName = 'V1'
  readonly records = createMemoryClusterRecords()
  readonly keyspacesByName = new Map([[defaultKeyspace.name, defaultKeyspace]])
  nowSeconds = 1_790_000_000
  readonly #versions = new Map<string, { readonly key: Uint8Array; readonly versions: Version[] }>()
  readonly protections = new Map<string, Timestamp>()
  readonly protectCalls: { ts: Timestamp; ttlSeconds: number }[] = []
  /** Number of calls of `write`. */
  writeCount = 0
  safePoint: Timestamp = 0n
  scanBatchCount = 7
  writeBatchCount = 10
  /** Number of batches that can still be scanned or written before the cluster fails. */
  breaksAfter = Number.POSITIVE_INFINITY
  /** Runs between two batches of a scan. */
  onBatch: () => void | Promise<void> = () => {}
  #clock: Timestamp = 100n

  constructor(clusterId = 7n) {
    this.clusterId = clusterId
  }

  now(): Timestamp {
    return ++this.#clock
  }

  put(key: Uint8Array, value: Uint8Array | undefined, expiresAt = 0): void {
    const name = toHex(key)
    const entry = this.#versions.get(name) ?? { key, versions: [] }
    this.#versions.set(name, entry)
    entry.versions.unshift({ ts: this.now(), value, expiresAt })
  }

  /** All pairs at `ts`, in key order. */
  pairsAt(ts: Timestamp): Pair[] {
    const pairs: Pair[] = []
    for (const { key, versions } of this.#versions.values()) {
      const found = versions.find((version) => version.ts <= ts)
      if (found?.value === undefined) continue
      const { value, expiresAt } = found
      pairs.push(expiresAt === 0 ? { key, value } : { key, value, expiresAt })
    }
    return pairs.sort((left, right) => compareBytes(left.key, right.key))
  }

  async keyspaces(): Promise<Keyspace[]> {
    return this.apiVersion === 'V2' ? [...this.keyspacesByName.values()] : []
  }

  async putKeyspace(keyspace: Keyspace): Promise<void> {
    this.keyspacesByName.set(keyspace.name, keyspace)
  }

  async unixSeconds(): Promise<number> {
    return this.nowSeconds
  }

  async clockOffsetMs(): Promise<number> {
    return 0
  }

  timestamp(): Promise<Timestamp> {
    return Promise.resolve(this.now())
  }

  updateServiceSafePoint(name: string, ts: Timestamp, ttlSeconds: number): Promise<Timestamp> {
    this.protectCalls.push({ ts, ttlSeconds })
    if (ttlSeconds === 0) this.protections.delete(name)
    else if (ts >= this.safePoint) this.protections.set(name, ts)
    return Promise.resolve(ts >= this.safePoint ? ts : this.safePoint)
  }

  async *scan({ range, ts = this.#clock }: ScanRequest): AsyncGenerator<readonly Pair[], void, void> {
    const pairs = this.pairsAt(ts).filter(({ key }) => keyInRange(key, range.start, range.end))
    for (let at = 0; at < pairs.length; at += this.scanBatchCount) {
      this.#step()
      yield pairs.slice(at, at + this.scanBatchCount)
      await this.onBatch()
    }
  }

  async import(...[mutations, , beforeWrite]: Parameters<RestoreCluster['import']>): Promise<void> {
    for (let at = 0; at < mutations.length; at += this.writeBatchCount) {
      const batch = mutations.slice(at, at + this.writeBatchCount)
      await beforeWrite(batch)
      await this.write(batch)
    }
  }

  async write(mutations: readonly Mutation[]): Promise<void> {
    this.#step()
    this.writeCount++
    for (const { key, value, expiresAt } of mutations)
      this.put(Uint8Array.from(key), value && Uint8Array.from(value), expiresAt)
  }

  #step(): void {
    if (this.breaksAfter-- <= 0) throw new ClusterGoneError()
  }
}

function randomBytes(random: Random, maxLength: number): Uint8Array {
  return Uint8Array.from({ length: random.uint32() % (maxLength + 1) }, () => random.uint32() & 0xff)
}

/** Repeatedly writes and deletes a few keys, so that they have many versions. */
export function writeAtRandom(cluster: MemoryCluster, random: Random, count: number): void {
  for (let index = 0; index < count; index++) {
    const key = txnKey(1 + (random.uint32() % 40), random.uint32() % 8)
    cluster.put(key, random.uint32() % 5 === 0 ? undefined : randomBytes(random, 300))
  }
}
