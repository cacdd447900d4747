import { randomBelow } from '@stratakv/core'
import { seededRandom } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { startMigratingNode } from './migrating-node.ts'

const text = (value: Uint8Array | undefined) => value && new TextDecoder().decode(value)

const writerCount = 4
const stepCount = 60
const keysOfWriter = 6

/**
 * V1 and V2 clients write throughout a migration that is randomly started, rolled back and committed. A map models the
 * expected data.
 */
async function runHistory(seed: number): Promise<void> {
  const fixture = await startMigratingNode(seed)
  const { v1, v2, migration, settle, clock } = fixture
  const random = seededRandom(seed)
  const model = new Map<string, string>()
  let isV2Served = false
  let isV1Served = true

  /** Each writer has its own keys, so that the model is exact despite the concurrency. */
  const write = async (writer: number, step: number) => {
    const key = `${'abmrtx'[randomBelow(random, 6)]}${writer}-${randomBelow(random, keysOfWriter)}`
    const value = `${step}`
    const isV2 = isV2Served && (!isV1Served || randomBelow(random, 2) === 0)
    const raw = isV2 ? v2 : v1
    const seen = text(await raw.get(key))
    expect([seed, step, key, seen]).toEqual([seed, step, key, model.get(key)])
    const kind = randomBelow(random, 10)
    if (kind < 3) {
      await raw.delete(key)
      model.delete(key)
    } else if (kind < 5) {
      const { swapped } = await raw.compareAndSwap(key, { previous: seen, value })
      expect([seed, step, key, swapped]).toEqual([seed, step, key, true])
      model.set(key, value)
    } else {
      await raw.put(key, value)
      model.set(key, value)
    }
  }

  const checkAll = async () => {
    const found: [string, string][] = []
    const raw = isV2Served ? v2 : v1
    for await (const { key, value } of raw.scan({}, { pageSize: 7 })) found.push([text(key)!, text(value)!])
    expect([seed, ...found]).toEqual([seed, ...[...model].sort(([left], [right]) => (left < right ? -1 : 1))])
  }

  try {
    for (let step = 0; step < stepCount; step++) {
      const work = Array.from({ length: writerCount }, (_, writer) => write(writer, step))
      await settle(Promise.all(work))
      if (step % 10 === 5) await settle(checkAll())
      // Advance the clock only slightly, so that the clients keep running while the stores work.
      await clock.advance(randomBelow(random, 300))
      if (!isV1Served || randomBelow(random, 5) > 0) continue
      if (!isV2Served) {
        await settle(migration.begin())
        isV2Served = true
      } else if (randomBelow(random, 3) === 0) {
        await settle(migration.rollBack())
        isV2Served = false
      } else if (randomBelow(random, 2) === 0) {
        // The V1 clients have been idle for a while, and the V2 clients write during the commit.
        isV1Served = false
        await settle(migration.awaitCopied())
        for (let pause = 0; pause < 12; pause++) {
          await settle(write(0, step))
          await clock.advance(1000)
        }
        await settle(Promise.all([migration.commit(), ...[1, 2, 3].map((writer) => write(writer, step))]))
      }
    }
    await settle(checkAll())
  } finally {
    await fixture.close()
  }
}

it('V1 and V2 clients match the model before, during and after a migration', async () => {
  for (let seed = 1; seed <= 6; seed++) await runHistory(seed)
}, 60_000)
