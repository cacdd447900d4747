import { type Check, is } from '@stratakv/core/internal'
import type { LogQueue } from './format/file-name.ts'

/** A part of the log that recovery has dropped or found missing. */
export interface LogTruncation {
  /**
   * - `unused`: preallocated or recycled space, which a crash leaves at the end of the last file.
   * - `torn-tail`: an invalid batch after the last sync that the log has a record of. This is normal after a crash.
   * - `corruption`: synced data is lost. Only the recovery mode `tolerate-any-corruption` accepts that.
   */
  readonly kind: 'unused' | 'torn-tail' | 'corruption'
  /** The file, or the log's directory if the data was already missing. */
  readonly path: string
  /** Where the valid part of the file ends, in bytes. */
  readonly offset: number
  /** The number of bytes that were dropped. 0 if they were already missing. */
  readonly lengthBytes: number
  /** What is wrong at `offset`. */
  readonly detail: string
  /**
   * Where the dropped data is kept. After `corruption` it is the whole original file. A torn tail is kept until the next
   * one of the same queue, if the disk has room for it.
   */
  readonly backupPath: string | undefined
}

/**
 * Receives engine events synchronously and in order, like Raft Engine's `EventListener`. Its methods must not throw.
 */
export interface RaftEngineListener {
  /** Recovery drops a part of the log. Called during `openRaftEngine`, before the file is changed. */
  onTruncated?(truncation: LogTruncation): void
  /** A file was opened. Called for each existing file on startup, and for each new file. */
  onFileOpened?(queue: LogQueue, seq: number): void
  /** Batches were written to the file. They may not be synced yet. */
  onAppended?(queue: LogQueue, seq: number, writtenBytes: number): void
  /** The written batches were applied to the memtables and are visible to reads. */
  onApplied?(queue: LogQueue, seq: number): void
  /** The file and all earlier files of its queue were removed or recycled. */
  onPurged?(queue: LogQueue, seq: number): void
}

const methods = {
  onTruncated: is.optional(is.function),
  onFileOpened: is.optional(is.function),
  onAppended: is.optional(is.function),
  onApplied: is.optional(is.function),
  onPurged: is.optional(is.function),
}
const [literalCheck, instanceCheck] = [is.object<RaftEngineListener>(methods), is.having<RaftEngineListener>(methods)]

/** In an object literal, any other property is a misspelt method. */
export const raftEngineListenerCheck: Check = (value) =>
  (is.plainObject(value) === undefined ? literalCheck : instanceCheck)(value)
