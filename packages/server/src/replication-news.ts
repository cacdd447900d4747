import type { Clock, StoreId, Timer } from '@stratakv/core'
import type { EmbeddedPlacementDriver, ReplicationProgress } from '@stratakv/pd-scheduler'
import type { Logger } from './log/logger.ts'

/** Produces log messages about the progress of replication and store removal. Each change is reported once. */
export class ReplicationNews {
  #madeText = ''
  readonly #leaving = new Map<StoreId, number>()

  /** The messages about everything that has changed since the last call. */
  next(progress: ReplicationProgress): string[] {
    return [...this.#ofReplicas(progress), ...this.#ofStores(progress)]
  }

  #ofReplicas({ regionCount, wholeCount, voterCount }: ReplicationProgress): string[] {
    const isWhole = wholeCount === regionCount
    if (isWhole && this.#madeText === '') return []
    const text = isWhole
      ? `all ${regionCount} regions have ${voterCount} replicas`
      : `replication in progress: ${wholeCount} of ${regionCount} regions have ${voterCount}`
    const isNew = text !== this.#madeText
    this.#madeText = isWhole ? '' : text
    return isNew ? [text] : []
  }

  #ofStores({ draining }: ReplicationProgress): string[] {
    const news: string[] = []
    for (const storeId of [...this.#leaving.keys()]) {
      if (draining.some((store) => store.storeId === storeId)) continue
      this.#leaving.delete(storeId)
      news.push(`store ${storeId} is no longer being removed: the removal has finished or was canceled`)
    }
    for (const { storeId, replicaCount } of draining) {
      if (this.#leaving.get(storeId) === replicaCount) continue
      this.#leaving.set(storeId, replicaCount)
      news.push(`removing store ${storeId}, remaining replicas: ${replicaCount}`)
    }
    return news
  }
}

export interface ReplicationReporterDeps {
  readonly placementDriver: Pick<EmbeddedPlacementDriver, 'replication'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Checks are infrequent, because each one visits every region. */
const lookEveryMs = 10_000

/** Periodically logs a PD's {@link ReplicationNews} until `close`. */
export class ReplicationReporter {
  readonly #deps: ReplicationReporterDeps
  readonly #news = new ReplicationNews()
  #timer: Timer | undefined

  constructor(deps: ReplicationReporterDeps) {
    this.#deps = deps
    this.#arm()
  }

  close(): void {
    this.#timer?.cancel()
  }

  #arm(): void {
    const { clock, logger, placementDriver } = this.#deps
    this.#timer = clock.after(lookEveryMs, () => {
      for (const text of this.#news.next(placementDriver.replication())) logger.info(text)
      this.#arm()
    })
  }
}
