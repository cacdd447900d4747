import { type ClusterId, FileIoError, type FileLock, FileLockedError, type FileSystem } from '@stratakv/core'
import { assert, parentDirectory } from '@stratakv/core/internal'
import { readPlacementDriverRecords } from '@stratakv/pd-server'
import type { Config } from '../config/keys.ts'
import { DataDirectoryError } from './data-directory-error.ts'
import {
  DataDirectoryInUseError,
  dataDirectoryClusterMismatchError,
  dataDirectoryIncompleteError,
  dataDirectoryTooNewError,
  engineMismatchError,
  foreignDataDirectoryError,
} from './errors.ts'
import {
  type DiskEngine,
  encodeMarker,
  formatVersion,
  type Marker,
  type MarkerReadResult,
  markerFileName,
  readMarker,
  type SavedSettings,
  writeMarker,
} from './marker.ts'

/*
 * <data-dir>/STRATAKV     the marker: identifies the directory and its format
 * <data-dir>/LOCK         locked while a node runs
 * <data-dir>/SOCKET       where other processes reach an embedded database
 * <data-dir>/RUNS         the latest starts of a server, and whether it stopped on request
 * <data-dir>/STARTS       the start count of a store with a shared PD
 * <data-dir>/kv/          the key-value engine, or
 * <data-dir>/engine/      a custom engine part's data
 * <data-dir>/pd/          the embedded PD
 * <data-dir>/raft-engine/ the Raft log, or
 * <data-dir>/raft/        the Raft log with raft-engine.enable = false
 * <data-dir>/raft-log/    a custom Raft log part's data
 * <data-dir>/snap/        Raft snapshots received from other stores
 *
 * Modules keep their own files next to these.
 */
export const lockFileName = 'LOCK'
export const socketFileName = 'SOCKET'
export const engineDirectory = 'kv'
/** Inside `kv/`. */
export const sqliteDirectory = 'sqlite'
export const placementDriverDirectory = 'pd'
export const raftEngineDirectory = 'raft-engine'
export const raftDbDirectory = 'raft'
// Custom parts have their own directories, so that they never open the files of a default part.
export const customEngineDirectory = 'engine'
export const customLogDirectory = 'raft-log'
const snapshotDirectory = 'snap'

/** The names that a node may create in its data directory. */
export const ownEntries: readonly string[] = [
  markerFileName,
  lockFileName,
  socketFileName,
  engineDirectory,
  placementDriverDirectory,
  raftEngineDirectory,
  raftDbDirectory,
  customEngineDirectory,
  customLogDirectory,
  snapshotDirectory,
]
/** Entries of a LevelDB or RocksDB database, of TiKV, of the parent of several stores, and of our modules. */
const conflictingEntries = /^(CURRENT|MANIFEST-\d+|last_tikv\.toml|store-\d+|profiles|history)$/

export type RaftLogDirectory = typeof raftEngineDirectory | typeof raftDbDirectory

/** The directory of the Raft log, which depends on `raft-engine.enable`. */
export function raftLogDirectory(config: Config): RaftLogDirectory {
  return config['raft-engine.enable'] ? raftEngineDirectory : raftDbDirectory
}

export interface DataDirectoryOptions {
  readonly path: string
  /** True if a custom part provides the engine. The caller must then call `claimEngine`. */
  readonly hasCustomEngine?: boolean
  /** True if a custom part provides PD, and so `pd/` may be unused. */
  readonly hasCustomPd?: boolean
  /** Version of this software. It is written into the marker. */
  readonly version: string
  /** `raft-engine.dir`. If omitted or empty, the Raft log is in the data directory. */
  readonly raftEnginePath?: string | undefined
  /** True if PD runs in another process. Any `pd/` directory is then ignored. */
  readonly usesExternalPd?: boolean
  /**
   * True if the embedded PD has several members. The `pd/` directory may then be missing, because its contents are
   * restored from the other members. Default: false.
   */
  readonly isMultiMemberPd?: boolean
}

export interface DataDirectory {
  readonly path: string
  readonly enginePath: string
  readonly placementDriverPath: string
  readonly raftEnginePath: string
  readonly raftDbPath: string
  readonly snapshotPath: string
  /** The cluster that the data belongs to; `undefined` until `bindToCluster` is first called. */
  readonly clusterId: ClusterId | undefined
  /** Names of the subdirectories that must exist, according to the marker. */
  readonly requiredDirectories: readonly string[]
  readonly settings: SavedSettings | undefined
  /**
   * Checks that the directory holds data of `engine`. A directory that has no engine yet is assigned to it.
   * @throws SERVER_ENGINE_MISMATCH
   */
  claimEngine(engine: Marker['engine']): Promise<void>
  /** Durably records the required subdirectories in the marker. The subdirectories must already be durable. */
  setRequiredDirectories(requiredDirectories: readonly string[]): Promise<void>
  /**
   * Durably records the cluster id, the required subdirectories, the settings and the software version in the marker.
   * Call it once the node is fully open, and before GC starts.
   */
  bindToCluster(clusterId: ClusterId, requiredDirectories: readonly string[], settings?: SavedSettings): Promise<void>
  readonly lock: FileLock
  release(): Promise<void>
}

/**
 * Opens or creates a data directory, and locks it. The lock is acquired before anything is
 * written. The marker file is written before any data, so a directory without a marker is not a data
 * directory yet. It may contain unrelated files. The directory and its marker are durable on return. A directory that fails validation is left unchanged.
 *
 * @throws DataDirectoryInUseError, SERVER_DATA_DIRECTORY_TOO_NEW, SERVER_FOREIGN_DATA_DIRECTORY, SERVER_MARKER_CORRUPTION,
 * SERVER_ENGINE_MISMATCH, SERVER_DATA_DIRECTORY_INCOMPLETE, SERVER_DATA_DIRECTORY_CLUSTER, PD_METADATA_CORRUPTION,
 * FileIoError
 */
export async function openDataDirectory(fs: FileSystem, options: DataDirectoryOptions): Promise<DataDirectory> {
  const path = normalizeDirectoryPath(options.path)
  if ((await fs.stat(path))?.kind === 'file') throw foreignDataDirectoryError(path, 'it is a file')
  const missing = await missingDirectories(fs, path)
  if (missing.length === 0) await checkNotForeign(fs, path)

  await fs.createDirectory(path)
  const lock = await lockDirectory(fs, path)
  let marker: Marker
  try {
    marker = await loadOrCreateMarker(fs, path, options, missing)
  } catch (error) {
    await lock.release()
    throw error
  }

  const updateMarker = async (next: Marker) => {
    if (encodeMarker(next) === encodeMarker(marker)) return
    marker = next
    await writeMarker(fs, path, marker)
  }
  return {
    path,
    enginePath: `${path}/${engineDirectory}`,
    placementDriverPath: `${path}/${placementDriverDirectory}`,
    raftEnginePath: raftEnginePath(path, options),
    raftDbPath: `${path}/${raftDbDirectory}`,
    snapshotPath: `${path}/${snapshotDirectory}`,
    get clusterId() {
      return marker.clusterId
    },
    get requiredDirectories() {
      // The marker's stored field `parts` lists the required subdirectories, not the node's parts.
      return marker.parts
    },
    get settings() {
      return marker.settings
    },
    async claimEngine(engine) {
      const recorded = await recordedEngine(fs, path)
      if (recorded !== undefined && engine !== recorded) throw engineMismatchError(path, recorded, engine)
      await updateMarker({ ...marker, engine })
    },
    setRequiredDirectories: (requiredDirectories) => updateMarker({ ...marker, parts: requiredDirectories }),
    bindToCluster(clusterId, requiredDirectories, settings) {
      assert(
        marker.clusterId === undefined || marker.clusterId === clusterId,
        'the cluster id must match the one in the marker file',
      )
      return updateMarker({ ...marker, clusterId, parts: requiredDirectories, lastOpenedBy: options.version, settings })
    },
    lock,
    release: () => lock.release(),
  }
}

/** Returns the engine of the data directory at `path`, or `undefined` if it has none yet. Needs no lock. */
export async function recordedEngine(fs: FileSystem, path: string): Promise<Marker['engine'] | undefined> {
  const result = (await fs.stat(path))?.kind === 'directory' ? await readMarker(fs, path) : undefined
  if (result?.kind !== 'marker') return undefined
  const { engine, clusterId } = result.marker
  // An engine may hold data even without a cluster id in the marker, if the first start crashed.
  return clusterId !== undefined || engine === 'custom' ? engine : engineOfFiles(fs, `${path}/${engineDirectory}`)
}

/** Recognizes the engine by the contents of `kv/`. Returns `undefined` if there are none. */
export async function engineOfFiles(fs: FileSystem, enginePath: string): Promise<DiskEngine | undefined> {
  if (await isEmptyOrMissing(fs, enginePath)) return undefined
  return (await fs.stat(`${enginePath}/${sqliteDirectory}`)) === undefined ? 'rocksdb' : 'sqlite'
}

function raftEnginePath(path: string, options: DataDirectoryOptions): string {
  return options.raftEnginePath || `${path}/${raftEngineDirectory}`
}

/** Strips trailing slashes. */
export function normalizeDirectoryPath(path: string): string {
  return path.replace(/(?<=.)\/+$/, '')
}

/** @throws DataDirectoryInUseError */
export async function lockDirectory(fs: FileSystem, path: string): Promise<FileLock> {
  try {
    return await fs.lock(`${path}/${lockFileName}`)
  } catch (cause) {
    if (cause instanceof FileLockedError) throw new DataDirectoryInUseError(path, cause.holder, { cause })
    throw cause
  }
}

/** Runs before the lock file is created, and so possibly while another process creates the database. */
async function checkNotForeign(fs: FileSystem, path: string): Promise<void> {
  const hasMarker = async () => (await fs.stat(`${path}/${markerFileName}`)) !== undefined
  if (await hasMarker()) return
  for (const { name } of await fs.list(path)) {
    // Ours has at most a process id, and is left by a first start that crashed.
    if (name === lockFileName && ((await fs.stat(`${path}/${name}`))?.sizeBytes ?? 0) <= 'process 4294967295\n'.length)
      continue
    if (name === 'STORES' && (await fs.stat(`${path}/store-1`)) !== undefined)
      throw new DataDirectoryError(
        'SERVER_FOREIGN_DATA_DIRECTORY',
        `${path} has the stores of \`stratakv server --stores\`: start that server, and connect to it`,
      )
    // Many file systems ignore the case of names.
    const isTaken = ownEntries.some((own) => own.toLowerCase() === name.toLowerCase()) && name !== markerFileName
    if ((isTaken || conflictingEntries.test(name)) && !(await hasMarker()))
      throw foreignDataDirectoryError(path, `it contains ${name} but no ${markerFileName} file`)
  }
}

/** A parent that this user may not read was not modified by this user either, and so needs no sync. */
async function syncParent(fs: FileSystem, directory: string): Promise<void> {
  await fs.syncDirectory(parentDirectory(directory)).catch((error) => {
    if (!(error instanceof FileIoError && error.errno === 'EACCES')) throw error
  })
}

/** Reads or creates the marker. `created` lists the directories that were created for `path`. */
async function loadOrCreateMarker(
  fs: FileSystem,
  path: string,
  options: DataDirectoryOptions,
  created: readonly string[],
): Promise<Marker> {
  const readResult = await readMarker(fs, path)
  if (readResult === undefined) {
    const marker = createMarker(options.version)
    await writeMarker(fs, path, marker)
    // A new directory is durable only once its parent is synced. This is done even if `path` already existed, because
    // an earlier start may have created it and crashed before this point.
    for (const directory of new Set([...created, path])) await syncParent(fs, directory)
    return marker
  }
  const marker = validateMarker(path, readResult, options.version)
  if (marker.engine === 'custom' && !options.hasCustomEngine) throw engineMismatchError(path, marker.engine, undefined)
  if (marker.clusterId !== undefined)
    await checkRequiredDirectories(fs, path, options, { ...marker, clusterId: marker.clusterId })
  return marker
}

/**
 * Checks that all directories listed in the marker exist, that none has a newer format, and that `pd/` belongs to the
 * same cluster. This must run before any engine or the embedded PD is opened, because they write when they open.
 *
 * @throws SERVER_DATA_DIRECTORY_INCOMPLETE, SERVER_DATA_DIRECTORY_CLUSTER, or an error from reading PD's metadata file
 */
async function checkRequiredDirectories(
  fs: FileSystem,
  path: string,
  options: DataDirectoryOptions,
  { parts, clusterId, engine }: Marker & { readonly clusterId: ClusterId },
): Promise<void> {
  const isPdEmbedded = !options.usesExternalPd
  for (const name of parts) {
    if (name === placementDriverDirectory && !isPdEmbedded) continue
    const directory = name === raftEngineDirectory ? raftEnginePath(path, options) : `${path}/${name}`
    const isEmpty = await isEmptyOrMissing(fs, directory)
    if (isEmpty && name === placementDriverDirectory && options.isMultiMemberPd) continue
    // An engine would treat a missing or empty directory as new and start without data.
    if (isEmpty) throw dataDirectoryIncompleteError(path, directory, clusterId)

    if (name === raftEngineDirectory)
      await (await import('@stratakv/raft-engine/internal')).checkLogFormat(fs, directory)
    if (name === engineDirectory && engine === 'sqlite')
      await (await import('@stratakv/sqlite-engine/internal')).checkEngineFormat(`${directory}/${sqliteDirectory}`)
    if (name === engineDirectory && engine === 'rocksdb') {
      const { checkEngineFormat, findDatabaseDirectory } = await import('@stratakv/rocksdb-engine/internal')
      await checkEngineFormat(await findDatabaseDirectory(directory))
    }
  }

  // Even if the store has used an external PD so far: an empty pd/ would start another cluster.
  if (!isPdEmbedded || (options.hasCustomPd && !parts.includes(placementDriverDirectory))) return
  const records = await readPlacementDriverRecords(fs, `${path}/${placementDriverDirectory}`)
  if (records === undefined && options.isMultiMemberPd) return
  if (records === undefined) throw dataDirectoryIncompleteError(path, `${path}/${placementDriverDirectory}`, clusterId)
  if (records.clusterId !== clusterId) throw dataDirectoryClusterMismatchError(path, clusterId, records.clusterId)
}

/**
 * Returns the marker if it is usable, and otherwise throws the corresponding error.
 *
 * @param version the software version for the replacement that the error of a corrupted marker suggests
 * @throws SERVER_DATA_DIRECTORY_TOO_NEW, SERVER_FOREIGN_DATA_DIRECTORY, SERVER_MARKER_CORRUPTION
 */
export function validateMarker(path: string, readResult: MarkerReadResult, version: string): Marker {
  switch (readResult.kind) {
    case 'marker':
      return readResult.marker
    case 'too-new':
      throw dataDirectoryTooNewError(path, readResult.format, formatVersion, readResult.lastOpenedBy)
    case 'foreign':
      throw foreignDataDirectoryError(path, `its ${markerFileName} file was not written by StrataKV`)
    case 'corrupted':
      throw new DataDirectoryError(
        'SERVER_MARKER_CORRUPTION',
        `the marker file ${path}/${markerFileName} is corrupted (${readResult.reason}). Restore it from a backup, or ` +
          `run \`stratakv doctor --repair\` to rebuild it from the directory's contents. If the directory was written by this ` +
          `version, you can also replace the file with this line: ${encodeMarker(createMarker(version)).trimEnd()}`,
      )
  }
}

function createMarker(version: string): Marker {
  return { engine: 'rocksdb', clusterId: undefined, parts: [], createdBy: version, lastOpenedBy: undefined }
}

export async function isEmptyOrMissing(fs: FileSystem, path: string): Promise<boolean> {
  return (await fs.stat(path)) === undefined || (await fs.list(path)).length === 0
}

/** The directories that have to be created for `path`, the outermost first. */
async function missingDirectories(fs: FileSystem, path: string): Promise<string[]> {
  const missing: string[] = []
  for (
    let directory = path;
    directory !== parentDirectory(directory) && (await fs.stat(directory)) === undefined;
    directory = parentDirectory(directory)
  ) {
    missing.push(directory)
  }
  return missing.reverse()
}
