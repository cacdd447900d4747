import { compareBytes, type Random, type Timestamp, toHex } from '@stratakv/core'
import type { LoggedChange, RestoreCluster, ScanRequest } from '../../src/backup/cluster.ts'
import type { BackupMode } from '../../src/backup/manifest.ts'
import type { Pair } from '../../src/backup/pair-checksum.ts'

interface Version {
  readonly ts: Timestamp
  /** `undefined` for a deletion. */
  readonly value: Uint8Array | undefined
  readonly expiresAt: number
}

/** Thrown by scans and writes after {@link MemoryCluster.breaksAfter} batches. */
export class ClusterGoneError extends Error {}

/** An in-memory cluster: a map from keys to their versions. It is the model that tests compare backups with. */
export class MemoryCluster implements RestoreCluster {
  readonly clusterId: bigint
  keyspace: string | undefined
  canExpire = false
  readonly #versions = new Map<string, { readonly key: Uint8Array; readonly versions: Version[] }>()
  readonly protections = new Map<string, Timestamp>()
  readonly protectCalls: { ts: Timestamp; ttlSeconds: number }[] = []
  /** Number of calls of `write`. */
  writeCount = 0
  safePoint: Timestamp = 0n
  scanBatchCount = 7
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

  hasTtl(): Promise<boolean> {
    return Promise.resolve(this.canExpire)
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

  async *scan({ mode, range, ts }: ScanRequest): AsyncGenerator<readonly Pair[], void, void> {
    const seesAll = mode === 'raw'
    const pairs = this.pairsAt(seesAll ? this.#clock : ts).filter(
      ({ key }) => compareBytes(key, range.start) >= 0 && (range.end.length === 0 || compareBytes(key, range.end) < 0),
    )
    for (let at = 0; at < pairs.length; at += this.scanBatchCount) {
      this.#step()
      yield pairs.slice(at, at + this.scanBatchCount)
      await this.onBatch()
    }
  }

  async write(_mode: BackupMode, pairs: readonly Pair[]): Promise<void> {
    this.#step()
    this.writeCount++
    for (const { key, value, expiresAt } of pairs) this.put(Uint8Array.from(key), Uint8Array.from(value), expiresAt)
  }

  async apply(_mode: BackupMode, changes: readonly LoggedChange[]): Promise<void> {
    this.#step()
    this.writeCount++
    for (const { key, value, expiresAtUnixSeconds } of changes)
      this.put(Uint8Array.from(key), value && Uint8Array.from(value), expiresAtUnixSeconds)
  }

  async get(_mode: BackupMode, keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    return keys.map((key) => this.#versions.get(toHex(key))?.versions[0]?.value)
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
    const key = Uint8Array.of(1 + (random.uint32() % 40), random.uint32() % 8)
    cluster.put(key, random.uint32() % 5 === 0 ? undefined : randomBytes(random, 300))
  }
}
