import type { Clock, Logger, StoreId, Timer } from '@stratakv/core'
import type { EmbeddedPlacementDriver } from './placement-driver.ts'
import type { ReplicationProgress } from './schedule/replication.ts'

/** Produces log messages about the progress of replication and store removal. Each change is reported once. */
export class ReplicationMessages {
  #lastReplicaMessage = ''
  readonly #remainingReplicasByStore = new Map<StoreId, number>()

  /** Returns log messages for everything that has changed since the last call. */
  next(progress: ReplicationProgress): string[] {
    return [...this.#replicaMessages(progress), ...this.#storeRemovalMessages(progress)]
  }

  #replicaMessages({ regionCount, replicatedCount, voterCount }: ReplicationProgress): string[] {
    const isComplete = replicatedCount === regionCount
    if (isComplete && this.#lastReplicaMessage === '') return []
    const text = isComplete
      ? `all ${regionCount} regions have ${voterCount} replicas`
      : `replication in progress: ${replicatedCount} of ${regionCount} regions have ${voterCount} replicas`
    const isNew = text !== this.#lastReplicaMessage
    this.#lastReplicaMessage = isComplete ? '' : text
    return isNew ? [text] : []
  }

  #storeRemovalMessages({ draining }: ReplicationProgress): string[] {
    const messages: string[] = []
    for (const storeId of [...this.#remainingReplicasByStore.keys()]) {
      if (draining.some((store) => store.storeId === storeId)) continue
      this.#remainingReplicasByStore.delete(storeId)
      messages.push(`store ${storeId} is no longer being removed: the removal has finished or was canceled`)
    }
    for (const { storeId, replicaCount } of draining) {
      if (this.#remainingReplicasByStore.get(storeId) === replicaCount) continue
      this.#remainingReplicasByStore.set(storeId, replicaCount)
      messages.push(`removing store ${storeId}, remaining replicas: ${replicaCount}`)
    }
    return messages
  }
}

export interface ReplicationReporterDeps {
  readonly placementDriver: Pick<EmbeddedPlacementDriver, 'replication'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Interval between progress checks. It is long, because each check visits every region. */
const checkIntervalMs = 10_000

/** Periodically logs a PD's `ReplicationMessages` until `close`. */
export class ReplicationReporter {
  readonly #deps: ReplicationReporterDeps
  readonly #messages = new ReplicationMessages()
  #timer: Timer | undefined

  constructor(deps: ReplicationReporterDeps) {
    this.#deps = deps
    this.#schedule()
  }

  close(): void {
    this.#timer?.cancel()
  }

  #schedule(): void {
    const { clock, logger, placementDriver } = this.#deps
    this.#timer = clock.after(checkIntervalMs, () => {
      for (const text of this.#messages.next(placementDriver.replication())) logger.info(text)
      this.#schedule()
    })
  }
}
