import { fsync } from 'node:fs'
import { constants, type FileHandle, mkdir, open, readdir, readFile, rename, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { crc32 } from 'node:zlib'
import { EngineCorruptionError, SyncedWritesLostError } from '@stratakv/core'
import { checkArgument, checksInvariants, createCorruptionError, creationMask, is } from '@stratakv/core/internal'

const syncMarkerName = 'STRATAKV-SYNCED'
const magic = 'SKVROCKS'
const formatVersion = 1
const markerBytes = 24

/**
 * Keeps the file of an engine that is never closed from being garbage collected, at which Node would end the process.
 * With `checksInvariants` it stays empty, so that tests notice a leak.
 */
const openFiles = new Set<FileHandle>()

/**
 * A file that identifies the database as ours, and holds the number of the last commit that was synced. FORMAT.md has
 * its layout.
 *
 * RocksDB takes a corrupt record in the WAL, and some in the MANIFEST, for the torn write of a crash. It drops everything
 * after the record and opens without an error. Comparing the recovered commit number with this file reveals the loss.
 * The file itself need not be synced, because an older number is still a valid lower bound.
 */
export class SyncMarker {
  /** The number that the file had when it was opened. */
  readonly commitNumber: number
  readonly #file: FileHandle

  private constructor(file: FileHandle, commitNumber: number) {
    this.#file = file
    this.commitNumber = commitNumber
    if (!checksInvariants) openFiles.add(file)
  }

  /** Creates the directory and the file if there is no database yet. @throws EngineCorruptionError, errors of `node:fs` */
  static async open(directory: string): Promise<SyncMarker> {
    await createDirectory(directory)
    const path = join(directory, syncMarkerName)
    const commitNumber = await readSyncMarker(directory)
    // RocksDB has not locked the directory yet, so a rename could replace the file that another caller has open.
    const marker = new SyncMarker(await open(path, constants.O_RDWR | constants.O_CREAT), commitNumber ?? 0)
    if (commitNumber !== undefined) return marker
    try {
      // RocksDB would create its lock file without write permission for the group, whatever the umask.
      await writeFile(join(directory, 'LOCK'), '', { flag: 'wx' }).catch(() => {})
      await marker.update(0)
      await syncFile(marker.#file)
      await syncDirectory(directory)
      return marker
    } catch (error) {
      await marker.close()
      throw error
    }
  }

  async update(commitNumber: number): Promise<void> {
    await this.#file.write(encode(commitNumber), 0, markerBytes, 0)
  }

  close(): Promise<void> {
    openFiles.delete(this.#file)
    return this.#file.close()
  }
}

/**
 * Accepts the loss of synced writes: the closed database in `directory` then opens in whatever state RocksDB recovers.
 * It also replaces a corrupt `STRATAKV-SYNCED` file.
 *
 * @throws errors of `node:fs`
 */
export async function resetSyncMarker(directory: string): Promise<void> {
  checkArgument('directory', directory, is.nonEmptyString)
  const path = join(directory, syncMarkerName)
  await writeFile(`${path}.new`, encode(0), { flush: true })
  await rename(`${path}.new`, path)
  await syncDirectory(directory)
}

function encode(commitNumber: number): Buffer {
  const bytes = Buffer.alloc(markerBytes)
  bytes.write(magic)
  bytes.writeUInt32BE(formatVersion, 8)
  bytes.writeBigUInt64BE(BigInt(commitNumber), 12)
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 20)), 20)
  return bytes
}

/**
 * Returns the number of the last synced commit, or `undefined` if the directory holds no database. Rejects a directory
 * whose data RocksDB would destroy: without CURRENT it would create a new database and delete the SST files, and it
 * would convert a LevelDB database.
 *
 * @throws EngineCorruptionError
 */
export async function readSyncMarker(directory: string): Promise<number | undefined> {
  const names = await readdir(directory)
  const dataFile = names.find((name) => /^\d+\.(?:ldb|sst|blob|log)$/.test(name))
  const path = join(directory, syncMarkerName)
  if (!names.includes(syncMarkerName)) {
    if (dataFile === undefined && !names.includes('CURRENT')) return undefined
    throw createCorruptionError(path, 'the file is missing, so this database was not created by this engine')
  }

  if (dataFile !== undefined && !names.includes('CURRENT'))
    throw createCorruptionError(join(directory, 'CURRENT'), `the file is missing, but ${dataFile} exists`)
  if (names.includes('CURRENT')) {
    const manifest = (await readFile(join(directory, 'CURRENT'), 'latin1')).trimEnd()
    if (!/^MANIFEST-\d+$/.test(manifest))
      throw createCorruptionError(join(directory, 'CURRENT'), 'it names no MANIFEST')
    if (!names.includes(manifest)) throw createCorruptionError(join(directory, manifest), 'the file is missing')
  }

  const bytes = await readFile(path)
  // The file has been created but not written yet, or a crash interrupted that.
  if (!names.includes('CURRENT') && bytes.every((byte) => byte === 0)) return undefined
  if (!isIntact(bytes))
    throw new SyncedWritesLostError(
      path,
      'its checksum does not match, so it is unknown whether synced writes are missing',
    )
  checkVersion(path, bytes)
  return Number(bytes.readBigUInt64BE(12))
}

/**
 * Checks that no newer engine has written the database in `directory`, without opening it. Other faults are left for
 * `openRocksdbEngine` to report. @throws EngineCorruptionError
 */
export async function checkEngineFormat(directory: string): Promise<void> {
  const path = join(directory, syncMarkerName)
  const bytes = await readFile(path).catch(() => undefined)
  if (bytes !== undefined && isIntact(bytes)) checkVersion(path, bytes)
}

function isIntact(bytes: Buffer): boolean {
  return bytes.length === markerBytes && bytes.readUInt32BE(20) === crc32(bytes.subarray(0, 20))
}

function checkVersion(path: string, bytes: Buffer): void {
  const version = bytes.readUInt32BE(8)
  if (version !== formatVersion)
    throw new EngineCorruptionError(
      path,
      `it has format version ${version}, but this engine supports only ${formatVersion}: run the version that wrote it`,
    )
}

/**
 * Creates the directory and its missing parents, and fsyncs the parent of each new directory, because RocksDB syncs
 * only the database directory itself.
 */
async function createDirectory(path: string): Promise<void> {
  const parent = dirname(path)
  const make = async () => mkdir(path, creationMask((await stat(parent)).mode))
  try {
    await make()
  } catch (thrown) {
    const { code } = thrown as NodeJS.ErrnoException
    if (code === 'EEXIST') return
    if (code !== 'ENOENT' || parent === path) throw thrown
    await createDirectory(parent)
    await make().catch((error) => (error.code === 'EEXIST' ? undefined : Promise.reject(error)))
  }
  await syncDirectory(parent)
}

/** Does nothing on Windows, which has no such call and journals directory changes. */
async function syncDirectory(directory: string): Promise<void> {
  if (process.platform === 'win32') return
  const handle = await open(directory, 'r')
  await syncFile(handle).finally(() => handle.close())
}

/** Yarn's Plug'n'Play does not implement `FileHandle.sync`. */
function syncFile({ fd }: FileHandle): Promise<void> {
  return promisify(fsync)(fd)
}
