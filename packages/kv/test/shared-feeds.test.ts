// @module-tag slow
import { randomBelow, seededRandom } from '@stratakv/core'
import { type Backend, bytesCodec, type Change, type Key, open } from '@stratakv/kv'
import { expect, it, onTestFinished } from 'vitest'
import { collect, openDatabase } from './open-database.ts'

/** Opens a database that records its open change feeds. */
async function openCounted() {
  const { node, advance } = await openDatabase()
  const feeds = new Set<object>()
  const counts = { peak: 0, delivered: 0 }
  const backend: Backend = {
    txn: (work, options) => node.txn(work, options),
    snapshot: (options) => node.snapshot(options),
    import: (pairs, options) => node.import(pairs, options),
    changes(options) {
      const changes = node.changes(options)
      const iterate = () => {
        const batches = changes.batches()[Symbol.asyncIterator]()
        counts.peak = Math.max(counts.peak, feeds.add(batches).size)
        return {
          async next() {
            const result = await batches.next()
            counts.delivered += result.value?.changes.length ?? 0
            return result
          },
          return() {
            feeds.delete(batches)
            return batches.return!()
          },
        }
      }
      return { ...changes, batches: () => ({ [Symbol.asyncIterator]: iterate }) }
    },
  }
  const db = await open(backend, { sweepIntervalMs: Number.POSITIVE_INFINITY })
  onTestFinished(() => db.close())
  return { db, advance, feeds, counts }
}

it('serves many watches from one feed, which leaves out unrelated keys and closes with the last of them', async () => {
  const { db, feeds, counts } = await openCounted()
  const users = Array.from({ length: 2000 }, (_, user) => user)
  const seen = Promise.all(users.map((user) => collect(db.watch(['inbox', user]), 2)))
  const writeAll = () => db.transaction((tx) => users.map((user) => tx.set(['inbox', user, 'last'], user)))
  await writeAll()
  await expect.poll(() => counts.delivered >= users.length && feeds.size).toBe(1)
  counts.delivered = 0
  await db.set(['other'], 0)
  await writeAll()
  expect((await seen).map((changes) => changes.map(({ value }) => value))).toEqual(users.map((user) => [user, user]))
  expect([counts.delivered <= users.length, feeds.size]).toEqual([true, 0])
})

it('gives each watch its own bytes, and does not buffer for one that has stopped reading', async () => {
  const { db, feeds } = await openCounted()
  const blobs = db.subspace(['blobs'], { codec: bytesCodec })
  const slow = blobs.watch()[Symbol.asyncIterator]()
  const first = slow.next()
  const fast = (async () => {
    for await (const { key, value } of blobs.watch()) if (value!.fill(0) && key[0] === 40) break
  })()
  for (let index = 0; index <= 40; index++) await blobs.set([index], new Uint8Array(2 ** 19).fill(index))
  await fast
  expect(feeds.size).toBe(0)
  const changes = [(await first).value, ...(await collect({ [Symbol.asyncIterator]: () => slow }, 40))]
  expect(changes.map(({ value }) => value.at(-1))).toEqual(Array.from({ length: 41 }, (_, index) => index))
})

it.each([1, 2, 3])(
  'delivers exactly the matching changes to watches that start and stall at random, seed %i',
  async (seed) => {
    const { db, advance, feeds, counts } = await openCounted()
    const random = seededRandom(seed)
    const pick = <T>(items: readonly T[]) => items[randomBelow(random, items.length)]!
    const parts = ['a', 'a\0', 'ab', 'b', 0, 255, 256, -1, null, true]
    const prefixes: Key[] = [[], ...parts.flatMap((part) => [[part], ...parts.map((second) => [part, second])])]
    const log: { key: Key; value: number }[] = []
    const starts: { from: bigint; index: number }[] = []
    const expected = (prefix: Key, index: number) =>
      log.slice(index).filter(({ key }) => prefix.every((part, at) => part === key[at]))
    let resume = () => {}
    const resumed = new Promise<void>((resolve) => (resume = resolve))
    const watches: { prefix: Key; index: number; seen: Pick<Change, 'key' | 'value'>[] }[] = []
    const done: Promise<void>[] = []
    for (let round = 0; round < 150; round++) {
      starts.push({ from: (await db.snapshot()).timestamp, index: log.length })
      const { from, index } = pick([pick(starts), starts.at(-1)!, { from: undefined, index: log.length }])
      const watch: (typeof watches)[0] = { prefix: pick([pick(prefixes), [pick(parts)], []]), index, seen: [] }
      const stalls = pick([false, false, true])
      const follow = async () => {
        let last = from ?? 0n
        for await (const { changes, checkpoint } of db.watch(watch.prefix, { from }).batches()) {
          expect(checkpoint).toBeGreaterThan(last)
          last = checkpoint
          watch.seen.push(...changes.map(({ key, value }) => ({ key, value: Number(value) })))
          if (stalls) await resumed
        }
      }
      watches.push(watch)
      done.push(follow())
      for (let count = 0; count < 4; count++) {
        const write = { key: [pick(parts), pick(parts)], value: log.length }
        log.push(write)
        await db.set(write.key, `${write.value}`.padEnd(pick([0, 0, 0, 100_000])))
      }
      if (round % 5 === 0) await advance(6000)
    }
    resume()
    for (const { prefix, index, seen } of watches) await expect.poll(() => seen).toEqual(expected(prefix, index))
    await expect.poll(() => feeds.size).toBe(1)
    await db.close()
    await Promise.all(done)
    expect([counts.peak <= 16, feeds.size]).toEqual([true, 0])
  },
)
