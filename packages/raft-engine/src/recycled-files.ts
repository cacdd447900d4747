import { type File, type FileSystem, MiB } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { logFileName, parseFileName, reservedFileName } from './format/file-name.ts'
import type { LogFile } from './log-file.ts'
import type { RaftEngineMetrics } from './metrics.ts'
import type { SanitizedOptions } from './options.ts'

/** Maximum size of one write when a new file is filled with zeros. */
const maxZeroFillBytes = MiB(16)

interface RecycledFile {
  readonly directory: string
  readonly path: string
  readonly sizeBytes: number
}

/**
 * The pool of recycled append files, oldest first. Overwriting existing blocks is cheaper than allocating new ones. A
 * recycled file keeps its old name and contents until it is reused. After reuse, its stale batches carry the signature
 * of the old file sequence number, so readers cannot mistake them for new batches. Signatures require format version 2.
 *
 * After a crash, recycled files are recovered as the oldest files of the log. The recovered state is the same, because
 * replay merely starts from an earlier point.
 */
export class RecycledFiles {
  readonly #fileSystem: FileSystem
  readonly #options: SanitizedOptions
  readonly #metrics: RaftEngineMetrics
  #pool: RecycledFile[] = []
  /** Files that were evicted from the pool and await removal. They are older than all pooled files. */
  readonly #pendingRemoval: RecycledFile[] = []
  /** Set while a recycled file is being renamed. */
  #renaming: Promise<void> | undefined

  constructor(fileSystem: FileSystem, options: SanitizedOptions, metrics: RaftEngineMetrics) {
    this.#fileSystem = fileSystem
    this.#options = options
    this.#metrics = metrics
  }

  get count(): number {
    return this.#pool.length
  }

  /** Maximum number of append files plus recycled files: 1.5 times `purgeThreshold / targetFileSize`. */
  get capacity(): number {
    return recycleCapacity(this.#options.purgeThreshold, this.#options.targetFileSize)
  }

  /**
   * Adds a purged file to the pool, or removes it if it cannot be recycled. Evicts the oldest files if the pool is over
   * capacity. Each removal is made durable before the next starts, so that a crash leaves no gap in the file sequence
   * numbers. If the call fails, the caller should retry it with the same file.
   * @param inUseBytes the {@link nominalBytes} of the append files in use
   */
  async recycle(file: LogFile, inUseBytes: number): Promise<void> {
    while (this.#renaming !== undefined) await this.#renaming
    if (file.header.version === 2 && file.header.alignmentBytes === 0) {
      const isPooled = this.#pool.at(-1)?.path === file.path
      if (!isPooled) this.#pool.push({ directory: file.directory, path: file.path, sizeBytes: file.endOffset })
      this.#pendingRemoval.push(...this.#pool.splice(0, this.#excessCount(inUseBytes)))
      await this.#removePending()
    } else {
      this.#pendingRemoval.push(...this.#pool.splice(0))
      await this.#removePending()
      await removeDurably(this.#fileSystem, file)
    }
    this.#metrics.setRecycledCount(this.#pool.length)
  }

  /**
   * Removes the oldest pooled files until at most `keepBytes` are left, unless they are meant to be kept ready. Must not
   * run concurrently with `recycle`.
   */
  async trim(keepBytes = 0): Promise<void> {
    assert(keepBytes >= 0, 'the size to keep must not be negative')
    if (this.#options.prefillForRecycle) return
    while (this.#renaming !== undefined) await this.#renaming
    while (this.#pool.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) > keepBytes)
      this.#pendingRemoval.push(this.#pool.shift()!)
    await this.#removePending()
    this.#metrics.setRecycledCount(this.#pool.length)
  }

  /**
   * Gives up as much of the capacity as the rewrite queue takes. Must not run concurrently with `recycle`.
   * @param inUseBytes the {@link nominalBytes} of the append files in use
   */
  async makeRoom(inUseBytes: number, rewriteBytes: number): Promise<void> {
    const excessCount = this.#excessCount(inUseBytes + rewriteBytes - (rewriteBytes % this.#options.targetFileSize))
    if (excessCount === 0) return
    await this.trim(this.#pool.slice(excessCount).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0))
  }

  /** The number of the oldest pooled files that do not fit into the capacity beside `otherBytes`. */
  #excessCount(otherBytes: number): number {
    const { targetFileSize } = this.#options
    const roomBytes = this.capacity * targetFileSize - otherBytes
    const sizes = this.#pool.map(({ sizeBytes }) => sizeBytes)
    while (sizes.length > 0 && nominalBytes(sizes, targetFileSize) > roomBytes) sizes.shift()
    return this.#pool.length - sizes.length
  }

  async #removePending(): Promise<void> {
    while (this.#pendingRemoval.length > 0) {
      await removeDurably(this.#fileSystem, this.#pendingRemoval[0]!)
      this.#pendingRemoval.shift()
    }
  }

  /**
   * Runs a function that takes a recycled file and durably renames it, blocking removals meanwhile. Otherwise a power
   * failure could undo the rename but keep the removal of later files, leaving a gap in the file sequence numbers.
   */
  async withRenameLock<T>(run: () => Promise<T>): Promise<T> {
    const renamed = run()
    this.#renaming = renamed.then(noop, noop)
    try {
      return await renamed
    } finally {
      this.#renaming = undefined
    }
  }

  /**
   * Writes a new header to the oldest recycled file and renames it to append file `seq`. Must be called within
   * `withRenameLock`, and the caller must sync the directory. The header is synced before the rename, because a file
   * with the new name and old contents would appear corrupt.
   */
  async take(seq: number, headerBytes: Uint8Array): Promise<RecycledFile | undefined> {
    // If an older file is awaiting removal, reuse nothing: renaming a pooled file would leave a sequence gap after the
    // older file.
    const recycled = this.#pendingRemoval.length > 0 ? undefined : this.#pool.shift()
    if (recycled === undefined) return undefined
    this.#metrics.setRecycledCount(this.#pool.length)
    const path = `${recycled.directory}/${logFileName('append', seq)}`
    try {
      const file = await this.#fileSystem.open(recycled.path, 'write')
      try {
        await file.writeAt([headerBytes], 0, 'all')
      } finally {
        await file.close()
      }
      await this.#fileSystem.rename(recycled.path, path)
    } catch (error) {
      this.#pool.unshift(recycled)
      throw error
    }
    return { ...recycled, path }
  }

  /**
   * Called on open. Fills the pool with reserved (preallocated) files: keeps existing files up to the configured
   * number, removes any surplus, and creates more if there are too few.
   */
  async prefill(
    reservedPaths: readonly { readonly directory: string; readonly path: string }[],
    appendCount: number,
  ): Promise<void> {
    const targetCount = this.#options.prefillForRecycle
      ? Math.max(
          0,
          Math.min(
            recycleCapacity(this.#options.prefillLimit, this.#options.targetFileSize),
            this.capacity - appendCount,
          ),
        )
      : 0

    let nextSeq = 1
    for (const { directory, path } of reservedPaths) {
      const sizeBytes = (await this.#fileSystem.stat(path))?.sizeBytes ?? 0
      if (this.#pool.length < targetCount) this.#pool.push({ directory, path, sizeBytes })
      else await this.#fileSystem.remove(path)
      nextSeq = Math.max(nextSeq, 1 + (parseReservedSeq(path) ?? 0))
    }

    while (this.#pool.length < targetCount) {
      const created = await this.#createReserved(nextSeq++)
      // The disk is full. That is tolerable: with fewer recycled files, writes are merely slower.
      if (created === undefined) break
      this.#pool.push(created)
    }
    this.#metrics.setRecycledCount(this.#pool.length)
  }

  /** Renames the recycled files to reserved files if `prefillForRecycle` is set. Otherwise removes them. */
  async close(): Promise<void> {
    await this.#removePending()
    const recycled = this.#pool
    this.#pool = []
    const takenSeqs = new Set(recycled.map(({ path }) => parseReservedSeq(path)))
    let seq = 1
    // Process the oldest file first, so that a crash leaves no gap in the file sequence numbers.
    for (const { directory, path } of recycled) {
      if (parseReservedSeq(path) !== undefined) continue
      while (takenSeqs.has(seq)) seq++
      if (this.#options.prefillForRecycle)
        await this.#fileSystem.rename(path, `${directory}/${reservedFileName(seq++)}`)
      else await this.#fileSystem.remove(path)
      await this.#fileSystem.syncDirectory(directory)
    }
  }

  async #createReserved(seq: number): Promise<RecycledFile | undefined> {
    const { directory, targetFileSize } = this.#options
    const path = `${directory}/${reservedFileName(seq)}`
    let file: File | undefined
    try {
      file = await this.#fileSystem.open(path, 'create')
      const zeros = new Uint8Array(Math.min(maxZeroFillBytes, targetFileSize))
      for (let offset = 0; offset < targetFileSize; offset += zeros.length) {
        await file.writeAt([zeros.subarray(0, Math.min(zeros.length, targetFileSize - offset))], offset)
      }
      await file.sync('all')
      await file.close()
      return { directory, path, sizeBytes: targetFileSize }
    } catch {
      await file?.close().catch(() => {})
      await this.#fileSystem.remove(path).catch(() => {})
      return undefined
    }
  }
}

/**
 * The size of some files, in multiples of the target size. Each counts with at least that size, as in TiKV's Raft
 * Engine. Unlike there, one that a large batch has taken beyond it counts with its real size.
 */
export function nominalBytes(fileSizes: readonly number[], targetFileSize: number): number {
  const bytes = fileSizes.reduce((sum, size) => sum + Math.max(size, targetFileSize), 0)
  return bytes - (bytes % targetFileSize)
}

function noop(): void {}

/** Durably removes a file if it exists. Can be retried after a failed sync. */
export async function removeDurably(
  fileSystem: FileSystem,
  { path, directory }: { readonly path: string; readonly directory: string },
): Promise<void> {
  if ((await fileSystem.stat(path)) !== undefined) await fileSystem.remove(path)
  await fileSystem.syncDirectory(directory)
}

function parseReservedSeq(path: string): number | undefined {
  const name = parseFileName(path.slice(path.lastIndexOf('/') + 1))
  return name?.kind === 'reserved' ? name.seq : undefined
}

/** Returns 1.5 times `limitBytes / fileBytes`, capped to 32 bits, as in the Rust raft-engine. */
function recycleCapacity(limitBytes: number, fileBytes: number): number {
  return Math.min(2 ** 32 - 1, Math.floor((Math.floor(limitBytes / fileBytes) * 3) / 2))
}
