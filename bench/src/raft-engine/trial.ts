import type { Load } from './load.ts'
import type { EngineOptions, VariantName } from './open-engine.ts'

/** The task of one benchmark child process. */
export type Trial =
  | { readonly type: 'load'; readonly variant: VariantName; readonly options: EngineOptions; readonly load: Load }
  /** Writes a log of the given size. */
  | { readonly type: 'fill'; readonly variant: VariantName; readonly options: EngineOptions; readonly fill: Fill }
  | { readonly type: 'recover'; readonly variant: VariantName; readonly options: EngineOptions }
  /** Fills a log and reports the memory that it uses. */
  | { readonly type: 'memory'; readonly variant: VariantName; readonly options: EngineOptions; readonly fill: Fill }

export interface Fill {
  readonly regions: number
  readonly entryBytes: number
  readonly entries: number
  readonly seed: number
}

/** The result of a recovery. The benchmark program for the Rust raft-engine crate prints the same field names. */
export interface RecoverResult {
  readonly openMs: number
  readonly regions: number
  readonly entries: number
}

/** The memory overhead of live entries, whose payloads are on disk. */
export interface MemoryResult {
  readonly entries: number
  /** Growth of the heap plus external memory. */
  readonly bytes: number
  /** Growth of the resident set size. */
  readonly residentBytes: number
}
