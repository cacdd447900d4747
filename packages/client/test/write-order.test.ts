import { keyInRange, noTelemetry } from '@stratakv/core'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { CallAbortedError, createClient, type RawClient } from '../src/index.ts'
import { WriteOrder, type WriteTarget } from '../src/write-order.ts'
import { ScriptedCluster } from './support/scripted-cluster.ts'

const busy = { serverIsBusy: { reason: 'busy', backoffMs: 0, estimatedWaitMs: 0, appliedIndex: 0 } }

function start() {
  const cluster = new ScriptedCluster(1)
  cluster.isSlow = true
  const clock = simulatedClock()
  const deps = { ...cluster, clock, random: seededRandom(1), telemetry: noTelemetry() }
  const { raw } = createClient(deps, { raw: { protectTxnData: false, maxBatchKeys: 1 } })
  const stored = async (key: string) => (await raw.get(key))?.[0]
  return { cluster, clock, raw, stored }
}

const [one, two] = [Uint8Array.of(1), Uint8Array.of(2)]
type Write = readonly [name: string, write: (raw: RawClient, value: Uint8Array) => Promise<unknown>, deletes: boolean]
const writes: readonly Write[] = [
  ['put', (raw, value) => raw.put('k', value), false],
  ['batchPut', (raw, value) => raw.batchPut([{ key: 'k', value }]), false],
  ['delete', (raw) => raw.delete('k'), true],
  ['batchDelete', (raw) => raw.batchDelete(['k']), true],
  ['deleteRange', (raw) => raw.deleteRange({ start: 'a', end: 'z' }), true],
]

describe('raw writes to one key', () => {
  for (const [firstName, first, firstDeletes] of writes) {
    it.each(writes)(`%s does not overtake a retried ${firstName}`, async (_, second, deletes) => {
      const { cluster, clock, raw, stored } = start()
      await raw.put('k', Uint8Array.of(0))
      cluster.script.push(busy)
      await clock.settle(Promise.all([first(raw, one), second(raw, two)]), 10_000)
      expect(await stored('k')).toBe(deletes ? undefined : 2)
    })

    it(`compareAndSwap sees a retried ${firstName}`, async () => {
      const { cluster, clock, raw } = start()
      await raw.put('k', Uint8Array.of(0))
      cluster.script.push(busy)
      const calls = [first(raw, one), raw.compareAndSwap('k', { previous: firstDeletes ? undefined : one, value: two })]
      expect((await clock.settle(Promise.all(calls), 10_000))[1]).toMatchObject({ swapped: true })
    })
  }

  it('do not delay writes to other keys, and stay in order if one is aborted', async () => {
    const { cluster, clock, raw, stored } = start()
    await raw.put('k', Uint8Array.of(0))
    cluster.script.push(busy)
    const aborter = new AbortController()
    const first = raw.put('k', one)
    const aborted = raw.delete('k', { signal: aborter.signal })
    const last = raw.put('k', two)
    aborter.abort()
    await expect(aborted).rejects.toThrow(CallAbortedError)
    await Promise.all([raw.put('other', one), raw.deleteRange({ start: 'l', end: 'n' })])
    expect(await stored('k')).toBe(0)
    await clock.settle(Promise.all([first, last]), 10_000)
    expect(await stored('k')).toBe(2)
  })

  it('end with the last value if a batch repeats the key', async () => {
    const { cluster, clock, raw, stored } = start()
    cluster.script.push(busy)
    await clock.settle(raw.batchPut([one, two].map((value) => ({ key: 'k', value }))), 10_000)
    expect(await stored('k')).toBe(2)
  })
})

it('lets a write start exactly when no earlier write to its keys is left', async () => {
  const key = fc.integer({ min: 1, max: 6 }).map((byte) => Uint8Array.of(byte))
  const target = fc.oneof(
    fc.array(key, { maxLength: 3 }),
    fc
      .record({ start: key, end: fc.oneof(key, fc.constant(new Uint8Array())) })
      .filter(({ start, end }) => !(end[0]! <= start[0]!)),
  )
  const keysOf = (each: WriteTarget) =>
    'start' in each
      ? [1, 2, 3, 4, 5, 6].filter((byte) => keyInRange(Uint8Array.of(byte), each.start, each.end))
      : each.map(([byte]) => byte!)
  await fc.assert(
    fc.property(fc.array(fc.oneof(target, fc.nat()), { maxLength: 40 }), (steps) => {
      const order = new WriteOrder()
      let turns: ReturnType<WriteOrder['enter']>[] = []
      for (const step of steps) {
        const live = turns.filter(({ hasEnded }) => !hasEnded)
        if (typeof step !== 'number') turns.push(order.enter(step))
        else if (live.length > 0) order.leave(live[step % live.length]!)
        const left: typeof turns = []
        for (const turn of turns) {
          const isBlocked = left.some((earlier) =>
            keysOf(earlier.target).some((byte) => keysOf(turn.target).includes(byte)),
          )
          expect(turn.blockerCount > 0).toBe(isBlocked)
          if (isBlocked || !turn.hasEnded) left.push(turn)
        }
        turns = left
      }
    }),
    { numRuns: 300 },
  )
})
