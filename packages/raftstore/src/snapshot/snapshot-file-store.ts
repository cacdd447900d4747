import {
  type Checksum,
  compareBytes,
  type File,
  FileIoError,
  FileNotFoundError,
  type FileSystem,
  keyInRange,
  type LogIndex,
  type Region,
  type RegionId,
  type Term,
} from '@stratakv/core'
import { parentDirectory, releaseAll } from '@stratakv/core/internal'
import { decodeChunk, SnapshotChecker, type SnapshotChunk, snapshotCorruptionError } from './snapshot-format.ts'

/** Identifies a Raft snapshot: its region, and the position of the last log entry that it covers. */
export interface SnapshotKey {
  readonly regionId: RegionId
  readonly term: Term
  readonly index: LogIndex
}

const lengthPrefixBytes = 4

/**
 * Stores received Raft snapshots, one file each. A file is a sequence of length-prefixed (u32le) chunks. It is written
 * under a temporary name and renamed once it is complete and synced, so that it can be applied again after a crash.
 */
export class SnapshotFileStore {
  readonly #fileSystem: FileSystem
  readonly #directory: string
  readonly #checksum: Checksum
  #tempFileCount = 0
  /** By path. Files from before the store was opened are removed at startup, and do not count. */
  readonly #sizes = new Map<string, number>()

  private constructor(fileSystem: FileSystem, directory: string, checksum: Checksum) {
    this.#fileSystem = fileSystem
    this.#directory = directory
    this.#checksum = checksum
  }

  /** Creates the directory, and removes files that were not complete when the store stopped. */
  static async open(fileSystem: FileSystem, directory: string, checksum: Checksum): Promise<SnapshotFileStore> {
    await fileSystem.createDirectory(directory)
    // The directory entry must survive a power failure, or the files in the directory are lost.
    await fileSystem.syncDirectory(parentDirectory(directory))
    for (const { name } of await fileSystem.list(directory)) {
      if (name.endsWith('.incoming')) await fileSystem.remove(`${directory}/${name}`)
    }
    return new SnapshotFileStore(fileSystem, directory, checksum)
  }

  /** Total size of the snapshots that are being received, or have not been applied yet. */
  get sizeBytes(): number {
    let bytes = 0
    for (const size of this.#sizes.values()) bytes += size
    return bytes
  }

  /**
   * Writes a snapshot of `region` to its file, which is durable when this resolves.
   * @throws RAFTSTORE_SNAPSHOT_CORRUPTION, NoSpaceError, FileIoError
   */
  async receive(key: SnapshotKey, region: Region, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const temporary = `${this.#directory}/${++this.#tempFileCount}.incoming`
    const file = await this.#fileSystem.open(temporary, 'create-new')

    let offset = 0
    try {
      const checker = createChecker(region)
      for await (const chunk of chunks) {
        checker.check(decodeChunk(chunk, this.#checksum))
        const length = new Uint8Array(lengthPrefixBytes)
        new DataView(length.buffer).setUint32(0, chunk.length, true)
        await file.writeAt([length, chunk], offset)
        offset += lengthPrefixBytes + chunk.length
        this.#sizes.set(temporary, offset)
      }

      if (!checker.isComplete) throw snapshotCorruptionError('the stream ended before the end marker')
      await file.sync('all')
      await file.close()
      await this.#fileSystem.rename(temporary, this.#pathOf(key))
    } catch (error) {
      await releaseAll([file, () => this.#fileSystem.remove(temporary)]).catch(() => {})
      throw error
    } finally {
      this.#sizes.delete(temporary)
    }

    this.#sizes.set(this.#pathOf(key), offset)
    await this.#fileSystem.syncDirectory(this.#directory)
  }

  async has(key: SnapshotKey): Promise<boolean> {
    return (await this.#fileSystem.stat(this.#pathOf(key))) !== undefined
  }

  /** Yields the data chunks. @throws RAFTSTORE_SNAPSHOT_CORRUPTION, also when the file is missing or unreadable */
  async *read(key: SnapshotKey, region: Region): AsyncGenerator<SnapshotChunk & { readonly type: 'data' }> {
    let file: File | undefined
    try {
      file = await this.#fileSystem.open(this.#pathOf(key), 'read')
      const checker = createChecker(region)
      for (let offset = 0; !checker.isComplete;) {
        const length = new DataView((await readExactly(file, offset, lengthPrefixBytes)).buffer).getUint32(0, true)
        const size = await file.sizeBytes()
        if (offset + lengthPrefixBytes + length > size)
          throw snapshotCorruptionError('the file is truncated inside a chunk')
        const chunk = decodeChunk(await readExactly(file, offset + lengthPrefixBytes, length), this.#checksum)
        checker.check(chunk)
        if (chunk.type === 'data') yield chunk
        offset += lengthPrefixBytes + length
      }
    } catch (cause) {
      if (!(cause instanceof FileNotFoundError || cause instanceof FileIoError)) throw cause
      throw snapshotCorruptionError(cause.message, { cause })
    } finally {
      await file?.close()
    }
  }

  /**
   * Removes the file of a snapshot. A missing file is not an error, because two callers may remove it at the same time.
   */
  async remove(key: SnapshotKey): Promise<void> {
    this.#sizes.delete(this.#pathOf(key))
    try {
      await this.#fileSystem.remove(this.#pathOf(key))
    } catch (error) {
      if (!(error instanceof FileNotFoundError)) throw error
    }
  }

  /** Removes the files of all snapshots. */
  async removeAll(): Promise<void> {
    for (const { name } of await this.#fileSystem.list(this.#directory)) {
      if (name.endsWith('.snapshot')) await this.#fileSystem.remove(`${this.#directory}/${name}`)
    }
  }

  #pathOf({ regionId, term, index }: SnapshotKey): string {
    return `${this.#directory}/region-${regionId}-${term}-${index}.snapshot`
  }
}

function createChecker({ startKey, endKey }: Region): SnapshotChecker {
  return new SnapshotChecker((key) => keyInRange(key, startKey, endKey), compareBytes)
}

async function readExactly(file: File, offset: number, length: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(length)
  const count = await file.readAt(bytes, offset)
  if (count < length) throw snapshotCorruptionError('the file is truncated')
  return bytes
}
