import type { EngineReader, MaybePromise, RegionId } from '@stratakv/core'
import type { GarbagePage } from '@stratakv/mvcc'
import type { WriteCommand } from '../command.ts'

/** The keys among which to look for garbage. */
export interface GarbageRange {
  /** Stored key, inclusive; empty is unbounded. */
  readonly start: Uint8Array
  /** Stored key, exclusive; empty is unbounded. */
  readonly end: Uint8Array
  /** Greatest number of keys to look at, with or without garbage. It limits how long the search blocks the event loop. */
  readonly maxKeyCount: number
}

export interface GarbageRemoval {
  readonly regionId: RegionId
  /** Stored keys that have garbage, without timestamps. At least one. */
  readonly keys: readonly Uint8Array[]
  /** Size at which the write is full. The record that reaches it is still included. */
  readonly maxWriteBytes: number
  /** The command takes no further key after this time, and writes what it has. */
  readonly sliceMs: number
}

export interface GarbageRemovalResponse {
  /** Number of keys, counted from the first, that have no garbage left. The others need another command. */
  readonly completedCount: number
  readonly foundCount: number
  readonly deletedCount: number
}

/** One kind of garbage: how it is found, and how it is removed. */
export interface GarbageKind {
  /** Label `cf` of the metrics. */
  readonly name: 'write' | 'default' | 'lock'
  find(source: EngineReader, range: GarbageRange): MaybePromise<GarbagePage>
  /** Looks at the keys again, because they may have changed since they were found, and removes what is garbage now. */
  remove(removal: GarbageRemoval): WriteCommand<GarbageRemovalResponse>
}
