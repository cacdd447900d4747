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
  /**
   * Starts a transaction that takes the steps in order, and is younger than all earlier ones. Resolves with the time at
   * which it ends, or with its error.
   */
  const run = (...steps: ({ lock: string } | { sleepMs: number })[]) =>
    locks
      .transaction(async (txn) => {
        for (const step of steps) await ('lock' in step ? txn.lock(step.lock, noop) : sleep(clock, step.sleepMs))
        return clock.now()
      })
      .catch((error: unknown) => error)
  return { clock, locks, run }
}

describe('KeyLocks', () => {
  it('hands a lock to the oldest waiter, and not to a newcomer', async () => {
    const { clock, run } = open()
    const holdMs = 10
    // The holder locks the key twice, which must not make it wait for itself.
    const holder = run({ lock: 'a' }, { lock: 'a' }, { sleepMs: holdMs })
    const newcomer = holder.then(() => run({ lock: 'a' }, { sleepMs: holdMs }))
    // The older waiter joins the queue after the younger one.
    const older = run({ sleepMs: holdMs / 2 }, { lock: 'a' }, { sleepMs: holdMs })
    const younger = run({ lock: 'a' }, { sleepMs: holdMs })
    await clock.advance(4 * holdMs)

    expect(await holder, 'end of the holder').toBe(holdMs)
    expect(await older, 'end of the older waiter').toBe(2 * holdMs)
    expect(await younger, 'end of the younger waiter').toBe(3 * holdMs)
    expect(await newcomer, 'end of the newcomer').toBe(4 * holdMs)
    clock.assertIdle()
  })

  it('fails the youngest transaction of a cycle, however long it has waited', async () => {
    const { clock, run } = open()
    const cycleClosesAt = 500_000
    const oldest = run({ lock: 'a' }, { sleepMs: cycleClosesAt }, { lock: 'b' })
    const middle = run({ lock: 'b' }, { sleepMs: 1 }, { lock: 'c' })
    const youngest = run({ lock: 'c' }, { sleepMs: 1 }, { lock: 'a' })
    await clock.advance(cycleClosesAt)

    expect(await youngest).toEqual(new LockDeadlockError(['b', 'c', 'a']))
    expect(await middle).toBe(cycleClosesAt)
    expect(await oldest).toBe(cycleClosesAt)
  })

  it('keeps the locks of a victim while it rolls back, and reports a deadlock that it has swallowed', async () => {
    const { clock, locks, run } = open()
    const [cycleClosesAt, rollbackMs] = [1, 5]
    const survivor = run({ lock: 'a' }, { sleepMs: cycleClosesAt }, { lock: 'b' })
    const work = (txn: LockTransaction) =>
      Promise.all([txn.lock('b', noop), txn.lock('a', noop)]).catch(() => sleep(clock, rollbackMs))
    const victim = locks.transaction(work).catch((error) => error)
    await clock.advance(10)

    expect(await survivor, 'end of the survivor').toBe(cycleClosesAt + rollbackMs)
    expect(await victim).toBeInstanceOf(LockDeadlockError)
  })

  it.each([0, 100])('times out a nested transaction after %d ms, and leaves no lock', async (timeoutMs) => {
    const { clock, locks, run } = open(timeoutMs)
    const nested = locks.transaction((txn) => txn.lock('a', noop).then(() => run({ lock: 'b' }, { lock: 'a' })))
    await clock.advance(timeoutMs)
    expect(await nested).toEqual(new LockWaitTimeoutError('a', timeoutMs))
    expect(await run({ lock: 'a' }, { lock: 'b' }), 'gets both keys without waiting').toBe(timeoutMs)
  })

  it('keeps sections exclusive although nothing awaits them, and reports that', async () => {
    const { clock, locks, run } = open()
    const events: string[] = []
    const sectionMs = 10
    /** Starts a section, and returns after `durationMs` without awaiting it. */
    const start = (name: string, durationMs: number) =>
      locks
        .transaction((txn) => {
          txn
            .lock('a', async () => {
              events.push(`${name} starts at ${clock.now()}`)
              await sleep(clock, sectionMs)
            })
            .catch(() => events.push(`${name} is cancelled`))
          return sleep(clock, durationMs)
        })
        .catch((error) => error)

    // The first returns during its section, the second while it waits for the key, and the third during its section.
    const ends = [start('first', sectionMs / 2), start('second', sectionMs / 2), start('third', 1.5 * sectionMs)]
    await clock.advance(50)

    expect(events).toEqual(['first starts at 0', 'second is cancelled', `third starts at ${sectionMs}`])
    for (const end of ends) expect(await end).toBeInstanceOf(LockNotAwaitedError)
    expect(await run({ lock: 'a' }), 'gets the key without waiting').toBe(clock.now())
  })

  it('reports a lock call that outlives its transaction, or follows it', async () => {
    const { locks } = open()
    await expect(locks.transaction((txn) => void txn.lock('a', noop).catch(() => {}))).rejects.toThrow(
      LockNotAwaitedError,
    )
    const ended = await locks.transaction((txn) => txn)
    await expect(ended.lock('a', noop)).rejects.toThrow(ClosedError)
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
            // One call locks its keys in sorted order, and cannot deadlock. Locking `from` beforehand can.
            if (callCount === 2) await txn.lock(`${from}`, noop).then(() => sleep(clock, random.uint32() % 3))
            await txn.lock([`${from}`, `${to}`], noop)
            // Without isolation, this read-modify-write would lose updates.
            const before = [...counts]
            await sleep(clock, 1)
            for (const index of [from, to]) counts[index] = before[index]! + 1
          })
          .catch(() => {
            deadlockCount++
            return transfer(from, to)
          })

      const transferCount = 200
      for (let index = 0; index < transferCount; index++) {
        const from = random.uint32() % counts.length
        void transfer(from, (from + 1 + (random.uint32() % (counts.length - 1))) % counts.length)
      }
      await clock.advance(10_000)
      expect(counts.reduce((sum, count) => sum + count)).toBe(2 * transferCount)
      expect(deadlockCount).toBeLessThanOrEqual(maxDeadlocks)
    })
  })
})
