import {
  ClosedError,
  chain,
  compareBytes,
  EngineCorruptionError,
  EnginePoisonedError,
  type EngineReader,
  isPromise,
  type KvEngine,
  type LogIndex,
  type MaybePromise,
  MiB,
  type RaftLogChange,
  RaftLogCorruptionError,
  type RaftLogEngine,
  type RaftLogEngineSupports,
  type RaftLogReadOptions,
  type RaftLogValue,
  type RaftLogValueRange,
  type RaftLogWriteOptions,
  type RegionId,
} from '@stratakv/core'
import {
  checkArgument,
  is,
  raftLogChangeCheck,
  raftLogCompactedError,
  raftLogPoisonedError,
  raftLogUnavailableError,
  raftLogWriteOptionsCheck,
  toHex,
} from '@stratakv/core/internal'
import { entryKey, entryKeyBytes, raftKeysEnd, raftKeysStart } from './raft-keys.ts'
import { finishCompaction, recoverRegions } from './recovery.ts'
import { countEntries, type RegionLog } from './region-log.ts'
import { WritePlan } from './write-plan.ts'

/** Maximum size of a write group (group commit). The last write added may exceed it. */
const maxGroupBytes = MiB(4)

/**
 * Maximum number of entries per engine read. A read with a byte limit starts with `initialReadCount` entries and grows
 * up to this maximum.
 */
const maxReadCount = 1024
const initialReadCount = 16

/** The components that {@link openKvRaftLog} builds on. */
export interface KvRaftLogDeps {
  /**
   * The log owns the engine and closes it on `close`. It uses only keys of the `raft` column family that start with the
   * bytes 0x01 0x02.
   */
  readonly engine: KvEngine
}

/** Options of {@link openKvRaftLog}. */
export interface KvRaftLogOptions {
  /** Name used in error messages, such as the directory. Default: `Raft log`. */
  readonly name?: string
  /**
   * Maximum number of entries that a log compaction removes with point deletes in the same write, as TiKV's RaftDB
   * does. A compaction of more entries records only the new first index, and a later `deleteRange` removes them.
   * Default: 100. For 1,000 entries on RocksDB, the range delete needs one third of the CPU time.
   */
  readonly maxPointDeletes?: number
}

const kvRaftLogDepsCheck = is.object<KvRaftLogDeps>({ engine: is.kvEngine })
const kvRaftLogOptionsCheck = is.options<KvRaftLogOptions>({ name: is.string, maxPointDeletes: is.nonNegative })
const changesCheck = is.arrayOf(raftLogChangeCheck)

/**
 * Opens a {@link RaftLogEngine} on any `KvEngine`. The logs of all regions share one ordered key space, as in the
 * RaftDB that TiKV used before Raft Engine.
 *
 * @throws RaftLogCorruptionError, and the engine's read errors
 * @example
 * ```ts
 * import { createMemoryEngine } from '@stratakv/memory'
 * import { openKvRaftLog } from '@stratakv/raft-engine/kv-engine'
 *
 * const log = await openKvRaftLog({ engine: createMemoryEngine() })
 * const entries = [Uint8Array.of(7)]
 * const append = { type: 'append', regionId: 1, firstIndex: 5, entries } as const
 * await log.write([append], { sync: true })
 * console.log(log.lastIndex(1)) // 5
 * await log.close()
 * ```
 */
export async function openKvRaftLog(deps: KvRaftLogDeps, options: KvRaftLogOptions = {}): Promise<RaftLogEngine> {
  checkArgument('deps', deps, kvRaftLogDepsCheck)
  checkArgument('options', options, kvRaftLogOptionsCheck)
  const { engine } = deps
  const { name = 'Raft log', maxPointDeletes = 100 } = options
  const regions = await recoverRegions(engine, name)
  const usedBytes = await engine.approximateSizeBytes('raft', raftKeysStart, raftKeysEnd)
  return new KvRaftLog(engine, { name, maxPointDeletes }, regions, usedBytes)
}

interface PendingWrite {
  readonly changes: readonly RaftLogChange[]
  readonly sync: boolean
  resolve(writtenBytes: number): void
  reject(error: unknown): void
}

class KvRaftLog implements RaftLogEngine {
  readonly supports: RaftLogEngineSupports
  readonly #engine: KvEngine
  readonly #options: Required<KvRaftLogOptions>
  readonly #regions: Map<RegionId, RegionLog>
  /**
   * Writes queued for the next write group. The queue has no size limit: backpressure comes from each caller awaiting
   * its own write.
   */
  readonly #pendingWrites: PendingWrite[] = []
  #writeLoop: Promise<void> | undefined
  /** Readers use this snapshot while a write that overwrites data is in flight. */
  #readSnapshot: SharedSnapshot | undefined
  /** The size that the engine last reported, plus what was written since. */
  #usedBytes: number
  #purging = false
  #fatalError: unknown
  #closing: Promise<void> | undefined

  constructor(
    engine: KvEngine,
    options: Required<KvRaftLogOptions>,
    regions: Map<RegionId, RegionLog>,
    usedBytes: number,
  ) {
    this.#engine = engine
    this.#options = options
    this.#regions = regions
    this.#usedBytes = usedBytes
    this.supports = { durable: engine.supports.durable }
  }

  write(changes: readonly RaftLogChange[], options: RaftLogWriteOptions): Promise<number> {
    try {
      checkArgument('changes', changes, changesCheck)
      checkArgument('options', options, raftLogWriteOptionsCheck)
    } catch (error) {
      return Promise.reject(error)
    }
    if (this.#closing !== undefined) return Promise.reject(new ClosedError('Raft log'))
    const promise = new Promise<number>((resolve, reject) => {
      this.#pendingWrites.push({ changes, sync: options.sync, resolve, reject })
    })
    // Starting in a microtask lets all writes of the current event loop task share a batch.
    this.#writeLoop ??= Promise.resolve().then(() => this.#runWriteLoop())
    return promise
  }

  async sync(): Promise<void> {
    await this.write([], { sync: true })
  }

  get(regionId: RegionId, key: Uint8Array): Uint8Array | undefined {
    this.#checkOpen()
    return this.#regions.get(regionId)?.values.get(toHex(key))?.[1]
  }

  values(regionId: RegionId, range: RaftLogValueRange = {}): readonly RaftLogValue[] {
    const { start, end, reverse } = range
    this.#checkOpen()
    const found = [...(this.#regions.get(regionId)?.values.values() ?? [])]
      .filter(
        ([key]) =>
          (start === undefined || compareBytes(key, start) >= 0) && (end === undefined || compareBytes(key, end) < 0),
      )
      .sort(([left], [right]) => compareBytes(left, right))
    return reverse === true ? found.reverse() : found
  }

  entry(regionId: RegionId, index: LogIndex): MaybePromise<Uint8Array | undefined> {
    this.#checkOpen()
    const log = this.#regions.get(regionId)
    if (log === undefined || index < log.firstIndex || index >= log.endIndex) return undefined
    return chain(this.#read(this.#readSnapshot?.reader ?? this.#engine, regionId, index, 1), ([payload]) => payload)
  }

  entries(
    regionId: RegionId,
    from: LogIndex,
    to: LogIndex,
    options: RaftLogReadOptions = {},
  ): MaybePromise<readonly Uint8Array[]> {
    const { maxBytes } = options
    this.#checkOpen()
    if (from >= to) return []
    const log = this.#regions.get(regionId)
    if (log === undefined || countEntries(log) === 0) throw raftLogUnavailableError(regionId, from, undefined)
    if (from < log.firstIndex) throw raftLogCompactedError(regionId, from, log.firstIndex)
    if (to > log.endIndex) throw raftLogUnavailableError(regionId, log.endIndex, log.endIndex - 1)
    const readCount = maxBytes === undefined ? maxReadCount : initialReadCount
    if (to - from > readCount) return this.#readInChunks(regionId, from, to, readCount, maxBytes)
    const payloads = this.#read(this.#readSnapshot?.reader ?? this.#engine, regionId, from, to - from)
    return maxBytes === undefined ? payloads : chain(payloads, (all) => all.slice(0, countWithinLimit(all, maxBytes)))
  }

  firstIndex(regionId: RegionId): LogIndex | undefined {
    this.#checkOpen()
    const log = this.#regions.get(regionId)
    return countEntries(log) === 0 ? undefined : log!.firstIndex
  }

  lastIndex(regionId: RegionId): LogIndex | undefined {
    this.#checkOpen()
    const log = this.#regions.get(regionId)
    return countEntries(log) === 0 ? undefined : log!.endIndex - 1
  }

  regions(): RegionId[] {
    this.#checkOpen()
    return [...this.#regions.keys()].sort((left, right) => left - right)
  }

  /**
   * Refreshes `usedBytes`. The `KvEngine` reclaims space through its own compactions, so this never returns regions
   * whose logs must be compacted.
   */
  async purge(): Promise<RegionId[]> {
    this.#checkOpen()
    if (this.#purging) return []
    this.#purging = true
    try {
      const sizeBytes = await this.#engine.approximateSizeBytes('raft', raftKeysStart, raftKeysEnd)
      // The engine's approximate size may not include the latest writes yet, so apply a lower bound.
      this.#usedBytes = Math.max(sizeBytes, this.#minLiveBytes())
    } catch (error) {
      // If the log was closed in the meantime, the caller gets a ClosedError as from any other call.
      this.#checkOpen()
      throw this.#translateError(error)
    } finally {
      this.#purging = false
    }
    return []
  }

  /**
   * Returns a lower bound on the size of the live data: the entry keys and the key-value pairs. Entry payloads are
   * excluded, because their sizes are not tracked in memory.
   */
  #minLiveBytes(): number {
    let total = 0
    for (const log of this.#regions.values()) {
      total += countEntries(log) * entryKeyBytes
      for (const [key, value] of log.values.values()) total += key.length + value.length
    }
    return total
  }

  usedBytes(): number {
    this.#checkOpen()
    return this.#usedBytes
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    while (this.#writeLoop !== undefined) await this.#writeLoop
    try {
      if (this.#fatalError === undefined && this.supports.durable) await this.#engine.syncWal()
    } finally {
      this.#readSnapshot?.release()
      await this.#engine.close()
    }
  }

  async #runWriteLoop(): Promise<void> {
    while (this.#pendingWrites.length > 0) await this.#writeGroup()
    this.#writeLoop = undefined
  }

  async #writeGroup(): Promise<void> {
    const plan = new WritePlan(this.#regions, this.#options.maxPointDeletes)
    const group: (PendingWrite & { readonly writtenBytes: number })[] = []
    while (this.#pendingWrites.length > 0 && plan.byteCount < maxGroupBytes) {
      const write = this.#pendingWrites.shift()!
      try {
        if (this.#fatalError !== undefined) throw raftLogPoisonedError({ cause: this.#fatalError })
        group.push({ ...write, writtenBytes: plan.add(write.changes) })
      } catch (error) {
        write.reject(error)
      }
    }
    if (group.length === 0) return

    try {
      if (plan.needsReadSnapshot) this.#readSnapshot = new SharedSnapshot(this.#engine)
      await this.#engine.write(plan.changes, { sync: group.some(({ sync }) => sync) })
    } catch (error) {
      // Keep `#readSnapshot` so that readers see the old state: it is unknown how much of the batch was applied.
      this.#fatalError = error
      for (const { reject } of group) reject(this.#translateError(error))
      return
    }

    for (const [regionId, log] of plan.logs()) {
      if (log === undefined) this.#regions.delete(regionId)
      else this.#regions.set(regionId, log)
    }
    this.#usedBytes += plan.byteCount
    this.#readSnapshot?.release()
    this.#readSnapshot = undefined
    for (const { resolve, writtenBytes } of group) resolve(writtenBytes)

    try {
      for (const [regionId, { from, to }] of plan.rangeDeletes())
        await finishCompaction(this.#engine, regionId, from, to)
    } catch (error) {
      // The first-index record still hides the entries that were not deleted, so the log
      // stays correct and only wastes space. Later writes fail, because the engine rejects writes after an error.
      this.#fatalError = error
    }
  }

  /** Reads entries in chunks from one snapshot, so that the byte limit applies before all of them are in memory. */
  async #readInChunks(
    regionId: RegionId,
    from: LogIndex,
    to: LogIndex,
    firstCount: number,
    maxBytes = Number.POSITIVE_INFINITY,
  ): Promise<readonly Uint8Array[]> {
    const shared = this.#readSnapshot ?? new SharedSnapshot(this.#engine)
    if (shared === this.#readSnapshot) shared.acquire()

    try {
      const payloads: Uint8Array[] = []
      let remainingBytes = maxBytes
      for (let at = from, count = firstCount; at < to; count = Math.min(count * 4, maxReadCount)) {
        const chunk = await this.#read(shared.reader, regionId, at, Math.min(count, to - at))
        const countInLimit = countWithinLimit(chunk, remainingBytes, { includeFirst: at === from })
        for (let index = 0; index < countInLimit; index++) {
          payloads.push(chunk[index]!)
          remainingBytes -= chunk[index]!.length
        }
        if (countInLimit < chunk.length) break
        at += chunk.length
      }
      return payloads
    } finally {
      shared.release()
    }
  }

  #read(reader: EngineReader, regionId: RegionId, from: LogIndex, count: number): MaybePromise<Uint8Array[]> {
    const keys = Array.from({ length: count }, (_, at) => entryKey(regionId, from + at))
    const check = (payloads: readonly (Uint8Array | undefined)[]) =>
      payloads.map((payload, at) => {
        if (payload !== undefined) return payload
        throw new RaftLogCorruptionError(
          this.#options.name,
          undefined,
          `region ${regionId}: entry ${from + at} is missing`,
        )
      })
    try {
      const payloads = reader.getMany('raft', keys)
      if (!isPromise(payloads)) return check(payloads)
      return payloads.then(check, (error: unknown) => {
        throw this.#translateError(error)
      })
    } catch (error) {
      throw this.#translateError(error)
    }
  }

  /** Translates a `KvEngine` error into a `RaftLogEngine` error. */
  #translateError(error: unknown): unknown {
    if (error instanceof EngineCorruptionError) {
      return new RaftLogCorruptionError(error.path, undefined, error.message, { cause: error })
    }
    return error instanceof EnginePoisonedError ? raftLogPoisonedError({ cause: error }) : error
  }

  #checkOpen(): void {
    if (this.#closing !== undefined) throw new ClosedError('Raft log')
  }
}

/** A reference-counted snapshot. */
class SharedSnapshot {
  readonly reader: EngineReader
  readonly #release: () => void
  #refCount = 1

  constructor(engine: KvEngine) {
    const snapshot = engine.snapshot()
    this.reader = snapshot
    this.#release = () => snapshot.release()
  }

  acquire(): void {
    this.#refCount++
  }

  release(): void {
    this.#refCount--
    if (this.#refCount === 0) this.#release()
  }
}

/**
 * Returns how many leading payloads fit in `maxBytes`. With `includeFirst`, the first one counts even if it is larger.
 */
function countWithinLimit(
  payloads: readonly Uint8Array[],
  maxBytes: number,
  { includeFirst }: { readonly includeFirst: boolean } = { includeFirst: true },
): number {
  let totalBytes = 0
  const firstOverLimit = payloads.findIndex((payload, at) => {
    totalBytes += payload.length
    return totalBytes > maxBytes && !(includeFirst && at === 0)
  })
  return firstOverLimit < 0 ? payloads.length : firstOverLimit
}
