import type { Instant } from '../src/clock.ts'
import type { LockWait, LockWaitResult, WaiterManager } from '../src/waiter-manager.ts'
import type { TestApi } from './test-api.ts'

/**
 * The implementation under test, which initially has no waiters, and its clock. The implementation's wait timeout must
 * be configured to at least 1,000 ms.
 */
export interface WaiterManagerFixture {
  readonly waits: WaiterManager
  now(): Instant
  /** Advances time by `ms`, and resolves once everything due by then has run. */
  advance(ms: number): Promise<void>
}

/** Tells `waiterManagerCompliance` how to create the implementation under test. */
export interface WaiterManagerComplianceOptions {
  /** Called once for each test. */
  create(): WaiterManagerFixture | Promise<WaiterManagerFixture>
}

/**
 * Compliance suite for {@link WaiterManager}. If the implementation does not support waiting, the suite checks only that a
 * wait returns a timeout.
 */
export function waiterManagerCompliance(t: TestApi, options: WaiterManagerComplianceOptions): void {
  const { describe, it, expect } = t
  const key = (keyIndex: number) => Uint8Array.of(0x6b, keyIndex)

  interface TestContext extends WaiterManagerFixture {
    /**
     * Starts waiting for the lock of transaction `lockTs`. The result is stored in `results` under the waiter's start
     * timestamp.
     */
    startWaiting(startTs: bigint, keyIndex: number, lockTs: bigint, overrides?: Partial<LockWait>): Promise<void>
    readonly results: Map<bigint, LockWaitResult>
  }

  const test = (name: string, body: (ctx: TestContext) => Promise<void>) =>
    it(name, async () => {
      const fixture = await options.create()
      const results = new Map<bigint, LockWaitResult>()
      const startWaiting: TestContext['startWaiting'] = async (startTs, keyIndex, lockTs, overrides) => {
        const [isFirstLock, tag, deadline] = [false, new Uint8Array(0), fixture.now() + 1_000]
        results.set(
          startTs,
          await fixture.waits.wait({ key: key(keyIndex), startTs, lockTs, isFirstLock, tag, deadline, ...overrides }),
        )
      }
      if (fixture.waits.supports.waits) {
        await body({ ...fixture, startWaiting, results })
        return
      }
      await startWaiting(2n, 1, 1n)
      fixture.waits.release({ startTs: 1n, commitTs: 3n, keys: [key(1)] })
      expect([...results]).toEqual([[2n, { type: 'timeout' }]])
    })

  describe('lock waits compliance', () => {
    test('a release wakes only the waiters for its keys', async ({ waits, startWaiting, results, advance }) => {
      const pendingWaits = [startWaiting(20n, 1, 10n), startWaiting(21n, 1, 10n), startWaiting(22n, 2, 10n)]
      await advance(10)
      expect([...results]).toEqual([])
      waits.release({ startTs: 10n, commitTs: 15n, keys: [key(1), key(3)] })
      // How long the second waiter for the key is delayed before it wakes up depends on the implementation.
      await advance(500)
      expect([results.get(20n), results.get(21n), results.get(22n)]).toEqual([
        { type: 'released', lockTs: 10n, commitTs: 15n },
        { type: 'released', lockTs: 10n, commitTs: 15n },
        undefined,
      ])
      await advance(1_000)
      await Promise.all(pendingWaits)
      expect(results.get(22n)).toEqual({ type: 'timeout' })
    })

    test('the oldest transaction wakes first', async ({ waits, startWaiting, results, advance }) => {
      const pendingWaits = [startWaiting(22n, 1, 10n), startWaiting(20n, 1, 10n), startWaiting(21n, 1, 10n)]
      await advance(1)
      waits.release({ startTs: 10n, commitTs: 0n, keys: [key(1)] })
      await advance(500)
      await Promise.all(pendingWaits)
      expect([...results.keys()][0]).toBe(20n)
    })

    test('a wait times out at its deadline, and not before', async ({ startWaiting, results, now, advance }) => {
      const wait = startWaiting(20n, 1, 10n, { deadline: now() + 50 })
      await advance(49)
      expect([...results]).toEqual([])
      await advance(2)
      await wait
      expect(results.get(20n)).toEqual({ type: 'timeout' })
      const late = startWaiting(21n, 1, 10n, { deadline: now() - 1 })
      await advance(1)
      await late
      expect(results.get(21n)).toEqual({ type: 'timeout' })
    })

    test('a wait ends when its client cancels', async ({ startWaiting, results, advance }) => {
      const controller = new AbortController()
      const wait = startWaiting(20n, 1, 10n, { signal: controller.signal })
      const alreadyCancelled = startWaiting(21n, 1, 10n, { signal: AbortSignal.abort() })
      await advance(1)
      controller.abort()
      await advance(1)
      await Promise.all([wait, alreadyCancelled])
      expect([results.get(20n), results.get(21n)]).toEqual([{ type: 'timeout' }, { type: 'timeout' }])
    })

    test('one of two transactions that wait for each other gets a deadlock error', async ({
      startWaiting,
      results,
      advance,
    }) => {
      const pendingWaits = [startWaiting(20n, 1, 10n)]
      await advance(10)
      pendingWaits.push(startWaiting(10n, 2, 20n))
      await advance(100)
      expect(results.has(20n)).toBe(false)
      const result = results.get(10n)
      if (result?.type !== 'deadlock') throw new Error(`expected a deadlock, got ${result?.type}`)
      expect(
        result.chain.map(({ startTs, waitsForTs, key: lockedKey }) => [startTs, waitsForTs, [...lockedKey]]),
      ).toEqual([
        [20n, 10n, [...key(1)]],
        [10n, 20n, [...key(2)]],
      ])
      expect(result.deadlockKeyHash).toBe(result.chain[0]!.keyHash)
      await advance(1_000)
      await Promise.all(pendingWaits)
    })
  })
}
