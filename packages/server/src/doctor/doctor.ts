import { checkArgument, type FileSystem, is, StrataError } from '@stratakv/core'
import {
  createMarker,
  engineDirectory,
  lockDirectory,
  normalizeDirectoryPath,
  placementDriverDirectory,
  validateMarker,
} from '../data-directory/data-directory.ts'
import { ForeignDataDirectoryError } from '../data-directory/errors.ts'
import { markerFileName, readMarker } from '../data-directory/marker.ts'
import {
  DirectoryInspection,
  type DoctorDeps,
  type DoctorReport,
  type InspectionOptions,
} from './directory-inspection.ts'
import { repairDirectory } from './repair.ts'

export interface DoctorOptions extends InspectionOptions {
  readonly directory: string
  /** Backs up the affected files, applies the available repairs, and then inspects the directory again. */
  readonly repair: boolean
}

const validDeps = is.having<DoctorDeps>({
  fs: is.implementing('FileSystem', 'open', 'list'),
  clock: is.clock,
  checksum: is.implementing('Checksum', 'crc32', 'crc32c'),
  onProgress: is.optional(is.function),
})
const validOptions = is.object<DoctorOptions>({
  directory: is.nonEmptyString,
  repair: is.boolean,
  tempDirectory: is.optional(is.nonEmptyString),
  version: is.string,
})

/**
 * Inspects the data directory of a stopped node, holding its lock so that no node can start. Without `repair`, it
 * changes nothing except for creating the `LOCK` file. Corruption is reported as findings, not thrown.
 *
 * @throws DataDirectoryInUseError, DataDirectoryTooNewError, ForeignDataDirectoryError, DataDirectoryNotFoundError,
 * FileIoError
 */
export async function inspectDataDirectory(deps: DoctorDeps, options: DoctorOptions): Promise<DoctorReport> {
  checkArgument('deps', deps, validDeps)
  checkArgument('options', options, validOptions)
  const path = normalizeDirectoryPath(options.directory)
  await checkIsDataDirectory(deps.fs, path)
  const lock = await lockDirectory(deps.fs, path)
  try {
    const initialReport = await new DirectoryInspection(deps, path, options).run()
    if (!options.repair || !initialReport.findings.some(({ repair }) => repair !== undefined)) return initialReport
    const repairs = await repairDirectory(deps, path, initialReport, options.version)
    return { ...(await new DirectoryInspection(deps, path, options).run()), repairs }
  } finally {
    await lock.release()
  }
}

/** The data directory does not exist. */
export class DataDirectoryNotFoundError extends StrataError {
  readonly code = 'DOCTOR_DIRECTORY_NOT_FOUND'
  readonly directory: string
  constructor(directory: string) {
    super(`${directory} does not exist: specify the data directory with --data-dir`)
    this.directory = directory
  }
}

/**
 * Throws if `path` is not a data directory. This check runs before the lock is taken, because locking would leave a
 * `LOCK` file in an unrelated directory. A directory with a corrupted or missing marker file may still be a data
 * directory.
 */
async function checkIsDataDirectory(fs: FileSystem, path: string): Promise<void> {
  const status = await fs.stat(path)
  if (status === undefined) throw new DataDirectoryNotFoundError(path)
  if (status.kind !== 'directory') throw new ForeignDataDirectoryError(path, 'it is a file')
  const readResult = await readMarker(fs, path)
  if (readResult?.kind === 'too-new' || readResult?.kind === 'foreign')
    validateMarker(path, readResult, createMarker('level', ''))
  if (readResult !== undefined) return
  const names = (await fs.list(path)).map(({ name }) => name)
  if (names.includes(engineDirectory) && names.includes(placementDriverDirectory)) return
  throw new ForeignDataDirectoryError(path, `it contains neither a ${markerFileName} file nor kv/ and pd/`)
}
