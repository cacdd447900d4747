import { compareBytes, equalBytes, keyInRange, type MemoryLockEntry, type MemoryLocks } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

export interface PlainMemoryLocksOptions {
  /** Maximum number of locks. An `acquire` that would exceed it is rejected. Default: no limit. */
  readonly maxLockCount?: number
}

const plainMemoryLocksOptionsCheck = is.options<PlainMemoryLocksOptions>({ maxLockCount: is.nonNegative })

/**
 * Creates a minimal {@link MemoryLocks} for testing code that uses in-memory locks. It does not simulate region
 * changes.
 */
export function plainMemoryLocks(options: PlainMemoryLocksOptions = {}): MemoryLocks {
  checkArgument('options', options, plainMemoryLocksOptionsCheck)
  const maxLockCount = options.maxLockCount ?? Number.POSITIVE_INFINITY
  let held: readonly MemoryLockEntry[] = []
  const locksExcept = (keys: readonly Uint8Array[]) =>
    held.filter((each) => !keys.some((key) => equalBytes(key, each.key)))

  return {
    supports: { holds: true },
    get: (key) => held.find((each) => equalBytes(each.key, key))?.lock,
    scan: (start, end, limit) => held.filter(({ key }) => keyInRange(key, start, end)).slice(0, limit),
    acquire(locks) {
      const next = [...locksExcept(locks.map(({ key }) => key)), ...structuredClone(locks)]
      if (next.length > maxLockCount) return 'rejected'
      held = next.sort((left, right) => compareBytes(left.key, right.key))
      return 'acquired'
    },
    beginRemoval(keys) {
      if (locksExcept(keys).length === held.length) return undefined
      const removed = structuredClone(keys)
      return {
        finish() {
          held = locksExcept(removed)
        },
        undo() {},
      }
    },
  }
}
