import { compareBytes } from '@stratakv/core'
import type { LockInfo } from '@stratakv/proto/kvrpcpb'
import { ProtocolViolationError } from './errors.ts'
import { keyToString } from './key-to-string.ts'

/**
 * The path from a lock to the key that decides its transaction. It has one step, unless the lock's primary has a lock that
 * names another primary. Prewrite locks never change their primary, so all resolvers arrive at the same key.
 */
export class PrimaryChain {
  /** The key to ask next. */
  primary: Uint8Array
  /** True once the locks are known to name each other. `primary` is then the smallest key of the cycle. */
  isCycle = false
  /** The longest TTL of the locks so far. */
  ttlMs: number
  readonly #visited: Uint8Array[] = []
  readonly #positions = new Map<string, number>()

  constructor(lock: LockInfo) {
    this.primary = lock.primaryLock
    this.ttlMs = lock.lockTtl
  }

  /** Advances past `lock`, which was found on `primary`. */
  follow(lock: LockInfo): void {
    if (this.isCycle) throw new ProtocolViolationError('the store verified a primary although it was asked not to')
    this.#positions.set(keyToString(this.primary), this.#visited.length)
    this.#visited.push(this.primary)
    this.ttlMs = Math.max(this.ttlMs, lock.lockTtl)

    const cycleStart = this.#positions.get(keyToString(lock.primaryLock))
    this.isCycle = cycleStart !== undefined
    this.primary = this.isCycle ? this.#visited.slice(cycleStart).sort(compareBytes)[0]! : lock.primaryLock
  }
}
