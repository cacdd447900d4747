import { KiB, type Random, randomBelow, seededRandom, systemClock } from '@stratakv/core'
import { describeRaftLog, RaftLogGenerator, ReferenceRaftLog } from '@stratakv/core/internal/compliance'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { openRaftEngine, type RaftEngine, type RaftEngineOptions } from '../../src/index.ts'

export const clock = systemClock()

/** Random options with small limits, so that a few hundred small writes lead to every kind of file, batch and purge. */
export function anyOptions(random: Random): RaftEngineOptions {
  const formatVersion = randomBelow(random, 3) === 0 ? 1 : 2
  const enableLogRecycle = formatVersion === 2 && randomBelow(random, 3) > 0
  const targetFileSize = [KiB(1), KiB(2), KiB(6)][randomBelow(random, 3)]!
  return {
    directory: '/log',
    formatVersion,
    enableLogRecycle,
    prefillForRecycle: enableLogRecycle && randomBelow(random, 3) === 0,
    prefillLimit: targetFileSize * 2,
    targetFileSize,
    purgeThreshold: targetFileSize * (2 + randomBelow(random, 3)),
    purgeRewriteThreshold: targetFileSize,
    purgeRewriteGarbageRatio: [0, 0.3, 0.6][randomBelow(random, 3)]!,
    batchCompressionThreshold: [0, 64, KiB(8)][randomBelow(random, 3)]!,
    bytesPerSync: [0, KiB(1), KiB(8)][randomBelow(random, 3)]!,
    readCacheSize: [0, KiB(4)][randomBelow(random, 2)]!,
  }
}

/** The contents of the log after each write, and how many of the writes are durable. */
class WrittenStates {
  /** `states[n]` are the contents after the first `n` writes. */
  readonly states: string[] = ['']
  /** Number of writes that are synced, by themselves or together with a later one. */
  syncedCount = 0

  /**
   * Opens the log in `disk` and returns how many writes it contains.
   * @throws when its contents are not those after at least `syncedCount` and less than `knownCount` writes
   */
  async check(disk: MemoryDisk, options: RaftEngineOptions, bounds: StateBounds): Promise<number> {
    const engine = await openRaftEngine({ fileSystem: disk, clock }, options)
    try {
      const found = (await describeRaftLog(engine)).join('\n')
      const count = this.states.slice(0, bounds.knownCount).lastIndexOf(found)
      if (count >= bounds.syncedCount) return count
      throw new Error(
        `${bounds.knownCount - 1} writes, ${bounds.syncedCount} synced; recovered the state after write ${count}:\n${found}\n-- last synced state:\n${this.states[bounds.syncedCount]}`,
      )
    } finally {
      await engine.close()
    }
  }
}

/** `syncedCount`: writes that were synced when the power was cut. `knownCount`: length of `states` at that time. */
export interface StateBounds {
  readonly syncedCount: number
  readonly knownCount: number
}

/**
 * Issues random concurrent writes, interleaved with purges and syncs. A reference model of the log receives the same
 * writes.
 */
export class LogWorkload {
  readonly written = new WrittenStates()
  #model = new ReferenceRaftLog()
  /** The model after each write. */
  readonly #models = [new ReferenceRaftLog()]
  readonly #generator: RaftLogGenerator

  constructor(seed: number) {
    this.#generator = new RaftLogGenerator(seed)
  }

  /**
   * Issues a few concurrent writes, possibly with a purge or a sync. Throws if a write fails that the model accepts.
   */
  async round(engine: RaftEngine): Promise<void> {
    const { written } = this
    const running: Promise<unknown>[] = []
    for (let count = 1 + this.#generator.below(4); count > 0; count--) {
      const changes = this.#generator.changes(this.#model)
      const sync = this.#generator.below(3) === 0
      const write = engine.write(changes, { sync })
      if (!this.#model.write(changes)) {
        running.push(write.catch(() => {}))
        continue
      }
      written.states.push(this.#model.describe().join('\n'))
      this.#models.push(this.#model.copy())
      const order = written.states.length - 1
      running.push(
        write.then(() => {
          if (sync) written.syncedCount = Math.max(written.syncedCount, order)
        }),
      )
    }
    if (this.#generator.below(5) === 0) running.push(engine.purge({ isSpaceShort: this.#generator.below(2) === 0 }))
    if (this.#generator.below(10) === 0) running.push(engine.sync())
    for (const outcome of await Promise.allSettled(running)) {
      if (outcome.status === 'rejected') throw outcome.reason
    }
  }

  /** Resumes after a power failure that preserved only the first `count` writes. */
  resumeAfter(count: number): void {
    this.written.states.length = count + 1
    this.written.syncedCount = count
    this.#models.length = count + 1
    this.#model = this.#models[count]!.copy()
  }
}

export function newDisk(seed: number): MemoryDisk {
  return createMemoryDisk({ random: seededRandom(seed) })
}
