import { copyFile, mkdir, mkdtemp, readdir, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import {
  type ApiVersionName,
  EngineCorruptionError,
  type KvEngine,
  RaftLogCorruptionError,
  type Region,
  StrataError,
  SyncedWritesLostError,
} from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import {
  decodeStoreApiVersion,
  decodeStoreIdent,
  type LogReplay,
  loadRegions,
  replayLogs,
  type StoreIdentity,
  storeIdentKey,
} from '@stratakv/raftstore'
import {
  engineDirectory,
  isEmptyOrMissing,
  raftDbDirectory,
  raftEngineDirectory,
  readMarker,
  validateMarker,
} from '@stratakv/server/internal'
import { AdminError } from '../admin-error.ts'
import { findEngineFiles } from '../doctor/engine-files.ts'
import { copyDirectory, type LostLogDeps, openLog } from '../doctor/lost-log-check.ts'

/** Where the recovery functions find a store's files, and where they put temporary copies. */
export interface StoppedStoreOptions {
  /** `raft-engine.dir`, if the node was started with it. */
  readonly raftEngineDirectory?: string | undefined
  /** Directory for temporary copies of the write-ahead log and the Raft log, and with SQLite of the data. Default: the system's temporary directory. */
  readonly tempDirectory?: string | undefined
}

export const stoppedStoreOptionChecks = { raftEngineDirectory: is.nonEmptyString, tempDirectory: is.nonEmptyString }

/** A private copy of a stopped store, to which its whole Raft log has been applied. */
export interface StoppedStore extends StoreIdentity {
  readonly engine: KvEngine
  readonly apiVersion: ApiVersionName
  /** The regions before the Raft log was applied. Unlike later states, these are known to be committed. */
  readonly committedRegions: readonly Region[]
  /** `undefined` if the Raft log is missing or corrupt. */
  readonly replay: LogReplay | undefined
  /** What could not be read, as sentences for the operator. */
  readonly warnings: readonly string[]
}

/** Calls `use` with a new temporary directory, and deletes it afterwards. */
export async function withTempDirectory<T>(options: StoppedStoreOptions, use: (path: string) => Promise<T>) {
  const path = await mkdtemp(join(options.tempDirectory ?? tmpdir(), 'stratakv-recover-'))
  try {
    return await use(path)
  } finally {
    await rm(path, { recursive: true, force: true })
  }
}

/**
 * Calls `use` with a copy of the store in `directory`, which is not changed. The caller must hold its lock.
 *
 * @returns `undefined` if the directory has no store that has joined a cluster
 * @throws ADMIN_RECOVERY, SERVER_DATA_DIRECTORY_TOO_NEW, SERVER_MARKER_CORRUPTION, EngineCorruptionError, FileIoError
 */
export async function withStoppedStore<T>(
  deps: LostLogDeps,
  directory: string,
  options: StoppedStoreOptions,
  use: (store: StoppedStore) => Promise<T>,
): Promise<T | undefined> {
  const readResult = await readMarker(deps.fs, directory)
  if (readResult === undefined) return undefined
  const marker = validateMarker(directory, readResult, '')
  if (marker.engine === 'custom')
    throw new AdminError('ADMIN_RECOVERY', `cannot read ${directory}: it has a custom engine`)
  const enginePath = `${directory}/${engineDirectory}`
  if (await isEmptyOrMissing(deps.fs, enginePath)) return undefined
  return withTempDirectory(options, async (tempPath) => {
    const warnings: string[] = []
    const copyPath = `${tempPath}/kv`
    const files = await findEngineFiles(deps.fs, directory)
    await createWorkingCopy(files.path, copyPath)
    const blameOriginal = (error: unknown): never => {
      if (!(error instanceof EngineCorruptionError)) throw error
      const [path, message] = [error.path, error.message].map((text) => text.replaceAll(resolve(copyPath), files.path))
      throw Object.assign(error, { path, message })
    }
    const engine = await files
      .open({ path: copyPath })
      .catch(async (error) => {
        if (!(error instanceof SyncedWritesLostError)) throw error
        warnings.push(`${enginePath} has lost synced writes. Only those that are still in the Raft log were seen.`)
        await files.resetSyncMarker(copyPath)
        return files.open({ path: copyPath })
      })
      .catch(blameOriginal)
    try {
      const ident = await engine.get('default', storeIdentKey)
      if (ident === undefined) return undefined
      const committedRegions = await loadRegions(engine)
      const kind = marker.parts.includes(raftDbDirectory) ? raftDbDirectory : raftEngineDirectory
      const logPath = (kind === raftEngineDirectory && options.raftEngineDirectory) || `${directory}/${kind}`
      let replay: LogReplay | undefined
      if (await isEmptyOrMissing(deps.fs, logPath)) {
        warnings.push(`The Raft log ${logPath} is missing, so the last writes were not seen. Is raft-engine.dir set?`)
      } else {
        await copyDirectory(logPath, `${tempPath}/log`)
        try {
          const logEngine = await openLog(deps, `${tempPath}/log`, kind).catch((error) => {
            if (!(error instanceof RaftLogCorruptionError)) throw error
            warnings.push(`The Raft log ${logPath} is damaged, so some of the last writes may not have been seen.`)
            return openLog(deps, `${tempPath}/log`, kind, 'tolerate-any-corruption')
          })
          replay = await replayLogs({ engine, logEngine }).finally(() => logEngine.close())
        } catch (error) {
          warnings.push(`The last writes in ${logPath} were not seen: ${describeDamage(error)}`)
        }
      }
      if (replay?.incompleteRegions.length)
        warnings.push(`The last writes of regions ${replay.incompleteRegions.join(', ')} are missing from ${logPath}.`)
      const apiVersion = decodeStoreApiVersion(storeIdentKey, ident)
      const identity = decodeStoreIdent(storeIdentKey, ident)
      return await use({ ...identity, engine, apiVersion, committedRegions, replay, warnings })
    } catch (error) {
      return blameOriginal(error)
    } finally {
      await engine.close()
    }
  })
}

/** Returns the message of an error that means damaged data, which a recovery works around. Rethrows other errors. */
export function describeDamage(error: unknown): string {
  if (!(error instanceof StrataError) || /^FS_|VERSION|TOO_NEW/.test(error.code)) throw error
  return error.message
}

/** SST and blob files never change, so the copy only links to them. */
async function createWorkingCopy(path: string, copyPath: string): Promise<void> {
  await mkdir(copyPath)
  for (const entry of await readdir(path, { withFileTypes: true })) {
    const [from, to] = [resolve(path, entry.name), join(copyPath, entry.name)]
    if (entry.isDirectory() || /^(LOCK|LOG)/.test(entry.name)) continue
    if (/\.(sst|blob)$/.test(entry.name)) await symlink(from, to).catch(() => copyFile(from, to))
    else await copyFile(from, to)
  }
}
