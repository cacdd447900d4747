import {
  type Kv,
  type KvContext,
  type Modify,
  type RawVersionFormat,
  RegionError,
  WriteOutcomeUnknownError,
  type WriteStage,
} from '@stratakv/core'
import { PdUnreachableError } from './errors.ts'
import type { MaxTsSync } from './max-ts-sync.ts'
import type { RawWriteTracker } from './raw-write-tracker.ts'

export interface RawVersionWriterDeps {
  readonly kv: Kv
  readonly format: RawVersionFormat
  readonly inFlight: RawWriteTracker
  /** Must be set up to call `inFlight.advanceMinTs` before it marks a region as synced. */
  readonly maxTsSync: MaxTsSync
}

/**
 * Writes versioned raw data. A write is assigned its timestamp only when it is submitted to the Kv, not while it waits
 * for admission, because a write that has a timestamp holds back the resolved timestamp.
 *
 * If one write of a key finishes before another starts, the second has the higher timestamp, even across a leader
 * change. To ensure this, a new leader uses only timestamps that PD allocated after its election (see
 * {@link MaxTsSync}), and a write is bound to the term in which its timestamp was allocated (TiKV 6.5
 * `src/storage/mod.rs`, raw_put).
 */
export class RawVersionWriter implements Pick<Kv, 'write'> {
  readonly #deps: RawVersionWriterDeps

  constructor(deps: RawVersionWriterDeps) {
    this.#deps = deps
  }

  /**
   * Like `Kv.write`, but appends one newly allocated timestamp to the key of every put. The keys must come from
   * `ApiVersion.encodeRawKey`.
   * @throws RegionError if PD provides no timestamp, in which case nothing is written
   */
  async write(context: KvContext, changes: readonly Modify[], onStage?: (stage: WriteStage) => void): Promise<void> {
    const { kv, format, inFlight, maxTsSync } = this.#deps
    const { regionId } = context
    // A new leader waits for its timestamp, because TiKV 6.1 would serve the write.
    const term = maxTsSync.syncedTerm(regionId) ?? (await maxTsSync.awaitSyncedTerm(regionId))
    if (term === undefined) throw await this.#notSyncedError(context)

    const timestamp = inFlight.begin(regionId)
    if (timestamp === undefined) {
      await inFlight.refill()
      // Check everything again, because leadership may have moved meanwhile.
      return this.write(context, changes, onStage)
    }

    const versions = changes.map((change) =>
      change.type === 'put' ? { ...change, key: format.versionKey(change.key, timestamp) } : change,
    )
    try {
      // If the command has read data, `context.term` is the term of its snapshot, which may be older than `term`. Use
      // the older term, so that the write is rejected if leadership has changed since the read.
      await kv.write({ ...context, term: Math.min(context.term || term, term) }, versions, (stage) => {
        if (stage === 'applied') inFlight.end(regionId, timestamp)
        onStage?.(stage)
      })
    } catch (error) {
      if (isOutcomeFinal(error)) inFlight.end(regionId, timestamp)
      throw error
    }
  }

  /**
   * The error for a write to a region whose `max_ts` is not synced. The usual cause is that this store is not the
   * leader, in which case the snapshot request throws the more specific region error.
   */
  async #notSyncedError(context: KvContext): Promise<Error> {
    const snapshot = await this.#deps.kv.snapshot({ ...context, replicaRead: false })
    snapshot.release()
    return new PdUnreachableError(context.regionId)
  }
}

/**
 * True if the write can no longer take effect on this store. This holds after a region error. It also holds after the
 * replica was destroyed, because a new replica starts from a Raft snapshot. Returns false after a store failure: the
 * store is then unusable, so it does not matter that its writes stay registered as in flight.
 */
function isOutcomeFinal(error: unknown): boolean {
  return error instanceof RegionError || (error instanceof WriteOutcomeUnknownError && error.reason === 'replica-gone')
}
