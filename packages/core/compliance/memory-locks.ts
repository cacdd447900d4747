import { toHex } from '../src/hex.ts'
import type { LockRemoval, MemoryLock, MemoryLocks } from '../src/memory-locks.ts'
import type { TestApi } from './test-api.ts'

/** The in-memory locks of a region, initially empty. */
export interface MemoryLocksFixture {
  readonly locks: MemoryLocks
  /**
   * How many small locks are guaranteed to exceed the memory limit when held together. If omitted, the limit is not
   * tested.
   */
  readonly overflowCount?: number
}

/** Tells `memoryLocksCompliance` how to create the implementation under test. */
export interface MemoryLocksComplianceOptions {
  /** Called once for each test. */
  create(): MemoryLocksFixture | Promise<MemoryLocksFixture>
}

/**
 * Compliance suite for {@link MemoryLocks}. It also accepts implementations that do not support in-memory locks and
 * reject every lock.
 */
export function memoryLocksCompliance(t: TestApi, options: MemoryLocksComplianceOptions): void {
  const { describe, it, expect } = t
  const unbounded = new Uint8Array(0)

  const testIfSupported = (name: string, body: (fixture: MemoryLocksFixture) => void) => {
    it(name, async () => {
      const fixture = await options.create()
      if (fixture.locks.supports.holds) {
        body(fixture)
        return
      }
      // An implementation that does not support in-memory locks must reject the lock and stay empty.
      expect(fixture.locks.acquire([{ key: key(1), lock: lock(1n) }])).toBe('rejected')
      expect(fixture.locks.get(key(1))).toBe(undefined)
      expect(lockedKeys(fixture.locks)).toEqual([])
    })
  }

  const expectRemoval = (removal: LockRemoval | undefined): LockRemoval => {
    if (removal === undefined) throw new Error('beginRemoval returned undefined for an existing lock')
    return removal
  }

  describe('memory locks compliance', () => {
    it('starts empty', async () => {
      const { locks } = await options.create()
      expect(locks.get(key(1))).toBe(undefined)
      expect(locks.scan(unbounded, unbounded, 10)).toEqual([])
    })

    it('has nothing to remove for keys without a lock', async () => {
      const { locks } = await options.create()
      expect(locks.beginRemoval([key(1), key(2)])).toBe(undefined)
      expect(locks.beginRemoval([])).toBe(undefined)
    })

    testIfSupported('returns an acquired lock', ({ locks }) => {
      expect(locks.acquire([{ key: key(1), lock: lock(10n) }])).toBe('acquired')
      expect(locks.get(key(1))).toEqual(lock(10n))
      expect(locks.get(Uint8Array.of(...key(1), 0))).toBe(undefined)
      expect(locks.get(key(1).subarray(0, 1))).toBe(undefined)
    })

    testIfSupported('replaces a lock of the same key', ({ locks }) => {
      locks.acquire([{ key: key(1), lock: lock(10n) }])
      expect(locks.acquire([{ key: key(1), lock: { ...lock(10n), forUpdateTs: 20n } }])).toBe('acquired')
      expect(locks.get(key(1))?.forUpdateTs).toBe(20n)
      expect(lockedKeys(locks)).toEqual(['6B01'])
    })

    testIfSupported('copies the buffers it is given', ({ locks }) => {
      const input = { key: key(1), lock: lock(10n) }
      locks.acquire([input])
      input.key.fill(0)
      input.lock.primary.fill(0)
      expect(locks.get(key(1))).toEqual(lock(10n))
      expect(lockedKeys(locks)).toEqual(['6B01'])
    })

    testIfSupported('scans in key order, within bounds and limit', ({ locks }) => {
      locks.acquire([5, 1, 9, 3, 7].map((index) => ({ key: key(index), lock: lock(BigInt(index)) })))
      const scanStartTs = (start: Uint8Array, end: Uint8Array, limit: number) =>
        locks.scan(start, end, limit).map((entry) => Number(entry.lock.startTs))
      expect(scanStartTs(unbounded, unbounded, 100)).toEqual([1, 3, 5, 7, 9])
      expect(scanStartTs(key(3), key(7), 100)).toEqual([3, 5])
      expect(scanStartTs(key(2), key(8), 2)).toEqual([3, 5])
      expect(scanStartTs(key(4), unbounded, 100)).toEqual([5, 7, 9])
      expect(scanStartTs(unbounded, key(5), 100)).toEqual([1, 3])
      expect(scanStartTs(key(6), key(7), 100)).toEqual([])
      expect(scanStartTs(unbounded, unbounded, 0)).toEqual([])
      expect(lockedKeys(locks)).toEqual(['6B01', '6B03', '6B05', '6B07', '6B09'])
    })

    testIfSupported('acquires all locks or none', ({ locks, overflowCount }) => {
      if (overflowCount === undefined) return
      locks.acquire([{ key: key(1), lock: lock(10n) }])
      const many = Array.from({ length: overflowCount }, (_, index) => ({
        key: numberedKey(index),
        lock: lock(BigInt(index)),
      }))
      expect(locks.acquire(many)).toBe('rejected')
      expect(lockedKeys(locks)).toEqual(['6B01'])
      expect(locks.acquire([{ key: key(2), lock: lock(11n) }])).toBe('acquired')
    })

    testIfSupported('frees capacity only once a removal has finished', ({ locks, overflowCount }) => {
      if (overflowCount === undefined) return
      let acquiredCount = 0
      while (acquiredCount < overflowCount) {
        if (locks.acquire([{ key: numberedKey(acquiredCount), lock: lock(1n) }]) === 'rejected') break
        acquiredCount++
      }
      expect(acquiredCount > 0 && acquiredCount < overflowCount).toBe(true)
      const removal = expectRemoval(locks.beginRemoval([numberedKey(0)]))
      expect(locks.acquire([{ key: numberedKey(acquiredCount), lock: lock(1n) }])).toBe('rejected')
      removal.finish()
      expect(locks.acquire([{ key: numberedKey(acquiredCount), lock: lock(1n) }])).toBe('acquired')
      expect(locks.acquire([{ key: numberedKey(acquiredCount + 1), lock: lock(1n) }])).toBe('rejected')
    })

    testIfSupported('keeps a lock visible until its removal has finished', ({ locks }) => {
      locks.acquire([1, 2, 3].map((index) => ({ key: key(index), lock: lock(BigInt(index)) })))
      const removal = expectRemoval(locks.beginRemoval([key(2), key(3), key(4)]))
      expect(locks.get(key(2))?.startTs).toBe(2n)
      expect(lockedKeys(locks)).toEqual(['6B01', '6B02', '6B03'])
      removal.finish()
      expect(locks.get(key(2))).toBe(undefined)
      expect(lockedKeys(locks)).toEqual(['6B01'])
    })

    testIfSupported('keeps a lock whose removal was undone', ({ locks }) => {
      locks.acquire([{ key: key(1), lock: lock(1n) }])
      expectRemoval(locks.beginRemoval([key(1)])).undo()
      expect(locks.get(key(1))).toEqual(lock(1n))
      expectRemoval(locks.beginRemoval([key(1)])).finish()
      expect(lockedKeys(locks)).toEqual([])
    })
  })
}

function key(index: number): Uint8Array {
  return Uint8Array.of(0x6b, index)
}

function numberedKey(index: number): Uint8Array {
  return Uint8Array.of(0x6c, index >>> 16, index >>> 8, index)
}

function lock(startTs: bigint): MemoryLock {
  return { primary: Uint8Array.of(0x6b, 1), startTs, ttlMs: 3_000, forUpdateTs: startTs, minCommitTs: startTs + 1n }
}

/** The keys of all locks, in hex. */
function lockedKeys(locks: MemoryLocks): string[] {
  const unbounded = new Uint8Array(0)
  return locks.scan(unbounded, unbounded, 1_000).map((entry) => toHex(entry.key))
}
