import { type Random, randomBelow } from '@stratakv/core'

/** The reason for a backoff. Each reason has its own backoff parameters, as in client-go (`config/retry/config.go`). */
export type BackoffKind =
  | 'tikv-rpc'
  | 'pd-rpc'
  | 'region-miss'
  | 'region-scheduling'
  | 'region-recovery'
  | 'region-not-initialized'
  | 'is-witness'
  | 'server-busy'
  | 'disk-full'
  | 'stale-command'
  | 'max-ts-not-synced'
  | 'txn-lock'
  | 'txn-lock-fast'
  | 'txn-not-found'

/** `none` uses the exponential delay as is. `equal` picks a random delay between 50% and 100% of it. */
export type Jitter = 'none' | 'equal'

/** Exponential backoff parameters. The first delay is `baseMs`, and each further delay doubles, up to `capMs`. */
export interface BackoffConfig {
  readonly baseMs: number
  readonly capMs: number
  readonly jitter: Jitter
}

/** The backoff parameters for each kind, taken from client-go. */
export const backoffConfigs: Readonly<Record<BackoffKind, BackoffConfig>> = {
  'tikv-rpc': { baseMs: 100, capMs: 2000, jitter: 'equal' },
  'pd-rpc': { baseMs: 500, capMs: 3000, jitter: 'equal' },
  'region-miss': { baseMs: 2, capMs: 500, jitter: 'none' },
  'region-scheduling': { baseMs: 2, capMs: 500, jitter: 'none' },
  'region-recovery': { baseMs: 100, capMs: 10_000, jitter: 'equal' },
  'region-not-initialized': { baseMs: 2, capMs: 1000, jitter: 'none' },
  'is-witness': { baseMs: 1000, capMs: 10_000, jitter: 'equal' },
  'server-busy': { baseMs: 2000, capMs: 10_000, jitter: 'equal' },
  'disk-full': { baseMs: 500, capMs: 5000, jitter: 'none' },
  'stale-command': { baseMs: 2, capMs: 1000, jitter: 'none' },
  'max-ts-not-synced': { baseMs: 2, capMs: 500, jitter: 'none' },
  'txn-lock': { baseMs: 100, capMs: 3000, jitter: 'equal' },
  'txn-lock-fast': { baseMs: 2, capMs: 3000, jitter: 'equal' },
  'txn-not-found': { baseMs: 2, capMs: 500, jitter: 'none' },
}

/**
 * Returns the backoff to use when a store asks the client to wait at least `retryAfterMs`. Adds up to 25% jitter, so
 * that clients rejected together do not retry together.
 */
export function requestedBackoffMs(retryAfterMs: number, random: Random): number {
  return retryAfterMs + randomBelow(random, Math.ceil(retryAfterMs / 4) + 1)
}

/**
 * Returns the backoff before the next attempt, in integer milliseconds, after `backoffCount` earlier backoffs of this
 * kind.
 */
export function backoffMs(config: BackoffConfig, backoffCount: number, random: Random): number {
  const delayMs = Math.min(config.capMs, config.baseMs * 2 ** backoffCount)
  if (config.jitter === 'none') return delayMs
  const halfMs = Math.floor(delayMs / 2)
  return delayMs - halfMs + randomBelow(random, halfMs + 1)
}
