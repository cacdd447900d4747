import { is } from '@stratakv/core'
import type { LogQueue } from './format/file-name.ts'

/** Is told what the engine does, synchronously and in order. Its methods must not throw. */
export interface RaftEngineListener {
  /** A file can take batches now. Called for each existing file when the engine is opened, and for each new one. */
  onFileOpened?(queue: LogQueue, seq: number): void
  /** Batches were written to the file. They may not be synced yet. */
  onAppended?(queue: LogQueue, seq: number, writtenBytes: number): void
  /** The index has the batches that were written to the file, so reads see them. */
  onApplied?(queue: LogQueue, seq: number): void
  /** The file was removed or is kept to be used again. So were all files before it. */
  onPurged?(queue: LogQueue, seq: number): void
}

export const raftEngineListenerCheck = is.having<RaftEngineListener>({
  onFileOpened: is.optional(is.function),
  onAppended: is.optional(is.function),
  onApplied: is.optional(is.function),
  onPurged: is.optional(is.function),
})
