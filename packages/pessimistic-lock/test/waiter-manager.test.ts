import type { LockWait, LockWaitResult } from '@stratakv/core'
import { createWaiterManager, type WaiterManagerOptions } from '@stratakv/pessimistic-lock'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it, vi } from 'vitest'
import { openLeader } from './support/detectors.ts'
import { text } from './support/locked-regions.ts'
import { recordedTelemetry } from './support/recorded-telemetry.ts'

const [defaultWaitTimeoutMs, defaultWakeUpDelayMs] = [1_000, 20]

function open(options?: WaiterManagerOptions) {
  const clock = simulatedClock()
  const detector = openLeader(clock)
  const { telemetry, values } = recordedTelemetry()
  const waits = createWaiterManager({ clock, detector, telemetry }, options)
  const ends: string[] = []
  const describeEnd = (end: LockWaitResult) =>
    end.type === 'released' ? `released by ${end.lockTs} at ${end.commitTs}` : end.type
  return {
    clock,
    detector,
    waits,
    values,
    /** `<transaction> at <time>: <end>`, in the order of the ends. A release ends in `by <holder> at <commit ts>`. */
    ends,
    /** Transaction `startTs` waits for `key`, which `lockTs` holds. */
    wait(startTs: bigint, key: string, lockTs: bigint, wait: Partial<LockWait> = {}) {
      const [deadline, isFirstLock, tag] = [Number.POSITIVE_INFINITY, false, new Uint8Array(0)]
      waits.wait({ key: text(key), startTs, lockTs, deadline, isFirstLock, tag, ...wait }).then((end) => {
        ends.push(`${startTs} at ${clock.now()}: ${describeEnd(end)}`)
      })
    },
    /** Transaction `startTs` commits at `commitTs`, or rolls back if that is 0. */
    release: (startTs: bigint, commitTs: bigint, ...keys: string[]) =>
      waits.release({ startTs, commitTs, keys: keys.map(text) }),
  }
}

describe('lock waits', () => {
  it('wake the oldest transaction immediately and the others after a delay', async () => {
    const { clock, wait, release, ends } = open()
    for (const startTs of [22n, 20n, 21n]) wait(startTs, 'a', 10n)
    await clock.advance(100)
    release(10n, 15n, 'a')
    await clock.advance(1_000)
    expect(ends).toEqual([
      '20 at 100: released by 10 at 15',
      `22 at ${100 + defaultWakeUpDelayMs}: released by 10 at 15`,
      `21 at ${100 + defaultWakeUpDelayMs}: released by 10 at 15`,
    ])
    clock.assertIdle()
  })

  it('go on if the key is locked again, until the next release or their own deadline', async () => {
    const { clock, waits, wait, release, ends } = open()
    for (const startTs of [22n, 20n, 21n]) wait(startTs, 'a', 10n)
    release(10n, 15n, 'a')
    waits.onAcquired!({ startTs: 20n, keys: [text('a')] })
    expect(waits.activeWaits.map(({ edge }) => edge.waitsForTs)).toEqual([20n, 20n])
    await clock.advance(100)
    release(20n, 25n, 'a')
    // A new waiter also shows that the key is locked again.
    wait(23n, 'a', 21n)
    await clock.advance(2_000)
    expect(ends).toEqual([
      '20 at 0: released by 10 at 15',
      '21 at 100: released by 20 at 25',
      // A wait that has seen a release reports that at its deadline, and not a timeout.
      `22 at ${defaultWaitTimeoutMs}: released by 20 at 25`,
      `23 at ${100 + defaultWaitTimeoutMs}: timeout`,
    ])
    clock.assertIdle()
  })

  it('detect a deadlock with the new holder of the key', async () => {
    const { clock, waits, wait, release, ends } = open()
    for (const startTs of [20n, 21n]) wait(startTs, 'a', 10n)
    release(10n, 15n, 'a')
    waits.onAcquired!({ startTs: 20n, keys: [text('a')] })
    // 21 now waits for 20, so this closes a cycle.
    wait(20n, 'b', 21n)
    await clock.advance(100)
    expect(ends).toEqual(['20 at 0: released by 10 at 15', '20 at 0: deadlock'])
  })

  it('cost the same timers and edges per handover, however many there are', () => {
    const [few, many] = [100n, 1000n].map((count) => {
      const { clock, detector, waits, wait, release } = open()
      const handOver = (from: bigint) => {
        release(from, 0n, 'a')
        waits.onAcquired!({ startTs: from + 1n, keys: [text('a')] })
      }
      for (let startTs = 1n; startTs <= count; startTs++) wait(startTs, 'a', 0n)
      // The first release removes the edge that each wait has added.
      handOver(0n)
      const spies = [vi.spyOn(clock, 'after'), vi.spyOn(detector, 'detect'), vi.spyOn(detector, 'cleanUpWaitFor')]
      for (let from = 1n; from <= 20n; from++) handOver(from)
      return spies.map(({ mock }) => mock.calls.length)
    })
    expect(many).toEqual(few)
  })

  it('at the end of a long queue deadlock with the new holder, and not with the previous one', async () => {
    const { clock, waits, wait, release, ends } = open()
    for (let startTs = 2n; startTs <= 500n; startTs++) wait(startTs, 'a', 1n)
    release(1n, 0n, 'a')
    waits.onAcquired!({ startTs: 2n, keys: [text('a')] })
    // The previous holder and the new one each wait for a transaction at the end of the queue.
    wait(1n, 'b', 499n)
    wait(2n, 'c', 500n)
    await clock.advance(900)
    // The edges of a long queue move to the new holder in batches, so the cycle is found a little later.
    expect(ends).toEqual(['2 at 0: released by 1 at 0', '500 at 20: deadlock'])
    waits.close()
    clock.assertIdle()
  })

  it('reject a key that is not bytes', async () => {
    const { waits, wait } = open()
    await expect(waits.wait({ key: 'a' } as never)).rejects.toMatchObject({ argument: 'wait.key' })
    wait(2n, 'a', 1n)
    expect(() => waits.release({ startTs: 1n, commitTs: 0n, keys: ['a' as never] })).toThrow('release.keys[0]')
  })

  it('never last longer because of a release', async () => {
    const wakeUpDelayMs = 50
    const { clock, wait, release, ends } = open({ wakeUpDelayMs })
    wait(20n, 'a', 10n)
    wait(21n, 'a', 10n, { deadline: 30 })
    wait(22n, 'a', 10n)
    wait(23n, 'a', 10n)
    await clock.advance(10)
    release(10n, 15n, 'a')
    await clock.advance(30)
    release(20n, 0n, 'a')
    await clock.advance(1_000)
    expect(ends).toEqual([
      '20 at 10: released by 10 at 15',
      // Its own deadline comes before the delayed wake-up.
      '21 at 30: released by 10 at 15',
      '22 at 40: released by 20 at 0',
      // The delay counts from the first release. The second does not restart it.
      `23 at ${10 + wakeUpDelayMs}: released by 20 at 0`,
    ])
  })

  it('end at their own limit or at the configured one, whichever comes first', async () => {
    const { clock, wait, waits, ends } = open({ waitTimeoutMs: 500 })
    wait(20n, 'a', 10n)
    wait(21n, 'b', 10n, { deadline: 100 })
    waits.update({ waitTimeoutMs: 200 })
    wait(22n, 'c', 10n)
    await clock.advance(1_000)
    expect(ends).toEqual(['21 at 100: timeout', '22 at 200: timeout', '20 at 500: timeout'])
  })

  it('use a changed delay for the next release', async () => {
    const { clock, wait, waits, release, ends } = open()
    for (const startTs of [20n, 21n]) wait(startTs, 'a', 10n)
    waits.update({ wakeUpDelayMs: 300 })
    release(10n, 15n, 'a')
    await clock.advance(1_000)
    expect(ends[1]).toBe('21 at 300: released by 10 at 15')
  })

  it('end when the same transaction waits for the same key again', async () => {
    const { clock, wait, release, ends } = open()
    wait(20n, 'a', 10n)
    await clock.advance(5)
    wait(20n, 'a', 11n)
    await clock.advance(5)
    release(11n, 15n, 'a')
    await clock.advance(5)
    expect(ends).toEqual(['20 at 5: timeout', '20 at 10: released by 11 at 15'])
  })

  it("are listed and counted while in progress, with the client's tag", async () => {
    const { clock, wait, waits, values } = open()
    wait(20n, 'a', 10n, { tag: text('mark') })
    wait(21n, 'a', 10n)
    expect(waits.activeWaits).toMatchObject([
      { edge: { startTs: 20n, waitsForTs: 10n, key: text('a'), tag: text('mark') }, startedAt: clock.now() },
      { edge: { startTs: 21n } },
    ])
    expect(values['tikv_lock_manager_wait_table_status txns']).toBe(2)
    expect(values['tikv_lock_manager_wait_table_status locks']).toBe(1)
    await clock.advance(defaultWaitTimeoutMs)
    expect(waits.activeWaits).toEqual([])
    expect(values['tikv_lock_manager_wait_table_status txns']).toBe(0)
  })

  it('are registered with the detector, unless the transaction holds no other lock', async () => {
    const { clock, detector, wait, release } = open()
    wait(19n, 'a', 10n, { isFirstLock: true })
    wait(20n, 'a', 10n)
    wait(21n, 'a', 10n)
    wait(22n, 'b', 10n, { deadline: 50 })
    expect(detector.edges.map(({ startTs }) => startTs)).toEqual([20n, 21n, 22n])
    // 20 and 21 are woken later, but they do not wait for 10 any more.
    release(10n, 15n, 'a')
    expect(detector.edges.map(({ startTs }) => startTs)).toEqual([22n])
    await clock.advance(50)
    expect(detector.edges).toEqual([])
  })

  it('end when the node stops', async () => {
    const { clock, wait, waits, ends } = open()
    wait(20n, 'a', 10n)
    waits.close()
    wait(21n, 'a', 10n)
    await clock.advance(0)
    expect(ends.sort()).toEqual(['20 at 0: timeout', '21 at 0: timeout'])
    clock.assertIdle()
  })
})
