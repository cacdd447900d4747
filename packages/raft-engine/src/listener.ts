import { is } from '@stratakv/core/internal'
import type { LogQueue } from './format/file-name.ts'

/**
 * Receives engine events synchronously and in order, like Raft Engine's `EventListener`. Its methods must not throw.
 */
export interface RaftEngineListener {
  /** A file was opened. Called for each existing file on startup, and for each new file. */
  onFileOpened?(queue: LogQueue, seq: number): void
  /** Batches were written to the file. They may not be synced yet. */
  onAppended?(queue: LogQueue, seq: number, writtenBytes: number): void
  /** The written batches were applied to the memtables and are visible to reads. */
  onApplied?(queue: LogQueue, seq: number): void
  /** The file and all earlier files of its queue were removed or recycled. */
  onPurged?(queue: LogQueue, seq: number): void
}

export const raftEngineListenerCheck = is.having<RaftEngineListener>({
  onFileOpened: is.optional(is.function),
  onAppended: is.optional(is.function),
  onApplied: is.optional(is.function),
  onPurged: is.optional(is.function),
})
