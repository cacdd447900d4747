import {
  chain,
  compareBytes,
  type EngineIterator,
  type EngineReader,
  isPromise,
  type MaybePromise,
  runSteps,
  type Steps,
  type Timestamp,
  wait,
} from '@stratakv/core'
import { awaitPromise } from '@stratakv/core/internal'
import { timestampBytes, versionsEnd } from './key.ts'
import { seekVersion, skipNewerVersions, stepsBeforeSeek, timestampSuffix } from './version-cursor.ts'

/** Fewer keys are sought one by one, which the record cache can serve. */
const minSweepKeyCount = 16
/** A sweep continues while it steps over at most this many records per key on average. A seek costs about as much. */
const stepsPerKey = 16
/** Maximum number of seeks of one batch that wait for the engine at the same time. */
const maxConcurrentSeeks = 4
/** Maximum number of keys that a {@link PagedLookup} loads at once, without yielding to the event loop. */
const lookupPageSize = 128

/**
 * Calls `visit` for each key, in any order, with a write cursor at the key's newest version at or below `timestamp`, or
 * past the key if there is none. `visit` may move the cursor over older versions of that key.
 *
 * Adjacent keys, as in a bulk load or an index range, need a single seek: one cursor steps from key to key. From the first
 * large gap on, each key needs its own seek, and those that wait for the disk run concurrently.
 */
export function* visitVersions(
  source: EngineReader,
  keys: readonly Uint8Array[],
  timestamp: Timestamp,
  visit: (cursor: EngineIterator, index: number) => MaybePromise<void>,
): Steps<void> {
  const order = [...keys.keys()].sort((left, right) => compareBytes(keys[left]!, keys[right]!))
  const bounds = { lowerBound: keys[order[0]!]!, upperBound: versionsEnd(keys[order.at(-1)!]!) }
  let position = 0

  function* sweep(): Steps<void> {
    const cursor = source.iterate('write', bounds)
    const suffix = timestampSuffix(timestamp)
    try {
      yield* wait(cursor.seekToFirst())
      for (let stepCount = 0; position < order.length; position++) {
        const key = keys[order[position]!]!
        // The cursor has passed the newest version of a repeated key.
        if (position > 0 && compareBytes(key, keys[order[position - 1]!]!) === 0) return
        while (cursor.valid && compareBytes(cursor.key, key) < 0) {
          // The first gap must be small, so that scattered keys waste few steps.
          if (stepCount++ >= stepsBeforeSeek + stepsPerKey * (position - 1)) return
          const moved = cursor.next()
          if (isPromise(moved)) yield* awaitPromise(moved)
        }
        yield* skipNewerVersions(cursor, key, suffix)
        yield* wait(visit(cursor, order[position]!))
      }
    } finally {
      cursor.close()
    }
  }

  function* seekRemaining(): Steps<void> {
    const cursor = source.iterate('write', { expectedCount: 1, prefixSeekSuffixBytes: timestampBytes, ...bounds })
    try {
      while (position < order.length) {
        const index = order[position++]!
        const found = seekVersion(cursor, keys[index]!, timestamp)
        if (isPromise(found)) yield* awaitPromise(found)
        const visited = visit(cursor, index)
        if (isPromise(visited)) yield* awaitPromise(visited)
      }
    } finally {
      // After an error, this stops the other cursors too.
      position = order.length
      cursor.close()
    }
  }

  if (keys.length >= minSweepKeyCount) yield* sweep()
  const first = position < order.length ? runSteps(seekRemaining()) : undefined
  if (!isPromise(first)) return
  const otherCount = Math.min(maxConcurrentSeeks - 1, order.length - position)
  const others = Array.from({ length: otherCount }, async () => runSteps(seekRemaining()))
  for (const result of yield* awaitPromise(Promise.allSettled([first, ...others])))
    if (result.status === 'rejected') throw result.reason
}

/** Looks up a list of keys in pages, for a caller that asks for them one by one and in order. */
export class PagedLookup<T> {
  readonly #keys: readonly Uint8Array[]
  readonly #load: (keys: readonly Uint8Array[]) => MaybePromise<readonly T[]>
  #pageStart = 0
  #page: readonly T[] = []

  constructor(keys: readonly Uint8Array[], load: (keys: readonly Uint8Array[]) => MaybePromise<readonly T[]>) {
    this.#keys = keys
    this.#load = load
  }

  get(index: number): MaybePromise<T> {
    const offset = index - this.#pageStart
    if (offset >= 0 && offset < this.#page.length) return this.#page[offset]!
    return chain(this.#load(this.#keys.slice(index, index + lookupPageSize)), (page) => {
      this.#pageStart = index
      this.#page = page
      return page[0]!
    })
  }
}
