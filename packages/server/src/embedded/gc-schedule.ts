import { gcCursorRecord } from '@stratakv/cluster-records'
import { emptyBytes, type Instant, MiB, physicalMs, type Timer } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import type { GcCoordinator, GcWorker } from '@stratakv/storage'
import { configKeys } from '../config/keys.ts'
import type { EmbeddedState, InternalStore } from '../contracts/internal-store.ts'
import type { ModuleContext } from '../contracts/module.ts'
import type { gcKeys } from '../modules/gc-keys.ts'

const tickMs = 250
/** The Raft log of earlier processes is reclaimed in this many ticks: it is compacted first, and then purged. */
const logTickCount = 3
const minReclaimedLogBytes = MiB(2)
const retryMs = 60_000
/** Replaces `gc.life-time` and `gc.run-interval` while the disk is full. */
const diskFullIntervalMs = 1000
/**
 * A full disk often restarts the node, after which watches must be able to resume. So a node keeps this much history while
 * it has any, because their checkpoints lag, and the usual history for this long after its start.
 */
const resumeGraceMs = 5000

interface GcScheduleDeps {
  readonly node: ModuleContext<typeof gcKeys>
  readonly store: InternalStore
  readonly embedded: EmbeddedState
  readonly coordinator: GcCoordinator
  readonly worker: GcWorker
}

/**
 * Decides when the module `gc` runs its coordinator and its worker in an embedded database. Their own timers would not do:
 * the process may live for only a few seconds, so the schedule and the progress are persistent, and an idle database must
 * not write.
 */
export class EmbeddedGcSchedule {
  readonly #deps: GcScheduleDeps
  readonly #startedAt: Instant
  #timer: Timer | undefined
  #running: Promise<void> | undefined
  #tickCount = 0
  /** The time up to which writes have been collected. `undefined` before this process has completed a round. */
  #collectedMs: number | undefined
  #lastRoundMs = 0
  #lastWrite = { count: 0, unixMs: 0 }

  constructor(deps: GcScheduleDeps) {
    this.#deps = deps
    this.#startedAt = deps.node.clock.now()
    this.#schedule(tickMs)
  }

  async close(): Promise<void> {
    this.#timer?.cancel()
    this.#deps.coordinator.close()
    await Promise.all([this.#deps.worker.close(), this.#running])
  }

  #schedule(delayMs: number): void {
    const { clock, closing } = this.#deps.node
    if (closing.aborted) return
    this.#timer = clock.after(delayMs, () => {
      this.#running = this.#tick().then(
        () => this.#schedule(this.#tickCount < logTickCount ? tickMs : 4 * tickMs),
        (error) => {
          if (closing.aborted) return
          const message = `cannot remove old versions, and will retry: ${errorMessage(error)}`
          process.emitWarning(message, { code: 'KV_GC_FAILED' })
          this.#schedule(retryMs)
        },
      )
    })
  }

  async #tick(): Promise<void> {
    const { node, store, embedded, coordinator } = this.#deps
    const { raftStore, records, placementDriver, diskSpaceGuard } = store
    const config = node.config.current
    const isFirst = this.#tickCount === 0
    if (this.#tickCount++ < logTickCount) await raftStore.reclaimer.reclaimLogs(minReclaimedLogBytes)
    if (!config['gc.enable']) return
    const cursor = isFirst ? await gcCursorRecord.readRaw(records!) : undefined
    // With a malformed cursor, the round starts over.
    if (cursor !== undefined) await this.#collect(gcCursorRecord.tryDecode(cursor.text) ?? emptyBytes)

    const isChosen = embedded.isSet('gc.life-time') || config['gc.life-time'] !== configKeys['gc.life-time'].default
    const mayShorten = !isChosen && node.clock.now() >= this.#startedAt + resumeGraceMs
    const isFull = mayShorten && diskSpaceGuard.isLow
    const isWatched = isFull && store.isWatched({ start: emptyBytes, end: emptyBytes })
    const shortLifeTimeMs = isWatched ? resumeGraceMs : diskFullIntervalMs
    const lifeTimeMs = isFull ? shortLifeTimeMs : config['gc.life-time']
    const runIntervalMs = isFull ? diskFullIntervalMs : config['gc.run-interval']
    const nowMs = embedded.unixMs()
    const lastRoundMs = Math.max(this.#lastRoundMs, physicalMs(await placementDriver.gcSafePoint()) + lifeTimeMs)
    if (nowMs < lastRoundMs + runIntervalMs) return
    // On a full disk, writes of an earlier process are of interest until they have all been collected.
    const lastWriteMs = Math.max(this.#lastWriteMs(), isFull ? 1000 * store.startTimestamp : 0)
    if (this.#collectedMs !== undefined && this.#collectedMs > lastWriteMs) return
    this.#lastRoundMs = nowMs
    const result = await coordinator.run(lifeTimeMs)
    if (result.type !== 'advanced') return
    await this.#collect(emptyBytes)
    this.#collectedMs = physicalMs(result.safePoint)
  }

  /** Reading the time for each write would be too expensive, so this is the time of the first call that has seen it. */
  #lastWriteMs(): number {
    const { embedded } = this.#deps
    const count = embedded.writeCount()
    if (this.#lastWrite.count !== count) this.#lastWrite = { count, unixMs: embedded.unixMs() }
    return this.#lastWrite.unixMs
  }

  /** Removes the old versions from `start` on, and compacts if that frees much of the space. */
  async #collect(start: Uint8Array): Promise<void> {
    const { node, store, worker } = this.#deps
    const { clock, config } = node
    let savedAt = clock.now()
    const { deletedCount } = await worker.runRound(start, async (position) => {
      if (clock.now() < savedAt + tickMs) return
      await this.#saveCursor(position)
      savedAt = clock.now()
    })
    await this.#saveCursor(undefined)
    const { engine } = store
    const keyCount = engine.approximateKeyCount?.('write', emptyBytes, emptyBytes) ?? 0
    const minCount = (keyCount * config.current['raftstore.region-compact-tombstones-percent']) / 100
    const compacted = deletedCount === 0 || deletedCount < minCount ? [] : (['default', 'write'] as const)
    // Not awaited by `close`: closing the engine cancels a compaction.
    void Promise.allSettled(compacted.map((cf) => engine.compactRange?.(cf, emptyBytes, emptyBytes))).then(() =>
      store.diskSpaceGuard.renewReserve(),
    )
  }

  async #saveCursor(next: Uint8Array | undefined): Promise<void> {
    await gcCursorRecord.write(this.#deps.store.records!, next)
  }
}
