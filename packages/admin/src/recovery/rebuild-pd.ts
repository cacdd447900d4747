import { copyFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { maxKeyspaceId } from '@stratakv/api-v2'
import {
  type ApiVersionName,
  type ClusterId,
  composeTimestamp,
  type FileLock,
  type FileSystem,
  physicalMs,
  type StoreId,
  type Timestamp,
} from '@stratakv/core'
import { checkArgument, is, releaseAll } from '@stratakv/core/internal'
import { rebuildMetadata, type SurvivingMetadata } from '@stratakv/pd-server'
import { markerFileName, normalizeDirectoryPath, placementDriverDirectory } from '@stratakv/server/internal'
import { AdminError } from '../admin-error.ts'
import type { LostLogDeps } from '../doctor/lost-log-check.ts'
import { systemDeps } from '../system-deps.ts'
import { type StoppedStoreOptions, stoppedStoreOptionChecks } from './stopped-store.ts'
import { lockMachine, readSurveyFile, type Survey, surveyMachine, writeSurveyFile } from './survey.ts'

/** Options of {@link rebuildPd}. */
export interface PdRebuildOptions extends StoppedStoreOptions {
  /** The other survivors: data directories of stopped nodes, and files from {@link writeSurvey}. */
  readonly from?: readonly string[] | undefined
  /** Ids of keyspaces by name, for those whose record is lost. */
  readonly keyspaces?: Readonly<Record<string, number>> | undefined
  /** An id that the old PD is known to have issued. */
  readonly minId?: number | undefined
  /** A timestamp that the old PD is known to have issued. */
  readonly minTimestamp?: Timestamp | undefined
  /**
   * What to do if a survivor's data or clock, or `minTimestamp`, is over a minute ahead of both this machine's clock and
   * the surviving PD members. `accept` moves the cluster's time there for good, so TTLs expire and GC removes history
   * early. `ignore` does not, so versions at those timestamps stay invisible and block writes of their keys until then;
   * `minTimestamp` still applies. Default: the rebuild fails with ADMIN_RECOVERY.
   */
  readonly futureTimestamps?: 'accept' | 'ignore' | undefined
  /** Decides whether the plan is carried out. All directories stay locked meanwhile. Return false for a dry run. */
  readonly confirm: (plan: PdRebuildPlan) => boolean | Promise<boolean>
}

/** What {@link rebuildPd} will do. */
export interface PdRebuildPlan {
  /** The PD directory that is written. */
  readonly directory: string
  /** The suffix under which the files that are there now are kept; `undefined` if there are none. */
  readonly backupSuffix: string | undefined
  readonly clusterId: ClusterId
  /** The survivor whose PD metadata is kept, as `host:path`; `undefined` if only stores have survived. */
  readonly metadataOrigin: string | undefined
  /** New ids are greater than this. */
  readonly idFloor: number
  /** New timestamps are greater than this. */
  readonly timestampFloor: Timestamp
  readonly regionCount: number
  readonly surveyedStores: readonly StoreId[]
  /** Stores that have replicas, but were not among the survivors. */
  readonly missingStores: readonly StoreId[]
  /** The API versions that the stores have recorded. */
  readonly apiVersions: readonly ApiVersionName[]
  /** Keyspaces whose record is recreated. */
  readonly addedKeyspaces: readonly { readonly id: number; readonly name: string }[]
  /** What could not be read or looks wrong, as sentences for the operator. */
  readonly warnings: readonly string[]
}

/** Allowance for ids that PD issued but no survivor has recorded. */
const idMargin = 100_000_000
/**
 * Allowance for PD's TSO window and for clock skew. It is small because the physical time stands still, and so no lock
 * expires, until the clock has caught up.
 */
const timestampMarginMs = 30_000

/** The cluster's time cannot be set back, so only the operator can decide to move it further ahead than this. */
const maxTimeJumpMs = 60_000

const probeTimeoutMs = 2000

const optionsCheck = is.options<PdRebuildOptions>({
  ...stoppedStoreOptionChecks,
  from: is.arrayOf(is.nonEmptyString),
  keyspaces: is.satisfying(
    `an object with a different id from 1 to ${maxKeyspaceId} for each name`,
    (value) =>
      is.record(value) === undefined &&
      Object.values(value as object).every(
        (id, at, ids) => !is.integer(1, maxKeyspaceId)(id) && ids.indexOf(id) === at,
      ),
  ),
  minId: is.integer(0, 2 ** 52),
  minTimestamp: is.satisfying('a bigint below 2^63', (value) => !is.uint64(value) && (value as bigint) < 2n ** 63n),
  futureTimestamps: is.oneOf('accept', 'ignore'),
  confirm: is.function,
})

/**
 * Reads the data directory of a stopped node, and writes what {@link rebuildPd} needs of it to `file`, to be copied to
 * the machine on which PD is rebuilt. The directory is not changed.
 *
 * @throws InvalidArgumentError, ADMIN_RECOVERY, DataDirectoryInUseError, SERVER_DATA_DIRECTORY_TOO_NEW, EngineCorruptionError
 */
export async function writeSurvey(
  directory: string,
  file: string,
  options: StoppedStoreOptions = {},
): Promise<{ readonly storeIds: StoreId[]; readonly hasPd: boolean; readonly warnings: readonly string[] }> {
  checkArgument('directory', directory, is.nonEmptyString)
  checkArgument('file', file, is.nonEmptyString)
  checkArgument('options', options, is.options<StoppedStoreOptions>(stoppedStoreOptionChecks))
  const deps = systemDeps()
  await using _ = await lockMachine(deps.fs, directory)
  const survey = await surveySurvivor(deps, normalizeDirectoryPath(directory), options)
  await writeSurveyFile(file, survey)
  const { stores, pd, warnings } = survey
  return { storeIds: stores.map(({ storeId }) => storeId), hasPd: pd?.isBootstrapped === true, warnings }
}

/**
 * Rebuilds a lost PD in `<directory>/pd`, as a standalone PD of the same cluster whose ids and timestamps continue
 * above the old ones. It uses the stores and the PD member in `directory`, if any, and those in `options.from`. Only
 * `<directory>/pd` is changed, atomically, so an interrupted call can be repeated. `raftEngineDirectory` applies to
 * `directory` only.
 *
 * @returns false if `options.confirm` has declined
 * @throws InvalidArgumentError, ADMIN_RECOVERY, PD_INVALID_KEYSPACE, DataDirectoryInUseError,
 * SERVER_DATA_DIRECTORY_TOO_NEW, PD_METADATA_VERSION, EngineCorruptionError, FileIoError
 */
export async function rebuildPd(directory: string, options: PdRebuildOptions): Promise<boolean> {
  checkArgument('directory', directory, is.nonEmptyString)
  checkArgument('options', options, optionsCheck)
  checkArgument('options.confirm', options.confirm, is.function)

  const deps = systemDeps()
  const { fs } = deps
  const path = normalizeDirectoryPath(directory)
  const pdPath = `${path}/${placementDriverDirectory}`

  for (let parent = resolve(path); parent !== dirname(parent);) {
    parent = dirname(parent)
    if ((await fs.stat(`${parent}/${markerFileName}`)) ?? (await fs.stat(`${parent}/STORES`)))
      throw new AdminError(
        'ADMIN_RECOVERY',
        `${path} is inside the data directory ${parent}: pass that directory instead`,
      )
  }

  const hasPdDirectory = (await fs.stat(pdPath)) !== undefined
  const locks: FileLock[] = [await lockMachine(fs, path)]
  try {
    const surveys: Survey[] = [await surveyMachine(deps, path, options)]
    for (const source of new Set(options.from?.map(normalizeDirectoryPath))) {
      if (source === path) continue
      if ((await fs.stat(source))?.kind !== 'directory') surveys.push(await readSurveyFile(source))
      else {
        locks.push(await lockMachine(fs, source))
        surveys.push(await surveySurvivor(deps, source, { tempDirectory: options.tempDirectory }))
      }
    }

    const { plan, rebuilt } = planRebuild(deps, surveys, options)
    await checkPdIsDown(surveys, plan.clusterId)
    const hasFiles = (await fs.stat(`${pdPath}/metadata.log`)) !== undefined
    const backupSuffix = hasFiles ? `.before-recovery-${physicalMs(plan.timestampFloor)}` : undefined
    if (!(await options.confirm({ ...plan, directory: pdPath, backupSuffix }))) return false

    if (!hasPdDirectory) {
      await fs.createDirectory(pdPath)
      for (const parent of [path, `${path}/..`]) await fs.syncDirectory(parent)
      locks.push(await fs.lock(`${pdPath}/LOCK`))
    }

    if (hasFiles) await copyFile(`${pdPath}/metadata.log`, `${pdPath}/metadata.log${backupSuffix}`)
    await rebuilt.write(fs, pdPath)
    // The old member's Raft log goes last: a repeated call needs it until the metadata is replaced.
    await moveAside(fs, `${pdPath}/raft`, backupSuffix ?? `.before-recovery-${physicalMs(plan.timestampFloor)}`)
    await fs.syncDirectory(pdPath)
    return true
  } finally {
    await releaseAll(locks)
  }
}

/** Catches a rebuild that is not needed, as far as possible: it has no credentials for a PD with TLS. */
async function checkPdIsDown(surveys: readonly Survey[], clusterId: ClusterId): Promise<void> {
  const check = async (url: string) => {
    const response = fetch(new URL('/pd/api/v1/cluster', url), { signal: AbortSignal.timeout(probeTimeoutMs) })
    // JSON.parse would round the 64-bit id.
    const text = await response.then((it) => it.text()).catch(() => '')
    if (/"id":\s*(\d+)/.exec(text)?.[1] !== `${clusterId}`) return
    throw new AdminError(
      'ADMIN_RECOVERY',
      `PD of cluster ${clusterId} is still serving at ${url}, so it needs no rebuild`,
    )
  }
  await Promise.all([...new Set(surveys.flatMap(({ pd }) => pd?.memberUrls ?? []))].map(check))
}

async function moveAside(fs: FileSystem, path: string, suffix: string): Promise<void> {
  if ((await fs.stat(path)) !== undefined) await fs.rename(path, `${path}${suffix}`)
}

/** Rejects a directory that has nothing to contribute, because its path is probably wrong. */
async function surveySurvivor(deps: LostLogDeps, directory: string, options: StoppedStoreOptions): Promise<Survey> {
  const survey = await surveyMachine(deps, directory, options)
  if (survey.stores.length > 0 || survey.pd !== undefined) return survey
  throw new AdminError(
    'ADMIN_RECOVERY',
    [`${directory} contains neither a store nor PD's metadata.`, ...survey.warnings].join(' '),
  )
}

function planRebuild(deps: ReturnType<typeof systemDeps>, surveys: readonly Survey[], options: PdRebuildOptions) {
  const stores = surveys.flatMap((survey) => survey.stores)
  // A PD that was started without its data has created another cluster, which no store has joined.
  const members = surveys.flatMap(({ pd, origin }) => (pd?.isBootstrapped ? [{ ...pd, origin }] : []))
  const clusterId = commonClusterId(surveys)
  const newest = members.toSorted(byPosition).at(-1)

  const highest = (values: readonly number[]) => values.reduce((left, right) => Math.max(left, right), 0)
  const { knownMs, warnings: timeWarnings } = findClusterTime(deps.clock.unixMs(), surveys, options)
  const timestampFloorMs = knownMs + timestampMarginMs
  // The cluster's age grows from one rebuild to the next, so ids do not repeat even if PD is lost again before any
  // store has recorded a new one. The upper half of a cluster id is its creation time in seconds.
  const ageMs = Math.max(0, timestampFloorMs - Number(clusterId >> 32n) * 1000)
  const idFloor = highest([...stores, ...members].map(({ highestId }) => highestId).concat(options.minId ?? 0))

  const names = new Map(Object.entries(options.keyspaces ?? {}).map(([name, id]) => [id, name]))
  const keyspaceIds = new Set([...names.keys(), ...stores.flatMap((store) => store.keyspaceIds)])
  const floors = { idFloor: idFloor + idMargin + ageMs, timestampFloorMs }
  const rebuilt = rebuildMetadata(
    {
      ...floors,
      clusterId,
      entries: newest?.entries ?? new Map(),
      stores: stores.map(({ storeId, regions }) => ({ id: storeId, regions })),
      keyspaces: [...keyspaceIds].map((id) => ({ id, name: names.get(id) })),
    },
    deps.random,
  )

  const warnings = [...surveys.flatMap((survey) => survey.warnings), ...timeWarnings]
  const surveyedStores = [...new Set(stores.map(({ storeId }) => storeId))].sort((left, right) => left - right)
  const plan = {
    clusterId,
    surveyedStores,
    warnings,
    metadataOrigin: newest?.origin,
    idFloor: floors.idFloor,
    timestampFloor: composeTimestamp(timestampFloorMs, 0),
    regionCount: rebuilt.regionCount,
    missingStores: rebuilt.storeIds.filter((id) => !surveyedStores.includes(id)),
    apiVersions: [...new Set(stores.map(({ apiVersion }) => apiVersion))],
    addedKeyspaces: rebuilt.addedKeyspaces.map(({ id, name }) => ({ id, name })),
  }
  return { plan, rebuilt }
}

/** Finds the latest time that the old PD may have reached, in Unix ms. @throws ADMIN_RECOVERY */
function findClusterTime(nowMs: number, surveys: readonly Survey[], options: PdRebuildOptions) {
  const trustedMs = Math.max(nowMs, ...surveys.map(({ pd }) => (pd?.isBootstrapped ? pd.highestTimestampMs : 0)))
  const minMs = physicalMs(options.minTimestamp ?? 0n)
  const latest = surveys
    .flatMap(({ origin, clockMs, stores }) => [
      { source: `The clock or a file of ${origin}`, timeMs: clockMs },
      ...stores.map((store) => ({
        source: `A record of key ${store.highestTimestampKey} in store ${store.storeId}`,
        timeMs: store.highestTimestampMs,
      })),
    ])
    .reduce((left, right) => (right.timeMs > left.timeMs ? right : left), { source: '--min-timestamp', timeMs: minMs })

  const describe = (timeMs: number) =>
    `${new Date(timeMs).toISOString()}, ${Math.round((timeMs - nowMs) / 1000)} s ahead of this machine's clock`
  const finding = `${latest.source} has the time ${describe(latest.timeMs)}.`
  const limitMs = trustedMs + maxTimeJumpMs
  if (latest.timeMs > limitMs && options.futureTimestamps === undefined) {
    throw new AdminError(
      'ADMIN_RECOVERY',
      `nothing was changed. ${finding} Moving the cluster's time there cannot be undone: keys whose TTL ends before then would expire, in all keyspaces. If this machine's clock is wrong, correct it. Otherwise pass --future-timestamps accept if PD had reached that time, or --future-timestamps ignore if it had not`,
    )
  }

  const surveyedMs = options.futureTimestamps === 'ignore' ? Math.min(latest.timeMs, limitMs) : latest.timeMs
  const knownMs = Math.max(trustedMs, minMs, surveyedMs)

  const warnings: string[] = []
  if (knownMs < latest.timeMs)
    warnings.push(`${finding} It is ignored: a version in the future is invisible, and blocks writes of its key.`)
  if (knownMs > nowMs + maxTimeJumpMs)
    warnings.push(`The cluster's time will be ${describe(knownMs)}. Keys whose TTL ends before then expire.`)
  return { knownMs, warnings }
}

function commonClusterId(surveys: readonly Survey[]): ClusterId {
  const origins = new Map<ClusterId, string>()
  for (const { stores, pd, origin } of surveys)
    for (const { clusterId } of [...stores, ...(pd?.isBootstrapped ? [pd] : [])]) origins.set(clusterId, origin)
  if (origins.size === 1) return [...origins.keys()][0]!
  if (origins.size === 0)
    throw new AdminError(
      'ADMIN_RECOVERY',
      'found no store and no PD metadata to rebuild from: name the survivors with --from',
    )
  const found = [...origins].map(([id, origin]) => `${origin} has data of cluster ${id}`)
  throw new AdminError('ADMIN_RECOVERY', `the survivors belong to different clusters: ${found.join(', ')}`)
}

function byPosition({ position: left }: SurvivingMetadata, { position: right }: SurvivingMetadata): number {
  return left[0] - right[0] || left[1] - right[1] || left[2] - right[2]
}
