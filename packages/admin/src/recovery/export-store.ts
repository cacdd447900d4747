import { apiVersionNamed } from '@stratakv/api-v2'
import type { ApiVersionName, ClusterId, KeyRange, StoreId } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { dataSnapshot, loadRegions } from '@stratakv/raftstore'
import { productVersion } from '@stratakv/server'
import { normalizeDirectoryPath } from '@stratakv/server/internal'
import { AdminError } from '../admin-error.ts'
import type { VerifyOptions } from '../backup/backup-api.ts'
import { openStorage } from '../backup/backup-location.ts'
import { type BackupSummary, summarizeLink } from '../backup/backup-summary.ts'
import { gapsOf } from '../backup/key-ranges.ts'
import { wholeCluster } from '../backup/scope.ts'
import { defaultBackupOptions, fileBytesLimits, takeBackup } from '../backup/take-backup.ts'
import { systemDeps } from '../system-deps.ts'
import { type StoppedStoreOptions, stoppedStoreOptionChecks, withStoppedStore } from './stopped-store.ts'
import { decideLocks, keyspacesWithData, rangesOf, storeSource } from './store-source.ts'
import { lockMachine, storeSuffixes } from './survey.ts'

/** Options of {@link exportStore}. */
export interface ExportOptions extends StoppedStoreOptions, Omit<VerifyOptions, 'identities'> {
  /** Target size of a data file, from 1 MiB to 4 GiB. Default: 128 MiB. */
  readonly maxFileBytes?: number | undefined
  /** Decides whether the backup is written. Return false for a dry run. */
  readonly confirm: (plan: ExportPlan) => boolean | Promise<boolean>
}

/** What {@link exportStore} will write, and what the backup will lack. */
export interface ExportPlan {
  readonly clusterId: ClusterId
  readonly storeId: StoreId
  readonly apiVersion: ApiVersionName
  readonly regionCount: number
  /** The ranges of which the store has no replica. The bounds are encoded as in PD's regions. */
  readonly missingRanges: readonly KeyRange[]
  /** Raft log entries that had not been applied, and are included. `undecided` ones may never have been committed. */
  readonly entryCounts: { readonly committed: number; readonly undecided: number }
  /** Transactions that still hold locks. Only the writes of the `committed` ones are included. */
  readonly transactionCounts: { readonly committed: number; readonly rolledBack: number; readonly undecided: number }
  /** With API V2, the keyspaces that have data. Only PD has their names, so all but `DEFAULT` are named `recovered-ID`. */
  readonly keyspaces: readonly string[]
  /** What could not be read, as sentences for the operator. */
  readonly warnings: readonly string[]
}

const optionsCheck = is.options<ExportOptions>({
  ...stoppedStoreOptionChecks,
  onProgress: is.function,
  signal: is.abortSignal,
  maxFileBytes: is.integer(fileBytesLimits.min, fileBytesLimits.max),
  confirm: is.function,
})

/**
 * Writes the newest values in a stopped store as a backup that `restoreCluster` reads. It needs neither PD nor other
 * stores, and does not change the store. An interrupted call resumes when it is repeated. Unlike a backup of a running
 * cluster, the result is not a consistent snapshot, because each replica may lag by a different amount.
 *
 * @param directory the store's data directory
 * @param target the backup's location, as for `backUpCluster`
 * @returns `undefined` if `options.confirm` has declined
 * @throws InvalidArgumentError, ADMIN_RECOVERY, DataDirectoryInUseError, SERVER_DATA_DIRECTORY_TOO_NEW,
 * EngineCorruptionError, MvccCorruptionError, BACKUP_DIRECTORY, BACKUP_RESUME, FileIoError
 */
export async function exportStore(
  directory: string,
  target: string,
  options: ExportOptions,
): Promise<BackupSummary | undefined> {
  checkArgument('directory', directory, is.nonEmptyString)
  checkArgument('target', target, is.nonEmptyString)
  checkArgument('options', options, optionsCheck)
  checkArgument('options.confirm', options.confirm, is.function)
  const { onProgress, signal, maxFileBytes = defaultBackupOptions.maxFileBytes } = options
  const deps = systemDeps()
  using storage = openStorage(deps)
  const targetPath = storage.pathOf('target', target)
  const path = normalizeDirectoryPath(directory)
  await using _ = await lockMachine(deps.fs, path)
  const otherStores = (await storeSuffixes(deps.fs, path)).slice(1)
  const result = await withStoppedStore(deps, path, options, async (store) => {
    const { clusterId, storeId, apiVersion, engine, replay } = store
    const regions = await loadRegions(engine)
    const held = rangesOf(regions)
    const reader = dataSnapshot(engine)
    try {
      const keyspaces = apiVersionNamed(apiVersion).hasKeyspaces ? await keyspacesWithData(reader) : []
      const locks = await decideLocks(reader, held)
      const isConfirmed = await options.confirm({
        clusterId,
        storeId,
        apiVersion,
        regionCount: regions.length,
        keyspaces: keyspaces.map(({ name }) => name),
        missingRanges: gapsOf(held),
        entryCounts: { committed: replay?.committedCount ?? 0, undecided: replay?.undecidedCount ?? 0 },
        transactionCounts: {
          committed: locks.committed.size,
          rolledBack: locks.rolledBack.size,
          undecided: locks.undecided.size,
        },
        warnings: [...store.warnings, ...otherStores.map((it) => `${path}${it} is another store: export it too.`)],
      })
      if (!isConfirmed) return { summary: undefined }
      const nowUnixSeconds = Math.floor(deps.clock.unixMs() / 1000)
      const cluster = storeSource(store, { reader, ranges: held, keyspaces, locks, nowUnixSeconds })
      // With `at`, an export is not resumed after the store has committed more transactions.
      const task = { directory: targetPath, consistent: false, scope: wholeCluster, at: locks.highestTs }
      const full = await takeBackup(
        { ...deps, fs: storage.fs, cluster, onProgress },
        { ...defaultBackupOptions, ...task, version: productVersion, maxFileBytes, signal },
      )
      return { summary: summarizeLink({ directory: targetPath, full, log: undefined, latest: full }) }
    } finally {
      reader.release()
    }
  })
  if (result === undefined) throw new AdminError('ADMIN_RECOVERY', `${path} is not the data directory of a store`)
  return result.summary
}
