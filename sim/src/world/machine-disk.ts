import {
  below,
  type Clock,
  FileIoError,
  type FileSystem,
  fraction,
  GiB,
  MiB,
  NoSpaceError,
  type SeededRandom,
  sleep,
} from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { type FileCall, type FileOperation, InterceptedFileSystem } from '@stratakv/testkit'
import type { ProcessClock } from './process-clock.ts'

/** The current behavior of one machine's disk. */
export interface DiskMood {
  /** Mean sync latency. */
  syncMs: number
  /** Probability that a write or sync fails with EIO or ENOSPC. */
  failing: number
  /**
   * Probability that a sync fails with EIO although the bytes are durable: the process cannot distinguish this from a
   * real failure.
   */
  failingLate: number
  /** Mean latency of an engine read. */
  readMs: number
  /** Compaction throughput. 0 stalls compaction. */
  compactionBytesPerSecond: number
  /** The free space that the disk reports. It does not limit writes: ENOSPC comes from `errorRate`. */
  availableBytes: number
}

/** A disk without faults. */
export const soundDisk: DiskMood = {
  syncMs: 0.5,
  failing: 0,
  failingLate: 0,
  readMs: 0,
  compactionBytesPerSecond: MiB(20),
  availableBytes: GiB(100),
}

const changing: ReadonlySet<FileOperation> = new Set(['write', 'append', 'allocate', 'sync', 'syncDirectory', 'rename'])
const syncing: ReadonlySet<FileOperation> = new Set(['sync', 'syncDirectory'])

/** The disk of one machine. It outlives the processes that use it, in the state in which a power cut leaves it. */
export class MachineDisk {
  readonly #world: Clock
  readonly #random: SeededRandom
  #disk: MemoryDisk
  readonly mood: DiskMood = { ...soundDisk }

  constructor(world: Clock, random: SeededRandom) {
    this.#world = world
    this.#random = random
    this.#disk = createMemoryDisk({ random: random.fork('disk') })
  }

  /** The file system of one process. The last calls of a killed process never return, but may have been executed. */
  openedBy(clock: ProcessClock): FileSystem {
    const disk = this.#disk
    return new InterceptedFileSystem(disk, async (call, run) => {
      if (clock.isKilled) return new Promise(() => {})
      const isFailing =
        this.mood.failing > 0 && changing.has(call.operation) && fraction(this.#random) < this.mood.failing
      if (syncing.has(call.operation)) await sleep(this.#world, this.mood.syncMs * (0.5 + fraction(this.#random)))
      if (clock.isKilled) return new Promise(() => {})
      if (isFailing) throw this.#failure(call)
      const result = await run()
      const isFailingLate =
        this.mood.failingLate > 0 && syncing.has(call.operation) && fraction(this.#random) < this.mood.failingLate
      if (isFailingLate) throw new FileIoError(call.path, call.operation, 'EIO')
      if (syncing.has(call.operation)) await sleep(clock, 0)
      return clock.isKilled ? new Promise(() => {}) : result
    })
  }

  /** The delay of one engine read; `undefined` if there is none. */
  reading(clock: ProcessClock): Promise<void> | undefined {
    if (this.mood.readMs === 0) return undefined
    return sleep(clock, this.mood.readMs * 2 * fraction(this.#random))
  }

  /** Simulates a power cut: unsynced data is kept, lost or torn. The process must have been killed. */
  cutPower(): void {
    this.#disk = this.#disk.clonePowerCut(this.#random)
  }

  #failure(call: FileCall): Error {
    // A full disk fails operations that need space, but not a sync.
    if (!syncing.has(call.operation) && below(this.#random, 3) === 0) return new NoSpaceError(call.path)
    return new FileIoError(call.path, call.operation, 'EIO')
  }
}
