import { ClosedError, type File, type FileSystem } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { metadataPoisonedError, pdBusyError, pdLimitError } from './errors.ts'
import type { Metadata } from './metadata.ts'
import type { MetadataError } from './metadata-error.ts'
import {
  changeBytes,
  encodeHeader,
  encodeRecord,
  headerBytes,
  type MetadataChange,
  maxKeyBytes,
  maxRecordBytes,
  recordHeaderBytes,
  recoverMetadata,
} from './metadata-format.ts'

/** Name of the metadata file in PD's data directory. */
export const metadataFileName = 'metadata.log'

export interface MetadataStoreOptions {
  /** Directory of the file, which must exist. The caller holds the lock that keeps other processes out. */
  readonly directory: string
  /**
   * Log size that triggers a rewrite of the file. The log must also be more than twice the size of the snapshot, so
   * that a rewrite costs at most half as much as the writes since the previous rewrite.
   */
  readonly rewriteAfterBytes: number
  /** Called when a write has failed, after which all commits do. */
  readonly onPoisoned?: ((error: Error) => void) | undefined
}

/** Maximum number of queued commits. Further ones fail with `PD_BUSY`. */
const maxPendingCommits = 65_536
/** Approximate size of a record in a snapshot, in bytes. Encoding one record must not block the event loop for long. */
const snapshotRecordBytes = 1024 * 1024

interface PendingCommit {
  readonly changes: readonly MetadataChange[]
  readonly sizeBytes: number
  resolve(): void
  reject(error: unknown): void
}

/**
 * A small durable map in one file: a snapshot followed by a log of changes (`FORMAT.md`). All entries are also in
 * memory, and reads never touch the disk. Commits that arrive during a sync are batched into the next sync (group
 * commit).
 *
 * Invariant: each append is one record, and is synced before the next one begins. So after a crash only the last record
 * can be incomplete, and a commit is atomic.
 */
export class MetadataStore implements Metadata {
  readonly path: string
  readonly #fs: FileSystem
  readonly #options: MetadataStoreOptions
  /** The durable entries. A change appears here only after its record has been synced. */
  #state: Map<string, Uint8Array>
  #file: File
  /** The sequence number of the last synced record. A rewrite starts the numbering again. */
  #sequence: bigint
  #snapshotBytes: number
  #sizeBytes: number
  readonly #pendingCommits: PendingCommit[] = []
  /** The only task that writes to the file. It exists whenever there are pending commits. */
  #writeTask: Promise<void> | undefined
  /** Set for good by the first failed write, after which the end of the file is unknown and no commit is pending. */
  #poisonError: MetadataError | undefined
  #closed = false

  private constructor(fs: FileSystem, options: MetadataStoreOptions, path: string, file: File, opened: OpenedMetadata) {
    this.path = path
    this.#fs = fs
    this.#options = options
    this.#file = file
    this.#state = opened.state
    this.#sequence = opened.sequence
    this.#snapshotBytes = opened.snapshotBytes
    this.#sizeBytes = opened.sizeBytes
  }

  /** @throws PD_METADATA_CORRUPTION, PD_METADATA_VERSION, and file system errors */
  static async open(fs: FileSystem, options: MetadataStoreOptions): Promise<MetadataStore> {
    const path = `${options.directory}/${metadataFileName}`
    const temporary = temporaryPath(path)
    // A crash during a rewrite leaves the temporary file behind. It is safe to remove: the previous metadata file, if
    // any, is still in place.
    if ((await fs.stat(temporary)) !== undefined) await fs.remove(temporary)
    if ((await fs.stat(path)) === undefined) await writeSnapshot(fs, options.directory, path, new Map())
    const file = await fs.open(path, 'write')
    try {
      const bytes = new Uint8Array(await file.sizeBytes())
      const bytesRead = await file.readAt(bytes, 0)
      const recovered = recoverMetadata(path, bytes.subarray(0, bytesRead))
      if (recovered.validBytes < bytesRead) await file.truncate(recovered.validBytes)
      // After a process crash, the data just read may be only in the page cache. PD is about to serve that data, so
      // sync the file to make it survive a later power failure.
      await file.sync('all')
      await fs.syncDirectory(options.directory)
      return new MetadataStore(fs, options, path, file, { ...recovered, sizeBytes: recovered.validBytes })
    } catch (error) {
      await file.close()
      throw error
    }
  }

  /** Returns the durable value. The caller must not modify the bytes. */
  get(key: string): Uint8Array | undefined {
    return this.#state.get(key)
  }

  /** Returns the durable entries whose key starts with `prefix`, sorted by key (in UTF-16 code unit order). */
  entries(prefix: string): [key: string, value: Uint8Array][] {
    return [...this.#state].filter(([key]) => key.startsWith(prefix)).sort(([left], [right]) => (left < right ? -1 : 1))
  }

  /**
   * Commits the changes atomically, and resolves when they are durable. Commits become visible and resolve in the order
   * of the calls. The metadata store takes ownership of the values.
   * @throws PD_BUSY, PD_LIMIT, PD_METADATA_POISONED, ClosedError
   */
  commit(changes: readonly MetadataChange[]): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#closed) throw new ClosedError('metadata store')
      if (this.#poisonError !== undefined) throw this.#poisonError
      if (this.#pendingCommits.length >= maxPendingCommits) throw pdBusyError('metadata commits', maxPendingCommits)
      let sizeBytes = 0
      for (const change of changes) {
        if (change.key.length * 3 > maxKeyBytes)
          throw pdLimitError('metadata key length', maxKeyBytes, change.key.length * 3)
        sizeBytes += changeBytes(change)
      }
      const limit = maxRecordBytes - recordHeaderBytes
      if (sizeBytes > limit) throw pdLimitError('bytes in one metadata commit', limit, sizeBytes)
      this.#pendingCommits.push({ changes, sizeBytes, resolve, reject })
      this.#writeTask ??= this.#runWriteLoop()
    })
  }

  /** No-op: this process has exclusive access to the file. */
  checkLeadership(): void {}

  /** A copy of all entries. Later commits do not change it. */
  copy(): ReadonlyMap<string, Uint8Array> {
    return new Map(this.#state)
  }

  /**
   * Atomically replaces all entries with `state`. Must not be called while a commit is in flight. The metadata store
   * takes ownership of the values.
   * @throws PD_METADATA_POISONED, ClosedError
   */
  async replace(state: ReadonlyMap<string, Uint8Array>): Promise<void> {
    if (this.#closed) throw new ClosedError('metadata store')
    if (this.#poisonError !== undefined) throw this.#poisonError
    assert(this.#writeTask === undefined, 'no commit is in flight')
    this.#writeTask = this.#replace(new Map(state))
    await this.#writeTask
    if (this.#poisonError !== undefined) throw this.#poisonError
  }

  /** Waits for the commits in flight, then closes the file. */
  async close(): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    await this.#writeTask
    await this.#file.close()
  }

  async #runWriteLoop(): Promise<void> {
    // Yield once, so that commits made in the same event loop tick are batched into the first record.
    await Promise.resolve()
    let group: PendingCommit[] = []
    try {
      while (this.#pendingCommits.length > 0) {
        group = this.#takeGroup()
        const changes = group.flatMap((commit) => commit.changes)
        const record = encodeRecord(this.#sequence + 1n, changes)
        await this.#file.append([record])
        await this.#file.sync('data')
        this.#sequence += 1n
        this.#sizeBytes += record.length
        for (const { key, value } of changes) {
          if (value === undefined) this.#state.delete(key)
          else this.#state.set(key, value)
        }
        for (const commit of group) commit.resolve()
        group = []
        if (this.#shouldRewrite()) await this.#rewrite(this.#state)
      }
    } catch (cause) {
      this.#fail(cause, group)
    } finally {
      this.#writeTask = undefined
    }
  }

  async #replace(state: Map<string, Uint8Array>): Promise<void> {
    try {
      await this.#rewrite(state)
      this.#state = state
    } catch (cause) {
      this.#fail(cause, [])
    } finally {
      this.#writeTask = this.#pendingCommits.length === 0 ? undefined : this.#runWriteLoop()
    }
  }

  #fail(cause: unknown, group: readonly PendingCommit[]): void {
    this.#poisonError = metadataPoisonedError(this.path, { cause })
    for (const commit of [...group, ...this.#pendingCommits.splice(0)]) commit.reject(this.#poisonError)
    this.#options.onPoisoned?.(this.#poisonError)
  }

  #takeGroup(): PendingCommit[] {
    let sizeBytes = recordHeaderBytes
    let count = 0
    for (const commit of this.#pendingCommits) {
      if (sizeBytes + commit.sizeBytes > maxRecordBytes) break
      sizeBytes += commit.sizeBytes
      count++
    }
    return this.#pendingCommits.splice(0, count)
  }

  #shouldRewrite(): boolean {
    const logBytes = this.#sizeBytes - headerBytes - this.#snapshotBytes
    return logBytes > this.#options.rewriteAfterBytes && logBytes > 2 * this.#snapshotBytes
  }

  async #rewrite(state: ReadonlyMap<string, Uint8Array>): Promise<void> {
    // Windows cannot replace an open file. After a failure the store is poisoned, and only closes the file again.
    await this.#file.close()
    const written = await writeSnapshot(this.#fs, this.#options.directory, this.path, state)
    this.#file = await this.#fs.open(this.path, 'write')
    this.#sequence = written.sequence
    this.#snapshotBytes = written.snapshotBytes
    this.#sizeBytes = headerBytes + written.snapshotBytes
  }
}

interface OpenedMetadata {
  readonly state: Map<string, Uint8Array>
  readonly sequence: bigint
  readonly snapshotBytes: number
  readonly sizeBytes: number
}

function temporaryPath(path: string): string {
  return `${path}.tmp`
}

/**
 * Atomically creates or replaces the file at `path` with a snapshot of `state`. The new file is synced before the
 * rename, so a crash leaves either the complete old file or the complete new one.
 */
export async function writeSnapshot(
  fs: FileSystem,
  directory: string,
  path: string,
  state: ReadonlyMap<string, Uint8Array>,
): Promise<{ sequence: bigint; snapshotBytes: number }> {
  const temporary = temporaryPath(path)
  if ((await fs.stat(temporary)) !== undefined) await fs.remove(temporary)
  const file = await fs.open(temporary, 'create-new')
  let sequence = 0n
  let end = headerBytes
  try {
    let changes: MetadataChange[] = []
    let pendingBytes = 0
    const flush = async () => {
      sequence += 1n
      const record = encodeRecord(sequence, changes)
      await file.writeAt([record], end)
      end += record.length
      changes = []
      pendingBytes = 0
    }
    for (const [key, value] of state) {
      const change = { key, value }
      const sizeBytes = changeBytes(change)
      if (changes.length > 0 && pendingBytes + sizeBytes > snapshotRecordBytes) await flush()
      changes.push(change)
      pendingBytes += sizeBytes
    }
    if (changes.length > 0) await flush()
    await file.writeAt([encodeHeader(end - headerBytes)], 0)
    await file.sync('all')
  } finally {
    await file.close()
  }
  await fs.rename(temporary, path)
  await fs.syncDirectory(directory)
  return { sequence, snapshotBytes: end - headerBytes }
}
