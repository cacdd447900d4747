import { type Clock, compareBytes, type EngineReader, isPromise, keyInRange, type Region, sleep } from '@stratakv/core'
import { partitionPoint } from '@stratakv/core/internal'
import { decodeLock } from '@stratakv/mvcc'
import { dataMaxKey, dataMinKey, originKey, type RegionView } from '@stratakv/raftstore'
import { type ListedLock, oldestLocks } from './oldest-locks.ts'

export interface LockScanResult {
  /** The oldest locks, as selected by {@link oldestLocks}. */
  readonly locks: readonly ListedLock[]
  /** Number of locks found, including those omitted from `locks`. */
  readonly foundCount: number
  /** False if the scan timed out, in which case the locks with the highest keys are missing. */
  readonly isComplete: boolean
}

export interface LockCfScannerDeps {
  readonly engine: EngineReader
  readonly clock: Clock
  /** The regions of the store, in any order. */
  readonly regions: () => readonly RegionView[]
}

/** Number of locks read before yielding to the event loop. */
const maxPageSize = 1000
/** Time limit of one scan, which is enough for about 100,000 locks. */
const scanTimeoutMs = 1000

/** Scans the lock CF for the persisted locks in the regions that this store leads. */
export class LockCfScanner {
  readonly #deps: LockCfScannerDeps
  #pendingScan: Promise<LockScanResult> | undefined

  constructor(deps: LockCfScannerDeps) {
    this.#deps = deps
  }

  /** Returns the oldest locks. Concurrent callers share one scan. @throws MvccCorruptionError, or an engine error */
  list(): Promise<LockScanResult> {
    this.#pendingScan ??= this.#run().finally(() => {
      this.#pendingScan = undefined
    })
    return this.#pendingScan
  }

  async #run(): Promise<LockScanResult> {
    const { engine, clock } = this.#deps
    const deadline = clock.now() + scanTimeoutMs
    const cursor = engine.iterate('lock', { lowerBound: dataMinKey, upperBound: dataMaxKey })
    let oldest: readonly ListedLock[] = []
    let foundCount = 0

    try {
      const first = cursor.seekToFirst()
      let isValid = isPromise(first) ? await first : first
      while (isValid) {
        const page: LockRecord[] = []
        while (isValid && page.length < maxPageSize) {
          page.push({ key: originKey(cursor.key), record: cursor.value })
          const nextResult = cursor.next()
          isValid = isPromise(nextResult) ? await nextResult : nextResult
        }

        const found = this.#filterLeaderLocks(page)
        foundCount += found.length
        oldest = oldestLocks([...oldest, ...found])
        if (isValid && clock.now() >= deadline) return { locks: oldest, foundCount, isComplete: false }
        await sleep(clock, 0)
      }
      return { locks: oldest, foundCount, isComplete: true }
    } finally {
      cursor.close()
    }
  }

  /** Returns the locks of a page that belong to regions led by this store. Other stores report the rest. */
  #filterLeaderLocks(page: readonly LockRecord[]): ListedLock[] {
    return this.#deps
      .regions()
      .filter(({ isLeader, region }) => isLeader && overlaps(region, page))
      .flatMap(({ region }) => {
        const regionLocks: ListedLock[] = []
        for (let index = lowerBoundIndex(page, region.startKey); index < page.length; index++) {
          const { key, record } = page[index]!
          if (!keyInRange(key, region.startKey, region.endKey)) break
          regionLocks.push({ regionId: region.id, key, lock: decodeLock(record), place: 'disk' })
        }
        return regionLocks
      })
  }
}

interface LockRecord {
  readonly key: Uint8Array
  readonly record: Uint8Array
}

/** True if the region overlaps the key range of the page. */
function overlaps({ startKey, endKey }: Region, page: readonly LockRecord[]): boolean {
  return (
    compareBytes(startKey, page.at(-1)!.key) <= 0 && (endKey.length === 0 || compareBytes(endKey, page[0]!.key) > 0)
  )
}

/** Index of the first record of a sorted page whose key is not below `start`. */
function lowerBoundIndex(page: readonly LockRecord[], start: Uint8Array): number {
  return partitionPoint(page.length, (index) => compareBytes(page[index]!.key, start) < 0)
}
