import { physicalMs, type Timestamp } from '@stratakv/core'
import type { Lock } from './lock-record.ts'

/**
 * True if the lock's TTL has expired at `currentTs`. At exactly `startTs` + TTL, it has not expired yet.
 */
export function isExpired(lock: Lock, currentTs: Timestamp): boolean {
  return physicalMs(lock.startTs) + lock.ttlMs < physicalMs(currentTs)
}
