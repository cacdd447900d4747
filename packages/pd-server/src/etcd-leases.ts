import { AssertionError, ClosedError, type Random, StrataError, type Timer } from '@stratakv/core'
import { overLimit } from '@stratakv/core/internal'
import { InvalidEtcdRequestError } from './errors.ts'
import { parseLeaseId } from './etcd-entry.ts'
import type { PreparedChange } from './etcd-history.ts'
import type { Metadata } from './metadata.ts'
import { encodeJson, isNonNegativeInteger, metadataKeys, type PersistedValues } from './persisted-values.ts'
import type { SerialQueue } from './serial-queue.ts'
import type { ServingTime } from './serving-time.ts'

export interface EtcdDeps {
  readonly servingTime: ServingTime
  readonly random: Random
  readonly metadata: Metadata
  readonly values: PersistedValues
  /** Serializes etcd's writes with other metadata changes. */
  readonly queue: SerialQueue
}

export interface EtcdLease {
  /** A signed 64-bit integer, never 0. */
  readonly id: bigint
  /** The granted time to live. */
  readonly ttlSeconds: number
}

interface ActiveLease extends EtcdLease {
  /** In serving time, because a client cannot renew its lease while PD is absent. */
  expiresAt: number
}

/** The range of TTLs, as in etcd with its default election timeout. A shorter TTL is raised to the minimum. */
const minTtlSeconds = 2
const maxTtlSeconds = 9_000_000_000
const maxLeaseCount = 10_000
/** Interval between checks for expired leases. */
const expiryIntervalMs = 250
/** Time that clients get to find a new leader or a restarted PD, in addition to the TTL of their leases. */
const reconnectGraceMs = 1000

/**
 * etcd's leases (etcd v3.7, server/lease). Grants and revocations are durable, but renewals are not. So a new leader or
 * a restarted PD gives every lease its full TTL again: a lease can expire late, but never early.
 */
export class EtcdLeases {
  readonly #deps: EtcdDeps
  readonly #deleteKeys: (id: bigint, revocation: PreparedChange) => Promise<number>
  readonly #leases = new Map<bigint, ActiveLease>()
  /** Set while a check for expired leases is scheduled or running. */
  #timer: Timer | undefined
  #isClosed = false

  /**
   * @param deleteKeys commits the revocation together with the deletion of the lease's keys, and returns the revision
   * @internal
   */
  constructor(deps: EtcdDeps, deleteKeys: (id: bigint, revocation: PreparedChange) => Promise<number>) {
    this.#deps = deps
    this.#deleteKeys = deleteKeys
    for (const lease of deps.values.decodeAll(metadataKeys.etcdLeasePrefix, decodeLease))
      this.#leases.set(lease.id, { ...lease, expiresAt: this.#expiryOf(lease) + reconnectGraceMs })
  }

  /** The ids of all leases, the one that expires first at the front. */
  ids(): bigint[] {
    return [...this.#leases.values()].sort((left, right) => left.expiresAt - right.expiresAt).map(({ id }) => id)
  }

  get(id: bigint): (EtcdLease & { readonly remainingMs: number }) | undefined {
    const lease = this.#leases.get(id)
    if (lease === undefined) return undefined
    return {
      id,
      ttlSeconds: lease.ttlSeconds,
      remainingMs: Math.max(0, lease.expiresAt - this.#deps.servingTime.elapsedMs()),
    }
  }

  /**
   * Creates a lease. Resolves when it is durable.
   * @param id 0 lets PD choose an id
   * @throws InvalidEtcdRequestError if the id is in use, the TTL is too large, or there are too many leases
   */
  async grant(ttlSeconds: number, id = 0n): Promise<EtcdLease> {
    if (ttlSeconds > maxTtlSeconds) throw new InvalidEtcdRequestError('too large lease TTL')
    return this.#deps.queue.run(async () => {
      if (this.#leases.has(id)) throw new InvalidEtcdRequestError('lease already exists')
      if (this.#leases.size >= maxLeaseCount)
        throw overLimit('pd-metadata', new InvalidEtcdRequestError('mvcc: database space exceeded'))
      const lease = { id: id || this.#unusedId(), ttlSeconds: Math.max(ttlSeconds, minTtlSeconds) }
      const value = encodeJson({ ttl: lease.ttlSeconds })
      await this.#deps.metadata.commit([{ key: metadataKeys.etcdLease(lease.id), value }])
      this.#leases.set(lease.id, { ...lease, expiresAt: this.#expiryOf(lease) })
      this.start()
      return lease
    })
  }

  /**
   * Restarts the TTL of a lease. Returns `undefined` if the lease does not exist or has expired.
   * @throws PdNotLeaderError, ClosedError
   */
  renew(id: bigint): EtcdLease | undefined {
    if (this.#isClosed) throw new ClosedError('PD')
    // Once another member may be the leader, its TTL for this lease is already running.
    this.#deps.metadata.checkLeadership()
    const lease = this.#leases.get(id)
    if (lease === undefined || this.#isExpired(lease)) return undefined
    lease.expiresAt = this.#expiryOf(lease)
    return { id, ttlSeconds: lease.ttlSeconds }
  }

  /**
   * Atomically deletes a lease and its keys. Resolves to the store's revision when that is durable.
   * @throws InvalidEtcdRequestError if the lease does not exist
   */
  async revoke(id: bigint): Promise<number> {
    return this.#deps.queue.run(() => {
      if (!this.#leases.has(id)) throw new InvalidEtcdRequestError('requested lease not found')
      return this.#revokeInQueue(id)
    })
  }

  /** Starts to revoke expired leases. @internal */
  start(): void {
    if (this.#isClosed || this.#leases.size === 0) return
    this.#timer ??= this.#deps.servingTime.after(expiryIntervalMs, () => void this.#revokeExpired())
  }

  /** @internal */
  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #revokeInQueue(id: bigint): Promise<number> {
    const changes = [{ key: metadataKeys.etcdLease(id), value: undefined }]
    return this.#deleteKeys(id, { changes, apply: () => this.#leases.delete(id) })
  }

  /** Revokes one lease at a time, so that many expired leases do not fill the queue. */
  async #revokeExpired(): Promise<void> {
    try {
      for (const lease of this.#leases.values()) {
        if (this.#isClosed) return
        if (!this.#isExpired(lease)) continue
        await this.#deps.queue.run(async () => {
          // A client may have revoked the lease meanwhile, and granted another with the same id.
          if (this.#leases.get(lease.id) === lease) await this.#revokeInQueue(lease.id)
        })
      }
    } catch (error) {
      // The queue is full or the commit has failed. The next check or the next leader tries again.
      if (!(error instanceof StrataError) || error instanceof AssertionError) throw error
    }
    this.#timer = undefined
    this.start()
  }

  #expiryOf({ ttlSeconds }: EtcdLease): number {
    return this.#deps.servingTime.elapsedMs() + ttlSeconds * 1000
  }

  #isExpired({ expiresAt }: ActiveLease): boolean {
    return this.#deps.servingTime.elapsedMs() >= expiresAt
  }

  /** A random positive id. Clients use ids as key names, so ids should not repeat after a revocation. */
  #unusedId(): bigint {
    const { random } = this.#deps
    for (;;) {
      const id = (BigInt(random.uint32() >>> 1) << 32n) | BigInt(random.uint32())
      if (id !== 0n && !this.#leases.has(id)) return id
    }
  }
}

/** @throws TypeError */
export function decodeLease(json: { readonly ttl: number }, id: string): EtcdLease {
  if (!isNonNegativeInteger(json.ttl)) throw new TypeError('its TTL must be a non-negative integer')
  return { id: parseLeaseId(id), ttlSeconds: json.ttl }
}
