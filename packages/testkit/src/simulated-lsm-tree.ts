import {
  type CompactionBacklog,
  columnFamilies,
  type FlowControlFactors,
  MiB,
  type WriteStallThresholds,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

export interface SimulatedLsmTreeOptions {
  /** Size of a full memtable, and of the level-0 file that it is flushed to. */
  readonly memtableBytes: number
  /** Disk write throughput available to flushes and compaction. */
  readonly bytesPerSecond: number
  /**
   * Total size of all distinct keys and their values. No level grows beyond this size. Default: no limit, as if every
   * write had a new key.
   */
  readonly dataBytes?: number
}

interface CompactionJob {
  /** Input level of the compaction. */
  readonly level: number
  readonly inputBytes: number
  readonly level0InputFiles: number
  remainingBytes: number
}

const maxLevel1Bytes = MiB(10)
const levelSizeMultiplier = 10
const targetFileBytes = MiB(8)
const level0CompactionTrigger = 4
const stallThresholds = { level0Files: { slow: 8, stop: 12 } } as const satisfies WriteStallThresholds

const simulatedLsmTreeOptionsCheck = is.object<SimulatedLsmTreeOptions>({
  memtableBytes: is.nonNegative,
  bytesPerSecond: is.nonNegative,
  dataBytes: is.optional(is.nonNegative),
})

/**
 * Models the compaction backlog of an LSM tree under writes, without storing data. It follows LevelDB with random keys
 * (`db/version_set.cc`, `db/db_impl.cc`): one thread flushes full memtables to level 0 and compacts the level that most
 * exceeds its target size. Tests and the simulator can slow down, stop and resume its disk to exercise flow control.
 */
export class SimulatedLsmTree implements FlowControlFactors {
  readonly stallThresholds = stallThresholds
  rangeDeletionCount = 0
  /** Disk write throughput. It may be changed at any time; 0 stops flushes and compaction. */
  bytesPerSecond: number
  readonly #memtableBytes: number
  readonly #dataBytes: number
  #activeMemtableBytes = 0
  /** Bytes of the immutable memtable that remain to be flushed. */
  #flushRemainingBytes = 0
  #level0Files = 0
  /** Size of each level in bytes, starting with level 1. */
  readonly #levels: number[] = [0, 0, 0, 0, 0, 0]
  #job: CompactionJob | undefined

  constructor(options: SimulatedLsmTreeOptions) {
    checkArgument('options', options, simulatedLsmTreeOptionsCheck)
    const { memtableBytes, bytesPerSecond, dataBytes } = options
    this.#memtableBytes = memtableBytes
    this.#dataBytes = dataBytes ?? Number.POSITIVE_INFINITY
    this.bytesPerSecond = bytesPerSecond
  }

  /** True during a write stop: the memtable is full and cannot be flushed yet. */
  get isStopped(): boolean {
    if (this.#activeMemtableBytes < this.#memtableBytes) return false
    return this.#flushRemainingBytes > 0 || this.#level0Files >= stallThresholds.level0Files.stop
  }

  /** Accepts a write unless writes are stopped (see {@link isStopped}). Returns whether the write was accepted. */
  write(bytes: number): boolean {
    if (this.isStopped) return false
    if (this.#activeMemtableBytes >= this.#memtableBytes) {
      this.#flushRemainingBytes = this.#activeMemtableBytes
      this.#activeMemtableBytes = 0
    }
    this.#activeMemtableBytes += bytes
    return true
  }

  /** Lets flushes and compaction run for `ms`. */
  advance(ms: number): void {
    let budget = (this.bytesPerSecond * ms) / 1000
    while (budget > 0) {
      if (this.#flushRemainingBytes > 0) {
        const writtenBytes = Math.min(budget, this.#flushRemainingBytes)
        budget -= writtenBytes
        this.#flushRemainingBytes -= writtenBytes
        if (this.#flushRemainingBytes === 0) this.#level0Files++
        continue
      }
      this.#job ??= this.#pickCompaction()
      if (this.#job === undefined) return
      const writtenBytes = Math.min(budget, this.#job.remainingBytes)
      budget -= writtenBytes
      this.#job.remainingBytes -= writtenBytes
      if (this.#job.remainingBytes > 0) continue
      this.#finishCompaction(this.#job)
      this.#job = undefined
    }
  }

  backlogs(): readonly CompactionBacklog[] {
    return [
      {
        columnFamilies,
        immutableMemtables: this.#flushRemainingBytes > 0 ? 1 : 0,
        level0Files: this.#level0Files,
        pendingCompactionBytes: Math.round(this.#pendingBytes),
      },
    ]
  }

  /** Bytes that compaction must write to bring all levels to their target sizes, assuming no further writes. */
  get #pendingBytes(): number {
    let incomingBytes = this.#level0Files < level0CompactionTrigger ? 0 : this.#level0Files * this.#memtableBytes
    let pending = incomingBytes === 0 ? 0 : incomingBytes + this.#levels[0]!
    for (let levelIndex = 0; levelIndex < this.#levels.length - 1; levelIndex++) {
      const size = this.#levels[levelIndex]! + incomingBytes
      incomingBytes = Math.max(0, size - levelTargetBytes(levelIndex))
      // Compacting one byte rewrites (size of the next level) / (size of this level) bytes of the next level. This
      // level shrinks from `size` to its target size in the process, and integrating the ratio over that range gives
      // the logarithm.
      if (incomingBytes > 0)
        pending += incomingBytes + this.#levels[levelIndex + 1]! * Math.log(size / levelTargetBytes(levelIndex))
    }
    return pending
  }

  /** Bytes of the next level that must be rewritten for each byte compacted from `#levels[levelIndex]`. */
  #overlapRatio(levelIndex: number): number {
    const size = this.#levels[levelIndex]!
    return size === 0 ? 0 : Math.min(levelSizeMultiplier + 2, this.#levels[levelIndex + 1]! / size)
  }

  #pickCompaction(): CompactionJob | undefined {
    const files = this.#level0Files
    let best = { level: 0, score: files / level0CompactionTrigger }
    for (let levelIndex = 0; levelIndex < this.#levels.length - 1; levelIndex++) {
      const score = this.#levels[levelIndex]! / levelTargetBytes(levelIndex)
      if (score > best.score) best = { level: levelIndex + 1, score }
    }
    if (best.score < 1) return undefined
    if (best.level === 0) {
      const inputBytes = files * this.#memtableBytes
      return { level: 0, inputBytes, level0InputFiles: files, remainingBytes: inputBytes + this.#levels[0]! }
    }
    const levelIndex = best.level - 1
    const inputBytes = Math.min(targetFileBytes, this.#levels[levelIndex]!)
    return {
      level: best.level,
      inputBytes,
      level0InputFiles: 0,
      remainingBytes: inputBytes * (1 + this.#overlapRatio(levelIndex)),
    }
  }

  #finishCompaction({ level, inputBytes, level0InputFiles }: CompactionJob): void {
    this.#level0Files -= level0InputFiles
    if (level > 0) this.#levels[level - 1]! -= inputBytes
    this.#levels[level] = Math.min(this.#dataBytes, this.#levels[level]! + inputBytes)
  }
}

function levelTargetBytes(levelIndex: number): number {
  return maxLevel1Bytes * levelSizeMultiplier ** levelIndex
}
