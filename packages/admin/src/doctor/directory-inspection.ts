import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type Clock,
  type ClusterId,
  EngineCorruptionError,
  type FileSystem,
  type KvEngine,
  StrataError,
  SyncedWritesLostError,
} from '@stratakv/core'
import { releaseAll } from '@stratakv/core/internal'
import { type PlacementDriverRecords, readPlacementDriverRecords } from '@stratakv/pd-server'
import { productVersion } from '@stratakv/server'
import {
  customEngineDirectory,
  engineDirectory,
  engineOfFiles,
  formatVersion,
  isEmptyOrMissing,
  type Marker,
  markerFileName,
  placementDriverDirectory,
  readMarker,
  validateMarker,
} from '@stratakv/server/internal'
import { findEngineFiles, readAllEntries } from './engine-files.ts'
import { type Finding, FindingList } from './finding.ts'
import { checkLostLogs } from './lost-log-check.ts'
import { MvccRecordChecker, type RecordCounts } from './mvcc-record-checker.ts'
import { checkRaftLog } from './raft-log-check.ts'
import { checkStoreRecords, compareStoreWithPd, type StoreRecords } from './store-check.ts'

export interface DoctorDeps {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly onProgress: ((progress: DoctorProgress) => void) | undefined
}

/** The progress of an inspection. `done` counts bytes in the phase `files`, and records in the phase `records`. */
export interface DoctorProgress {
  readonly phase: 'files' | 'records'
  readonly done: number
  /** Total size of all files in bytes. `undefined` for records, whose count is not known in advance. */
  readonly total: number | undefined
}

/** The result of {@link inspectDataDirectory}. */
export interface DoctorReport {
  readonly directory: string
  readonly findings: readonly Finding[]
  /** One line for each repair that was applied. */
  readonly repairs: readonly string[]
  /** Metadata and statistics of the directory. */
  readonly facts: DirectoryInfo
}

/** Metadata and statistics of the directory. Fields that could not be read are `undefined`. */
export interface DirectoryInfo {
  readonly format: number | undefined
  readonly engine: 'rocksdb' | 'sqlite' | 'custom' | undefined
  readonly createdBy: string | undefined
  readonly lastOpenedBy: string | undefined
  /** The cluster id according to the marker file, `pd/` and `kv/`. All three should agree. */
  readonly clusterIds: Readonly<Record<'marker' | 'pd' | 'kv', ClusterId | undefined>>
  readonly storeId: number | undefined
  readonly regionCount: number | undefined
  /** True if the data is available only together with other nodes, about which the files say nothing. */
  readonly needsOtherNodes: boolean
  readonly records: RecordCounts | undefined
}

interface EngineContents {
  readonly store?: StoreRecords
  readonly records?: RecordCounts
}

/** One read-only inspection of a data directory. The caller must hold the directory lock. */
export class DirectoryInspection {
  readonly #deps: DoctorDeps
  readonly #path: string
  readonly #tempDirectory: string
  readonly #pdDirectory: string | undefined
  readonly #findings = new FindingList()

  constructor(
    deps: DoctorDeps,
    path: string,
    options: { readonly tempDirectory?: string | undefined; readonly pdDirectory?: string | undefined },
  ) {
    this.#deps = deps
    this.#path = path
    this.#tempDirectory = options.tempDirectory ?? tmpdir()
    this.#pdDirectory = options.pdDirectory
  }

  async run(): Promise<DoctorReport> {
    const looksCustom = await this.#looksCustom()
    const marker = await this.#checkMarker(looksCustom)
    // If the marker file does not list pd/ among its subdirectories, the store uses an external PD.
    const isPdExpected = this.#pdDirectory !== undefined || (marker?.parts.includes(placementDriverDirectory) ?? true)
    const pd = await this.#checkPlacementDriver(isPdExpected)

    const isCustom = marker === undefined ? looksCustom : marker.engine === 'custom'
    const { store, records } = isCustom ? await this.#skipEngine(marker) : await this.#checkEngine()
    if (store !== undefined && store.identity === undefined && marker?.clusterId !== undefined) {
      const [location, detail] = [`${this.#path}/${engineDirectory}`, 'the store identity is missing or unreadable']
      this.#findings.add({
        severity: 'error',
        code: 'ENGINE_WRITES_LOST',
        location,
        detail,
        advice: replaceStoreAdvice,
      })
    }
    await checkRaftLog(this.#deps.fs, this.#path, marker, this.#findings)

    const clusterIds = { marker: marker?.clusterId, pd: pd?.clusterId, kv: store?.identity?.clusterId }
    this.#checkClusterIds(clusterIds)
    if (store !== undefined && pd !== undefined) compareStoreWithPd(store, pd, this.#findings)

    return {
      directory: this.#path,
      findings: this.#findings.all,
      repairs: [],
      facts: {
        format: marker && formatVersion,
        engine: isCustom ? 'custom' : await engineOfFiles(this.#deps.fs, `${this.#path}/${engineDirectory}`),
        createdBy: marker?.createdBy,
        lastOpenedBy: marker?.lastOpenedBy,
        clusterIds,
        storeId: store?.identity?.storeId,
        regionCount: store?.regions.length,
        needsOtherNodes:
          !isPdExpected ||
          (pd?.stores.length ?? 0) > 1 ||
          (store?.regions.some(({ peers }) => peers.length > 1) ?? false),
        records,
      },
    }
  }

  /**
   * True if `engine/` exists and `kv/` is empty or missing. `engine/` alone does not imply a custom engine, because it
   * also exists when a custom part wraps the default engine.
   */
  async #looksCustom(): Promise<boolean> {
    const { fs } = this.#deps
    const hasCustom = (await fs.stat(`${this.#path}/${customEngineDirectory}`)) !== undefined
    return hasCustom && (await isEmptyOrMissing(fs, `${this.#path}/${engineDirectory}`))
  }

  async #checkMarker(looksCustom: boolean): Promise<Marker | undefined> {
    const location = `${this.#path}/${markerFileName}`
    const readResult = await readMarker(this.#deps.fs, this.#path)
    const findingFields = {
      severity: 'error',
      location,
      ...(!looksCustom && { repair: 'rewrite-marker' as const }),
    } as const
    const advice = !looksCustom
      ? 'restore the file from a backup, or rerun with --repair to rebuild it from kv/ and pd/'
      : 'restore the file from a backup. --repair cannot rebuild it, because it cannot read a custom engine'
    if (readResult === undefined) {
      this.#findings.add({ ...findingFields, code: 'MARKER_MISSING', detail: 'the file is missing', advice })
      return undefined
    }
    if (readResult.kind !== 'corrupted') return validateMarker(this.#path, readResult, productVersion)
    this.#findings.add({ ...findingFields, code: 'MARKER_CORRUPTED', detail: readResult.reason, advice })
    return undefined
  }

  async #checkPlacementDriver(isExpected: boolean): Promise<PlacementDriverRecords | undefined> {
    const location = this.#pdDirectory ?? `${this.#path}/${placementDriverDirectory}`
    let records: PlacementDriverRecords | undefined
    try {
      records = await readPlacementDriverRecords(this.#deps.fs, location)
    } catch (error) {
      if (!(error instanceof StrataError) || isIoError(error)) throw error
      this.#findings.add({
        severity: 'error',
        code: 'PD_CORRUPTED',
        location,
        detail: error.message,
        advice: restorePdAdvice,
      })
      return undefined
    }

    if (records === undefined) {
      if (!isExpected) return undefined
      const detail = 'the PD metadata is missing'
      this.#findings.add({ severity: 'error', code: 'DIRECTORY_MISSING', location, detail, advice: restorePdAdvice })
    } else if (records.tornBytes > 0) {
      this.#findings.add({
        severity: 'info',
        code: 'PD_TORN_TAIL',
        location,
        detail: `the last record is truncated (${records.tornBytes} bytes), which is normal after a crash`,
        advice: 'no action needed: it was never acknowledged, and the next start removes it',
      })
    }

    const aheadMs = (records?.timestampLimitMs ?? 0) - this.#deps.clock.unixMs()
    if (aheadMs > maxTimestampWindowMs) {
      this.#findings.add({
        severity: 'warning',
        code: 'CLOCK_OFFSET',
        location,
        detail: `timestamps are about ${Math.round(aheadMs / 1000)} s ahead of this machine's clock`,
        advice: 'see docs/guides/recovery.md#timestamps-are-ahead-of-the-clock',
      })
    }
    return records
  }

  async #skipEngine(marker: Marker | undefined): Promise<EngineContents> {
    const location = `${this.#path}/${customEngineDirectory}`
    if (marker?.parts.includes(customEngineDirectory) && (await isEmptyOrMissing(this.#deps.fs, location)))
      return this.#reportMissingEngine(location)
    this.#findings.add({
      severity: 'info',
      code: 'NOT_CHECKED',
      location,
      detail: `the data ${marker === undefined ? 'appears to be' : 'is'} in a custom engine, so these were not checked: its files, the store and region records, the MVCC records, and whether the Raft log reaches the applied index`,
      advice: "check the files with the engine's own tools",
    })
    return {}
  }

  #reportMissingEngine(location: string): EngineContents {
    const detail = 'the KV engine files are missing'
    this.#findings.add({ severity: 'error', code: 'DIRECTORY_MISSING', location, detail, advice: replaceStoreAdvice })
    return {}
  }

  async #checkRecords(engine: KvEngine, tempPath: string): Promise<EngineContents> {
    const store = await checkStoreRecords(engine, this.#findings)
    const onRecords = (done: number) => this.#deps.onProgress?.({ phase: 'records', done, total: undefined })
    const records = await new MvccRecordChecker(engine, store, this.#findings, onRecords).run()
    await checkLostLogs(this.#deps, this.#path, engine, join(tempPath, 'log'), this.#findings)
    return { store, records }
  }

  async #checkEngine(): Promise<EngineContents> {
    const location = `${this.#path}/${engineDirectory}`
    if (await isEmptyOrMissing(this.#deps.fs, location)) return this.#reportMissingEngine(location)
    const tempPath = await mkdtemp(join(this.#tempDirectory, 'stratakv-doctor-'))
    let engine: KvEngine | undefined
    try {
      const files = await findEngineFiles(this.#deps.fs, this.#path)
      engine = await files.open({ path: files.path, readOnly: true })
      await readAllEntries(engine, (done, total) => this.#deps.onProgress?.({ phase: 'files', done, total }))
      return await this.#checkRecords(engine, tempPath)
    } catch (error) {
      if (!(error instanceof EngineCorruptionError)) throw error
      const fields = { severity: 'error', location: error.path, detail: error.message } as const
      this.#findings.add(
        error instanceof SyncedWritesLostError
          ? { ...fields, code: 'ENGINE_WRITES_LOST', advice: acceptLossAdvice, repair: 'accept-lost-writes' }
          : { ...fields, code: 'ENGINE_FILE_CORRUPTED', advice: replaceStoreAdvice },
      )
      return {}
    } finally {
      await releaseAll([engine, () => rm(tempPath, { recursive: true })])
    }
  }

  #checkClusterIds(ids: DirectoryInfo['clusterIds']): void {
    const { marker, pd, kv } = ids
    const text = `${markerFileName} has ${marker ?? 'none'}, pd/ ${pd ?? 'none'}, kv/ ${kv ?? 'none'}`
    const finding = {
      severity: 'error',
      code: 'CLUSTER_MISMATCH',
      location: this.#path,
      detail: `cluster ID mismatch: ${text}`,
    } as const
    if (pd !== undefined && kv !== undefined && pd !== kv) {
      const mismatched = marker === pd ? 'kv/' : marker === kv ? 'pd/' : 'one of them'
      this.#findings.add({
        ...finding,
        advice: `${mismatched} belongs to a different cluster: restore the correct directory`,
      })
    } else if (marker !== undefined && pd !== undefined && pd === kv && marker !== pd) {
      const advice =
        'if kv/ and pd/ were replaced on purpose, rerun with --repair to update the marker; otherwise restore the original directories'
      this.#findings.add({ ...finding, advice, repair: 'rewrite-marker' })
    } else if (kv === undefined && marker !== undefined && pd !== undefined && marker !== pd) {
      this.#findings.add({ ...finding, advice: 'pd/ belongs to a different cluster: restore the correct directory' })
    }
  }
}

/** PD persists a limit for its timestamps that is 3 s ahead, and more after several crashes. */
const maxTimestampWindowMs = 10_000
const restorePdAdvice =
  'if a majority of PD members has survived, start this node with an empty pd/. Otherwise rebuild PD with `stratakv recover pd`: see "PD is lost" in docs/guides/recovery.md'
const replaceStoreAdvice =
  'in a cluster, remove this store from PD and start it with an empty data directory. Otherwise restore a backup into a new data directory'
const acceptLossAdvice = `${replaceStoreAdvice}. Without one, --repair saves a copy and lets the engine continue from its last intact state. The node then applies its Raft log again, and refuses to start if that no longer reaches back far enough`

/**
 * True if the operating system failed to read a file. This aborts the inspection, because an I/O error does not show
 * whether the contents are corrupted.
 */
function isIoError(error: StrataError): boolean {
  return error.code === 'FS_IO' || error.code === 'FS_NO_SPACE' || error.code === 'FS_LOCKED'
}
