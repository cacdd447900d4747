import {
  type Kv,
  type KvContext,
  MaxTimestampNotSyncedError,
  type Modify,
  type RawVersionFormat,
  RegionError,
  WriteOutcomeUnknownError,
  type WriteStage,
} from '@stratakv/core'
import type { MaxTsSync } from './max-ts-sync.ts'
import type { VersionsInFlight } from './versions-in-flight.ts'

export interface RawVersionWriterDeps {
  readonly kv: Kv
  readonly format: RawVersionFormat
  readonly inFlight: VersionsInFlight
  /** Must call `inFlight.startAbove` before a region is marked as synced. */
  readonly maxTsSync: MaxTsSync
}

/**
 * Writes raw data as versions. A write gets its timestamp only when it is submitted to the Kv: it may wait for
 * admission first, and the resolved timestamp must stay below every write that has one.
 *
 * If one write of a key finishes before another starts, the second has the higher timestamp, even across a leader
 * change. To ensure this, a new leader uses only timestamps that PD allocated after its election (see
 * {@link MaxTsSync}), and a write is bound to the term in which its timestamp was taken (TiKV 6.5 `src/storage/mod.rs`,
 * raw_put).
 */
export class RawVersionWriter implements Pick<Kv, 'write'> {
  readonly #deps: RawVersionWriterDeps

  constructor(deps: RawVersionWriterDeps) {
    this.#deps = deps
  }

  /**
   * `Kv.write` for changes whose put keys come from `ApiVersion.encodeRawKey`: they become versions with one new timestamp.
   * @throws MaxTimestampNotSyncedError, ServerIsBusyError when there are no timestamps. The changes are not written then
   */
  async write(context: KvContext, changes: readonly Modify[], onStage?: (stage: WriteStage) => void): Promise<void> {
    const { kv, format, inFlight, maxTsSync } = this.#deps
    const { regionId } = context
    const term = maxTsSync.syncedTerm(regionId)
    if (term === undefined) throw await this.#rejection(context)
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
      // A command that has read data requires the term of its snapshot, which may be older.
      await kv.write({ ...context, term: Math.min(context.term || term, term) }, versions, (stage) => {
        if (stage === 'applied') inFlight.end(regionId, timestamp)
        onStage?.(stage)
      })
    } catch (error) {
      if (isOutcomeFinal(error)) inFlight.end(regionId, timestamp)
      throw error
    }
  }

  /** The error for a write to a region that is not synced. Usually this store is not the leader. */
  async #rejection(context: KvContext): Promise<Error> {
    const snapshot = await this.#deps.kv.snapshot({ ...context, replicaRead: false })
    snapshot.release()
    return new MaxTimestampNotSyncedError(context.regionId)
  }
}

/**
 * False if the write may still take effect on this store. After a failure the store is unusable, so its writes may stay
 * in flight forever. A destroyed replica is recreated from a snapshot that either includes the write or does not.
 */
function isOutcomeFinal(error: unknown): boolean {
  return error instanceof RegionError || (error instanceof WriteOutcomeUnknownError && error.reason === 'replica-gone')
}
