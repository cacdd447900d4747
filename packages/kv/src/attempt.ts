import type { Transaction as ClientTransaction, TikvClient } from '@stratakv/client'
import { indexExpiry } from './expiry.ts'
import type { ReadView } from './reader.ts'
import { encodeRecord, formatVersion } from './record.ts'

/** One attempt of a transaction, on stored bytes. All subspaces of the transaction share it. */
export class Attempt implements ReadView {
  readonly source: ClientTransaction
  readonly nowMs: number
  /** The keys to check for conflicts if the transaction writes. */
  readonly readKeys: Uint8Array[] = []
  /** The keys whose last write has a TTL, by their bytes as a string. */
  #expiring: Map<string, { readonly key: Buffer; readonly expiresAtMs: number }> | undefined
  readonly writtenKeys: Uint8Array[] = []

  constructor(txn: ClientTransaction, nowMs: number) {
    this.source = txn
    this.nowMs = nowMs
  }

  /** Of two transactions that write one key, one reads after the other has committed. So these timestamps are in commit order. */
  get version(): string {
    return formatVersion(this.source.readTs)
  }

  /** True if the attempt has locked keys before it began to read. */
  get holdsLocks(): boolean {
    return this.source.readTs !== this.source.startTs
  }

  set(key: Buffer, payload: Uint8Array, ttlMs: number | undefined): void {
    const expiresAtMs = ttlMs === undefined ? undefined : this.nowMs + ttlMs
    this.source.put(key, encodeRecord({ payload, version: this.source.readTs, expiresAtMs }))
    this.#onWrite(key, expiresAtMs)
  }

  delete(key: Buffer): void {
    this.source.delete(key)
    this.#onWrite(key, undefined)
  }

  #onWrite(key: Buffer, expiresAtMs: number | undefined): void {
    this.writtenKeys.push(key)
    if (expiresAtMs === undefined) {
      this.#expiring?.delete(key.toString('latin1'))
    } else {
      this.#expiring ??= new Map()
      this.#expiring.set(key.toString('latin1'), { key, expiresAtMs })
    }
  }

  /** Updates the expiry index and commits. */
  async commit(backend: Pick<TikvClient, 'snapshot'>, signal: AbortSignal | undefined): Promise<void> {
    const txn = this.source
    if (this.#expiring !== undefined) {
      // The transaction would return its own writes, so the replaced values come from a snapshot.
      const snapshot = await backend.snapshot({ at: txn.readTs })
      const keys = [...this.#expiring.values()].map(({ key }) => key)
      const values = await snapshot.batchGet(keys, { signal })
      const previous = new Map(keys.map((key, index) => [key, values[index]]))
      for (const { key, expiresAtMs } of this.#expiring.values()) indexExpiry(txn, key, expiresAtMs, previous.get(key))
    }
    // A read-only transaction takes effect at its snapshot, so it has nothing to check.
    if (this.writtenKeys.length > 0) for (const key of this.readKeys) txn.lock(key)
    await txn.commit({ signal })
  }
}
