import {
  type EngineIterator,
  type EngineReader,
  type EngineSnapshot,
  type KvEngine,
  type MaybePromise,
  randomBelow,
  type SeededRandom,
} from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'

/** Maximum number of microtasks per engine operation. */
const maxTicks = 6

/** The error of writes that fail on purpose. */
export class InjectedFailure extends Error {}

/**
 * A memory engine with random delays. A write takes effect somewhere between its call and the end of its promise, and
 * reads may be delayed too. Some writes fail, with or without an effect. `lastSnapshot` is the memory engine's own
 * snapshot, to compare with.
 */
export class SlowEngine implements KvEngine {
  readonly supports = { durable: false }
  readonly #engine = createMemoryEngine()
  readonly #random: SeededRandom
  readonly #failurePercent: number
  #queue: Promise<void> = Promise.resolve()
  lastSnapshot: EngineSnapshot | undefined

  constructor(random: SeededRandom, { failurePercent }: { readonly failurePercent: number }) {
    this.#random = random
    this.#failurePercent = failurePercent
  }

  get: KvEngine['get'] = (cf, key) => this.#engine.get(cf, key)
  getMany: KvEngine['getMany'] = (cf, keys) => this.#engine.getMany(cf, keys)
  iterate: KvEngine['iterate'] = (cf, options) => this.#engine.iterate(cf, options)
  syncWal: KvEngine['syncWal'] = () => this.#engine.syncWal()
  approximateSizeBytes: KvEngine['approximateSizeBytes'] = (...range) => this.#engine.approximateSizeBytes(...range)
  close: KvEngine['close'] = () => this.#engine.close()

  write: KvEngine['write'] = (batch, options) => this.#enqueue(() => this.#engine.write(batch, options))
  deleteRange: KvEngine['deleteRange'] = (...range) => this.#enqueue(() => this.#engine.deleteRange(...range))

  snapshot(): EngineSnapshot {
    const snapshot = this.#engine.snapshot()
    this.lastSnapshot = snapshot
    return {
      get: (cf, key) => this.#later(() => snapshot.get(cf, key)),
      getMany: (cf, keys) => this.#later(() => snapshot.getMany(cf, keys)),
      iterate: (cf, options) => this.#slowIterator(snapshot.iterate(cf, options)),
      release: () => snapshot.release(),
    } satisfies EngineReader & EngineSnapshot
  }

  #slowIterator(iterator: EngineIterator): EngineIterator {
    return {
      get valid() {
        return iterator.valid
      },
      get key() {
        return iterator.key
      },
      get value() {
        return iterator.value
      },
      seek: (key) => this.#later(() => iterator.seek(key)),
      seekForPrev: (key) => this.#later(() => iterator.seekForPrev(key)),
      seekToFirst: () => this.#later(() => iterator.seekToFirst()),
      seekToLast: () => this.#later(() => iterator.seekToLast()),
      next: () => this.#later(() => iterator.next()),
      prev: () => this.#later(() => iterator.prev()),
      close: () => iterator.close(),
    }
  }

  #later<T>(read: () => MaybePromise<T>): MaybePromise<T> {
    const ticks = randomBelow(this.#random, maxTicks)
    return ticks === 0 ? read() : this.#ticks(ticks).then(read)
  }

  #enqueue(write: () => Promise<void>): Promise<void> {
    const queued = this.#queue.then(async () => {
      const [before, after] = [randomBelow(this.#random, maxTicks), randomBelow(this.#random, maxTicks)]
      const fails = randomBelow(this.#random, 100) < this.#failurePercent
      await this.#ticks(before)
      if (!fails || randomBelow(this.#random, 2) === 0) await write()
      await this.#ticks(after)
      if (fails) throw new InjectedFailure()
    })
    this.#queue = queued.catch(() => {})
    return queued
  }

  async #ticks(count: number): Promise<void> {
    for (let tick = 0; tick < count; tick++) await undefined
  }
}
