import { type Clock, type FileSystem, type Logger, MiB, type RaftLogEngine, type Telemetry } from '@stratakv/core'
import { copyRaftLogs, openRaftEngine, type RaftEngineDeps } from '@stratakv/raft-engine'
import { openKvRaftLog } from '@stratakv/raft-engine/kv-engine'
import type { Config } from '../config/keys.ts'
import { raftEngineOptions } from '../config/raft-options.ts'
import {
  type DataDirectory,
  type RaftLogDirectory,
  raftDbDirectory,
  raftEngineDirectory,
  raftLogDirectory,
} from '../data-directory/data-directory.ts'
import { diskShare } from './disk-share.ts'
import { logTruncations } from './log-truncations.ts'

export interface RaftLogDeps extends Pick<RaftEngineDeps, 'checksum' | 'compressor'> {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly logger: Logger
}

/**
 * Opens the Raft log selected by `raft-engine.enable`. If the data directory holds the log of the other log engine,
 * its entries are migrated first. The old log is removed only after the copy is durable and recorded in the data
 * directory's marker file, so a crash always leaves one complete log.
 *
 * @throws errors from opening or copying the logs
 */
export async function openRaftLog(deps: RaftLogDeps, directory: DataDirectory, config: Config): Promise<RaftLogEngine> {
  const configured = raftLogDirectory(config)
  const other = configured === raftEngineDirectory ? raftDbDirectory : raftEngineDirectory
  if (directory.requiredDirectories.includes(other)) await migrateLog(deps, directory, config, other, configured)
  else if (directory.requiredDirectories.includes(configured)) await removeUnusedLog(deps, directory, other)
  return openLogOfKind(deps, directory, config, configured)
}

async function migrateLog(
  deps: RaftLogDeps,
  directory: DataDirectory,
  config: Config,
  from: RaftLogDirectory,
  to: RaftLogDirectory,
): Promise<void> {
  deps.logger.info('raft-engine.enable has changed; migrating the Raft log', { from, to })
  const source = await openLogOfKind(deps, directory, config, from)
  try {
    const target = await openLogOfKind(deps, directory, config, to)
    try {
      await copyRaftLogs(source, target)
    } finally {
      await target.close()
    }
  } finally {
    await source.close()
  }
  await directory.setRequiredDirectories(
    directory.requiredDirectories.map((subdirectory) => (subdirectory === from ? to : subdirectory)),
  )
  await removeUnusedLog(deps, directory, from)
}

function pathOf(directory: DataDirectory, kind: RaftLogDirectory): string {
  return kind === raftEngineDirectory ? directory.raftEnginePath : directory.raftDbPath
}

function openLogOfKind(
  deps: RaftLogDeps,
  directory: DataDirectory,
  config: Config,
  kind: RaftLogDirectory,
): Promise<RaftLogEngine> {
  return openRaftLogAt(deps, pathOf(directory, kind), config, kind)
}

/** @param kind the kind of Raft log at `path` */
export async function openRaftLogAt(
  { fs, clock, telemetry, checksum, compressor, logger }: Omit<RaftLogDeps, 'logger'> & { readonly logger?: Logger },
  path: string,
  config: Config,
  kind: RaftLogDirectory,
): Promise<RaftLogEngine> {
  if (kind === raftEngineDirectory) {
    await fs.createDirectory(path)
    const { capacityBytes } = await diskShare(fs, path, config)
    const codecs = { ...(checksum && { checksum }), ...(compressor && { compressor }) }
    return openRaftEngine(
      { fileSystem: fs, clock, telemetry, ...codecs, listeners: logger ? [logTruncations(logger)] : [] },
      raftEngineOptions(config, path, capacityBytes),
    )
  }

  // Imported lazily, so that a node with a custom engine does not load RocksDB's native addon.
  const { openInUniqueDirectory } = await import('@stratakv/rocksdb-engine/internal')
  // All databases share one block cache, whose size the KV engine decides.
  const engine = await openInUniqueDirectory({ path, blockCacheBytes: MiB(1) })
  try {
    return await openKvRaftLog({ engine }, { name: path })
  } catch (error) {
    await engine.close()
    throw error
  }
}

/**
 * Removes the Raft log that is no longer used after a change of `raft-engine.enable`. A log outside the data directory
 * is not deleted; a warning is logged instead.
 */
async function removeUnusedLog(
  { fs, logger }: RaftLogDeps,
  directory: DataDirectory,
  kind: RaftLogDirectory,
): Promise<void> {
  const path = pathOf(directory, kind)
  if ((await fs.stat(path)) === undefined) return
  if (path !== `${directory.path}/${kind}`) {
    logger.warn('found an unused Raft log directory, which can be deleted', { path })
    return
  }
  await removeTree(fs, path)
  await fs.syncDirectory(directory.path)
}

async function removeTree(fs: FileSystem, path: string): Promise<void> {
  for (const { name, kind } of await fs.list(path))
    await (kind === 'directory' ? removeTree(fs, `${path}/${name}`) : fs.remove(`${path}/${name}`))
  await fs.removeDirectory(path)
}
