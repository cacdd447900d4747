import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { deserialize, serialize } from 'node:v8'
import { crc32 } from 'node:zlib'
import { apiVersionNamed, keyModeOf, keyspaceRange, splitKeyspaceKey } from '@stratakv/api-v2'
import {
  type ApiVersionName,
  compareBytes,
  emptyBytes,
  type FileLock,
  FileLockedError,
  type FileSystem,
  physicalMs,
  type Region,
  type Timestamp,
} from '@stratakv/core'
import { releaseAll, toHex } from '@stratakv/core/internal'
import { decodeKey, decodeLock, decodeWrite, encodeKey, keyOf, MvccCorruptionError, tsOf } from '@stratakv/mvcc'
import { readSurvivingMetadata, type SurvivingMetadata } from '@stratakv/pd-server'
import { dataMaxKey, dataMinKey, originKey, type StoreIdentity } from '@stratakv/raftstore'
import { DataDirectoryInUseError } from '@stratakv/server'
import { isEmptyOrMissing, markerFileName, placementDriverDirectory } from '@stratakv/server/internal'
import { AdminError } from '../admin-error.ts'
import { copyDirectory, type LostLogDeps, openLog } from '../doctor/lost-log-check.ts'
import {
  describeDamage,
  type StoppedStore,
  type StoppedStoreOptions,
  withStoppedStore,
  withTempDirectory,
} from './stopped-store.ts'

/** What one store contributes to a rebuild of PD. */
interface StoreSurvey extends StoreIdentity {
  readonly apiVersion: ApiVersionName
  readonly regions: readonly Region[]
  readonly highestId: number
  /** The physical part of the highest timestamp in the store's data, in Unix ms. */
  readonly highestTimestampMs: number
  /** The key that has this timestamp, in hex. */
  readonly highestTimestampKey: string
  /** The keyspaces that have data or a region of their own. */
  readonly keyspaceIds: readonly number[]
}

/** What the data directory of one machine contributes to a rebuild of PD. It is stored in files: see FORMAT.md. */
export interface Survey {
  /** `host:path`. */
  readonly origin: string
  readonly stores: readonly StoreSurvey[]
  readonly pd: SurvivingMetadata | undefined
  /** The later of the machine's clock and the last change of a file, which matters if the clock was reset. Unix ms. */
  readonly clockMs: number
  readonly warnings: readonly string[]
}

/** The subdirectories that hold the stores of a `--stores` machine, and `''` for the directory itself. */
export async function storeSuffixes(fs: FileSystem, directory: string): Promise<string[]> {
  const entries = (await fs.stat(directory)) === undefined ? [] : await fs.list(directory)
  return ['', ...entries.filter(({ name }) => /^store-\d+$/.test(name)).map(({ name }) => `/${name}`)]
}

/** Keeps every store, PD and supervisor out of a data directory. @throws DataDirectoryInUseError */
export async function lockMachine(fs: FileSystem, directory: string): Promise<FileLock & AsyncDisposable> {
  const stores = (await storeSuffixes(fs, directory)).map((suffix) => `${directory}${suffix}`)
  const pd = `${directory}/${placementDriverDirectory}`
  const locks = new Map<string, FileLock>()
  const release = () => releaseAll(locks.values())
  try {
    for (const [lockPath, ifExists] of [
      [`${directory}/LOCK`, `${directory}/STORES`],
      ...stores.map((store) => [`${store}/LOCK`, `${store}/${markerFileName}`] as const),
      [`${pd}/LOCK`, pd],
    ] as const) {
      if (!locks.has(lockPath) && (await fs.stat(ifExists)) !== undefined) locks.set(lockPath, await fs.lock(lockPath))
    }
  } catch (cause) {
    await release()
    throw cause instanceof FileLockedError ? new DataDirectoryInUseError(directory, cause.holder, { cause }) : cause
  }
  return { release, [Symbol.asyncDispose]: release }
}

/** Reads all stores and the PD of a data directory. The caller must hold {@link lockMachine}. */
export async function surveyMachine(deps: LostLogDeps, directory: string, options: StoppedStoreOptions) {
  const stores: StoreSurvey[] = []
  const warnings: string[] = []
  let clockMs = deps.clock.unixMs()
  for (const suffix of await storeSuffixes(deps.fs, directory)) {
    const raftEngineDirectory = options.raftEngineDirectory && `${options.raftEngineDirectory}${suffix}`
    await withStoppedStore(deps, `${directory}${suffix}`, { ...options, raftEngineDirectory }, async (store) => {
      stores.push(await surveyStore(store))
      warnings.push(...store.warnings)
      clockMs = Math.max(clockMs, await lastChangeMs(`${directory}${suffix}`))
    })
  }
  const pd = await surveyPd(deps, `${directory}/${placementDriverDirectory}`, options, warnings)
  return { origin: `${hostname()}:${resolve(directory)}`, stores, pd, clockMs, warnings } satisfies Survey
}

async function lastChangeMs(directory: string): Promise<number> {
  let latest = 0
  for (const name of await readdir(directory, { recursive: true })) {
    const status = await stat(`${directory}/${name}`).catch(() => undefined)
    latest = Math.max(latest, Math.ceil(status?.mtimeMs ?? 0))
  }
  return latest
}

async function surveyPd(deps: LostLogDeps, directory: string, options: StoppedStoreOptions, warnings: string[]) {
  const logPath = `${directory}/raft`
  let applied: SurvivingMetadata | undefined
  try {
    applied = await readSurvivingMetadata(deps.fs, directory)
    if (applied === undefined || (await isEmptyOrMissing(deps.fs, logPath))) return applied
    return await withTempDirectory(options, async (tempPath) => {
      await copyDirectory(logPath, tempPath)
      const logEngine = await openLog(deps, tempPath, 'raft-engine')
      return readSurvivingMetadata(deps.fs, directory, logEngine).finally(() => logEngine.close())
    })
  } catch (error) {
    warnings.push(`${applied === undefined ? directory : logPath} was not used: ${describeDamage(error)}`)
    return applied
  }
}

/** Timestamps from here on are not from PD: clients use the maximum to mean "latest". */
const firstSpecialTimestamp = 2n ** 63n - 1n

async function surveyStore(store: StoppedStore): Promise<StoreSurvey> {
  const { engine, clusterId, storeId, apiVersion, committedRegions: regions } = store
  const { hasKeyspaces } = apiVersionNamed(apiVersion)
  const keyspaceIds = new Set(hasKeyspaces ? regions.flatMap(keyspaceOfRegion) : [])
  let highest = 0n
  let highestKey = emptyBytes

  // Before API V2, the default column family has no timestamp that a lock or write record does not have too.
  for (const cf of hasKeyspaces ? (['lock', 'write', 'default'] as const) : (['lock', 'write'] as const)) {
    const cursor = engine.iterate(cf, { lowerBound: dataMinKey, upperBound: dataMaxKey, keysOnly: cf === 'default' })
    try {
      for (let found = await cursor.seekToFirst(); found; found = await cursor.next()) {
        const key = originKey(cursor.key)
        try {
          if (cf === 'default' && keyModeOf(key) !== 'raw') continue
          const userKey = decodeKey(cf === 'lock' ? key : keyOf(key))
          const timestamps = cf === 'default' ? [tsOf(key)] : timestampsOf(cf, key, cursor.value)
          for (const each of timestamps) {
            if (each <= highest || each >= firstSpecialTimestamp) continue
            highest = each
            highestKey = userKey
          }
          const keyspace = hasKeyspaces ? splitKeyspaceKey(userKey) : undefined
          if (keyspace !== undefined) keyspaceIds.add(keyspace.keyspaceId)
        } catch (error) {
          // With API V1, raw clients can store any bytes in these column families.
          if (!(error instanceof MvccCorruptionError)) throw error
        }
      }
    } finally {
      cursor.close()
    }
  }

  const highestId = regions.reduce(
    (id, region) => Math.max(id, region.id, ...region.peers.flatMap((peer) => [peer.id, peer.storeId])),
    Math.max(storeId, store.replay?.highestId ?? 0),
  )
  const highestTimestampMs = physicalMs(highest)
  return {
    clusterId,
    storeId,
    apiVersion,
    regions,
    highestId,
    highestTimestampMs,
    highestTimestampKey: toHex(highestKey),
    keyspaceIds: [...keyspaceIds],
  }
}

/** PD splits regions at the boundaries of every keyspace, so an empty keyspace leaves a region that lies within it. */
function keyspaceOfRegion({ startKey, endKey }: Region): number[] {
  // The prefix is the same in the memcomparable encoding.
  const keyspace = splitKeyspaceKey(startKey)
  if (keyspace === undefined || endKey.length === 0) return []
  const { end } = keyspaceRange(keyModeOf(startKey) === 'raw' ? 'raw' : 'txn', keyspace.keyspaceId)
  return compareBytes(endKey, encodeKey(end)) <= 0 ? [keyspace.keyspaceId] : []
}

function timestampsOf(cf: 'lock' | 'write', key: Uint8Array, value: Uint8Array): Timestamp[] {
  if (cf === 'write') return [decodeWrite(value).startTs, tsOf(key)]
  const { startTs, forUpdateTs, minCommitTs, rollbackTs } = decodeLock(value)
  return [startTs, forUpdateTs, minCommitTs, ...rollbackTs]
}

const magic = 'SKSURVEY'
const formatVersion = 1
const headerBytes = 16

/** Only the owner can read the file, because PD's metadata includes the dashboard token. */
export async function writeSurveyFile(path: string, survey: Survey): Promise<void> {
  const existing = await readFile(path).catch(() => undefined)
  if (existing?.length && existing.toString('latin1', 0, 8) !== magic)
    throw new AdminError('ADMIN_RECOVERY', `${path} exists and is not a survey: choose another file`)
  const content = serialize(survey)
  const header = Buffer.alloc(headerBytes, magic)
  header.writeUInt32LE(formatVersion, 8)
  header.writeUInt32LE(crc32(content), 12)
  return writeFile(path, Buffer.concat([header, content]), { mode: 0o600, flush: true }).catch((cause) => {
    throw new AdminError('ADMIN_RECOVERY', `cannot write the survey: ${cause.message}`, { cause })
  })
}

/** @throws ADMIN_RECOVERY */
export async function readSurveyFile(path: string): Promise<Survey> {
  const bytes = await readFile(path).catch((cause) => {
    throw new AdminError('ADMIN_RECOVERY', `cannot read the survey: ${cause.message}`, { cause })
  })
  if (bytes.length < headerBytes || bytes.toString('latin1', 0, 8) !== magic)
    throw new AdminError(
      'ADMIN_RECOVERY',
      `${path} is not a survey: write one with \`stratakv recover pd --write-survey\``,
    )
  const version = bytes.readUInt32LE(8)
  if (version !== formatVersion)
    throw new AdminError(
      'ADMIN_RECOVERY',
      `${path} has format ${version}, but this version reads format ${formatVersion}`,
    )
  const content = bytes.subarray(headerBytes)
  if (crc32(content) !== bytes.readUInt32LE(12))
    throw new AdminError('ADMIN_RECOVERY', `${path} is corrupted: write it again`)
  return deserialize(content)
}
