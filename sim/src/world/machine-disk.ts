import {
  type Clock,
  FileIoError,
  type FileSystem,
  GiB,
  MiB,
  NoSpaceError,
  randomBelow,
  randomFraction,
  type SeededRandom,
  sleep,
} from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import type { FileOperation } from '@stratakv/testkit'
import { type FileCall, InterceptedFileSystem } from '@stratakv/testkit/internal'
import type { ProcessClock } from './process-clock.ts'

/** The current behavior of one machine's disk. */
export interface DiskBehavior {
  /** Mean sync latency. */
  syncMs: number
  /** While it is set, no sync finishes. */
  isHung: boolean
  /** While it is set, no write to the KV engine finishes, as if that had a disk of its own. */
  isEngineHung: boolean
  /** Probability that a write or sync fails with EIO or ENOSPC. */
  errorRate: number
  /**
   * Probability that a sync reports EIO although the data is durable. The process cannot distinguish this from a real
   * failure.
   */
  lateSyncErrorRate: number
  /** Mean latency of an engine read. */
  readMs: number
  /** Compaction throughput. 0 stalls compaction. */
  compactionBytesPerSecond: number
  /** How fast the KV engine takes writes. */
  engineBytesPerSecond: number
  /** The free space that the disk reports, unless it has a capacity. It does not limit writes: ENOSPC comes from `errorRate`. */
  availableBytes: number
}

/** A disk without faults. */
export const healthyDisk: DiskBehavior = {
  syncMs: 0.5,
  isHung: false,
  isEngineHung: false,
  errorRate: 0,
  lateSyncErrorRate: 0,
  readMs: 0,
  compactionBytesPerSecond: MiB(20),
  engineBytesPerSecond: Number.POSITIVE_INFINITY,
  availableBytes: GiB(100),
}

const hungPollMs = 50

const mutatingOperations: ReadonlySet<FileOperation> = new Set([
  'write',
  'append',
  'allocate',
  'sync',
  'syncDirectory',
  'rename',
])
const syncOperations: ReadonlySet<FileOperation> = new Set(['sync', 'syncDirectory'])

/** The disk of one machine. Its contents survive process restarts, except for what a simulated power failure loses. */
export class MachineDisk {
  readonly #globalClock: Clock
  readonly #random: SeededRandom
  #disk: MemoryDisk
  readonly behavior: DiskBehavior = { ...healthyDisk }

  /** @param capacityBytes writes beyond it fail with ENOSPC. Default: practically unlimited */
  constructor(globalClock: Clock, random: SeededRandom, capacityBytes?: number) {
    this.#globalClock = globalClock
    this.#random = random
    this.#disk = createMemoryDisk(
      { random: random.fork('disk') },
      { durable: true, ...(capacityBytes !== undefined && { capacityBytes }) },
    )
  }

  /** The files as another program sees them, without delays or faults. */
  get files(): FileSystem {
    return this.#disk
  }

  /** Resolves after the time that the KV engine needs for a write of this size; `undefined` if it needs none. */
  engineWriteDelay(clock: ProcessClock, sizeBytes: number): Promise<void> | undefined {
    const { engineBytesPerSecond, isEngineHung } = this.behavior
    return engineBytesPerSecond === Number.POSITIVE_INFINITY && !isEngineHung ? undefined : this.#pace(clock, sizeBytes)
  }

  /** In steps, so that a write in progress notices that the disk has recovered. */
  async #pace(clock: ProcessClock, sizeBytes: number): Promise<void> {
    while (this.behavior.isEngineHung) await sleep(clock, hungPollMs)
    for (let leftBytes = sizeBytes; leftBytes > 0;) {
      const { engineBytesPerSecond } = this.behavior
      await sleep(clock, 1000 * Math.min(1, leftBytes / engineBytesPerSecond))
      leftBytes -= engineBytesPerSecond
    }
  }

  /**
   * Returns the file system for the process that owns `clock`. Calls that are in flight when the process is killed
   * never return, but may have been executed.
   */
  createFileSystem(clock: ProcessClock): FileSystem {
    const disk = this.#disk
    return new InterceptedFileSystem(disk, async (call, run) => {
      if (clock.isKilled) return new Promise(() => {})
      const isFailing =
        this.behavior.errorRate > 0 &&
        mutatingOperations.has(call.operation) &&
        randomFraction(this.#random) < this.behavior.errorRate
      if (syncOperations.has(call.operation))
        await sleep(this.#globalClock, this.behavior.syncMs * (0.5 + randomFraction(this.#random)))
      while (this.behavior.isHung && syncOperations.has(call.operation)) await sleep(clock, hungPollMs)
      if (clock.isKilled) return new Promise(() => {})
      if (isFailing) throw this.#createIoError(call)
      const result = await run()
      const isFailingLate =
        this.behavior.lateSyncErrorRate > 0 &&
        syncOperations.has(call.operation) &&
        randomFraction(this.#random) < this.behavior.lateSyncErrorRate
      if (isFailingLate) throw new FileIoError(call.path, call.operation, 'EIO')
      if (syncOperations.has(call.operation)) await sleep(clock, 0)
      return clock.isKilled ? new Promise(() => {}) : result
    })
  }

  /** Returns a promise that resolves after the latency of one engine read, or `undefined` if reads are not delayed. */
  readDelay(clock: ProcessClock): Promise<void> | undefined {
    if (this.behavior.readMs === 0) return undefined
    return sleep(clock, this.behavior.readMs * 2 * randomFraction(this.#random))
  }

  /**
   * Simulates a power failure: each unsynced write is kept, lost or torn. The process must already have been killed.
   */
  simulatePowerFailure(): void {
    this.#disk = this.#disk.cloneAfterPowerFailure(this.#random)
  }

  #createIoError(call: FileCall): Error {
    // A full disk fails operations that need space, but not a sync.
    if (!syncOperations.has(call.operation) && randomBelow(this.#random, 3) === 0) return new NoSpaceError(call.path)
    return new FileIoError(call.path, call.operation, 'EIO')
  }
}
