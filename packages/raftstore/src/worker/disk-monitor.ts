import { columnFamilies, type DiskSpace, emptyBytes, type KvEngine, type Logger } from '@stratakv/core'
import type { DiskSpaceGuard } from '../disk-space-guard.ts'
import type { RaftStore } from '../store/raft-store.ts'

export interface DiskMonitorDeps {
  readonly store: RaftStore
  readonly engine: KvEngine
  readonly diskSpaceGuard: DiskSpaceGuard
  readonly logger: Logger
  /** If `undefined`, heartbeats report a disk size of 0. */
  readonly diskSpace: (() => Promise<DiskSpace>) | undefined
  /** Returns the free space of the Raft log's disk, if the log may be on a different disk than the engine. */
  readonly logAvailableBytes?: (() => Promise<number>) | undefined
  /** Returns the size of the Raft log, which counts toward `capacityBytes`. */
  readonly logUsedBytes?: (() => number) | undefined
  /** Returns the free space that an engine with files of this size needs for flushes and compactions. Default: 0. */
  readonly engineWorkingBytes?: ((fileBytes: number) => number) | undefined
}

/** Commits wait for a reclaim, so it starts no further compaction after this long. */
const maxReclaimMs = 2000

/** Measures the free disk space for the `DiskSpaceGuard`, and reclaims space when it is short. */
export class DiskMonitor {
  readonly #deps: DiskMonitorDeps
  readonly #capacityBytes: number
  /** In-flight disk and engine operations, which `close` waits for. */
  readonly #running = new Set<Promise<unknown>>()
  #space: DiskSpace = { capacityBytes: 0, availableBytes: 0 }
  #wasLow = false
  #isReclaiming = false
  #isClosed = false

  /** @param capacityBytes `raftstore.capacity`: the store treats its disk as no larger than this. 0 is no limit */
  constructor(deps: DiskMonitorDeps, capacityBytes: number) {
    this.#deps = deps
    this.#capacityBytes = capacityBytes
    deps.diskSpaceGuard.setReclaimer(() =>
      this.#reclaim(async () => {
        const { clock } = deps.store
        const deadline = clock.now() + maxReclaimMs
        await deps.store.reclaimer.reclaimRecentWrites(() => this.#isClosed || clock.now() >= deadline)
        await this.#measure()
      }),
    )
  }

  /** Disk space at the last check. Zero if unknown. */
  get space(): DiskSpace {
    return this.#space
  }

  /** True if the store rejected new data at the last check. */
  get isLow(): boolean {
    return this.#wasLow
  }

  /** Call it about once a second. It reclaims space in the background. */
  async check(): Promise<void> {
    const { diskSpace, diskSpaceGuard, store } = this.#deps
    if (diskSpace === undefined) return
    await this.#track(this.#measure())
    if (this.#isReclaiming) return

    this.#isReclaiming = true
    void this.#reclaim(() => (diskSpaceGuard.isLow ? store.reclaimer.reclaim() : store.reclaimer.limitLogs())).then(
      () => {
        this.#isReclaiming = false
      },
    )
  }

  /** Waits for in-flight disk and engine operations. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.allSettled(this.#running)
  }

  async #measure(): Promise<void> {
    const { diskSpace, diskSpaceGuard, logAvailableBytes, logUsedBytes, engineWorkingBytes, logger } = this.#deps
    if (diskSpace === undefined || this.#isClosed) return
    const needsFileBytes = this.#capacityBytes > 0 || engineWorkingBytes !== undefined
    const fileBytes = needsFileBytes ? await this.#engineFileBytes() : 0
    const disk = await diskSpace()
    const limitBytes = this.#capacityBytes || Number.POSITIVE_INFINITY
    this.#space = {
      capacityBytes: Math.min(disk.capacityBytes, limitBytes),
      availableBytes: Math.min(disk.availableBytes, Math.max(0, limitBytes - fileBytes - (logUsedBytes?.() ?? 0))),
    }

    // The engine does not compact on the Raft log's disk, so that needs only the reserve.
    const { availableBytes } = this.#space
    const workingBytes = engineWorkingBytes?.(fileBytes) ?? 0
    const logBytes = (await logAvailableBytes?.()) ?? Number.POSITIVE_INFINITY
    if (this.#isClosed) return
    if (logBytes < availableBytes - workingBytes) diskSpaceGuard.report(logBytes)
    else diskSpaceGuard.report(availableBytes, workingBytes)

    if (diskSpaceGuard.isLow === this.#wasLow) return
    this.#wasLow = diskSpaceGuard.isLow
    const fields = { availableBytes: diskSpaceGuard.availableBytes, neededBytes: diskSpaceGuard.thresholdBytes }
    if (this.#wasLow) logger.warn('disk space is below storage.reserve-space: rejecting new data', fields)
    else logger.info('disk space is back above storage.reserve-space: accepting new data again', fields)
  }

  async #engineFileBytes(): Promise<number> {
    const { engine } = this.#deps
    const sizes = await Promise.all(columnFamilies.map((cf) => engine.approximateSizeBytes(cf, emptyBytes, emptyBytes)))
    return sizes.reduce((sum, size) => sum + size, 0)
  }

  /** Never rejects. */
  async #reclaim(run: () => Promise<void>): Promise<void> {
    const { store, logger } = this.#deps
    if (this.#isClosed || store.failure !== undefined) return
    await this.#track(run()).catch((error) => logger.warn('failed to reclaim disk space', { error: String(error) }))
  }

  async #track(work: Promise<void>): Promise<void> {
    this.#running.add(work)
    try {
      await work
    } finally {
      this.#running.delete(work)
    }
  }
}
