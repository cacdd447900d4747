import type { TikvClient } from '@stratakv/client'
import { InvalidArgumentError, physicalMs } from '@stratakv/core'
import type { AsyncContext } from '@stratakv/core/internal'
import { indexExpiry } from './expiry.ts'
import type { Key } from './key.ts'
import type { Layout } from './layout.ts'
import { encodeRecord, expiryOf, isExpired } from './record.ts'

/** One call of `increment`. */
export interface Increment {
  readonly layout: Layout<unknown, Key>
  readonly amount: number
  readonly ttlMs: number | undefined
  /** The caller's, for its codec and schema. */
  readonly context: AsyncContext
}

interface IncrementOptions {
  readonly signal: AbortSignal | undefined
  onLockWait(): void
  /** Throws to prevent the commit. */
  checkMayCommit(): void
}

/** The lock is held for one round trip, so a process that crashes meanwhile need not block the counter for long. */
const lockTtlMs = 2000

/**
 * Applies increments of one key in order, in one pessimistic transaction, so that processes wait for each other in the
 * store instead of conflicting. Returns the new value or the error of each.
 */
export function applyIncrements(
  backend: Pick<TikvClient, 'txn' | 'snapshot'>,
  key: Buffer,
  increments: readonly Increment[],
  { signal, onLockWait, checkMayCommit }: IncrementOptions,
): Promise<(number | { readonly error: unknown })[]> {
  return backend.txn(
    async (txn) => {
      const previous = await txn.getForUpdate(key, { signal })
      // The transaction may have started before the previous holder of the lock, and versions must not go back.
      const { timestamp: version } = await backend.snapshot(signal && { signal })
      const nowMs = physicalMs(version)
      let stored = previous === undefined || isExpired(previous, nowMs) ? undefined : previous
      let isChanged = false
      const apply = ({ layout, amount, ttlMs }: Increment) => {
        try {
          const value = add(stored === undefined ? 0 : layout.decodeValue(key, stored), amount)
          const expiresAtMs = expiryOf(stored) ?? (ttlMs === undefined ? undefined : nowMs + ttlMs)
          stored = encodeRecord({ payload: layout.encodeValue(value), version, expiresAtMs })
          isChanged = true
          return value
        } catch (error) {
          return { error }
        }
      }
      const results = increments.map((increment) => increment.context(() => apply(increment)))

      checkMayCommit()
      if (!isChanged) return results
      txn.put(key, stored!)
      const expiresAtMs = expiryOf(stored)
      if (expiresAtMs !== undefined && expiresAtMs !== expiryOf(previous)) indexExpiry(txn, key, expiresAtMs)
      return results
    },
    { mode: 'pessimistic', lockTtlMs, signal, onLockWait },
  )
}

function add(value: unknown, amount: number): number {
  if (!Number.isSafeInteger(value)) throw new InvalidArgumentError('key', 'has a value that is not a safe integer')
  const sum = (value as number) + amount
  if (!Number.isSafeInteger(sum)) throw new InvalidArgumentError('amount', `added to ${value} is not a safe integer`)
  return sum
}
