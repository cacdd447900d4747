import type { Clock, DiskSpace, KvEngine, PlacementDriver, StoreStats, Telemetry, Timer } from '@stratakv/core'
import type { DiskSpaceGate, KvFlow, RaftKv, RaftStore } from '@stratakv/raftstore'
import type { Logger } from './log/logger.ts'
import type { LoopDelay } from './loop-delay.ts'
import type { PlacementDriverNews } from './placement-driver-news.ts'
import { type StoreFigures, storeFigures } from './store-figures.ts'
import { StoreHealth } from './store-health.ts'

export interface HeartbeatDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly placementDriver: PlacementDriver
  readonly store: RaftStore
  readonly kv: RaftKv
  readonly engine: KvEngine
  readonly diskSpaceGate: DiskSpaceGate
  /** Absent: the free space is unknown, and heartbeats report a disk of 0 bytes. */
  readonly diskSpace: (() => Promise<DiskSpace>) | undefined
  /** See `NodeParts.logAvailableBytes`. */
  readonly logAvailableBytes?: (() => Promise<number>) | undefined
  /** Absent: the event loop is not measured. */
  readonly openLoopDelay: (() => LoopDelay) | undefined
  readonly logger: Logger
  readonly news: PlacementDriverNews
}

export interface HeartbeatOptions {
  readonly storeIntervalMs: number
  readonly electionTimeoutMs: number
  /** When the store was started, Unix seconds. */
  readonly startTimestamp: number
}

/** Time between two checks of the free disk space. */
const diskIntervalMs = 1000

/**
 * Sends the store's heartbeats to the placement driver and tells the disk gate how much space is free, for as long as the node runs. A
 * store that has failed sends no more heartbeats.
 */
export class Heartbeats {
  readonly #deps: HeartbeatDeps
  readonly #options: HeartbeatOptions
  readonly #figures: StoreFigures
  #health: StoreHealth | undefined
  readonly #timers = new Set<Timer>()
  /** Work on the disk and in the engine, which `close` waits for. */
  readonly #running = new Set<Promise<unknown>>()
  #space: DiskSpace = { capacityBytes: 0, availableBytes: 0 }
  #reportedFlow: KvFlow = { bytesWritten: 0, keysWritten: 0, bytesRead: 0, keysRead: 0 }
  #intervalStart: number
  #isRelieving = false
  #isEnding = false
  #isClosed = false

  constructor(deps: HeartbeatDeps, options: HeartbeatOptions) {
    this.#deps = deps
    this.#options = options
    this.#figures = storeFigures(deps.telemetry)
    this.#intervalStart = this.#unixSeconds()
  }

  /** Space on the disk at the last check. Of 0 bytes when it is not known. */
  get diskSpace(): DiskSpace {
    return this.#space
  }

  /** Resolves after the first check of the disk and the first heartbeat. Later ones follow by timer. */
  async start(): Promise<void> {
    this.#health = new StoreHealth({ ...this.#deps, loopDelay: this.#deps.openLoopDelay?.() }, this.#options)
    await this.#lookAtDisk()
    await this.#reportStore()
    this.#repeat('disk space', diskIntervalMs, () => this.#lookAtDisk())
    this.#repeat('store heartbeat', this.#options.storeIntervalMs, () => this.#reportStore())
  }

  /**
   * Tells the placement driver that the store is busy, so that it brings no more leaders here while the store hands over those that it has. To
   * be called before the store ends. Does not wait for the answer, because the placement driver may be away.
   */
  announceEnd(): void {
    this.#isEnding = true
    this.#reportStore().catch(() => {})
  }

  /** Does not wait for the placement driver, which may be away. */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const timer of this.#timers) timer.cancel()
    this.#health?.close()
    await Promise.allSettled(this.#running)
  }

  #repeat(what: string, intervalMs: number, work: () => Promise<void>): void {
    if (this.#isClosed) return
    const timer = this.#deps.clock.after(intervalMs, () => {
      this.#timers.delete(timer)
      // A failed round is only logged: the placement driver does without a heartbeat now and then.
      void work()
        .catch((error) => this.#isClosed || this.#deps.news.failed(`${what} failed`, error))
        .then(() => this.#repeat(what, intervalMs, work))
    })
    this.#timers.add(timer)
  }

  async #run<T>(work: Promise<T>): Promise<T> {
    this.#running.add(work)
    try {
      return await work
    } finally {
      this.#running.delete(work)
    }
  }

  async #lookAtDisk(): Promise<void> {
    const { diskSpace, diskSpaceGate, logAvailableBytes, logger, store } = this.#deps
    if (diskSpace === undefined) return
    const wasLow = diskSpaceGate.isLow
    this.#space = await this.#run(diskSpace())
    let { availableBytes } = this.#space
    if (logAvailableBytes !== undefined && !this.#isClosed)
      availableBytes = Math.min(availableBytes, await this.#run(logAvailableBytes()))
    if (this.#isClosed) return
    diskSpaceGate.report(availableBytes)
    if (diskSpaceGate.isLow && store.failure === undefined) this.#relieve()
    if (diskSpaceGate.isLow === wasLow) return
    const fields = { availableBytes }
    if (wasLow) logger.info('disk space is back above storage.reserve-space: new data is taken again', fields)
    else logger.warn('disk space is below storage.reserve-space: new data is refused', fields)
  }

  /** Frees space in the background. The next check of the disk does not wait for this, and two rounds never overlap. */
  #relieve(): void {
    if (this.#isRelieving) return
    this.#isRelieving = true
    this.#run(this.#deps.store.relieveDisk())
      .catch((error) =>
        this.#deps.logger.warn('old data could not be removed to free disk space', { error: String(error) }),
      )
      .then(() => {
        this.#isRelieving = false
      })
  }

  async #reportStore(): Promise<void> {
    const { kv, store, placementDriver, news } = this.#deps
    if (store.failure !== undefined) return
    const { flow } = kv
    const reported = this.#reportedFlow
    const { sending, receiving, applying } = store.snapshotCounts
    const intervalEnd = this.#unixSeconds()
    const usedBytes = await this.#run(this.#usedBytes())
    if (this.#isClosed) return
    const health = this.#health?.take()
    const views = store.views()
    const stats: StoreStats = {
      storeId: store.storeId,
      capacityBytes: this.#space.capacityBytes,
      // A store that refuses new data has no space left, as far as the placement driver is concerned: leaders should go elsewhere.
      availableBytes: this.#deps.diskSpaceGate.isLow ? 0 : this.#space.availableBytes,
      usedBytes,
      regionCount: views.length,
      bytesWritten: flow.bytesWritten - reported.bytesWritten,
      keysWritten: flow.keysWritten - reported.keysWritten,
      bytesRead: flow.bytesRead - reported.bytesRead,
      keysRead: flow.keysRead - reported.keysRead,
      intervalStart: this.#intervalStart,
      intervalEnd,
      sendingSnapshotCount: sending,
      receivingSnapshotCount: receiving,
      applyingSnapshotCount: applying,
      startTimestamp: this.#options.startTimestamp,
      hotReads: store.takeHotReads(),
      ...health,
      isBusy: this.#isEnding || (health?.isBusy ?? false),
    }
    this.#figures.report(stats, views.filter(({ isLeader }) => isLeader).length)
    this.#figures.flow(flow)
    this.#figures.debts(this.#deps.engine.flowSignals)
    await placementDriver.storeHeartbeat(stats)
    news.answered()
    this.#reportedFlow = flow
    this.#intervalStart = intervalEnd
  }

  async #usedBytes(): Promise<number> {
    const { engine } = this.#deps
    const all = new Uint8Array(0)
    const sizes = await Promise.all(
      (['default', 'lock', 'write', 'raft'] as const).map(
        async (cf) => [cf, await engine.approximateSizeBytes(cf, all, all)] as const,
      ),
    )
    this.#figures.sizes(sizes)
    return sizes.reduce((sum, [, size]) => sum + size, 0)
  }

  #unixSeconds(): number {
    return Math.floor(this.#deps.clock.unixMs() / 1000)
  }
}
