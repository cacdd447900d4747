import type { ColumnFamily, EngineIterator, EngineSnapshot, IterateOptions, MaybePromise } from '@stratakv/core'

/** Returns a promise that resolves after the latency of one read, or `undefined` if the read is not delayed. */
export type ReadDelay = () => Promise<void> | undefined

/**
 * A snapshot whose reads are delayed. On a memory engine, no simulated time passes between a command's reads and its
 * writes. On a busy real disk, the reads and the writes are milliseconds apart, and leadership can be transferred away
 * and back in between. The delay reproduces that window.
 */
export class SlowSnapshot implements EngineSnapshot {
  readonly #inner: EngineSnapshot
  readonly #readDelay: ReadDelay

  constructor(inner: EngineSnapshot, readDelay: ReadDelay) {
    this.#inner = inner
    this.#readDelay = readDelay
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    return withDelay(this.#inner.get(cf, key), this.#readDelay)
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    return withDelay(this.#inner.getMany(cf, keys), this.#readDelay)
  }

  iterate(cf: ColumnFamily, options?: IterateOptions): EngineIterator {
    return new SlowIterator(this.#inner.iterate(cf, options), this.#readDelay)
  }

  release(): void {
    this.#inner.release()
  }
}

/** Delays seeks, but not `next` and `prev`, to simulate readahead. */
class SlowIterator implements EngineIterator {
  readonly #inner: EngineIterator
  readonly #readDelay: ReadDelay

  constructor(inner: EngineIterator, readDelay: ReadDelay) {
    this.#inner = inner
    this.#readDelay = readDelay
  }

  get valid(): boolean {
    return this.#inner.valid
  }

  get key(): Uint8Array {
    return this.#inner.key
  }

  get value(): Uint8Array {
    return this.#inner.value
  }

  seek(key: Uint8Array): MaybePromise<boolean> {
    return withDelay(this.#inner.seek(key), this.#readDelay)
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    return withDelay(this.#inner.seekForPrev(key), this.#readDelay)
  }

  seekToFirst(): MaybePromise<boolean> {
    return withDelay(this.#inner.seekToFirst(), this.#readDelay)
  }

  seekToLast(): MaybePromise<boolean> {
    return withDelay(this.#inner.seekToLast(), this.#readDelay)
  }

  next(): MaybePromise<boolean> {
    return this.#inner.next()
  }

  prev(): MaybePromise<boolean> {
    return this.#inner.prev()
  }

  close(): void {
    this.#inner.close()
  }
}

function withDelay<T>(result: MaybePromise<T>, readDelay: ReadDelay): MaybePromise<T> {
  const delay = readDelay()
  if (delay === undefined) return result
  return delay.then(() => result)
}
