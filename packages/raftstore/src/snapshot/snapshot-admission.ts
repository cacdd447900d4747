import type { Clock, Instant, KvEngine, Region, RegionId } from '@stratakv/core'
import type { DiskSpaceGuard } from '../disk-space-guard.ts'
import { snapshotRejectedError } from '../errors.ts'
import { dataEndKey, dataKey } from '../keys.ts'
import type { SnapshotFileStore } from './snapshot-file-store.ts'
import { snapshotColumnFamilies } from './snapshot-format.ts'

export interface SnapshotAdmissionDeps {
  readonly clock: Clock
  readonly engine: KvEngine
  readonly diskSpace: Pick<DiskSpaceGuard, 'availableBytes' | 'thresholdBytes'>
  readonly snapshotFiles: Pick<SnapshotFileStore, 'sizeBytes'>
  /** The size of a region's local Raft log, which a snapshot replaces too. */
  readonly logBytes: (regionId: RegionId) => number
}

/** A snapshot is on the disk twice until it has been applied: in its file, and in the engine. */
const copyCount = 2
/** The share of the free space that snapshots may use temporarily, if the store is smaller afterwards. */
const borrowableFraction = 3 / 4
/** On average, a store starts one transfer in this time that it has had to abort before. */
const retryIntervalMs = 10_000

/**
 * Keeps received snapshots from filling the disk. A snapshot must fit without the reserve, unless it is smaller than
 * what it replaces. That exception is how a full follower, which gets no entries, benefits from deletions.
 *
 * A snapshot's size is unknown until its last chunk, so a transfer is aborted when it no longer fits. Its leader offers
 * it again later, and is turned away at once while the part that was received still does not fit.
 */
export class SnapshotAdmission {
  readonly #deps: SnapshotAdmissionDeps
  readonly #aborted = new Map<RegionId, { readonly sizeBytes: number; readonly expiresAt: Instant }>()

  constructor(deps: SnapshotAdmissionDeps) {
    this.#deps = deps
  }

  /** Yields `chunks` for as long as they fit. @throws RAFTSTORE_SNAPSHOT_REJECTED */
  async *admit(region: Region, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const { clock } = this.#deps
    let replacedBytes: number | undefined
    const fits = async (sizeBytes: number, unwrittenBytes: number) => {
      const { diskSpace, snapshotFiles } = this.#deps
      const neededBytes = copyCount * (snapshotFiles.sizeBytes + unwrittenBytes)
      const { availableBytes, thresholdBytes } = diskSpace
      if (thresholdBytes === 0 || availableBytes - neededBytes >= thresholdBytes) return true
      replacedBytes ??= await this.#localBytes(region)
      return sizeBytes <= replacedBytes && neededBytes <= borrowableFraction * availableBytes
    }
    const rejection = (sizeBytes: number) =>
      snapshotRejectedError(region.id, `the disk has no room for its ${sizeBytes} bytes or more`)

    const aborted = this.#aborted.get(region.id)
    const knownBytes = aborted !== undefined && clock.now() < aborted.expiresAt ? aborted.sizeBytes : undefined
    if (knownBytes !== undefined && !(await fits(knownBytes, knownBytes))) throw rejection(knownBytes)
    this.#aborted.delete(region.id)

    let sizeBytes = 0
    for await (const chunk of chunks) {
      sizeBytes += chunk.length
      if (!(await fits(sizeBytes, chunk.length))) {
        this.#aborted.set(region.id, { sizeBytes, expiresAt: clock.now() + retryIntervalMs * (this.#aborted.size + 1) })
        throw rejection(sizeBytes)
      }
      yield chunk
    }
  }

  /** Must be called when regions may have become smaller. */
  forgetSizes(): void {
    this.#aborted.clear()
  }

  async #localBytes({ id, startKey, endKey }: Region): Promise<number> {
    const { engine, logBytes } = this.#deps
    let bytes = logBytes(id)
    for (const cf of snapshotColumnFamilies)
      bytes += await engine.approximateSizeBytes(cf, dataKey(startKey), dataEndKey(endKey))
    return bytes
  }
}
