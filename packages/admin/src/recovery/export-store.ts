import { maxKeyspaceId } from '@stratakv/api-v2'
import {
  type ApiVersionName,
  type ClusterId,
  checkArgument,
  type EngineReader,
  emptyBytes,
  is,
  type KeyRange,
  type StoreId,
} from '@stratakv/core'
import { dataSnapshot, loadRegions } from '@stratakv/raftstore'
import { productVersion } from '@stratakv/server'
import { normalizeDirectoryPath } from '@stratakv/server/internal'
import type { BackupSummary, VerifyOptions } from '../backup/backup-api.ts'
import { openStorage } from '../backup/backup-location.ts'
import { type BackupMode, totalChecksum } from '../backup/manifest.ts'
import { defaultBackupOptions, fileBytesLimits, takeBackup } from '../backup/take-backup.ts'
import { systemDeps } from '../system-deps.ts'
import { RecoveryError } from './errors.ts'
import {
  type StoppedStore,
  type StoppedStoreOptions,
  stoppedStoreOptionChecks,
  withStoppedStore,
} from './stopped-store.ts'
import {
  clip,
  decideLocks,
  firstKeyIn,
  gapsOf,
  keyspacesWithData,
  rangesOf,
  storedKeyspaceRange,
  storeSource,
  tidbRanges,
} from './store-source.ts'
import { lockMachine, storeSuffixes } from './survey.ts'

/** Options of {@link exportStore}. */
export interface ExportOptions extends StoppedStoreOptions, VerifyOptions {
  /** The one kind of data that the backup holds. Default: `txn`. */
  readonly mode?: BackupMode | undefined
  /** The keyspace of an API V2 store. If omitted, TiDB's keys are exported, which have none. */
  readonly keyspaceId?: number | undefined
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
  /** The ranges of the exported keys of which the store has no replica. The bounds are encoded as in PD's regions. */
  readonly missingRanges: readonly KeyRange[]
  /** Raft log entries that had not been applied, and are included. `undecided` ones may never have been committed. */
  readonly entryCounts: { readonly committed: number; readonly undecided: number }
  /** Transactions that still hold locks. Only the writes of the `committed` ones are included. */
  readonly transactionCounts: { readonly committed: number; readonly rolledBack: number; readonly undecided: number }
  /** With API V2, the other data in the store, which needs exports of its own. */
  readonly otherData: readonly { readonly mode: BackupMode; readonly keyspaceId: number | undefined }[]
  /** What could not be read, as sentences for the operator. */
  readonly warnings: readonly string[]
}

const optionsCheck = is.options<ExportOptions>({
  ...stoppedStoreOptionChecks,
  onProgress: is.function,
  signal: is.abortSignal,
  mode: is.keyOf<BackupMode>({ txn: true, raw: true }),
  keyspaceId: is.integer(0, maxKeyspaceId),
  maxFileBytes: is.integer(fileBytesLimits.min, fileBytesLimits.max),
  confirm: is.function,
})

const allKeys: KeyRange = { start: emptyBytes, end: emptyBytes }

/**
 * Writes the newest values in a stopped store as a backup that `restoreCluster` reads. It needs neither PD nor other
 * stores, and does not change the store. An interrupted call resumes when it is repeated. Unlike a backup of a running
 * cluster, the result is not a consistent snapshot, because each replica may lag by a different amount.
 *
 * @param directory the store's data directory
 * @param target the backup's location, as for `backUpCluster`
 * @returns `undefined` if `options.confirm` has declined
 * @throws InvalidArgumentError, RecoveryError, DataDirectoryInUseError, DataDirectoryTooNewError,
 * EngineCorruptionError, MvccCorruptionError, BackupDirectoryError, BackupResumeError, FileIoError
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
  const { mode = 'txn', keyspaceId, onProgress, signal, maxFileBytes = defaultBackupOptions.maxFileBytes } = options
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
      const { scope, otherData } = await chooseScope(store, reader, mode, keyspaceId)
      const ranges = scope.flatMap((bounds) => clip(held, bounds))
      const locks = mode === 'txn' ? await decideLocks(reader, ranges) : undefined
      const isConfirmed = await options.confirm({
        ...{ clusterId, storeId, apiVersion, otherData, regionCount: regions.length },
        missingRanges: scope.flatMap((bounds) => clip(gapsOf(held), bounds)),
        entryCounts: { committed: replay?.committedCount ?? 0, undecided: replay?.undecidedCount ?? 0 },
        transactionCounts: {
          committed: locks?.committed.size ?? 0,
          rolledBack: locks?.rolledBack.size ?? 0,
          undecided: locks?.undecided.size ?? 0,
        },
        warnings: [...store.warnings, ...otherStores.map((it) => `${path}${it} is another store: export it too.`)],
      })
      if (!isConfirmed) return { summary: undefined }
      const nowUnixSeconds = Math.floor(deps.clock.unixMs() / 1000)
      const cluster = storeSource(store, { reader, ranges, keyspaceId, locks, nowUnixSeconds })
      const task = {
        directory: targetPath,
        consistent: false,
        mode,
        range: allKeys,
        version: productVersion,
        maxFileBytes,
      }
      const manifest = await takeBackup(
        { ...deps, fs: storage.fs, cluster, onProgress },
        { ...defaultBackupOptions, ...task, ...(signal && { signal }) },
      )
      return { summary: { ...manifest, ...totalChecksum(manifest) } }
    } finally {
      reader.release()
    }
  })
  if (result === undefined) throw new RecoveryError(`${path} is not the data directory of a store`)
  return result.summary
}

/** Returns the stored key ranges that the options select. @throws RecoveryError if the store cannot have such data */
async function chooseScope({ apiVersion }: StoppedStore, reader: EngineReader, mode: BackupMode, keyspaceId?: number) {
  if (apiVersion !== 'V2') {
    if (keyspaceId !== undefined) throw new RecoveryError(`the store uses API ${apiVersion}, which has no keyspaces`)
    if (apiVersion === 'V1ttl' && mode === 'txn')
      throw new RecoveryError('the store has TTL enabled, so it has only raw keys: pass --raw')
    return { scope: [allKeys], otherData: [] }
  }
  const data: ExportPlan['otherData'][number][] = []
  if ((await firstKeyIn(reader, 'txn', tidbRanges)) !== undefined) data.push({ mode: 'txn', keyspaceId: undefined })
  for (const each of ['txn', 'raw'] as const)
    for (const id of await keyspacesWithData(reader, each)) data.push({ mode: each, keyspaceId: id })
  const otherData = data.filter((it) => it.mode !== mode || it.keyspaceId !== keyspaceId)
  if (keyspaceId !== undefined && data.some((it) => it.keyspaceId === keyspaceId))
    return { scope: [storedKeyspaceRange(mode, keyspaceId)], otherData }
  if (otherData.length < data.length) return { scope: tidbRanges, otherData }
  const found = data.flatMap((it) => (it.keyspaceId === undefined ? [] : [`${it.keyspaceId} (${it.mode})`]))
  throw new RecoveryError(
    `${keyspaceId === undefined ? 'the store uses API V2: pass --keyspace-id' : `keyspace ${keyspaceId} has no data`}. Keyspaces with data: ${found.join(', ') || 'none'}`,
  )
}
