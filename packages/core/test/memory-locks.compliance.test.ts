import { compareBytes, equalBytes, keyInRange, type MemoryLockEntry, type MemoryLocks } from '@stratakv/core'
import { memoryLocksCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'
import { toHex } from '../src/hex.ts'

// Tests the suite itself with a simple implementation that holds locks. The one in core never does, so most of the suite would not run.
memoryLocksCompliance({ describe, it, expect }, { create: () => ({ locks: plainLocks(100), overflowCount: 101 }) })

function plainLocks(maxCount: number): MemoryLocks {
  let entries: readonly MemoryLockEntry[] = []
  const without = (keys: readonly Uint8Array[]) =>
    entries.filter((entry) => !keys.some((key) => equalBytes(key, entry.key)))
  return {
    supports: { holds: true },
    get: (key) => entries.find((entry) => equalBytes(entry.key, key))?.lock,
    scan: (start, end, limit) => entries.filter(({ key }) => keyInRange(key, start, end)).slice(0, limit),
    acquire(locks) {
      const taken = structuredClone(locks)
      const next = [...without(locks.map(({ key }) => key)), ...taken]
      if (next.length > maxCount) return 'rejected'
      entries = next.sort((left, right) => compareBytes(left.key, right.key))
      return 'acquired'
    },
    beginRemoval(keys) {
      if (without(keys).length === entries.length) return undefined
      const removed = keys.map(toHex)
      return {
        finish() {
          entries = entries.filter(({ key }) => !removed.includes(toHex(key)))
        },
        undo() {},
      }
    },
  }
}
