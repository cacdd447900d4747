import { ClosedError, InvalidArgumentError, sleep } from '@stratakv/core'
import {
  KeyLocks,
  LockDeadlockError,
  LockNotAwaitedError,
  type LockTransaction,
  LockWaitTimeoutError,
} from '@stratakv/pessimistic-lock'
import { forSeeds, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'

const noop = () => {}

function open(waitTimeoutMs = 600_000) {
  const clock = simulatedClock()
  const locks = new KeyLocks({ clock, waitTimeoutMs })
  /** Locks each string and sleeps for each number. Resolves with the time of the end, or with the error. */
  const run = (...steps: (string | number)[]) =>
    locks
      .transaction(async (txn) => {
        for (const step of steps) await (typeof step === 'string' ? txn.lock(step, noop) : sleep(clock, step))
        return clock.now()
      })
      .catch((error: unknown) => error)
  return { clock, locks, run }
}

describe('KeyLocks', () => {
  it('hands a lock to the oldest waiter, and not to a newcomer', async () => {
    const { clock, run } = open()
    const ends = [run('a', 'a', 10).then(() => run('a', 10)), run(5, 'a', 10), run('a', 10)]
    await clock.advance(40)
    expect(await Promise.all(ends)).toEqual([40, 20, 30])
    clock.assertIdle()
  })

  it('fails the youngest transaction of a cycle, however long it has waited', async () => {
    const { clock, run } = open()
    const ends = [run('a', 500_000, 'b'), run('b', 1, 'c'), run('c', 1, 'a')]
    await clock.advance(500_000)
    expect(await Promise.all(ends)).toEqual([500_000, 500_000, new LockDeadlockError(['b', 'c', 'a'])])
  })

  it('keeps the locks of a victim while it rolls back, and reports a deadlock that it has swallowed', async () => {
    const { clock, locks, run } = open()
    const survivor = run('a', 1, 'b')
    const work = (txn: LockTransaction) =>
      Promise.all([txn.lock('b', noop), txn.lock('a', noop)]).catch(() => sleep(clock, 5))
    const victim = locks.transaction(work).catch((error) => error)
    await clock.advance(10)
    expect(await survivor).toBe(6)
    expect(await victim).toBeInstanceOf(LockDeadlockError)
  })

  it.each([0, 100])('times out a nested transaction after %d ms, and leaves no lock', async (timeoutMs) => {
    const { clock, locks, run } = open(timeoutMs)
    const nested = locks.transaction((txn) => txn.lock('a', noop).then(() => run('b', 'a')))
    await clock.advance(timeoutMs)
    expect(await nested).toEqual(new LockWaitTimeoutError('a', timeoutMs))
    expect(await run('a', 'b')).toBe(timeoutMs)
  })

  it('keeps sections exclusive although nothing awaits them, and reports that', async () => {
    const { clock, locks, run } = open()
    const events: string[] = []
    const work = (durationMs: number) => (txn: LockTransaction) => {
      txn
        .lock('a', async () => {
          events.push(`start ${clock.now()}`)
          await sleep(clock, 10)
        })
        .catch(() => events.push('cancelled'))
      return sleep(clock, durationMs)
    }
    const ends = [5, 5, 15].map((durationMs) => locks.transaction(work(durationMs)).catch((error) => error))
    await clock.advance(50)
    expect(events).toEqual(['start 0', 'cancelled', 'start 10'])
    for (const end of ends) expect(await end).toBeInstanceOf(LockNotAwaitedError)
    expect(await run('a')).toBe(50)
  })

  it('reports a lock call that outlives its transaction, or follows it', async () => {
    const { locks } = open()
    await expect(locks.transaction((txn) => void txn.lock('a', noop).catch(() => {}))).rejects.toThrow(
      LockNotAwaitedError,
    )
    await expect((await locks.transaction((txn) => txn)).lock('a', noop)).rejects.toThrow(ClosedError)
  })

  it('rejects invalid keys and options', async () => {
    for (const keys of [[[], noop], [1, noop], [undefined, noop], ['a'], ['a', 'b']])
      await expect(new KeyLocks().transaction((txn) => txn.lock(...(keys as [never, never])))).rejects.toThrow(
        InvalidArgumentError,
      )
    await expect(new KeyLocks().transaction(noop, { waitTimeoutMs: 1 } as never)).rejects.toThrow(InvalidArgumentError)
    for (const options of [{ timeoutMs: 1 }, { waitTimeoutMs: Number.POSITIVE_INFINITY }])
      expect(() => new KeyLocks(options as never)).toThrow(InvalidArgumentError)
  })

  it.each([
    { callCount: 1, maxDeadlocks: 0 },
    { callCount: 2, maxDeadlocks: 200 },
  ])('isolates 200 concurrent transfers whose victims retry at once: %o', async ({ callCount, maxDeadlocks }) => {
    await forSeeds(10, async (_seed, random) => {
      const { clock, locks } = open()
      const counts = Array.from({ length: 2 + (random.uint32() % 4) }, () => 0)
      let deadlockCount = 0
      const transfer = (from: number, to: number): Promise<void> =>
        locks
          .transaction(async (txn) => {
            if (callCount === 2) await txn.lock(`${from}`, noop).then(() => sleep(clock, random.uint32() % 3))
            await txn.lock([`${from}`, `${to}`], noop)
            const before = [...counts]
            await sleep(clock, 1)
            for (const index of [from, to]) counts[index] = before[index]! + 1
          })
          .catch(() => {
            deadlockCount++
            return transfer(from, to)
          })

      for (let index = 0; index < 200; index++) {
        const from = random.uint32() % counts.length
        void transfer(from, (from + 1 + (random.uint32() % (counts.length - 1))) % counts.length)
      }
      await clock.advance(10_000)
      expect(counts.reduce((sum, count) => sum + count)).toBe(400)
      expect(deadlockCount).toBeLessThanOrEqual(maxDeadlocks)
    })
  })
})
