import { checkArgument, is, physicalMs, type Timestamp } from '@stratakv/core'
import type { Lock } from './lock-record.ts'

/**
 * True if the lock's TTL has expired at `currentTs`. At exactly `startTs` + TTL, it has not expired yet.
 */
export function isExpired(lock: Lock, currentTs: Timestamp): boolean {
  checkArgument('lock', lock, is.anyObject)
  checkArgument('currentTs', currentTs, is.bigint)
  return physicalMs(lock.startTs) + lock.ttlMs < physicalMs(currentTs)
}
