import type { FileSystem } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import {
  customEngineDirectory,
  engineDirectory,
  foreignDataDirectoryError,
  lockDirectory,
  markerFileName,
  normalizeDirectoryPath,
  placementDriverDirectory,
  readMarker,
  validateMarker,
} from '@stratakv/server/internal'
import { AdminError } from '../admin-error.ts'
import { systemDeps } from '../system-deps.ts'
import { DirectoryInspection, type DoctorProgress, type DoctorReport } from './directory-inspection.ts'
import { repairDirectory } from './repair.ts'

/** Options of {@link inspectDataDirectory}. */
export interface DoctorOptions {
  /** Backs up the affected files, applies the available repairs, and inspects the directory again. Default: false. */
  readonly repair?: boolean | undefined
  /**
   * Directory for temporary copies of the engine's write-ahead log and of the Raft log. Default: the system's temporary
   * directory.
   */
  readonly tempDirectory?: string | undefined
  /** For a store of `stratakv server --stores`: the directory of the machine's PD, which is then checked too. */
  readonly pdDirectory?: string | undefined
  /** Called after each file, and after every 10,000 MVCC records. */
  readonly onProgress?: ((progress: DoctorProgress) => void) | undefined
}

const optionsCheck = is.options<DoctorOptions>({
  repair: is.boolean,
  tempDirectory: is.nonEmptyString,
  pdDirectory: is.nonEmptyString,
  onProgress: is.function,
})

/**
 * Inspects the data directory of a stopped node, holding its lock so that no node can start. Without `repair`, it
 * changes nothing except for creating the `LOCK` file. Corruption is reported as findings, not thrown. The files of a
 * custom engine or Raft log are neither read nor changed, and each gets a `NOT_CHECKED` finding.
 *
 * @throws InvalidArgumentError, DataDirectoryInUseError, SERVER_DATA_DIRECTORY_TOO_NEW, SERVER_FOREIGN_DATA_DIRECTORY,
 * DOCTOR_DIRECTORY_NOT_FOUND, FileIoError
 */
export async function inspectDataDirectory(directory: string, options: DoctorOptions = {}): Promise<DoctorReport> {
  checkArgument('directory', directory, is.nonEmptyString)
  checkArgument('options', options, optionsCheck)
  const deps = { ...systemDeps(), onProgress: options.onProgress }
  const path = normalizeDirectoryPath(directory)
  await checkIsDataDirectory(deps.fs, path)
  const lock = await lockDirectory(deps.fs, path)
  try {
    const initialReport = await new DirectoryInspection(deps, path, options).run()
    if (!options.repair || !initialReport.findings.some(({ repair }) => repair !== undefined)) return initialReport
    const repairs = await repairDirectory(deps, path, initialReport)
    return { ...(await new DirectoryInspection(deps, path, options).run()), repairs }
  } finally {
    await lock.release()
  }
}

/**
 * Throws if `path` is not a data directory. This check runs before the lock is taken, because locking would leave a
 * `LOCK` file in an unrelated directory. A directory with a corrupted or missing marker file may still be a data
 * directory.
 */
async function checkIsDataDirectory(fs: FileSystem, path: string): Promise<void> {
  const foreign = (detail: string) =>
    foreignDataDirectoryError(path, detail, { advice: 'Specify the data directory of a stopped node' })
  const status = await fs.stat(path)
  if (status === undefined)
    throw new AdminError(
      'DOCTOR_DIRECTORY_NOT_FOUND',
      `${path} does not exist: specify the data directory with --data-dir`,
    )
  if (status.kind !== 'directory') throw foreign('it is a file')
  const readResult = await readMarker(fs, path)
  if (readResult?.kind === 'foreign') throw foreign(`its ${markerFileName} file was not written by StrataKV`)
  if (readResult?.kind === 'too-new') validateMarker(path, readResult, '')
  if (readResult !== undefined) return
  const names = (await fs.list(path)).map(({ name }) => name)
  const hasEngine = names.includes(engineDirectory) || names.includes(customEngineDirectory)
  if (hasEngine && names.includes(placementDriverDirectory)) return
  throw foreign(names.length === 0 ? 'it is empty' : `it contains neither a ${markerFileName} file nor kv/ and pd/`)
}
