import type { QueryKind } from '@stratakv/core'
import type { AppliedEntry } from '../apply/apply-entry.ts'
import type { KeySampler } from '../worker/key-sampler.ts'
import { QueryCounter } from '../worker/query-counter.ts'

type Counter = 'bytesWritten' | 'keysWritten' | 'bytesAdded' | 'keysAdded' | 'keysDeleted' | 'bytesRead' | 'keysRead'

/** The totals of a {@link RegionTraffic}. */
export interface TrafficCounters extends Readonly<Pick<RegionTraffic, Counter>> {
  readonly queries?: Pick<QueryCounter, 'counts'> | undefined
}

/**
 * The reads and writes of a replica since it was opened, for PD's statistics and for splits. A replica exposes it as
 * `Readonly`, so only these methods change it.
 */
export class RegionTraffic {
  /** The size of the applied writes. */
  bytesWritten = 0
  keysWritten = 0
  /** Only puts, without locks, like TiKV's `size_diff_hint`. */
  bytesAdded = 0
  /** Only puts in the write column family. */
  keysAdded = 0
  /** An estimate, without locks. */
  keysDeleted = 0
  /** Only reads on this store. */
  bytesRead = 0
  keysRead = 0
  /** Client requests. Created at the first one. */
  queries: Readonly<QueryCounter> | undefined
  /** Set while the region is busy enough for a load-based split. */
  keySampler: KeySampler | undefined

  recordApplied({ bytesWritten, keysWritten, bytesAdded, keysAdded }: AppliedEntry): void {
    this.bytesWritten += bytesWritten
    this.keysWritten += keysWritten
    this.bytesAdded += bytesAdded
    this.keysAdded += keysAdded
  }

  recordDeletes(keyCount: number): void {
    this.keysDeleted += keyCount
  }

  recordRead(bytes: number, keyCount: number): void {
    this.bytesRead += bytes
    this.keysRead += keyCount
  }

  recordQuery(kind: QueryKind): void {
    this.queries ??= new QueryCounter()
    this.queries.add(kind)
  }

  /** `undefined` ends the sampling. */
  setKeySampler(sampler: KeySampler | undefined): void {
    this.keySampler = sampler
  }
}
