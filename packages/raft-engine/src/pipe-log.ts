import { type Checksum, type Clock, emptyBytes, type File, type FileSystem, MiB, NoSpaceError } from '@stratakv/core'
import { assert, releaseAll } from '@stratakv/core/internal'
import { decodeFileHeader, encodeFileHeader, type FileHeader } from './format/file-header.ts'
import { type LogQueue, logFileName } from './format/file-name.ts'
import { SyncMarkers, syncMarkerBytes } from './format/sync-marker.ts'
import type { RaftEngineListener } from './listener.ts'
import type { LogBounds } from './log-bounds.ts'
import type { FileTable, LogFile } from './log-file.ts'
import type { RaftEngineMetrics } from './metrics.ts'
import type { SanitizedOptions } from './options.ts'
import type { Poison } from './poison.ts'
import { nominalBytes, type RecycledFiles, removeDurably } from './recycled-files.ts'

/** Maximum amount of disk space to preallocate at a time. */
const maxAllocateBytes = MiB(2)

export interface PipeLogDeps {
  readonly fileSystem: FileSystem
  readonly clock: Clock
  readonly checksum: Checksum
  readonly files: FileTable
  readonly metrics: RaftEngineMetrics
  readonly listeners: readonly RaftEngineListener[]
  readonly poison: Poison
  /** Called after a new file has become durable, and before old ones are removed. */
  readonly recordBounds: () => Promise<void>
  /** The pool of recycled files, or undefined if log recycling is disabled. */
  readonly recycled: RecycledFiles | undefined
}

/**
 * The pipe log of one queue: its files, oldest first. New batches are appended to the last (active) file. All other
 * files are durable and end exactly at their last batch.
 *
 * `append`, `rotate` and `sync` must not overlap. `purgeTo` may run concurrently with them, but not with itself.
 */
export class PipeLog {
  readonly queue: LogQueue
  readonly #deps: PipeLogDeps
  readonly #options: SanitizedOptions
  readonly #files: LogFile[]
  /** Purged files that are closed, but not yet removed or recycled. Oldest first. */
  readonly #pendingRemoval: LogFile[] = []
  /** Offset up to which the active file's disk space is known to be allocated. */
  #allocatedBytes: number
  #unsyncedBytes = 0
  /** False if batches have been appended since the last sync marker. */
  #isEndMarked = true
  readonly #markers: SyncMarkers

  /**
   * Takes ownership of `files`, the queue's existing files, oldest first. If there are none, {@link PipeLog.start}
   * creates one.
   */
  constructor(queue: LogQueue, deps: PipeLogDeps, options: SanitizedOptions, files: readonly LogFile[]) {
    this.queue = queue
    this.#deps = deps
    this.#options = options
    this.#files = [...files]
    this.#markers = new SyncMarkers(deps.checksum)
    this.#allocatedBytes = files.at(-1)?.endOffset ?? 0
  }

  /** Reports the existing files to the listeners, or creates the first file if there is none. */
  async start(): Promise<void> {
    for (const { seq } of this.#files) this.#notify((listener) => listener.onFileOpened?.(this.queue, seq))
    if (this.#files.length === 0) await this.#open(1)
    this.#deps.metrics.setFileCount(this.queue, this.#files.length)
  }

  get active(): LogFile {
    return this.#files.at(-1)!
  }

  /** Oldest first. */
  get closedFiles(): readonly LogFile[] {
    return this.#files.slice(0, -1)
  }

  get fileCount(): number {
    return this.#files.length
  }

  get firstSeq(): number {
    return this.#files[0]!.seq
  }

  /** Queue size for purge decisions; see {@link nominalBytes}. */
  get sizeBytes(): number {
    return nominalBytes(
      this.#files.map(({ endOffset }) => endOffset),
      this.#options.targetFileSize,
    )
  }

  get usedBytes(): number {
    return this.#files.reduce((sum, { endOffset }) => sum + endOffset, 0)
  }

  /** Size of the active file. A recycled file is larger than its contents. */
  get activeFileBytes(): number {
    return this.#allocatedBytes
  }

  /** True when everything that was written is durable. */
  get isSynced(): boolean {
    return this.#unsyncedBytes === 0
  }

  get bounds(): LogBounds[LogQueue] {
    return { firstSeq: this.firstSeq, seq: this.active.seq, endOffset: this.active.endOffset - this.#unsyncedBytes }
  }

  get isFull(): boolean {
    return this.active.endOffset >= this.#options.targetFileSize
  }

  /**
   * Appends whole batches, after a sync marker if they are the first since a sync. On error, either the file is rolled
   * back or the engine is poisoned.
   * @param bytes batches whose checksums include the active file's signature; must not be modified until the promise
   * settles
   */
  async append(bytes: Uint8Array, sync: boolean): Promise<void> {
    const file = this.active
    const offset = file.endOffset
    const wantsSync =
      sync || (this.#options.bytesPerSync > 0 && this.#unsyncedBytes + bytes.length >= this.#options.bytesPerSync)
    const started = this.#deps.clock.now()
    // Combine write and sync only if nothing else is unsynced. Then a failure affects only these bytes, which can be
    // rolled back.
    const isSyncedWrite = wantsSync && this.#unsyncedBytes === 0
    const needsMarker = this.isSynced && offset > file.header.lengthBytes
    const chunks = needsMarker ? [this.#markers.encode(offset, file.signature), bytes] : [bytes]
    const lengthBytes = bytes.length + (needsMarker ? syncMarkerBytes : 0)

    try {
      await this.#allocate(file, offset + lengthBytes)
      await file.handle.writeAt(chunks, offset, ...(isSyncedWrite ? (['data'] as const) : []))
    } catch (error) {
      await this.#rollback(file, offset, error)
      throw error
    }

    file.endOffset = offset + lengthBytes
    this.#allocatedBytes = Math.max(this.#allocatedBytes, file.endOffset)
    this.#isEndMarked = bytes.length === 0
    if (!isSyncedWrite) this.#unsyncedBytes += lengthBytes
    if (isSyncedWrite) this.#deps.metrics.observeSync(this.#deps.clock.now() - started)
    this.#notify((listener) => listener.onAppended?.(this.queue, file.seq, lengthBytes))
    if (wantsSync && !isSyncedWrite) await this.sync()
  }

  /** Makes everything that was written durable. If the sync fails, the engine is poisoned; see RAFT_LOG_POISONED. */
  async sync(): Promise<void> {
    if (this.#unsyncedBytes === 0) return
    const started = this.#deps.clock.now()
    try {
      await this.active.handle.sync('data')
    } catch (error) {
      throw this.#deps.poison.set(error)
    }
    this.#unsyncedBytes = 0
    this.#deps.metrics.observeSync(this.#deps.clock.now() - started)
  }

  /** Like `sync`, and records that with a sync marker at once. For a queue whose next write may be far off. */
  async syncAndMark(): Promise<void> {
    await this.sync()
    if (this.#isEndMarked) return
    try {
      await this.append(emptyBytes, true)
    } catch (error) {
      // The caller is about to free space, which matters more.
      if (!(error instanceof NoSpaceError)) throw error
    }
  }

  /**
   * Truncates and syncs the active file, then creates the next one. If the new file cannot be created, the old one
   * stays active.
   */
  async rotate(): Promise<void> {
    const started = this.#deps.clock.now()
    const old = this.active
    try {
      await old.handle.truncate(old.endOffset)
      this.#allocatedBytes = old.endOffset
      await old.handle.sync('all')
      this.#unsyncedBytes = 0
    } catch (error) {
      throw this.#deps.poison.set(error)
    }
    await this.#open(old.seq + 1)
    await this.#deps.recordBounds()
    this.#deps.metrics.observeRotate(this.#deps.clock.now() - started)
    this.#deps.metrics.setFileCount(this.queue, this.#files.length)
  }

  /**
   * Returns the sequence number of the first file with live data, or that of the active file if no file has live data.
   */
  firstLiveSeq(): number {
    return (this.#files.find(({ liveCount }) => liveCount > 0) ?? this.active).seq
  }

  /**
   * Removes the files below `seq`, which must have no live data. Each removal is durable before the next starts, so a
   * crash leaves no gap. A failed removal is retried by the next purge before any other file is removed.
   */
  async purgeTo(seq: number): Promise<void> {
    assert(seq <= this.active.seq, 'the active file must not be purged')
    while (this.#files[0]!.seq < seq) {
      const file = this.#files.shift()!
      assert(file.liveCount === 0, 'a purged file must have no live data')
      await file.waitForReaders()
      this.#deps.files.remove(file)
      this.#pendingRemoval.push(file)
      await file.handle.close()
    }
    if (this.#pendingRemoval.length > 0) await this.#deps.recordBounds()
    while (this.#pendingRemoval.length > 0) {
      const file = this.#pendingRemoval[0]!
      const { recycled, fileSystem } = this.#deps
      if (recycled !== undefined && this.queue === 'append') await recycled.recycle(file, this.sizeBytes)
      else await removeDurably(fileSystem, file)
      this.#pendingRemoval.shift()
      for (const listener of this.#deps.listeners) listener.onPurged?.(this.queue, file.seq)
    }
    this.#deps.metrics.setFileCount(this.queue, this.#files.length)
  }

  /** True if the disk of the active file has this much free space. */
  async hasRoomFor(bytes: number): Promise<boolean> {
    return (await this.#deps.fileSystem.diskSpace(this.active.directory)).availableBytes >= bytes
  }

  /** Truncates the active file to its last batch, syncs it and closes all files. */
  async close(): Promise<void> {
    try {
      if (!this.#deps.poison.isSet && this.#files.length > 0) {
        await this.active.handle.truncate(this.active.endOffset)
        await this.active.handle.sync('all')
        this.#unsyncedBytes = 0
      }
    } finally {
      await releaseAll(this.#files.map(({ handle }) => handle))
    }
  }

  async #allocate(file: LogFile, neededBytes: number): Promise<void> {
    if (neededBytes <= this.#allocatedBytes || !this.#deps.fileSystem.supports.allocate) return
    const preallocateBytes = Math.min(maxAllocateBytes, this.#options.targetFileSize - this.#allocatedBytes)
    const end = Math.max(neededBytes, this.#allocatedBytes + preallocateBytes)
    const started = this.#deps.clock.now()
    // Ignore errors, because preallocation only makes syncs faster. The write may still succeed, and reports its own
    // error if the disk is full.
    await file.handle.allocate(this.#allocatedBytes, end - this.#allocatedBytes).catch(() => {})
    this.#allocatedBytes = end
    this.#deps.metrics.observeAllocate(this.#deps.clock.now() - started)
  }

  /** Removes the bytes that a failed write may have left in the file. */
  async #rollback(file: LogFile, offset: number, cause: unknown): Promise<void> {
    try {
      await file.handle.truncate(offset)
      this.#allocatedBytes = offset
      await file.handle.sync('all')
      this.#unsyncedBytes = 0
    } catch (error) {
      throw this.#deps.poison.set(new AggregateError([cause, error], 'write failed and could not be rolled back'))
    }
  }

  /** Creates file `seq`, syncs it and its directory, and then makes it the active file. */
  async #open(seq: number): Promise<void> {
    const recycled = this.queue === 'append' ? this.#deps.recycled : undefined
    if (recycled === undefined) await this.#openNew(seq, undefined)
    else await recycled.withRenameLock(() => this.#openNew(seq, recycled))
  }

  async #openNew(seq: number, recycled: RecycledFiles | undefined): Promise<void> {
    const { fileSystem, files } = this.#deps
    const headerBytes = encodeFileHeader(this.#options.formatVersion)
    const reused = await recycled?.take(seq, headerBytes)
    const directory = reused?.directory ?? (await this.#pickDirectory())
    const path = `${directory}/${logFileName(this.queue, seq)}`
    let handle: File | undefined
    try {
      handle = await fileSystem.open(path, reused === undefined ? 'create-new' : 'write')
      if (reused === undefined) await handle.writeAt([headerBytes], 0, 'all')
      await fileSystem.syncDirectory(directory)
    } catch (error) {
      await this.#discard(handle, path, directory, error)
      throw error
    }
    const header = decodeFileHeader(headerBytes) as FileHeader
    const file = files.add({ queue: this.queue, seq, directory, path, handle, header, endOffset: headerBytes.length })
    this.#files.push(file)
    this.#allocatedBytes = Math.max(headerBytes.length, reused?.sizeBytes ?? 0)
    this.#notify((listener) => listener.onFileOpened?.(this.queue, seq))
  }

  /**
   * Removes a partially created file. If it remained, recovery would treat it as the last file and would not tolerate a
   * torn tail in the previous file, which is still the active one.
   */
  async #discard(handle: File | undefined, path: string, directory: string, cause: unknown): Promise<void> {
    const { fileSystem } = this.#deps
    try {
      await handle?.close()
      await removeDurably(fileSystem, { path, directory })
    } catch (error) {
      throw this.#deps.poison.set(
        new AggregateError([cause, error], 'failed to create a log file and to remove the partial file'),
      )
    }
  }

  /** The first directory with free space for a whole file, or the main directory if neither has enough. */
  async #pickDirectory(): Promise<string> {
    const { directory, spillDirectory, targetFileSize } = this.#options
    if (spillDirectory === undefined) return directory
    for (const candidate of [directory, spillDirectory]) {
      if ((await this.#deps.fileSystem.diskSpace(candidate)).availableBytes >= targetFileSize) return candidate
    }
    return directory
  }

  #notify(callback: (listener: RaftEngineListener) => void): void {
    for (const listener of this.#deps.listeners) callback(listener)
  }
}
