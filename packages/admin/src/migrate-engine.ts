import { lstat, stat } from 'node:fs/promises'
import {
  type ColumnFamily,
  checkArgument,
  columnFamilies,
  concatBytes,
  EngineCorruptionError,
  emptyBytes,
  equalBytes,
  is,
  type KeyChange,
  type KvEngine,
  MiB,
  StrataError,
  silentLogger,
} from '@stratakv/core'
import { inspectLevelFiles, openLevelEngine } from '@stratakv/level-engine'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { productVersion } from '@stratakv/server'
import {
  createMarker,
  engineDirectory,
  isEmptyOrMissing,
  lockDirectory,
  normalizeDirectoryPath,
  readMarker,
  upgradeDirectory,
  validateMarker,
  writeMarker,
} from '@stratakv/server/internal'
import { systemDeps } from './system-deps.ts'

/** Options of {@link migrateEngine}. */
export interface MigrateEngineOptions {
  /** Called after each file that was checked, and after each MiB that was copied or verified. */
  readonly onProgress?: ((progress: MigrationProgress) => void) | undefined
  /** Aborting stops the migration with the signal's reason. The next call continues it. */
  readonly signal?: AbortSignal | undefined
}

/** The progress of {@link migrateEngine} within a phase. */
export interface MigrationProgress {
  readonly phase: 'check' | 'copy' | 'verify'
  /** Bytes processed by this call. In the phases `copy` and `verify` they are uncompressed, and can exceed `totalBytes`. */
  readonly doneBytes: number
  /** The size of LevelDB's files. */
  readonly totalBytes: number
}

/** The directory cannot be converted to RocksDB. Its data has not been changed. */
export class EngineMigrationError extends StrataError {
  readonly code = 'ADMIN_ENGINE_MIGRATION'
}

const optionsCheck = is.options<MigrateEngineOptions>({ onProgress: is.function, signal: is.abortSignal })
const batchBytes = MiB(1)
type Report = (phase: MigrationProgress['phase'], doneBytes: number) => void

/**
 * Converts the data directory of a stopped node from LevelDB to RocksDB. It copies the data to `kv.rocksdb/`, compares
 * both engines entry by entry, and only then replaces `kv/`. It needs as much free space as `kv/` takes.
 *
 * After an interruption or a crash, call it again to continue. Until the copy has been verified, the node can also be
 * started on LevelDB as before.
 *
 * @returns false if the directory already uses RocksDB
 * @throws InvalidArgumentError, EngineMigrationError, EngineCorruptionError, DataDirectoryInUseError,
 * DataDirectoryTooNewError, MarkerCorruptionError, RocksdbUnavailableError, NoSpaceError, FileIoError
 */
export async function migrateEngine(directory: string, options: MigrateEngineOptions = {}): Promise<boolean> {
  checkArgument('directory', directory, is.nonEmptyString)
  checkArgument('options', options, optionsCheck)
  const { fs } = systemDeps()
  const path = normalizeDirectoryPath(directory)
  const source = `${path}/${engineDirectory}`
  const [target, replaced] = [`${source}.rocksdb`, `${source}.replaced`]
  // Checked before locking, which would leave a file in an unrelated directory.
  if ((await fs.stat(path))?.kind !== 'directory' || (await readMarker(fs, path)) === undefined)
    throw new EngineMigrationError(`${path} is not a data directory`)
  const lock = await lockDirectory(fs, path)
  try {
    let marker = validateMarker(path, (await readMarker(fs, path))!, createMarker('level', productVersion))
    const exists = async (name: string) => (await fs.stat(name)) !== undefined
    const move = async (from: string, to: string) => {
      await fs.rename(from, to)
      await fs.syncDirectory(path)
    }
    if (marker.engine === 'rocksdb') {
      if (await exists(replaced)) await fs.removeDirectory(replaced)
      return false
    }
    if (marker.engine === 'migrating') {
      // The swap is undone rather than finished, because the copy may have been changed since it was verified.
      if (await exists(replaced)) {
        if (await exists(source)) await move(source, target)
        await move(replaced, source)
      }
      if ((await isEmptyOrMissing(fs, source)) || (await exists(`${source}/STRATAKV-SYNCED`)))
        throw new EngineMigrationError(`the LevelDB files are in neither ${source} nor ${replaced}: restore them`)
      marker = { ...marker, engine: 'level' }
      await writeMarker(fs, path, marker)
    }
    if (marker.engine !== 'level') throw new EngineMigrationError(`${path} uses a ${marker.engine} engine, not LevelDB`)
    if (await isEmptyOrMissing(fs, source)) throw new EngineMigrationError(`${source} is missing or empty`)
    if (await exists(replaced)) throw new EngineMigrationError(`${replaced} is in the way: move or remove it`)
    const sourceStats = await lstat(source)
    if (sourceStats.isSymbolicLink() || sourceStats.dev !== (await stat(path)).dev)
      throw new EngineMigrationError(`${source} is a symbolic link or a mount point: move its files into ${path} first`)
    await copyAndVerify(source, target, options)
    marker = await upgradeDirectory({ fs, logger: silentLogger() }, path, marker)
    // No node opens the directory between the two renames.
    await writeMarker(fs, path, { ...marker, engine: 'migrating' })
    await move(source, replaced)
    await move(target, source)
    await writeMarker(fs, path, { ...marker, engine: 'rocksdb' })
    await fs.removeDirectory(replaced)
    return true
  } finally {
    await lock.release()
  }
}

async function copyAndVerify(sourcePath: string, targetPath: string, options: MigrateEngineOptions): Promise<void> {
  const { fs, checksum } = systemDeps()
  let totalBytes = 0
  const report: Report = (phase, doneBytes) => options.onProgress?.({ phase, doneBytes, totalBytes })
  // LevelDB does not verify checksums when it reads, and RocksDB would give corrupt data valid ones.
  const corrupt = await inspectLevelFiles({ checksum }, sourcePath, (doneBytes, total) => {
    totalBytes = total
    report('check', doneBytes)
  })
  const damage = corrupt.find(({ name, isTail }) => !isTail || !name.endsWith('.log'))
  if (damage !== undefined)
    throw new EngineCorruptionError(`${sourcePath}/${damage.name}`, `${damage.detail}; run "stratakv doctor" first`)
  const reportOrAbort: Report = (phase, doneBytes) => {
    report(phase, doneBytes)
    options.signal?.throwIfAborted()
  }
  const source = await openLevelEngine({ path: sourcePath })
  try {
    const attempt = async () => {
      const target = await openRocksdbEngine({ path: targetPath })
      try {
        await copy(source, target, reportOrAbort)
        return await areEqual(source, target, reportOrAbort)
      } finally {
        await target.close()
      }
    }
    // An earlier partial copy is out of date if the node has run since.
    if ((await fs.stat(targetPath)) !== undefined) {
      const isDone = await attempt().catch((error) =>
        error instanceof EngineCorruptionError ? false : Promise.reject(error),
      )
      if (isDone) return
      await fs.removeDirectory(targetPath)
    }
    if (!(await attempt())) throw new EngineMigrationError(`${targetPath} differs from ${sourcePath}: check the disk`)
  } finally {
    await source.close()
  }
}

/** Copies in key order, so the target's last key shows where an earlier call has stopped. */
async function copy(source: KvEngine, target: KvEngine, report: Report): Promise<void> {
  let doneBytes = 0
  for (const cf of columnFamilies) {
    const iterator = source.iterate(cf, { lowerBound: await keyAfterLast(target, cf) })
    for (let found = await iterator.seekToFirst(); found; ) {
      const batch: KeyChange[] = []
      for (const endBytes = doneBytes + batchBytes; found && doneBytes < endBytes; found = await iterator.next()) {
        const { key, value } = iterator
        batch.push({ type: 'put', cf, key, value })
        doneBytes += key.length + value.length
      }
      await target.write(batch, { sync: false })
      report('copy', doneBytes)
    }
    iterator.close()
  }
  await target.syncWal()
}

async function keyAfterLast(engine: KvEngine, cf: ColumnFamily): Promise<Uint8Array> {
  const iterator = engine.iterate(cf, { keysOnly: true, expectedCount: 1 })
  const key = (await iterator.seekToLast()) ? concatBytes(iterator.key, Uint8Array.of(0)) : emptyBytes
  iterator.close()
  return key
}

/** Iterators that are left open are closed with their engines. */
async function areEqual(source: KvEngine, target: KvEngine, report: Report): Promise<boolean> {
  let [doneBytes, reportedBytes] = [0, 0]
  for (const cf of columnFamilies) {
    const [left, right] = [source.iterate(cf), target.iterate(cf)]
    await left.seekToFirst()
    await right.seekToFirst()
    for (; left.valid && right.valid; await left.next(), await right.next()) {
      if (!equalBytes(left.key, right.key) || !equalBytes(left.value, right.value)) return false
      doneBytes += left.key.length + left.value.length
      if (doneBytes < reportedBytes + batchBytes) continue
      reportedBytes = doneBytes
      report('verify', doneBytes)
    }
    if (left.valid || right.valid) return false
  }
  return true
}
