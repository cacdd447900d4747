import { type Kv, type KvSnapshot, type MaybePromise, randomBelow } from '@stratakv/core'
import type { SeededRandom } from '@stratakv/testkit'

/**
 * Delays every result of a Kv by a random number of microtasks, sometimes none, to mix synchronous and asynchronous
 * steps.
 */
export function withRandomDelays(kv: Kv, random: SeededRandom): Kv {
  const delayed = async <T>(response: () => MaybePromise<T>, tickCount: number): Promise<T> => {
    for (let tick = 0; tick < tickCount; tick++) await Promise.resolve()
    return response()
  }
  return {
    snapshot: (context): MaybePromise<KvSnapshot> => {
      const tickCount = randomBelow(random, 4)
      return tickCount === 0 ? kv.snapshot(context) : delayed(() => kv.snapshot(context), tickCount)
    },
    write: (context, changes, onStage) => {
      const tickCount = randomBelow(random, 6)
      const before = randomBelow(random, 2) === 0
      if (before) return delayed(() => kv.write(context, changes, onStage), tickCount)
      return kv.write(context, changes, onStage).then(() => delayed(() => {}, tickCount))
    },
  }
}
