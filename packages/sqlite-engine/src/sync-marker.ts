import { readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { EngineCorruptionError } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { createNodeFileSystem } from '@stratakv/file-io'

export const syncMarkerName = 'STRATAKV-SYNCED'
const magic = 'SKVSQLIT'
const formatVersion = 1
const checksumOffset = 32

/**
 * What recovery must find. SQLite takes a corrupt frame of the WAL for the torn write of a crash, drops all frames from
 * there on, and opens without an error. Comparing its result with this file reveals that. FORMAT.md has the layout.
 */
export interface SyncMarker {
  /** A lower bound for the number of the last durable commit. */
  readonly syncedNumber: number
  /** The database file may have pages of commits up to this one, so no earlier state is consistent. */
  readonly checkpointNumber: number
  /** True while the database file is inconsistent without the WAL. */
  readonly isCheckpointing: boolean
}

export const initialMarker: SyncMarker = { syncedNumber: 0, checkpointNumber: 0, isCheckpointing: false }

export function encodeSyncMarker(marker: SyncMarker): Buffer {
  const bytes = Buffer.alloc(checksumOffset + 4)
  bytes.write(magic)
  bytes.writeUInt32BE(formatVersion, 8)
  bytes.writeBigUInt64BE(BigInt(marker.syncedNumber), 12)
  bytes.writeBigUInt64BE(BigInt(marker.checkpointNumber), 20)
  bytes.writeUInt32BE(Number(marker.isCheckpointing), 28)
  bytes.writeUInt32BE(crc32(bytes.subarray(0, checksumOffset)), checksumOffset)
  return bytes
}

/** Returns `undefined` if the file is missing or corrupt. @throws EngineCorruptionError for another format, errors of `node:fs` */
export async function readSyncMarker(directory: string): Promise<SyncMarker | undefined> {
  const path = join(directory, syncMarkerName)
  const bytes = await readFile(path).catch((error) => (error.code === 'ENOENT' ? undefined : Promise.reject(error)))
  if (bytes?.length !== checksumOffset + 4) return undefined
  if (bytes.readUInt32BE(checksumOffset) !== crc32(bytes.subarray(0, checksumOffset))) return undefined
  const version = bytes.readUInt32BE(8)
  if (version !== formatVersion)
    throw new EngineCorruptionError(
      path,
      `it has format version ${version}, but this engine supports only ${formatVersion}: run the version that wrote it`,
    )
  return {
    syncedNumber: Number(bytes.readBigUInt64BE(12)),
    checkpointNumber: Number(bytes.readBigUInt64BE(20)),
    isCheckpointing: bytes.readUInt32BE(28) !== 0,
  }
}

/** Checks that no newer engine has written the database, without opening it. @throws EngineCorruptionError */
export async function checkEngineFormat(directory: string): Promise<void> {
  // Other faults are left for `openSqliteEngine` to report.
  await readSyncMarker(directory).catch((error) => {
    if (error instanceof EngineCorruptionError) throw error
  })
}

/**
 * Accepts the loss of synced writes: the closed database in `directory` then opens with the commits that SQLite can
 * recover. It also replaces a corrupt `STRATAKV-SYNCED` file.
 *
 * @throws EngineCorruptionError if a newer version has written the database, FileIoError, errors of `node:fs`
 */
export async function resetSyncMarker(directory: string): Promise<void> {
  checkArgument('directory', directory, is.nonEmptyString)
  const path = join(directory, syncMarkerName)
  const marker = (await readSyncMarker(directory)) ?? initialMarker
  await writeFile(`${path}.new`, encodeSyncMarker({ ...marker, syncedNumber: marker.checkpointNumber }), {
    flush: true,
  })
  await rename(`${path}.new`, path)
  await createNodeFileSystem().syncDirectory(directory)
}
