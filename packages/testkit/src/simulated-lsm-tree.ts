import {
  type CompactionBacklog,
  checkArgument,
  columnFamilies,
  type FlowSignals,
  is,
  MiB,
  type WriteStallThresholds,
} from '@stratakv/core'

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
  readonly movedBytes: number
  readonly movedFiles: number
  remainingBytes: number
}

const maxLevel1Bytes = MiB(10)
const fanOut = 10
const tableBytes = MiB(8)
const level0Trigger = 4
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
export class SimulatedLsmTree implements FlowSignals {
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
        const done = Math.min(budget, this.#flushRemainingBytes)
        budget -= done
        this.#flushRemainingBytes -= done
        if (this.#flushRemainingBytes === 0) this.#level0Files++
        continue
      }
      this.#job ??= this.#nextJob()
      if (this.#job === undefined) return
      const done = Math.min(budget, this.#job.remainingBytes)
      budget -= done
      this.#job.remainingBytes -= done
      if (this.#job.remainingBytes > 0) continue
      this.#finish(this.#job)
      this.#job = undefined
    }
  }

  backlogs(): readonly CompactionBacklog[] {
    return [
      {
        columnFamilies,
        waitingMemtables: this.#flushRemainingBytes > 0 ? 1 : 0,
        level0Files: this.#level0Files,
        pendingCompactionBytes: Math.round(this.#pendingBytes),
      },
    ]
  }

  /** Bytes that compaction must write to bring all levels to their target sizes, assuming no further writes. */
  get #pendingBytes(): number {
    let incomingBytes = this.#level0Files < level0Trigger ? 0 : this.#level0Files * this.#memtableBytes
    let pending = incomingBytes === 0 ? 0 : incomingBytes + this.#levels[0]!
    for (let at = 0; at < this.#levels.length - 1; at++) {
      const size = this.#levels[at]! + incomingBytes
      incomingBytes = Math.max(0, size - levelTargetBytes(at))
      // Compacting one byte rewrites (size of the next level) / (size of this level) bytes of the next level. This
      // level shrinks from `size` to its target size in the process, and integrating the ratio over that range gives
      // the logarithm.
      if (incomingBytes > 0) pending += incomingBytes + this.#levels[at + 1]! * Math.log(size / levelTargetBytes(at))
    }
    return pending
  }

  /** Bytes of the next level that must be rewritten for each byte compacted from `#levels[levelIndex]`. */
  #overlap(at: number): number {
    const size = this.#levels[at]!
    return size === 0 ? 0 : Math.min(fanOut + 2, this.#levels[at + 1]! / size)
  }

  #nextJob(): CompactionJob | undefined {
    const files = this.#level0Files
    let best = { level: 0, score: files / level0Trigger }
    for (let at = 0; at < this.#levels.length - 1; at++) {
      const score = this.#levels[at]! / levelTargetBytes(at)
      if (score > best.score) best = { level: at + 1, score }
    }
    if (best.score < 1) return undefined
    if (best.level === 0) {
      const movedBytes = files * this.#memtableBytes
      return { level: 0, movedBytes, movedFiles: files, remainingBytes: movedBytes + this.#levels[0]! }
    }
    const at = best.level - 1
    const movedBytes = Math.min(tableBytes, this.#levels[at]!)
    return { level: best.level, movedBytes, movedFiles: 0, remainingBytes: movedBytes * (1 + this.#overlap(at)) }
  }

  #finish({ level, movedBytes, movedFiles }: CompactionJob): void {
    this.#level0Files -= movedFiles
    if (level > 0) this.#levels[level - 1]! -= movedBytes
    this.#levels[level] = Math.min(this.#dataBytes, this.#levels[level]! + movedBytes)
  }
}

function levelTargetBytes(at: number): number {
  return maxLevel1Bytes * fanOut ** at
}
