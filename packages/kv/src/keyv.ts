/**
 * A storage adapter for [Keyv](https://keyv.org) 5 and 6.
 *
 * @packageDocumentation
 */
import { EventEmitter } from 'node:events'
import { checkArgument, is } from '@stratakv/core/internal'
import type { Key } from './key.ts'
import type { Subspace } from './subspace.ts'

/**
 * Stores Keyv's entries under the keys `[namespace, key]` of a subspace, which nothing else should use. Give each Keyv
 * its own instance, because Keyv sets `namespace` on it. The caller still owns the database, and closes it.
 *
 * @example
 * ```ts
 * import { open } from '@stratakv/kv'
 * import { KeyvStore } from '@stratakv/kv/keyv'
 * import { Keyv } from 'keyv' // npm install keyv
 * import assert from 'node:assert/strict'
 *
 * const db = await open(':memory:')
 * const cache = new Keyv({
 *   store: new KeyvStore(db.subspace(['cache'])),
 *   throwOnErrors: true,
 * })
 * await cache.set('greeting', 'hello', 60_000)
 * assert.equal(await cache.get('greeting'), 'hello')
 * await db.close()
 * ```
 */
export class KeyvStore extends EventEmitter {
  /** Keyv 5 enables `iterator()` only for a fixed list of dialects, and does not otherwise use the name. */
  readonly opts: Record<string, unknown> = { dialect: 'etcd' }
  namespace: string | undefined = undefined
  readonly #subspace: Subspace

  constructor(subspace: Subspace) {
    checkArgument('subspace', subspace, is.implementing('Subspace', 'transaction', 'subspace'))
    super()
    this.#subspace = subspace
  }

  async get<Value>(key: string): Promise<Value | undefined> {
    return (await this.#subspace.get(this.#key(key))) as Value | undefined
  }

  async getMany<Value>(keys: readonly string[]): Promise<(Value | undefined)[]> {
    return (await this.#subspace.getMany(keys.map((key) => this.#key(key)))) as (Value | undefined)[]
  }

  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined
  }

  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((value) => value !== undefined)
  }

  /** @param ttl in milliseconds. A value with a TTL of 0 or less has already expired. */
  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    return (await this.setMany([{ key, value, ttl }]))[0]!
  }

  /** Sets all entries atomically. */
  async setMany(entries: readonly { key: string; value: unknown; ttl?: number | undefined }[]): Promise<boolean[]> {
    const writes = entries.map(({ key, value, ttl }) => {
      if (ttl === undefined || ttl === Number.POSITIVE_INFINITY) return { key: this.#key(key), value }
      return ttl <= 0 ? { key: this.#key(key) } : { key: this.#key(key), value, ttlMs: Math.ceil(ttl) }
    })
    await this.#subspace.writeBatch(writes)
    return writes.map(() => true)
  }

  /** Returns true if the key existed. */
  delete(key: string): Promise<boolean> {
    return this.deleteMany([key])
  }

  /** Deletes the keys atomically. Returns true if all of them existed. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    const tuples = keys.map((key) => this.#key(key))
    return await this.#subspace.inOrder(tuples, (transaction) =>
      transaction(async (tx) => {
        const values = await tx.getMany(tuples)
        for (const tuple of tuples) tx.delete(tuple)
        return !values.includes(undefined)
      }),
    )
  }

  /** Deletes the keys of this namespace. It is not atomic. */
  clear(): Promise<void> {
    return this.#subspace.clear([this.namespace ?? null])
  }

  async *iterator<Value>(namespace = this.namespace): AsyncGenerator<[string, Value], void> {
    for await (const { key, value } of this.#subspace.list([namespace ?? null]))
      yield [key[1] as string, value as Value]
  }

  #key(key: string): Key {
    checkArgument('key', key, is.string)
    return [this.namespace ?? null, key]
  }
}
