import { keyModeOf, splitKeyspaceKey } from '@stratakv/api-v2'
import { isTidbRegistered, readLiveTidbAddresses } from '@stratakv/cluster-records'
import { type Clock, type ClusterId, MiB, type Timestamp } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { type BackupChain, negligibleOffsetMs, readChain } from './backup-chain.ts'
import { type BackupProgress, type ProgressListener, ProgressMeter } from './backup-progress.ts'
import { BackupState, type BackupStateDeps } from './backup-state.ts'
import { type BackupSummary, summarizeChain } from './backup-summary.ts'
import type { Keyspace, RestoreCluster } from './cluster.ts'
import { restoreMismatchError, restoreTargetError, targetNotEmptyError } from './errors.ts'
import { allKeys, clip, contains, withPrefix } from './key-ranges.ts'
import { describeMissing, incompleteError } from './missing-keyspaces.ts'
import { type Difference, findDifferences } from './restore-differences.ts'
import { type ConflictPolicy, planKeyspaces } from './restore-keyspaces.ts'
import { RestoreRecord } from './restore-record.ts'
import { placeKeys, type Segment } from './restore-target.ts'
import { RestoreWriter, type RestoreWriterOptions } from './restore-writer.ts'
import { covers, type KeySelection, rangesOf, selectScope, tidbPrefix, tidbRanges } from './scope.ts'
import { groupIdOf, verifyChain } from './verify-backup.ts'

export interface RestoreDeps extends BackupStateDeps {
  readonly clock: Clock
  readonly cluster: RestoreCluster
  readonly onProgress?: ProgressListener | undefined
}

/** How many keys of one kind a restore will write. */
export interface KeyCounts {
  /** Such as `raw keys of keyspace shop`, or `keys of TiDB`. */
  readonly description: string
  readonly addedCount: number
  readonly changedCount: number
  readonly deletedCount: number
}

/** What a restore is about to do, if the cluster does not change meanwhile. */
export interface RestorePlan {
  /** What is restored. Its `ts` is the point in time. */
  readonly backup: BackupSummary
  /** The target. */
  readonly clusterId: ClusterId
  /** True if it continues an interrupted restore, and therefore keeps that one's point in time. */
  readonly isResumed: boolean
  /** Empty if the target has all keys and values already. */
  readonly keys: readonly KeyCounts[]
  /** Names of the keyspaces that will be created, and of those whose config or state will change. */
  readonly createdKeyspaces: readonly string[]
  readonly changedKeyspaces: readonly string[]
}

/** What a restore has done. `keys` counts the writes of this run, and `count`, `bytes` and `changeCount` the whole backup. */
export interface RestoreSummary extends BackupSummary, Pick<RestorePlan, 'isResumed' | 'keys'> {}

export interface RestoreTaskOptions extends RestoreWriterOptions {
  /** Directories of a backup and of the incremental backups that continue it. */
  readonly directories: readonly string[]
  /** The point in time to restore. Default: the latest. */
  readonly to?: Timestamp | Date | undefined
  readonly selection: KeySelection
  readonly into?: string | undefined
  readonly policy: ConflictPolicy
  /** Reads everything back at the end and compares it with the backup. */
  readonly compare: boolean
  readonly sortBufferBytes: number
  readonly confirm?: ((plan: RestorePlan) => boolean | Promise<boolean>) | undefined
}

export const defaultRestoreOptions = {
  selection: {},
  policy: 'keep',
  compare: true,
  concurrency: 4,
  sortBufferBytes: MiB(128),
  maxBytesPerSecond: Number.POSITIVE_INFINITY,
} as const satisfies Partial<RestoreTaskOptions>

/**
 * Restores a backup into any cluster, not necessarily the one that was backed up. It writes only the keys that differ from
 * the backup, so repeating it resumes it. Resolves to `undefined` if `confirm` has declined.
 *
 * @throws BACKUP_MISSING, BackupCorruptedError, BACKUP_TOO_NEW, BACKUP_CHAIN, RESTORE_TIME,
 * RESTORE_TARGET, RESTORE_TARGET_NOT_EMPTY, RESTORE_MISMATCH, and any error from the cluster
 */
export async function restoreBackup(
  deps: RestoreDeps,
  options: RestoreTaskOptions,
): Promise<RestoreSummary | undefined> {
  const { cluster } = deps
  const { to, into, policy, confirm, signal } = options
  const { chain, place, existing, record, isResumed, firstKey } = await prepareRestore(deps, options)
  let placement = place(existing)
  const { scope, full } = chain
  const describeKeys = (key: Uint8Array) => describeGroup(key, [...placement.keyspaces, ...existing])
  const notEmpty = (key: Uint8Array) => targetNotEmptyError(`the ${describeKeys(key)} include ${userKeyOf(key)}`)
  if (policy === 'keep' && firstKey !== undefined && !isResumed) throw notEmpty(firstKey)
  const restoresSettings = into === undefined && scope.mode === undefined && contains(scope.range, allKeys)
  const updates = planKeyspaces(placement.keyspaces, existing, { policy, restoresSettings, isResumed })

  await using state = await BackupState.open(deps, chain, { ...options, ranges: rangesOf(full.apiVersion, scope) })
  const backup = summarizeChain(chain)
  const totalBytes = chain.changeCount === 0 && covers(scope, full.scope) ? backup.bytes : undefined
  const comparison = { expiryShiftSeconds: await expiryShiftOf(cluster, backup), signal }
  async function* differences(phase: BackupProgress['phase']): AsyncGenerator<readonly Difference[]> {
    const meter = new ProgressMeter(deps, phase, totalBytes)
    const isFinalCheck = phase === 'comparing'
    for await (const batch of findDifferences({ cluster, meter }, state.read(), {
      ...comparison,
      segments: placement.segments,
      isFinalCheck,
    })) {
      const conflict = batch.find(({ kind }) => kind === 'different' || kind === 'extra')
      if (conflict !== undefined && policy === 'keep' && !isFinalCheck) throw notEmpty(conflict.key)
      yield policy === 'overwrite' ? batch.filter(({ kind }) => kind !== 'extra') : batch
    }
  }

  // Since an interruption, applications may have written to the target. This pass finds that before anything is written.
  if (confirm !== undefined || (policy === 'keep' && firstKey !== undefined)) {
    const keys = await countKeys(differences('planning'), describeKeys)
    const names = (isNew: boolean) => updates.flatMap((each) => (each.isNew === isNew ? [each.keyspace.name] : []))
    const plan = {
      backup,
      clusterId: cluster.clusterId,
      isResumed,
      keys,
      createdKeyspaces: names(true),
      changedKeyspaces: names(false),
    }
    if (confirm !== undefined && !(await confirm(plan))) return undefined
  }
  await checkTidbIsStopped(cluster, placement.segments)
  const begin = () =>
    record.begin({ ts: chain.ts, isLatest: to === undefined, ranges: placement.segments.map(({ target }) => target) })
  await begin()
  for (const { keyspace } of updates) await cluster.putKeyspace(keyspace)
  if (updates.some(({ isNew }) => isNew)) {
    // TiKV's PD has chosen the IDs of the new keyspaces itself.
    placement = place(await cluster.keyspaces())
    const key = policy === 'keep' && !isResumed ? await firstKeyIn(cluster, placement.segments) : undefined
    if (key !== undefined) throw notEmpty(key)
    await begin()
  }

  await using writer = new RestoreWriter(deps, options)
  const written = await countKeys(differences('restoring'), describeKeys, (batch) => writer.add(batch))
  await writer.flush()
  for await (const [first] of options.compare ? differences('comparing') : []) {
    if (first === undefined) continue
    const { key, kind } = first
    throw restoreMismatchError(`${userKeyOf(key)} of the ${describeKeys(key)}`, kind === 'expiry' ? 'different' : kind)
  }
  await record.finish()
  if (backup.missing.length > 0)
    throw incompleteError(
      backup.missing,
      'All other keys were restored, and those of the target were left as they were',
    )
  return { ...backup, isResumed, keys: written }
}

/** Chooses the point in time, verifies the backup up to it, and decides where its keys go. It writes nothing. */
async function prepareRestore(deps: RestoreDeps, options: RestoreTaskOptions) {
  const { fs, cluster } = deps
  const { directories, to, selection, into, signal } = options
  const requested = await readChain(fs, directories, to)
  const { keyspace, tidb = false, mode, range: { start, end } = {} } = selection
  const identity = [requested.lastId, keyspace, tidb, mode, start && toHex(start), end && toHex(end), into]
  const record = new RestoreRecord(cluster.records, JSON.stringify(identity))
  const [unfinished, existing] = [await record.read(), await cluster.keyspaces()]

  const prepare = async (unverified: BackupChain) => {
    const whole = await verifyChain(deps, unverified, signal)
    const { apiVersion } = whole.full
    const scope = selectScope({ ...whole, name: 'the backup', apiVersion }, selection)
    const keyspaces = whole.keyspaces.filter(({ id }) => (scope.owner ?? id) === id)
    const missing = whole.missing.filter(({ owner }) => (scope.owner ?? owner) === owner)
    const chain = { ...whole, scope, keyspaces, missing }
    if (scope.owner !== undefined && missing.length > 0)
      throw incompleteError(describeMissing(chain), 'Nothing was written')

    const place = (inTarget: readonly Keyspace[]) =>
      placeKeys({ ...chain, apiVersion }, { apiVersion: cluster.apiVersion, keyspaces: inTarget, into })
    const firstKey = await firstKeyIn(cluster, place(existing).segments)
    return { chain, place, existing, record, isResumed: unfinished?.ts === chain.ts, firstKey }
  }

  // A followed backup has grown since the interruption. If it follows the target, its end even has the half-restored state.
  if (to === undefined && unfinished?.isLatest && unfinished.ts < requested.ts) {
    const resumed = await prepare(await readChain(fs, directories, unfinished.ts))
    // An operator abandons a restore by emptying the target.
    if (resumed.firstKey !== undefined) return resumed
  }
  return prepare(requested)
}

/**
 * A TiDB server would keep its cached schema, and acknowledge writes to tables that no longer exist. Its registration
 * ends when it shuts down, and its heartbeat in the topology 45 s after it was killed.
 */
async function checkTidbIsStopped({ records, apiVersion }: RestoreCluster, segments: readonly Segment[]) {
  const ranges = tidbRanges.map((range) => withPrefix(tidbPrefix(apiVersion), range))
  if (records === undefined || segments.every(({ target }) => clip(ranges, target).length === 0)) return
  if (!(await isTidbRegistered(records))) return
  const addresses = await readLiveTidbAddresses(records)
  if (addresses.length === 0) return
  throw restoreTargetError(
    `TiDB is running at ${addresses.join(', ')}. Stop all TiDB servers first. A server that was killed counts for 45 s`,
  )
}

function userKeyOf(key: Uint8Array): string {
  return `key ${toHex(splitKeyspaceKey(key)?.userKey ?? key)}`
}

/** Expiry times are on PD's clock, which can be ahead of the real time by different amounts in two clusters. */
async function expiryShiftOf(cluster: RestoreCluster, backup: BackupSummary): Promise<number> {
  if (cluster.clusterId === backup.clusterId) return 0
  const shiftMs = (await cluster.clockOffsetMs()) - backup.clockOffsetMs
  return Math.abs(shiftMs) > negligibleOffsetMs ? Math.round(shiftMs / 1000) : 0
}

async function firstKeyIn(cluster: RestoreCluster, segments: readonly Segment[]): Promise<Uint8Array | undefined> {
  for (const { target } of segments)
    for await (const [pair] of cluster.scan({ range: target, withExpiry: false }))
      if (pair !== undefined) return pair.key
  return undefined
}

async function countKeys(
  differences: AsyncIterable<readonly Difference[]>,
  describe: (key: Uint8Array) => string,
  onBatch?: (batch: readonly Difference[]) => Promise<void>,
): Promise<KeyCounts[]> {
  const counters = {
    missing: 'addedCount',
    different: 'changedCount',
    expiry: 'changedCount',
    extra: 'deletedCount',
  } as const
  const groups = new Map<number, { -readonly [Name in keyof KeyCounts]: KeyCounts[Name] }>()
  for await (const batch of differences) {
    for (const { key, kind } of batch) {
      const id = groupIdOf(key)
      const counts = groups.get(id) ?? { description: describe(key), addedCount: 0, changedCount: 0, deletedCount: 0 }
      groups.set(id, counts)
      counts[counters[kind]]++
    }
    await onBatch?.(batch)
  }
  return [...groups.values()]
}

/** @param keyspaces empty for API V1 */
function describeGroup(key: Uint8Array, keyspaces: readonly Keyspace[]): string {
  const mode = keyModeOf(key)
  if (mode === 'tidb') return 'keys of TiDB'
  const id = splitKeyspaceKey(key)?.keyspaceId
  const name = keyspaces.find((each) => each.id === id)?.name ?? id
  return `${mode === 'raw' ? 'raw' : 'transactional'} keys${keyspaces.length === 0 ? '' : ` of keyspace ${name}`}`
}
