import { type Transaction as ClientTransaction, type TikvClient, TransactionFinishedError } from '@stratakv/client'
import { physicalMs } from '@stratakv/core'
import { indexExpiry } from './expiry.ts'
import type { ReadView } from './reader.ts'
import { encodeRecord, formatVersion } from './record.ts'

/** A write that happens only if its key has no value. */
export interface ConditionalWrite {
  readonly key: Buffer
  readonly payload: Uint8Array
  /** Called if the key was set. It may write further keys. */
  onSet(): void
}

/** One attempt of a transaction, on stored bytes. All subspaces of the transaction share it. */
export class Attempt implements ReadView {
  readonly source: ClientTransaction
  readonly nowMs: number
  /** The keys to check for conflicts if the transaction writes. */
  readonly readKeys: Uint8Array[] = []
  /** The keys whose last write has a TTL, by their bytes as a string. */
  #expiring: Map<string, { readonly key: Buffer; readonly expiresAtMs: number }> | undefined
  #conditional: ConditionalWrite[] | undefined
  readonly writtenKeys: Uint8Array[] = []

  constructor(txn: ClientTransaction) {
    this.source = txn
    this.nowMs = physicalMs(txn.readTs)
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

  /**
   * Defers the write, and the read that it needs, to `applyConditional`. The key must not have a TTL. If it has a value, it is
   * neither checked for conflicts nor locked, so the transaction cannot delay whoever deletes it.
   */
  setIfAbsent(write: ConditionalWrite): void {
    const { state, startTs } = this.source
    if (state !== 'active') throw new TransactionFinishedError(startTs, state)
    this.#conditional ??= []
    this.#conditional.push(write)
  }

  /** Call it before `commit`. Returns `undefined` if there is nothing to do. */
  applyConditional(signal: AbortSignal | undefined): Promise<void> | undefined {
    const writes = this.#conditional
    if (writes === undefined) return undefined
    const keys = writes.map(({ key }) => key)
    return this.source.batchGet(keys, { signal }).then((values) => {
      const written = new Set<string>()
      for (const [index, { key, payload, onSet }] of writes.entries()) {
        if (values[index] !== undefined || written.has(key.toString('latin1'))) continue
        written.add(key.toString('latin1'))
        this.set(key, payload, undefined)
        onSet()
      }
    })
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
