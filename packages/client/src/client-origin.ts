/**
 * The property with which a client or a database of `@stratakv/kv` shows `@stratakv/admin` the way to its cluster. The symbol
 * is global, because an application may have several copies of this package.
 */
const originKey = Symbol.for('stratakv.origin')

export interface Origin {
  /** `{ endpoints, security }`, `{ store }`, `{ embedded }` or `{ clientDeps }`. */
  readonly cluster: object
  /** The name of the keyspace to which the client is restricted. */
  readonly keyspace?: string | undefined
  readonly isReadOnly?: boolean | undefined
}

export function originOf(holder: object): Origin | undefined {
  return Reflect.get(holder, originKey)
}

/** The property is not enumerable, because it may hold a private key that must not be logged. */
export function withOrigin<T extends object>(holder: T, get: () => Origin | undefined): T {
  return Object.defineProperty(holder, originKey, { get, configurable: true })
}
