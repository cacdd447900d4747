import { compareBytes, type Timestamp } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { BackupStorage } from './backup-storage.ts'
import { readChecksummedJson, writeChecksummedJson } from './checksummed-json.ts'
import type { LoggedChange, MarkTime } from './cluster.ts'
import { type DataFileDeps, DataFileWriter, readDataFile } from './data-file.ts'
import { BackupCorruptedError } from './errors.ts'
import { dataFileName, decodeManifest, encodeManifest, FieldReader, type Manifest } from './manifest.ts'
import type { Pair } from './pair-checksum.ts'

/*
 * <directory>/log.json                    the head of the log: its checkpoint, and the files of the last page
 * <directory>/log-NNNNNN/index.json       the files of a full page
 * <directory>/log-NNNNNN/data-NNNNNN.skb  changes, in timestamp order
 * <directory>/LOCK.log                    locked while a process appends to the log
 */
export const logFileName = 'log.json'
export const logLockFileName = 'LOCK.log'
const indexFileName = 'index.json'
/** Number of files per page. It bounds the size of the head, which is rewritten every few seconds. */
const filesPerPage = 100
export const fullPageFileNames = [
  indexFileName,
  ...Array.from({ length: filesPerPage }, (_, at) => dataFileName(at + 1)),
]
const timestampBytes = 8
const deleteTag = 0
const putTag = 1

export interface ChangeLogDeps extends DataFileDeps {
  readonly fs: BackupStorage
}

/** All changes after `since`, up to and including the checkpoint `ts`. `files` lists only those of the last page. */
export interface ChangeLog extends Manifest {
  readonly since: Timestamp
  /** The checkpoint at which an incremental backup is complete. `undefined` if every checkpoint is. */
  readonly until: Timestamp | undefined
  /** The backup that the log continues. `undefined` if that is the full backup in the same directory. */
  readonly parent: { readonly id: string; readonly location: string } | undefined
  /** Number of pages before the last one. */
  readonly fullPageCount: number
  /** Number of changes in all pages. */
  readonly changeCount: number
}

export function pageName(pageNumber: number): string {
  return `log-${String(pageNumber).padStart(6, '0')}`
}

/** Returns `undefined` if the directory has no log. @throws BackupCorruptedError, BACKUP_TOO_NEW */
export function readChangeLog(fs: BackupStorage, directory: string): Promise<ChangeLog | undefined> {
  return readHead(fs, `${directory}/${logFileName}`)
}

async function readHead(fs: BackupStorage, path: string): Promise<ChangeLog | undefined> {
  const fields = await readChecksummedJson(fs, path)
  if (fields === undefined) return undefined
  const reader = new FieldReader(path, fields)
  const parent = fields.parent === undefined ? undefined : reader.object('parent')
  return {
    ...decodeManifest(path, fields),
    since: reader.bigint('since'),
    until: fields.until === undefined ? undefined : reader.bigint('until'),
    parent: parent && { id: parent.string('id'), location: parent.string('location') },
    fullPageCount: reader.unsignedInteger('fullPageCount'),
    changeCount: reader.unsignedInteger('changeCount'),
  }
}

function writeHead(fs: BackupStorage, directory: string, name: string, log: ChangeLog): Promise<void> {
  const { until, parent, fullPageCount, changeCount } = log
  const fields = {
    ...encodeManifest(log, () => timestampBytes),
    until: until?.toString(),
    parent,
    fullPageCount,
    changeCount,
  }
  return writeChecksummedJson(fs, directory, name, fields)
}

/** Appends to the log in a directory, which the caller has locked. Calls must not overlap. */
export class ChangeLogWriter implements AsyncDisposable {
  readonly #deps: ChangeLogDeps
  readonly #directory: string
  readonly #compress: boolean
  #log: ChangeLog
  #file: DataFileWriter | undefined
  /** Size of the changes that this writer has committed. */
  committedBytes = 0

  private constructor(deps: ChangeLogDeps, directory: string, log: ChangeLog, compress: boolean) {
    this.#deps = deps
    this.#directory = directory
    this.#log = log
    this.#compress = compress
  }

  /** Writes `log` as the head, and removes the file that an earlier process may have been writing. */
  static async open(
    deps: ChangeLogDeps,
    { directory, compress }: { readonly directory: string; readonly compress: boolean },
    log: ChangeLog,
  ): Promise<ChangeLogWriter> {
    const writer = new ChangeLogWriter(deps, directory, log, compress)
    await writeHead(deps.fs, directory, logFileName, log)
    await writer.discard()
    return writer
  }

  /** The durable state. */
  get log(): ChangeLog {
    return this.#log
  }

  /** Size of the changes that were added since the last commit. */
  get uncommittedBytes(): number {
    return this.#file?.sizeBytes ?? 0
  }

  /**
   * Adds changes that are newer than all earlier ones. A faulty client can commit a key twice at one timestamp. The last
   * change is kept, as on the stores.
   */
  async add(changes: readonly LoggedChange[]): Promise<void> {
    if (changes.length === 0) return
    assert(
      changes.every(({ timestamp }) => timestamp > this.#log.ts),
      'a change must be newer than the checkpoint of its log',
    )
    this.#file ??= await this.#createFile()
    const pairs = changes.map(encodeChange).sort((left, right) => compareBytes(left.key, right.key))
    for (const [index, pair] of pairs.entries()) {
      const next = pairs[index + 1]
      if (next === undefined || compareBytes(next.key, pair.key) !== 0) await this.#file.add(pair)
    }
  }

  /** Durably declares that all changes up to `checkpoint.ts` have been added. */
  async commit(
    checkpoint: MarkTime & Pick<ChangeLog, 'ts' | 'keyspaces' | 'grants'> & Partial<Pick<ChangeLog, 'missing'>>,
  ): Promise<void> {
    const { fs } = this.#deps
    assert(checkpoint.ts >= this.#log.ts, 'the checkpoint of a log must not move back')
    let log: ChangeLog = { ...this.#log, ...checkpoint }
    if (this.#file !== undefined) {
      const entry = await this.#file.finish()
      this.#file = undefined
      this.committedBytes += entry.sum.bytes
      await fs.syncDirectory(this.#pageDirectory)
      log = { ...log, files: [...log.files, entry], changeCount: log.changeCount + entry.sum.count }
    }
    if (log.files.length >= filesPerPage) {
      await writeHead(fs, this.#pageDirectory, indexFileName, log)
      log = { ...log, files: [], fullPageCount: log.fullPageCount + 1 }
    }
    await writeHead(fs, this.#directory, logFileName, log)
    this.#log = log
  }

  /** Durably gives up keyspaces. There must be no uncommitted changes. */
  omit(missing: ChangeLog['missing']): Promise<void> {
    const isNew = ({ owner }: ChangeLog['missing'][number]) => !missing.some((each) => each.owner === owner)
    return this.commit({ ...this.#log, missing: [...this.#log.missing.filter(isNew), ...missing] })
  }

  /** Removes the uncommitted changes, also those of an earlier process. */
  async discard(): Promise<void> {
    await this.#file?.close()
    this.#file = undefined
    const unlisted = `${this.#pageDirectory}/${dataFileName(this.#log.files.length + 1)}`
    if ((await this.#deps.fs.stat(unlisted)) !== undefined) await this.#deps.fs.remove(unlisted)
  }

  /** Abandons the uncommitted changes. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close()
  }

  get #pageDirectory(): string {
    return `${this.#directory}/${pageName(this.#log.fullPageCount + 1)}`
  }

  async #createFile(): Promise<DataFileWriter> {
    const fileNumber = this.#log.files.length + 1
    if (fileNumber === 1) {
      await this.#deps.fs.createDirectory(this.#pageDirectory)
      await this.#deps.fs.syncDirectory(this.#directory)
    }
    const options = { compress: this.#compress, recipients: this.#log.recipients }
    return DataFileWriter.create(this.#deps, this.#pageDirectory, fileNumber, options)
  }
}

/** The changes of one log after `after`, up to and including `to`. */
export interface LogSpan {
  readonly directory: string
  readonly log: ChangeLog
  readonly after: Timestamp
  readonly to: Timestamp
}

/**
 * Reads changes in timestamp order. Only the files that hold changes of the span are read, each to its end, where some
 * corruption is first detected.
 * @throws BackupCorruptedError, BACKUP_TOO_NEW
 */
export async function* readChanges(
  deps: ChangeLogDeps,
  { directory, log, after, to }: LogSpan,
): AsyncGenerator<readonly LoggedChange[], void, void> {
  for (let pageIndex = 0; pageIndex <= log.fullPageCount; pageIndex++) {
    const pageDirectory = `${directory}/${pageName(pageIndex + 1)}`
    const indexPath = `${pageDirectory}/${indexFileName}`
    const page = pageIndex === log.fullPageCount ? log : await readHead(deps.fs, indexPath)
    if (page === undefined) throw new BackupCorruptedError(indexPath, 0, 'file is missing')
    if (page.id !== log.id || page.fullPageCount !== pageIndex)
      throw new BackupCorruptedError(indexPath, 0, 'it belongs to another page or backup')
    for (const [index, entry] of page.files.entries()) {
      if (timestampOf(entry.firstKey) > to) return
      if (timestampOf(entry.lastKey) <= after) continue
      for await (const pairs of readDataFile(deps, pageDirectory, entry, index + 1))
        yield pairs.map(decodeChange).filter(({ timestamp }) => timestamp > after && timestamp <= to)
    }
    if (page.ts >= to) return
  }
}

/** A change is a pair of a data file. Its key starts with the timestamp, so that key order is commit order. */
function encodeChange({ timestamp, key, value, expiresAt = 0 }: LoggedChange): Pair {
  const bytes = Buffer.allocUnsafe(timestampBytes + key.length)
  bytes.writeBigUInt64BE(timestamp)
  bytes.set(key, timestampBytes)
  return { key: bytes, value: encodeValue(value), expiresAt }
}

function decodeChange({ key, value, expiresAt = 0 }: Pair): LoggedChange {
  return { timestamp: timestampOf(key), key: key.subarray(timestampBytes), value: decodeValue(value), expiresAt }
}

/** Encodes the value of a put, or `undefined` for a deletion. */
export function encodeValue(value: Uint8Array | undefined): Uint8Array {
  const bytes = Buffer.allocUnsafe(1 + (value?.length ?? 0))
  bytes[0] = value === undefined ? deleteTag : putTag
  if (value !== undefined) bytes.set(value, 1)
  return bytes
}

export function decodeValue(bytes: Uint8Array): Uint8Array | undefined {
  return bytes[0] === deleteTag ? undefined : bytes.subarray(1)
}

function timestampOf(key: Uint8Array): Timestamp {
  return new DataView(key.buffer, key.byteOffset, key.byteLength).getBigUint64(0)
}
