/**
 * A driver for [unstorage](https://unstorage.unjs.io).
 *
 * @packageDocumentation
 */
import { checkArgument, copyOptions, inBackground, is } from '@stratakv/core/internal'
import type { Driver, TransactionOptions } from 'unstorage'
import { textCodec } from './codec.ts'
import { copyOpenOptions, type Database, open } from './database.ts'
import { errorReporter } from './error-reporter.ts'
import { decodeKey, encodeKey, type Key } from './key.ts'
import type { OpenOptions } from './location.ts'
import type { SetOptions, Subspace } from './subspace.ts'

/** The default TTL of the driver, and its handler for failed watches. */
export interface KvDriverOptions {
  /** The default TTL of items, in seconds. The option `ttl` of `setItem` overrides it, and 0 means no expiry. */
  readonly ttl?: number | undefined
  /** Called if a listener throws, or with the error that ends a watch. Default: `process.emitWarning`. */
  readonly onWatchError?: ((error: Error) => void) | undefined
}

const ttlCheck = is.optional(is.nonNegative)
const optionsCheck = is.options<KvDriverOptions>({ ttl: ttlCheck, onWatchError: is.function })

const warn = (error: Error) => process.emitWarning(error)

const toKey = (key: string): Key => key.split(':')
/** A base is empty or ends with a colon. */
const toPrefix = (base = ''): Key => base.split(':').filter((segment) => segment !== '')

/**
 * Stores the item `a:b` under the key `['a', 'b']` of a subspace, which nothing else should use. `watch` reports the
 * changes of all processes. The caller still owns the database, and closes it.
 *
 * @example
 * ```ts
 * import { open } from '@stratakv/kv'
 * import { kvDriver } from '@stratakv/kv/unstorage'
 * import assert from 'node:assert/strict'
 * import { createStorage } from 'unstorage' // npm install unstorage
 *
 * const db = await open(':memory:')
 * const storage = createStorage({ driver: kvDriver(db.subspace(['storage'])) })
 * await storage.setItem('users:42', { name: 'Ada' }, { ttl: 60 })
 * assert.deepEqual(await storage.getKeys('users'), ['users:42'])
 * await storage.dispose()
 * await db.close()
 * ```
 */
export function kvDriver(subspace: Subspace, options: KvDriverOptions = {}): Driver {
  checkArgument('subspace', subspace, is.implementing('Subspace', 'transaction', 'subspace'))
  checkArgument('options', options, optionsCheck)

  const defaultTtl = options.ttl
  const onWatchError = errorReporter(options.onWatchError, warn)
  const items = subspace.subspace([], { codec: textCodec })
  const watches = new Set<() => Promise<void>>()
  const toSetOptions = ({ ttl = defaultTtl }: TransactionOptions = {}): SetOptions => {
    checkArgument('options.ttl', ttl, ttlCheck)
    return ttl > 0 && Number.isFinite(ttl) ? { ttlMs: Math.ceil(ttl * 1000) } : {}
  }

  return {
    name: 'stratakv',
    flags: { ttl: true },
    hasItem: async (key) => (await items.get(toKey(key))) !== undefined,
    getItem: async (key) => (await items.get(toKey(key))) ?? null,
    async getItems(requests) {
      const keys = requests.map(({ key }) => key)
      const values = await items.getMany(keys.map(toKey))
      return keys.map((key, index) => ({ key, value: values[index] ?? null }))
    },
    async getMeta(key) {
      return items.transaction(async (tx) => {
        const [entry] = await tx.getEntries([toKey(key)])
        if (entry === undefined) return null
        return entry.expiresAtMs === undefined ? {} : { ttl: (entry.expiresAtMs - tx.startedAtMs) / 1000 }
      })
    },
    setItem: async (key, value, setOptions) => void (await items.set(toKey(key), value, toSetOptions(setOptions))),
    setItems: async (writes, common) =>
      items.writeBatch(
        writes.map(({ key, value, options }) => ({
          key: toKey(key),
          value,
          ...toSetOptions({ ...common, ...options }),
        })),
      ),
    removeItem: (key) => items.delete(toKey(key)),
    async getKeys(base) {
      const keys: string[] = []
      for await (const key of items.keys(toPrefix(base))) keys.push(key.join(':'))
      return keys
    },
    clear: (base) => items.clear(toPrefix(base)),
    watch(callback) {
      const changes = items.watch()[Symbol.asyncIterator]()
      const deliver = async () => {
        for await (const { key, value } of { [Symbol.asyncIterator]: () => changes }) {
          try {
            callback(value === undefined ? 'remove' : 'update', key.join(':'))
          } catch (error) {
            onWatchError(error as Error)
          }
        }
      }
      deliver().catch(onWatchError)

      const stop = async () => {
        watches.delete(stop)
        await changes.return?.()
      }
      watches.add(stop)
      return stop
    },
    async dispose() {
      await Promise.all([...watches].map((stop) => stop()))
    },
  }
}

/**
 * The driver for a configuration that names it, such as Nitro's `storage`. It opens `location` on first use, with the
 * options of `open`, and stores the items under `prefix`. `dispose` closes the database.
 *
 * @example
 * ```ts
 * import driver from '@stratakv/kv/unstorage'
 * import { createStorage } from 'unstorage'
 *
 * // In Nitro's `storage`: { driver: '@stratakv/kv/unstorage', location: './data' }
 * const storage = createStorage({ driver: driver({ location: './data' }) })
 * await storage.setItem('city', 'Ulm')
 * await storage.dispose()
 * ```
 */
export default function openingDriver(
  options: KvDriverOptions & Omit<OpenOptions, 'codec'> & { readonly location: string; readonly prefix?: Key },
): Driver {
  checkArgument('options', options, is.having({ location: is.nonEmptyString, prefix: is.optional(is.array) }))
  // Nitro passes its own key `driver` too.
  const {
    location,
    prefix = ['unstorage'],
    ttl,
    onWatchError,
    driver: _,
    ...openOptions
  } = { driver: '', ...copyOpenOptions(options) }
  checkArgument('options', { ttl, onWatchError }, optionsCheck)
  const driverOptions = { ttl, onWatchError: errorReporter(onWatchError, warn) }
  const ownPrefix = decodeKey(encodeKey(prefix))

  let opening: Promise<{ db: Database; driver: Driver }> | undefined
  const opened = () => {
    opening ??= inBackground(async () => {
      try {
        const db = await open(location, openOptions)
        return { db, driver: kvDriver(db.subspace(ownPrefix), driverOptions) }
      } catch (error) {
        opening = undefined
        throw error
      }
    })
    return opening
  }
  const methods = [
    'hasItem',
    'getItem',
    'getItems',
    'getMeta',
    'setItem',
    'setItems',
    'removeItem',
    'getKeys',
    'clear',
    'watch',
  ] as const
  const forward =
    (name: (typeof methods)[number]) =>
    async (...args: unknown[]) => {
      const copies = copyOptions(args)
      return Reflect.apply((await opened()).driver[name]!, undefined, copies)
    }
  return {
    ...(Object.fromEntries(methods.map((name) => [name, forward(name)])) as unknown as Driver),
    name: 'stratakv',
    flags: { ttl: true },
    async dispose() {
      const closing = opening
      opening = undefined
      await (await closing?.catch(() => undefined))?.db.close()
    },
  }
}
