import type { EngineReader, MaybePromise, RegionId } from '@stratakv/core'
import type { GarbagePage } from '@stratakv/mvcc'
import type { WriteCommand } from '../command.ts'

/** The key range to scan for garbage. */
export interface GcScanRange {
  /** Encoded key, inclusive; empty is unbounded. */
  readonly start: Uint8Array
  /** Encoded key, exclusive; empty is unbounded. */
  readonly end: Uint8Array
  /** Maximum number of keys to scan, with or without garbage. Limits how long the scan blocks the event loop. */
  readonly maxKeyCount: number
}

export interface GcDeleteRequest {
  readonly regionId: RegionId
  /** Encoded keys that have garbage, without timestamps. At least one. */
  readonly keys: readonly Uint8Array[]
  /** Soft limit on the size of the write, which the last record may exceed. */
  readonly maxWriteBytes: number
  /** Time limit. When it is reached, the command stops processing keys and writes the changes made so far. */
  readonly sliceMs: number
}

export interface GcDeleteResponse {
  /** Number of leading keys that were fully processed. The remaining keys need another command. */
  readonly completedCount: number
  /** Number of versions scanned. */
  readonly foundCount: number
  /** Number of versions deleted. */
  readonly deletedCount: number
}

/** Finds and deletes one kind of garbage: old transactional versions, old raw versions or expired raw values. */
export interface GcStrategy {
  /** Value of the `cf` label in the GC metrics. */
  readonly name: 'write' | 'default' | 'lock'
  find(source: EngineReader, range: GcScanRange): MaybePromise<GarbagePage>
  /** Rechecks the keys, which may have changed since the scan, and removes what is still garbage. */
  remove(request: GcDeleteRequest): WriteCommand<GcDeleteResponse>
}
